// No test here opens a connection.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../../runtime/temporary-folder.ts';
import { restoreSettings } from '../../../docker/hidden-settings.ts';
import type { ModelService } from '../model.ts';
import { outlineOf } from '../outline.ts';
import { hideSettings } from './hiding.ts';
import { createHostTest } from './host-uses.ts';
import type { Neighbour } from './neighbours.ts';
import { describeOutsideSettings } from './outside-settings.ts';
import { describeBypasses, refuseNeighbours } from './plan.ts';
import { findKeptPort, listProjectPorts, planPorts, type PortSurroundings } from './port-plan.ts';
import { readSettings } from './settings.ts';

/** The service `api`. It mounts a folder with `files`. */
type Api = ModelService & { files?: Record<string, string> };

function project({ files = {}, ...api }: Api) {
  const directory = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const model = {
    services: { api: { volumes: [`${directory}:/app`], ...api }, db: { ports: ['15432:5432'], container_name: 'shop-db' } },
  };
  return [model, readSettings({ model, directory }, outlineOf(model))] as const;
}

function plan(api: Api, holder: string | undefined, more: Partial<PortSurroundings> = {}) {
  const read = project(api);
  const ports = listProjectPorts(...read).map((port) => ({ ...port, holder }));
  return planPorts(...read, true, {
    ports,
    isHost: createHostTest(['192.0.2.7']),
    hasBuiltInNames: false,
    canRelay: true,
    ...more,
  });
}

const HOLDER = 'the container shop-db';
const NEIGHBOUR: Neighbour = { name: 'mine', service: 'db', isOfProject: false, ports: [], networks: [], watchesEngine: false };

describe('published ports', () => {
  test.each<[string, Api]>([
    ['DB has 172.17.0.1', { environment: { DB: 'postgres://me:secret@172.17.0.1:15432/shop' } }],
    ['DB_HOST has 172.18.0.1', { environment: { DB_HOST: '172.18.0.1', DB_PORT: 15_432 } }],
    ['command has 172.17.0.1.nip.io', { command: ['serve', '--db=172.17.0.1.nip.io:15432'] }],
    ['src/db.js has 172.17.0.1', { files: { 'src/db.js': "connect(port, '172.17.0.1')" } }],
    ['start.sh looks up the gateway', { files: { 'start.sh': 'DB=$(ip route | cut -f3)' } }],
    ['network_mode: host', { network_mode: 'host' }],
    ['by the name mine', { network_mode: 'bridge', extra_hosts: ['mine=host-gateway'] }],
  ])('%s: the port keeps its number, and must be free', (cause, api) => {
    expect(() => plan(api, HOLDER)).toThrow(
      `api may connect to the port 15432 of the engine's machine (${cause}), where it would reach ${HOLDER} and not the run's db. Stop ${HOLDER} for the run, or let api connect to db:5432`,
    );
    expect(plan(api, undefined)).toMatchObject({ kept: [{ published: '15432' }], moved: [] });
    expect(findKeptPort(...project(api))).toContain('15432');
  });

  test.each<Api>([
    { environment: { DB: 'db:5432', PUBLIC_URL: 'http://localhost:15432' } },
    { environment: { MODEL: 'http://172.17.0.1:11434', MAIL_HOST: '172.17.0.1', MAIL_PORT: '25' } },
    { environment: { TRUSTED_PROXIES: '172.17.0.1', SUBNET: '172.17.0.1/16', PEER: '172.17.0.10' } },
    { files: { 'README.md': '172.17.0.1:15432', 'a.conf': '# 172.17.0.1:15432\nallow 172.17.0.1;' } },
    { extra_hosts: ['partner:198.51.100.1'] },
  ])('%j runs beside its own copy, without a relay', (api) => {
    expect(plan(api, HOLDER)).toMatchObject({ kept: [], moved: [{ service: 'db' }], relayed: new Map() });
  });

  test.each<Api>([
    { extra_hosts: ['mine=host-gateway'] },
    { extra_hosts: ['mine:172.17.0.1'] },
    { extra_hosts: { mine: '192.0.2.7' } },
  ])('%j gets a relay', (api) => {
    expect([...plan(api, HOLDER).relayed]).toEqual([['api', ['mine']]]);
    expect(() => plan(api, HOLDER, { canRelay: false })).toThrow('by the name mine');
  });

  test('with Docker Desktop, all services get a relay for a name that one of them may advertise', () => {
    const relayedFor = (port: number, holder?: string) => [
      ...plan({ environment: { ADVERTISED: `host.docker.internal:${port}` } }, holder, { hasBuiltInNames: true }).relayed.keys(),
    ];
    expect([relayedFor(15_432), relayedFor(25, HOLDER), relayedFor(25)]).toEqual([['api', 'db'], ['api', 'db'], []]);
  });

  test.each([
    ['172.17.0.1:15432', true, 1],
    ['host.docker.internal:15432', false, 1],
    ['host.docker.internal:15432', true, 0],
    ['db:5432', false, 0],
  ])('%s, with links: %s, gets %i notes on faults', (address, hasLinks, count) => {
    const api = { environment: { DB: address }, extra_hosts: ['host.docker.internal:host-gateway'] };
    expect(describeBypasses({ ...plan(api, undefined), settings: project(api)[1] }, hasLinks)).toHaveLength(count);
  });

  test('ranges count, and so do the ports that only the running project publishes', () => {
    const at = (published: string) => [{ hostIp: '0.0.0.0', published, target: 5432, protocol: 'tcp' }];
    const neighbours = [
      { ...NEIGHBOUR, isOfProject: true, ports: [...at('15432'), ...at('6000')] },
      { ...NEIGHBOUR, ports: at('7000') },
    ];
    const ports = listProjectPorts(...project({ ports: ['8000-8001:80', '90'] }), neighbours);
    expect(ports.map(({ published }) => published)).toEqual(['8000', '8001', '15432', '6000']);
  });
});

test.each<[Api, Partial<Neighbour>]>([
  [{ network_mode: 'host' }, { networks: ['host'], service: 'api' }],
  [{ volumes: ['/run/postgresql:/a', '/run/postgresql:/b:ro'] }, { isOfProject: true }],
  [{ network_mode: 'shop_default' }, { networks: ['shop_default'] }],
  [{ command: '--providers.docker.endpoint=tcp://engine:2375' }, { watchesEngine: true }],
])('%j is refused beside %j, but not beside a stranger', (api, neighbour) => {
  expect(() => refuseNeighbours(...project(api), [{ ...NEIGHBOUR, ...neighbour }])).toThrow('the running container mine. Stop');
  refuseNeighbours(...project(api), [{ ...NEIGHBOUR, networks: ['host'] }]);
});

test.each([
  [false, ['team'], []],
  [true, [], ['VIRTUAL_HOST=shop.test']],
])('settings are hidden and restored if a watcher of the engine is %s', (isWatched, shown, env) => {
  const labels = { 'traefik.http.routers.a.rule': 'Host(`a`)', caddy_0: 'a', team: 'shop', 'windtunnel.cluster': 'run' };
  const service = { labels, environment: { VIRTUAL_HOST: 'shop.test' } };
  hideSettings(service, isWatched, { 'traefik.enable': 'true' });
  expect(Object.keys(service.labels)).toEqual([...shown, 'windtunnel.cluster', 'traefik.enable', 'windtunnel.hidden']);
  expect([service.labels['traefik.enable'], 'VIRTUAL_HOST' in service.environment]).toEqual(['false', !isWatched]);
  expect(restoreSettings(service.labels)).toEqual({ labels: { ...labels, 'traefik.enable': 'true' }, env });
});

describe('settings that point outside', () => {
  const noteOn = (list: string) => [
    `api has settings that point outside the project: ${list}. The run may read and write there. If it must not, change these settings for the test`,
  ];

  test.each([
    ['DATABASE_URL', 'postgres://me:secret@pg.invalid:5432/shop?password=a@secret', 'pg.invalid:5432'],
    ['DATABASE_URL', 'postgres://me:se@cr/e#t@pg.invalid/shop', 'pg.invalid'],
    ['DATABASE_URL', 'postgres://me:12?a=b@pg.invalid/shop', 'pg.invalid'],
    ['DATABASE_URL', 'postgres://me:12;a=b@pg.invalid/shop', 'pg.invalid'],
    ['MONGO', 'mongodb+srv://me:secret@a.invalid,b.invalid:1,db/shop', 'a.invalid, b.invalid:1'],
    ['JDBC', 'jdbc:sqlserver://sql.invalid:1433;user=me;password=a@secret', 'sql.invalid:1433'],
    ['SENTRY_DSN', 'https://secret@errors.invalid/1', 'errors.invalid'],
    ['OAUTH_TOKEN_URL', 'https://login.invalid/secret', 'login.invalid'],
    ['DSN', 'me:secret@tcp(sql.invalid:3306)/shop', 'sql.invalid:3306'],
    ['ConnectionStrings__Main', 'Server=tcp:sql.invalid,1433;Password=a@secret.x:1', 'sql.invalid'],
    ['PG', 'host=pg.invalid password=secret', 'pg.invalid'],
    ['PGHOST', 'staging', 'staging'],
    ['KAFKA_BROKERS', 'a.invalid:9092,198.51.100.1:9092', 'a.invalid:9092, 198.51.100.1:9092'],
    ['MODEL', 'http://host.docker.internal:11434', 'host.docker.internal:11434'],
  ])('%s=%s', (name, value, shown) => {
    expect(describeOutsideSettings(...project({ environment: { [name]: value } }))).toEqual(noteOn(`${name} (${shown})`));
  });

  test('commands and files are named too', () => {
    const files = {
      '.env': 'A=redis://a.invalid\nB=redis://b.invalid',
      'config/db.yml': 'host: pg.invalid\nhelp: https://docs.invalid',
    };
    const api = { files, environment: { B: 'redis://db' }, command: ['serve', '--db-host', 'c.invalid'] };
    expect(describeOutsideSettings(...project(api))).toEqual(
      noteOn('command (c.invalid), .env:A (a.invalid), config/db.yml (pg.invalid)'),
    );
  });

  test('an ordinary project gets no note', () => {
    const environment = {
      DATABASE_URL: 'postgres://me:se@cret@db:5432/shop',
      DB_HOST: 'shop-db',
      HOST: '0.0.0.0',
      PUBLIC_URL: 'http://localhost:3000',
      STORE: 'http://host.docker.internal:15432',
      CORS_ORIGIN: 'https://shop.invalid',
      LISTENERS: 'A://:9092,B://db:9093',
      FILE: 'sqlite:///data/a.db',
      VERSION: '1.2.3',
      PASSWORD: 'my.secret:123',
      MAIL_FROM_ADDRESS: 'shop@mail.invalid',
      NODE: '22.1',
    };
    expect(describeOutsideSettings(...project({ environment, command: 'serve --host 0.0.0.0' }))).toEqual([]);
  });
});

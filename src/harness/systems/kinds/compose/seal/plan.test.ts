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

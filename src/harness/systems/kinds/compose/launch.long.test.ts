// Needs a Docker engine, Docker Compose, and a base image: see testing/base-image.ts.

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Clock, systemClock } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { findDeaths } from '../../../faults/members/member-failures.ts';
import { freePorts, releasePorts } from '../../members/free-ports.ts';
import { ContainerSwitch } from '../../docker/container-switch.ts';
import { SystemWatch } from '../../watch.ts';
import { baseImage } from '../../testing/base-image.ts';
import { askCompose, installedCompose } from './compose-program.ts';
import { launchComposeFile } from './launch.ts';
import type { ComposeFileOptions } from './launched-compose.ts';
import { compose, type ComposeFiles, composeFileSchema, type ComposeMember } from './options.ts';
import { whyNoShop, writeShop } from './testing/shop.ts';
import { type ComposeVersion, composeVersions, docker, leftOf, whyNoCompose } from './testing/versions.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoShop() ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: compose files were NOT tested: ${problem}\n\n`);

const TIMEOUT_MS = 240_000;
const PATIENT = { timeout: 60_000 };

/** Writes into every mount, and answers with what it found there. It reaches itself by HOST. */
const WRITER = `const fs = require('node:fs');
const found = ['/named', '/bound', '/device', '/missing'].map((folder) => {
  const names = fs.readdirSync(folder);
  fs.appendFileSync(folder + '/' + process.env.WHO, 'x');
  return names;
});
require('node:dns').lookup(process.env.HOST, (error) => error ||
  require('node:http').createServer((_, response) => response.end(JSON.stringify([found, process.env.ODD]))).listen(80));`;

let folder: string;
let systemId: string;
let tests = 0;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-compose-'));
  systemId = `file${process.pid}x${++tests}`;
  // After everything that a test defers.
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
    expect(leftOf(systemId)).toEqual([]);
  });
});
afterEach(() => vi.unstubAllEnvs());

async function launch(written: ComposeFiles, more: Pick<ComposeFileOptions, 'signal'> & { clock?: Clock } = {}) {
  const notes: string[] = [];
  const context = { systemId, folder, logFolder: folder, clock: systemClock, onNote: (note: string) => notes.push(note) };
  const { running: system, front } = await launchComposeFile({ ...context, ...more, system: composeFileSchema.parse(written) });
  onTestFinished(() => system.stop());
  const ask = async (member: string, path = '/'): Promise<string> => {
    const { endpoint } = system.members.find(({ id }) => id === member) ?? {};
    const response = await fetch(`http://${endpoint}${path}`, { headers: { connection: 'close' } });
    return response.ok ? response.text() : `status ${response.status}`;
  };
  const eventsOf = (name: string) => system.events.filter(({ member }) => member === name).map(({ type }) => type);
  return { system, front, notes, ask, eventsOf };
}

const logOf = (member: string): string[] =>
  readFileSync(join(folder, `${member}.log`), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.slice(25));

/** Writes compose.yaml. A service's `run` is a line for the shell. */
function writeServices(services: Readonly<Record<string, { run: string; [option: string]: unknown }>>): void {
  const all = Object.entries(services).map(([name, { run, ...rest }]) => [
    name,
    { image: image.name, command: ['sh', '-c', run], ...rest },
  ]);
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ version: '3', services: Object.fromEntries(all) }));
}

const serving = (port: number): string =>
  `exec node -e "require('http').createServer((_, r) => r.end('at ${port}')).listen(${port})"`;

async function takenPort(): Promise<{ port: number; free: () => Promise<unknown> }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, free: () => once(server.close(), 'close') };
}

for (const version of composeVersions())
  describe.skipIf(problem !== undefined)(`with ${version.name}`, { tags: version.tags }, () => {
    testVersion(version);
  });

function testVersion({ env, problem: missing }: ComposeVersion): void {
  beforeEach(({ skip }) => {
    skip(missing !== undefined, missing);
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  });

  test(
    'an ordinary project is started, each fault acts on it, and nothing is left',
    async () => {
      writeShop(folder, image.name, systemId);
      const [one, two] = ['Shop_api.v1-1', 'Shop_api.v1-2'] as const;
      const { system, front, notes, ask, eventsOf } = await launch(compose('.', {}, { profiles: ['edge', 'egde'] }));
      const inCache = (...args: string[]) => docker('exec', system.containerName('cache'), 'redis-cli', ...args);
      const statusOf = (member: string) => docker('inspect', '--format={{.State.Status}}', system.containerName(member));

      expect(system.members.map(({ id }) => id).toSorted()).toEqual([one, two, 'cache', 'client-1', 'edge']);
      expect([front, notes]).toEqual([
        'edge',
        [expect.stringContaining("no service has the profile 'egde'"), expect.stringContaining('go to edge, port 80')],
      ]);
      // They answer 503 until they are healthy, and the migration has set the schema.
      expect([await ask(one, '/schema'), await ask(two, '/schema')]).toEqual(['7', '7']);
      expect(JSON.parse(await ask(two, '/env'))).toMatchObject({ COLOUR: 'green', SIZE: 'large', secret: 'opens' });
      // nginx finds both replicas by the name of their service.
      expect([await ask('edge'), await ask('edge'), inCache('GET', 'hits')]).toEqual(['1', '2', '2']);
      for (const member of [one, two])
        await expect
          .poll(() => logOf(member), PATIENT)
          .toEqual(['first line', 'answered 7', expect.stringMatching(/^answered [12]$/)]);
      expect(logOf('migrate')).toContain('OK');

      // The restart policies do not undo a crash, and the addresses stay.
      expect(await Promise.all([one, 'cache'].map((member) => system.processes.crash(member)))).toEqual(['SIGKILL', 'SIGKILL']);
      await ask(two, '/die');
      await expect.poll(() => eventsOf(two), PATIENT).toEqual(['started', 'exited', 'started']);
      await expect.poll(() => logOf(two).slice(3), PATIENT).toEqual(['last line', 'first line']);
      expect([statusOf(one), statusOf('cache'), statusOf(two)]).toEqual(['exited', 'exited', 'running']);
      await Promise.all([one, 'cache'].map((member) => system.processes.restart(member)));
      expect([await ask(one), await ask(two)]).toEqual(['3', '4']);

      await system.disconnecting.disconnect('cache');
      expect([await system.disconnecting.isConnected('cache'), await ask(one)]).toEqual([false, 'status 502']);
      await system.disconnecting.reconnect('cache');
      await system.disconnecting.disconnect(one);
      await system.disconnecting.reconnect(one);
      expect(await ask(one)).toBe('5');

      await system.data.wipe('cache');
      await system.processes.restart('cache');
      expect([inCache('DBSIZE'), await ask(two)]).toEqual(['0', '1']);
      expect([await system.processes.shutDown('edge'), await system.processes.shutDown(two)]).toEqual([
        'exit code 0',
        'exit code 0',
      ]);

      const built = () => docker('image', 'ls', '--all', '--quiet', `--filter=label=test=${systemId}`);
      expect(built()).not.toBe('');
      await system.stop();
      expect(built()).toBe('');
      expect(new SystemWatch(system.events).surprises).toEqual([expect.stringContaining(`${two} ended by itself (exit code 3)`)]);
    },
    TIMEOUT_MS,
  );

  test(
    'leaves a running project of the same file as it was, with all that has a fixed name',
    async () => {
      const name = systemId;
      for (const each of ['bound', 'device', 'app']) mkdirSync(join(folder, each));
      writeFileSync(join(folder, 'app/writer.js'), WRITER);
      writeFileSync(join(folder, 'app/Dockerfile'), `FROM ${image.name}\nCOPY writer.js /\n`);
      const base = { build: './app', image: name, command: ['node', '/writer.js'], stop_signal: 'SIGKILL' };
      writeFileSync(join(folder, 'base.yml'), JSON.stringify({ services: { base } }));
      const file = (missing: string): string => `services:
  api:
    extends: { file: base.yml, service: base }
    container_name: ${name}
    environment: { WHO: '\${WHO}', HOST: ${name}, ODD: '1e3' }
    volumes: ['named:/named', './bound:/bound', 'device:/device', './${missing}:/missing']
    networks: [front]
volumes:
  named: { name: ${name} }
  device: { driver_opts: { type: none, o: bind, device: ${folder}/device } }
networks: { front: { name: ${name} } }
`;
      writeFileSync(join(folder, 'compose.yml'), file('made'));
      writeFileSync(join(folder, '.env'), 'WHO=developer\n');
      const theirs = [...installedCompose(), '--project-name', name, '--file', 'compose.yml'] as const;
      const run = (...args: string[]) => askCompose([...theirs, ...args], { cwd: folder });
      await using cleanup = new AsyncDisposableStack();
      cleanup.defer(() => void run('down', '--volumes', '--rmi', 'all'));
      run('up', '--detach');
      await expect.poll(() => readdirSync(join(folder, 'made')), { timeout: 60_000 }).toEqual(['developer']);
      writeFileSync(join(folder, 'compose.yml'), `\uFEFF${file('absent').replaceAll('\n', '\r\n')}`);
      writeFileSync(join(folder, '.env'), 'WHO=run\n');
      writeFileSync(join(folder, 'app/writer.js'), `${WRITER}// changed`);
      const state = (): unknown[] => [
        docker('inspect', '--type=container', '--format={{.Id}} {{.State.StartedAt}} {{.State.Status}}', name),
        docker('inspect', '--type=image', '--format={{.Id}}', name),
        docker('inspect', '--type=network', '--format={{.Id}}', name),
        docker('exec', name, 'ls', '/named', '/bound', '/device'),
        readdirSync(folder).filter((each) => !each.endsWith('.log')),
        readFileSync(join(folder, 'bound/developer'), 'utf8'),
      ];
      const before = state();

      const { system: cluster, ask } = await launch(compose('compose.yml', { api: 80 }));
      const answer: unknown = JSON.parse(await ask('api'));
      expect(answer).toEqual([[[], ['developer'], ['developer'], []], '1e3']);
      await cluster.stop();
      expect(state()).toEqual(before);
    },
    TIMEOUT_MS,
  );

  test(
    'every form of a port leads to its member',
    async () => {
      // These ports lie below the ephemeral ones, so that no outgoing connection can take one of the range.
      const ports = await freePorts(3, new Random(1));
      onTestFinished(() => releasePorts(ports));
      const [fixed, other, last] = ports;
      writeServices({
        long: { run: serving(81), ports: [{ target: 9229 }, { target: 81, published: fixed }, '53/udp'] },
        six: { run: serving(82), ports: [`[::1]:${other}:82`] },
        range: { run: serving(83), ports: [`0.0.0.0:${last}-${last + 9}:83`], scale: 2 },
        beside: { run: serving(84), network_mode: 'service:range' },
      });
      writeFileSync(
        join(folder, 'more.yaml'),
        JSON.stringify({ services: { exposed: { image: image.name, command: ['sh', '-c', serving(85)], expose: [85] } } }),
      );
      const { system, ask, front } = await launch(compose(['compose.yaml', 'more.yaml'], { beside: 84 }));
      const answers = await Promise.all(['long', 'six', 'range-1', 'range-2', 'beside', 'exposed'].map((member) => ask(member)));
      expect(answers).toEqual(['at 81', 'at 82', 'at 83', 'at 83', 'at 84', 'at 85']);
      expect([front, system.members.find(({ id }) => id === 'long')?.endpoint]).toEqual(['beside', `127.0.0.1:${fixed}`]);
    },
    TIMEOUT_MS,
  );

  test(
    'an unhealthy service fails the launch with the output of its check',
    async () => {
      writeServices({
        db: { run: 'sleep 999', healthcheck: { test: 'echo no such role; exit 1', interval: '200ms', retries: 2 } },
        api: { run: serving(80), depends_on: { db: { condition: 'service_healthy' } } },
      });
      await expect(launch(compose())).rejects.toThrow(
        'db is unhealthy: its last health check ended with exit code 1: no such role',
      );
    },
    TIMEOUT_MS,
  );

  test(
    'a published port that is in use is named',
    async () => {
      const { port, free } = await takenPort();
      onTestFinished(async () => void (await free()));
      writeServices({ api: { run: serving(80), ports: [`127.0.0.1:${port}:80`] } });
      await expect(launch(compose())).rejects.toThrow(`the port ${port}, which the compose file publishes, is in use`);
    },
    TIMEOUT_MS,
  );
}

describe.skipIf(problem !== undefined)('with any version', () => {
  test(
    'a service may end until it gets going, and one may turn out to be a job',
    async () => {
      writeServices({
        api: { run: `echo try; echo >> /tries; [ $$(wc -l < /tries) = 3 ] && ${serving(80)}`, restart: 'always', expose: [80] },
        seed: { run: 'echo seeded' },
      });
      const { system, ask, notes, eventsOf } = await launch(compose());
      expect([await ask('api'), eventsOf('api')]).toEqual(['at 80', ['started']]);
      await expect.poll(() => logOf('api'), PATIENT).toEqual(['try', 'try', 'try']);
      await expect.poll(() => notes, PATIENT).toEqual([expect.stringContaining('seed has ended with exit code 0')]);
      expect(new SystemWatch(system.events).surprises).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test(
    'if the scenario only lists ports, another service that dies fails the launch too',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async () => {
      writeServices({ api: { run: serving(80) }, dead: { run: 'exit 3', expose: [81] } });
      await expect(launch(compose('compose.yaml', { api: 80 }))).rejects.toThrow(/dead ended .*exit code 3/);
    },
  );

  test(
    'if the scenario only lists ports, each server that ends after the launch has died, listed or not',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async () => {
      const mortal = (code: number): string =>
        `exec node -e "require('http').createServer((_, r) => r.end('bye', () => process.exit(${code}))).listen(80)"`;
      writeServices({
        api: { run: mortal(3) },
        unlisted: { run: mortal(4), expose: [80] },
        restarted: { run: mortal(5), expose: [80], restart: 'always' },
        quiet: { run: mortal(0), expose: [80] },
        seed: { run: 'echo seeded' },
      });
      const { system, ask, eventsOf } = await launch(compose('compose.yaml', { api: 80 }));
      expect(findDeaths(system.events)).toEqual([]);
      for (const member of ['api', 'unlisted', 'restarted', 'quiet']) {
        expect(await ask(member)).toBe('bye');
        await expect.poll(() => eventsOf(member), PATIENT).toContain('exited');
      }
      expect(findDeaths(system.events).map(({ reason }) => reason)).toEqual([
        'api ended by itself (exit code 3)',
        'unlisted ended by itself (exit code 4)',
        'restarted ended by itself (exit code 5)',
        'quiet ended by itself (exit code 0)',
      ]);
    },
  );

  test(
    '`ready` and `role` ask each replica at its own address and clean up while it serves, and a wipe that would keep data is refused',
    async () => {
      writeServices({ db: { run: serving(80), volumes: ['./data:/data'], tmpfs: ['/fast'], healthcheck: { test: 'false' } } });
      const statusesAtStop = new Map<number, number>();
      const role = async ({ endpoint, index, onStop }: ComposeMember) => {
        onStop(async () => statusesAtStop.set(index, (await fetch(`http://${endpoint}`)).status));
        return (await fetch(`http://${endpoint}`)).ok && index === 1 ? ('leader' as const) : undefined;
      };
      const { system, eventsOf } = await launch(
        compose('compose.yaml', { db: { port: 80, count: 2, ready: { http: '/' }, role } }),
      );
      expect(await system.roles?.waitForLeader(60_000)).toBe('db-2');
      await expect(system.data.wipe('db-1')).rejects.toThrow('its data in /data would stay');
      expect(eventsOf('db-1')).toEqual(['started']);
      expect(system.processes.seenOfReturn?.('db-1')).toBe('came back without its files in /fast (tmpfs)');
      await system.stop();
      expect(Object.fromEntries(statusesAtStop)).toEqual({ 0: 200, 1: 200 });
    },
    TIMEOUT_MS,
  );

  test(
    'Ctrl-C ends the wait for a service',
    async () => {
      writeServices({ api: { run: 'echo waiting; sleep 999', expose: [80] } });
      const interruption = new AbortController();
      const failure = launch(compose('.', { api: { readyWithin: '1h' } }), { signal: interruption.signal }).catch(
        (error: unknown) => error,
      );
      await expect.poll(() => logOf('api'), PATIENT).toEqual(['waiting']);
      interruption.abort();
      expect(await failure).toMatchObject({ message: 'the run was interrupted before its load began' });
    },
    TIMEOUT_MS,
  );

  test(
    'Ctrl-C while the switch starts leaves nothing, also no container that is made later',
    async () => {
      writeServices({ api: { run: 'sleep 999' } });
      const interruption = new AbortController();
      const start = ContainerSwitch.start.bind(ContainerSwitch);
      const starts = vi.spyOn(ContainerSwitch, 'start').mockImplementation((options) => (interruption.abort(), start(options)));
      onTestFinished(() => starts.mockRestore());
      const more = { signal: interruption.signal, packetFaults: { mechanisms: [], problems: [] } };
      await expect(launch(compose('.'), more)).rejects.toThrow('the run was interrupted before its load began');
      expect(starts.mock.settledResults.map(({ type }) => type)).toEqual(['rejected']);
    },
    TIMEOUT_MS,
  );

  test(
    "Compose's own wait for a dependency has a limit",
    async () => {
      writeServices({
        db: { run: 'sleep 999', healthcheck: { test: 'false', start_period: '1h' } },
        api: { run: 'sleep 999', depends_on: { db: { condition: 'service_healthy' } } },
      });
      // Only that limit is longer than a member's minute.
      const schedule: Clock['schedule'] = (ms, action) => systemClock.schedule(ms > 60_000 ? 2_000 : ms, action);
      const clock = Object.assign(Object.create(systemClock) as Clock, { schedule });
      const system = compose('.', { db: { ready: 'started', readyWithin: '1m' } });
      await expect(launch(system, { clock })).rejects.toThrow('has not started all services after 2m30s');
    },
    TIMEOUT_MS,
  );

  test(
    'a build that fails says where, and leaves no image',
    async () => {
      writeFileSync(join(folder, 'Dockerfile'), `FROM ${image.name}\nLABEL test=${systemId}\nRUN echo no compiler; false\n`);
      writeFileSync(join(folder, 'compose.yaml'), 'services: { api: { build: . } }');
      await expect(launch(compose())).rejects.toThrow(/could not build the images[^]*no compiler/);
      expect(docker('image', 'ls', '--all', '--quiet', `--filter=label=test=${systemId}`)).toBe('');
    },
    TIMEOUT_MS,
  );

  test.each([
    [
      'a job that fails',
      {
        migrate: { run: 'echo no such table; exit 4' },
        api: { run: 'sleep 999', depends_on: { migrate: { condition: 'service_completed_successfully' } } },
      },
      /the job migrate failed \(exit code 4\)[^]*no such table/,
    ],
    [
      'a service that ends',
      { api: { run: 'echo no config; exit 5', expose: [80] } },
      /api ended before it was ready \(exit code 5\)[^]*no config/,
    ],
    ['a missing program', { api: { run: '', entrypoint: ['nowhere'] } }, /could not start (?:the services|api)[^]*nowhere/],
  ])(
    'the launch names %s',
    async (_what, services, message) => {
      writeServices(services);
      await expect(launch(compose())).rejects.toThrow(message);
    },
    TIMEOUT_MS,
  );
});

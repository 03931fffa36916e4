// Each kind of fault, as the clients of a test see it. Needs a Docker engine on this machine, and root to look into containers.

import { Network, type StartedNetwork, type StartedTestContainer } from 'testcontainers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { attach, type AttachedContainers } from './attach.ts';
import {
  docker,
  get,
  HTTP,
  makeResultsFolder,
  openEcho,
  problem,
  readNetwork,
  startServer,
  until,
  urlOf,
} from './testing/servers.ts';

describe.skipIf(problem !== undefined)('faults on the containers of a test', () => {
  let network: StartedNetwork;
  let api: StartedTestContainer;
  let db: StartedTestContainer;
  let stranger: StartedTestContainer;

  beforeAll(async () => {
    network = await new Network().start();
    [api, db, stranger] = await Promise.all([
      startServer('api', network),
      startServer('db', network),
      startServer('stranger', network),
    ]);
  });

  afterAll(async () => {
    await Promise.all([api, db, stranger].map((container) => container.stop()));
    await network.stop();
  });

  test('a partition holds a connection that was open before, and nothing is left afterwards', async () => {
    const before = await Promise.all([api, db, stranger].map(readNetwork));
    const echo = await openEcho(db);
    {
      await using system = await attach({ api, db });
      await echo.say('attached');
      const ofTest = await system.inject({ kind: 'partition', between: ['load', 'db'] });
      const held = echo.say('held');
      expect(await get(api, '/ask/db')).toBe('ok');
      await system.inject({ kind: 'partition', between: ['api', 'db'] });
      expect(await get(api, '/ask/db')).toBe('failed');
      expect(await get(stranger, '/ask/db')).toBe('ok');
      expect(await readNetwork(stranger)).toBe(before[2]);
      expect(echo.heard()).not.toContain('held');

      const proof = await ofTest.heal();
      expect(proof.proven, proof.observations.join('\n')).toBe(true);
      expect(proof.observations).toContainEqual(expect.stringMatching(/^the kernel dropped .*from the load to db/));
      expect(await ofTest.heal()).toBe(proof);
      await held;
    }
    await echo.say('detached');
    expect(await get(api, '/ask/db')).toBe('ok');
    expect(await Promise.all([api, db, stranger].map(readNetwork))).toEqual(before);
  });

  describe('with one system for all tests', { tags: 'nightly' }, () => {
    let system: AttachedContainers;
    beforeAll(async () => {
      system = await attach({ api, db });
      return () => system.detach();
    });

    const expectProven = async (fault: { heal(): Promise<{ proven: boolean; observations: readonly string[] }> }) => {
      const { proven, observations } = await fault.heal();
      expect(proven, observations.join('\n')).toBe(true);
      return observations.join('\n');
    };

    /** A fault sets a lower bound for a time on any machine. */
    const timeOf = async (action: () => Promise<unknown>) => {
      const startMs = clock.now();
      await action();
      return clock.now() - startMs;
    };

    test('latency is proven although no traffic came before it', async () => {
      const fault = await system.inject({ kind: 'latency', between: ['api', 'db'], delay: '200ms' });
      expect(await timeOf(() => get(api, '/ask/db'))).toBeGreaterThan(400);
      expect(await expectProven(fault)).toMatch(/the kernel sent \d+ packets/);
    });

    test('latency delays an open connection to a mapped port', async () => {
      const echo = await openEcho(db);
      const fault = await system.inject({ kind: 'latency', between: ['load', 'db'], delay: '200ms' });
      expect(await timeOf(() => echo.say('late'))).toBeGreaterThan(400);
      await expectProven(fault);
    });

    test('a fault that meets no traffic is not proven', async () => {
      // The other containers still get the last packets of earlier tests' connections.
      await using quiet = await startServer('quiet');
      await using own = await attach({ quiet });
      const fault = await own.inject({ kind: 'latency', between: ['load', 'quiet'], delay: '1ms' });
      expect(await fault.heal()).toMatchObject({ proven: false });
    });

    test('a one-way partition lets requests arrive, and holds their responses', async () => {
      const echo = await openEcho(db);
      const fault = await system.inject({ kind: 'partition', between: ['db', 'load'], direction: 'outgoing' });
      const held = echo.say('held');
      await get(api, '/ask/db');
      expect(echo.heard()).not.toContain('held');
      expect(await expectProven(fault)).toMatch(/from db to the load[^]*bytes passed the other way/);
      await held;
    });

    test("the shape 'one-way' acts between services", async () => {
      const fault = await system.inject({ kind: 'partition', shape: 'one-way', target: 'api' });
      expect(await get(api, '/ask/db')).toBe('failed');
      expect(await expectProven(fault)).toContain('nothing from api reaches db');
    });

    test('a cut breaks an idle connection, and refuses new ones', async () => {
      const { socket } = await openEcho(db);
      const fault = await system.inject({ kind: 'partition', between: ['load', 'db'], mode: 'cut' });
      await until(() => expect(socket.destroyed).toBe(true));
      await expect(get(db)).rejects.toThrow('fetch failed');
      await expect(fetch(`http://127.0.0.1:${db.getMappedPort(HTTP)}`)).rejects.toThrow('fetch failed');
      await expectProven(fault);
      expect(await get(db)).toBe('ok');
    });

    test('a reset breaks only the connections to its target', async () => {
      const [toDb, toApi] = await Promise.all([openEcho(db), openEcho(api)]);
      const fault = await system.inject({ kind: 'reset', target: 'db', links: 'clients' });
      await until(() => expect(toDb.socket.destroyed).toBe(true));
      await toApi.say('alive');
      await expectProven(fault);
    });

    test('loss drops packets of a download, which arrives whole', async () => {
      const fault = await system.inject({ kind: 'loss', between: ['load', 'db'], probability: 0.05 });
      expect(await get(db, '/bytes/1000000')).toHaveLength(1_000_000);
      await expectProven(fault);
    });

    test('bandwidth limits a download', async () => {
      const fault = await system.inject({ kind: 'bandwidth', between: ['load', 'db'], bytesPerSecond: 500_000 });
      expect(await timeOf(() => get(db, '/bytes/500000'))).toBeGreaterThan(900);
      await expectProven(fault);
    });

    test('a pause freezes the container, and refuses a second fault on it', async () => {
      const fault = await system.inject({ kind: 'pause', target: 'db' });
      expect(await get(api, '/ask/db')).toBe('failed');
      await expect(system.inject({ kind: 'crash', target: 'db' })).rejects.toThrow('does not run (paused)');
      await expectProven(fault);
      expect(await get(api, '/ask/db')).toBe('ok');
    });

    test('a run has its own faults, thresholds and functions, beside an injected fault', async () => {
      await using _slow = await system.inject({ kind: 'latency', between: ['api', 'db'], delay: '20ms' });
      const result = await system.run(
        {
          warmup: '0s',
          operationTimeout: '20s',
          loads: {
            web: {
              executor: 'constant-vus',
              vus: 2,
              duration: '4s',
              workload: { kind: 'http', url: '/ask/db', check: ({ body }) => Buffer.from(body).toString() === 'ok' },
            },
          },
          faults: [{ kind: 'latency', between: ['load', 'api'], delay: '50ms', at: '2s', duration: '1s' }],
          thresholds: { response_time: ['min>40'] },
        },
        { results: makeResultsFolder(), ports: { api: HTTP } },
      );
      expect(result.exitCode, result.output).toBe(0);
      expect(result.scenario.faults).toMatchObject([{ kind: 'latency', proof: { proven: true } }]);
    });

    test('a run leaves a container down that the test has crashed', async () => {
      const fault = await system.inject({ kind: 'crash', target: 'db' });
      const result = await system.run(
        { loads: { web: { executor: 'shared-iterations', vus: 1, iterations: 3, workload: { kind: 'http', url: '/' } } } },
        { results: makeResultsFolder(), ports: { api: HTTP } },
      );
      expect(result.scenario.totals.ok, result.output).toBe(3);
      expect(await docker('inspect', '--format', '{{.State.Status}}', db.getId())).toBe('exited');
      await expectProven(fault);
    });

    test("a reset ends the test's connection in the same way after a crash", async () => {
      const meetReset = async () => {
        const { socket } = await openEcho(api);
        await using _fault = await system.inject({ kind: 'reset', between: ['load', 'api'] });
        await until(() => expect(socket.destroyed).toBe(true));
        return socket.errored?.code;
      };
      const before = await meetReset();
      await expectProven(await system.inject({ kind: 'crash', target: 'api' }));
      expect(await meetReset()).toBe(before);
    });

    test('a crash keeps the mapped ports, and later faults act on them', async () => {
      const url = urlOf(db);
      for (const _ of ['first', 'second']) {
        const fault = await system.inject({ kind: 'crash', target: 'db' });
        expect(await docker('inspect', '--format', '{{.State.Status}}', db.getId())).toBe('exited');
        expect(await expectProven(fault)).toContain('ended by SIGKILL');
        expect(await (await fetch(url)).text()).toBe('ok');
      }
      const fault = await system.inject({ kind: 'partition', between: ['load', 'db'], mode: 'cut' });
      await expect(fetch(url)).rejects.toThrow('fetch failed');
      await expectProven(fault);
      expect(await get(api, '/ask/db')).toBe('ok');
    });
  });
});

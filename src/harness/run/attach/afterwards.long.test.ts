// However a test ends, its containers run as before. Needs a Docker engine on this machine, and root to look into containers.

import { once } from 'node:events';
import { join } from 'node:path';
import { Network, type StartedTestContainer } from 'testcontainers';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { startProgram } from '../../../runtime/program.ts';
import { attach, type AttachedContainers } from './attach.ts';
import { docker, get, HTTP, makeResultsFolder, openEcho, problem, readNetwork, startServer, until } from './testing/servers.ts';

const CUT_OFF = { kind: 'partition', between: ['load', 'api'] } as const;
const stateOf = (container: StartedTestContainer) => docker('inspect', '--format', '{{.State.Status}}', container.getId());

/** Returns the IDs of the switches that a process has started. */
async function findSwitches(pid: number): Promise<string[]> {
  const listed = await docker(
    'ps',
    '--all',
    '--filter',
    'name=windtunnel-attached-',
    '--format',
    '{{.ID}} {{.Label "windtunnel.harness"}}',
  );
  return listed.split('\n').flatMap((line) => (line.includes(`/${pid}/`) ? line.slice(0, 12) : []));
}

describe.skipIf(problem !== undefined)('the containers of a test', () => {
  let api: StartedTestContainer;
  let db: StartedTestContainer;
  let cache: StartedTestContainer;
  let before: string[];

  beforeAll(async () => {
    const network = await new Network().start();
    [api, db, cache] = await Promise.all([
      startServer('api', network),
      startServer('db', network),
      startServer('cache', network, []),
    ]);
    before = await Promise.all([api, db].map(readNetwork));
    return async () => {
      await Promise.all([api, db, cache].map((container) => container.stop()));
      await network.stop();
    };
  });

  async function expectAsBefore(): Promise<void> {
    expect(await Promise.all([api, db].map(readNetwork))).toEqual(before);
    expect(await get(api, '/ask/db')).toBe('ok');
  }

  test('run as before after kill -9 of its process group', async () => {
    const echo = await openEcho(api);
    const ids = [api, db, cache].map((container) => container.getId());
    const program = join(import.meta.dirname, 'testing/doomed-program.ts');
    const { child, ended } = startProgram([process.execPath, program, ...ids], {
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    await Promise.race([once(known(child.stdout, 'it is a pipe'), 'data'), ended]);
    const pid = known(child.pid, 'it has started');
    expect(await Promise.all([db, cache].map(stateOf))).toEqual(['paused', 'exited']);
    const [ofSwitch = ''] = await findSwitches(pid);
    const image = await docker('inspect', '--format', '{{.Config.Image}}', ofSwitch);

    process.kill(-pid, 'SIGKILL');
    await until(async () => expect(await Promise.all([db, cache].map(stateOf))).toEqual(['running', 'running']));
    await until(async () => expect([await findSwitches(pid), await docker('images', '--quiet', image)]).toEqual([[], '']));
    await echo.say('still open');
    await expectAsBefore();
    await until(async () => expect(await get(api, '/ask/cache')).toBe('ok'));
  });

  test('work when the switch is killed during a partition, and can be attached again', { tags: 'nightly' }, async () => {
    const echo = await openEcho(api);
    const system = await attach({ api, db });
    await system.inject(CUT_OFF);
    await system.inject({ kind: 'partition', between: ['api', 'db'] });
    await docker('kill', ...(await findSwitches(process.pid)));
    await echo.say('still open');
    await until(async () => expect(await get(api, '/ask/db')).toBe('ok'));
    await expect(system.inject(CUT_OFF)).rejects.toThrow('the switch of the containers has ended');
    await expect(system.detach()).rejects.toThrow('the switch of the containers has ended');

    await (await attach({ api, db })).detach();
    await expectAsBefore();
  });

  test('are refused to a second test, which does not disturb the first', { tags: 'nightly' }, async () => {
    {
      await using system = await attach({ api });
      const fault = await system.inject({ ...CUT_OFF, mode: 'cut' });
      await expect(attach({ db, api })).rejects.toThrow('another test or run is attached to api');
      expect(await readNetwork(db)).toBe(before[1]);
      await using other = await attach({ db });
      await other.inject({ kind: 'latency', between: ['load', 'db'], delay: '1ms' });
      await expect(get(api)).rejects.toThrow('fetch failed');
      expect(await fault.heal()).toMatchObject({ proven: true });
    }
    await expectAsBefore();
  });

  test('run as before when the system is disposed during a run with a fault', { tags: 'nightly' }, async () => {
    const system = await attach({ api, db });
    const result = system.run(
      {
        warmup: '0s',
        loads: { web: { executor: 'constant-vus', vus: 1, duration: '10m', workload: { kind: 'http', url: '/' } } },
        faults: [{ kind: 'pause', target: 'db', at: '1s', duration: '9m' }],
      },
      { results: makeResultsFolder(), ports: { api: HTTP } },
    );
    await until(async () => expect(await stateOf(db)).toBe('paused'));
    await system.detach();
    expect(await result).toMatchObject({ exitCode: 105 });
    await expectAsBefore();
    await expect(system.inject(CUT_OFF)).rejects.toThrow('after the system had been disposed');
  });

  test('may be stopped before the system is disposed', { tags: 'nightly' }, async () => {
    const early = await startServer('early');
    const system = await attach({ early });
    await system.inject({ kind: 'partition', between: ['load', 'early'] });
    await early.stop();
    await system.detach();
    expect(await findSwitches(process.pid)).toEqual([]);
  });

  // A test that fails on purpose is followed by one that looks at what it has left.
  describe('after a test that failed', { tags: 'nightly' }, () => {
    let system: AttachedContainers;
    let hasInjected = false;

    test.fails('by an assertion', async () => {
      system = await attach({ api, db });
      await system.inject({ ...CUT_OFF, mode: 'cut' });
      hasInjected = true;
      expect(await get(api)).toBe('ok');
    });

    test('have no fault', async () => {
      expect(hasInjected).toBe(true);
      expect(await get(api)).toBe('ok');
    });

    test.fails('by its timeout', { timeout: 10_000 }, async () => {
      hasInjected = false;
      await using _fault = await system.inject({ kind: 'pause', target: 'api' });
      hasInjected = true;
      expect(await get(api)).toBe('ok');
    });

    test('run again, and can be attached although the first system was never disposed', async () => {
      expect(hasInjected).toBe(true);
      expect(await stateOf(api)).toBe('running');
      await (await attach({ api })).detach();
      await expectAsBefore();
    });
  });
});

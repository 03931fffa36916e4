import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import { processes, processesSchema, type Service } from './options.ts';
import type { RunningSystem } from '../../running-system.ts';
import { membersOfFamily } from '../../members/process-family.ts';
import { findOutsideUse } from '../../sockets/outside-use.ts';
import { launchSystem } from './launch.ts';
import { START_DAEMON } from '../../testing/processes.ts';
import { systemContract } from '../../testing/system-contract.ts';

const PATIENCE = { timeout: 30_000, interval: 20 };
const PROGRAM = join(import.meta.dirname, '../../testing/member-program.ts');
const command = [process.execPath, PROGRAM];

function systemOf(services: Readonly<Record<string, Service>>) {
  return processesSchema.parse(processes(services));
}

function left(systemId: string, members: readonly string[]): string[] {
  return members.flatMap((member) => membersOfFamily({ mark: `${process.pid}-${systemId}/${member}` }).map(String));
}

systemContract('processes', {
  launch: (options) =>
    launchSystem({
      ...options,
      folder: import.meta.dirname,
      system: systemOf({
        store: {
          command,
          prepare: ({ data }) => writeFileSync(join(data, 'value'), 'fresh'),
          env: ({ data }) => ({ DATA: data }),
          ready: { http: '/healthz' },
        },
        front: {
          count: 2,
          command,
          env: ({ address }) => ({ PEER: address('store') }),
          role: ({ index }) => Promise.resolve(index === 0 ? 'leader' : 'follower'),
        },
      }),
    }),
  remains: (systemId) => Promise.resolve(left(systemId, ['store', 'front-1', 'front-2'])),
});

describe('a system of programs', () => {
  let folder: string;
  let system: RunningSystem | undefined;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-programs-'));
  });
  afterEach(async () => {
    await system?.stop();
    system = undefined;
    rmSync(folder, { recursive: true, force: true });
  });

  const launch = async (services: Readonly<Record<string, Service>>) => {
    system = await launchSystem({
      system: systemOf(services),
      systemId: 'programs',
      folder,
      dataFolder: folder,
      logFolder: join(folder, 'logs'),
      clock: systemClock,
      random: new Random(freshSeed()),
      tracing: { receiver: 'http://127.0.0.1:4318/v1/traces', receiverAt: () => Promise.reject(new Error('not asked')) },
    });
    return system;
  };

  test.runIf(process.platform === 'linux')('a server that listens before it has loaded is ready when it accepts', async () => {
    const source = `require('node:net').createServer().listen(process.env.PORT);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500);
      require('node:fs').writeFileSync('state', 'loaded');`;
    await launch({ api: { command: [process.execPath, '-e', source] } });
    expect(readFileSync(join(folder, 'state'), 'utf8')).toBe('loaded');
  });

  if (process.platform !== 'linux')
    process.stderr.write('\n!!! SKIPPED: the search for files and servers outside a run was NOT tested: it needs /proc\n\n');

  test.runIf(process.platform === 'linux')('files and servers outside the run are found, and no others', async () => {
    const elsewhere = mkdtempSync(join(tmpdir(), 'windtunnel-elsewhere-'));
    onTestFinished(() => rmSync(elsewhere, { recursive: true }));
    const file = join(realpathSync(elsewhere), 'shop.db');
    const source = `const [fs, net] = [require('node:fs'), require('node:net')];
      const { DATA, PEER, FILE, PORT } = process.env;
      for (const path of [FILE, FILE + '.log', DATA + '/own.db']) fs.openSync(path, 'w');
      fs.openSync(process.execPath, 'r');
      // The listener is closed after one connection, so its port looks like that of a server outside the run.
      const gone = net.createServer(() => (gone.close(), net.createServer().listen(PORT))).listen(0, '127.0.0.1');
      net.connect(PEER.split(':')[1], '127.0.0.1', () => net.connect(gone.address().port, '127.0.0.1'));`;
    const running = await launch({
      store: { command },
      api: {
        command: [process.execPath, '-e', source],
        env: ({ data, address }) => ({ DATA: data, FILE: file, PEER: address('store') }),
      },
    });
    const [written, ...connected] = findOutsideUse(running);
    expect(written).toBe(`api writes to ${file}`);
    expect(connected).toEqual(Array.from({ length: 2 }, () => expect.stringMatching(/^api connects to 127\.0\.0\.1:\d+$/)));
  });

  describe('with a restart policy', () => {
    /** A program that ends with these exit codes at its first starts, and then stays. It prints 'up' when it stays. */
    const endingWith = (codes: readonly number[]) => [
      process.execPath,
      '-e',
      `const fs = require('node:fs');
      fs.appendFileSync('starts', 'x');
      const code = ${JSON.stringify(codes)}[fs.statSync('starts').size - 1];
      if (code !== undefined) process.exit(code);
      console.log('up');
      process.stdin.resume(), require('node:net').createServer().listen(0, '127.0.0.1');`,
    ];
    const types = ({ events }: RunningSystem) => events.map(({ type }) => type);

    test('exits before the member is ready are a part of its start, and a crash stays a crash', async () => {
      const running = await launch({ api: { command: endingWith([1, 0]), restart: 'always', ready: { output: 'up' } } });
      expect(types(running)).toEqual(['started']);
      expect(await running.processes?.crash('api')).toBe('SIGKILL');
      await running.processes?.restart('api');
      expect(readFileSync(join(folder, 'starts'), 'utf8')).toBe('xxxx');
    });

    test('a later exit is reported, and the member comes back', async () => {
      const running = await launch({ api: { command: endingWith([1]), restart: 'on-failure', ready: 'started' } });
      await vi.waitFor(() => expect(types(running)).toEqual(['started', 'exited', 'started']), PATIENCE);
      expect(running.events[1]).toMatchObject({ expected: false, code: 1 });
    });

    test('on-failure does not repeat a program that ends with 0', async () => {
      const api = { command: endingWith([0]), restart: 'on-failure', ready: { output: 'up' } } as const;
      await expect(launch({ api })).rejects.toThrow('api ended before it was ready (exit code 0)');
    });
  });

  const problem = (service: Service) =>
    launch({ api: service }).then(
      () => 'it started',
      (error: Error) => error.message,
    );

  test('members know their ports, their service and where spans go', async () => {
    const { members } = await launch({ api: { command, ports: ['peer'], env: ({ ports }) => ({ PEER_PORT: ports['peer'] }) } });
    const [api] = members;
    const answer = (await (await fetch(`http://${api?.endpoint}/environment`)).json()) as Record<string, string>;
    expect(`127.0.0.1:${answer['PORT']}`).toBe(api?.directEndpoint);
    expect(Number(answer['PEER_PORT'])).toBeGreaterThan(0);
    expect(answer).toMatchObject({
      OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:4318',
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
      OTEL_SERVICE_NAME: 'api',
    });
  });

  test('one that ends early is told with its last lines, and nothing is left', async () => {
    const message = await problem({ command: ['sh', '-c', `${START_DAEMON}; echo no license; exit 3`] });
    expect(message).toContain('api ended before it was ready (exit code 3)');
    expect(message).toContain('  no license');
    expect(left('programs', ['api'])).toEqual([]);
  });

  test('its end is noticed even if a process that we cannot find keeps its output open', async () => {
    const hidden = `${START_DAEMON} --unmarked --keep-output >pid; exit 3`;
    const message = await problem({ command: ['sh', '-c', hidden] });
    process.kill(Number(readFileSync(join(folder, 'pid'), 'utf8')));
    expect(message).toContain('api ended before it was ready (exit code 3)');
  });

  test('the error of a program that Node cannot start is among them, and not the frames of its stack', async () => {
    const message = await problem({ command: ['node', 'missing.mjs'] });
    expect(message).toMatch(/Error: Cannot find module '.*missing\.mjs'/);
    expect(message).not.toMatch(/^\s+at /m);
  });

  test('one that listens nowhere is told its port, unless it need not', async () => {
    const message = await problem({ command: ['sleep', '600'], readyWithin: '300ms' });
    expect(message).toMatch(/api was not ready after 300ms: nothing listens on 127.0.0.1:(\d+)\. It must listen on .*\(\1\)/);
    expect(await problem({ command: ['sleep', '600'], ready: 'started' })).toBe('it started');
  });

  test('ready is what a service says', async () => {
    const talker = ['sh', '-c', 'sleep 0.2; echo all 3 shards are there; exec sleep 600'];
    expect(await problem({ command: talker, ready: { output: /all \d+ shards/g } })).toBe('it started');
    await system?.stop();
    const never = { command: talker, readyWithin: '600ms' };
    expect(await problem({ ...never, ready: { output: 'all 4' } })).toContain("the program has not printed 'all 4'");
    expect(await problem({ ...never, ready: () => false })).toContain("the service's `ready` function returns false");
    const http = { command, readyWithin: '2s', ready: { http: '/nothing', status: 200 } } as const;
    expect(await problem({ ...http })).toMatch(/GET http:\S+\/nothing responds with 500, not 200/);
  });

  test.each([
    [{ command: ['no-such-program'] }, "api: there is no program 'no-such-program' on PATH"],
    [{ command: ['./missing.sh'] }, /api: there is no program .*\/missing\.sh/],
    [{ command, cwd: 'missing' }, /api: there is no folder .*\/missing to start in \(cwd\)/],
    [{ command: () => 'node' as never }, /api: command: it must return .*not 'node'/],
    [{ command, env: ({ address }) => ({ DB: address('postgres') }) }, "there is no service 'postgres'; the services are api"],
    [
      { command, prepare: () => ['sh', '-c', 'echo disk is full; exit 1'] },
      /could not be prepared: sh ended with exit code 1.*disk is full/s,
    ],
    [{ command: ['true'], ready: { output: 'x' } }, 'The program must stay in the foreground'],
  ] satisfies [Service, string | RegExp][])('what is wrong with %o is said', async (service, message) => {
    expect(await problem(service)).toMatch(message);
  });

  test('when the harness is killed, its members end', async () => {
    const script = `
      const { launchSystem } = await import(${JSON.stringify(join(import.meta.dirname, 'launch.ts'))});
      const { processesSchema } = await import(${JSON.stringify(join(import.meta.dirname, 'options.ts'))});
      const { systemClock } = await import(${JSON.stringify(join(import.meta.dirname, '../../../../runtime/clock.ts'))});
      const { Random } = await import(${JSON.stringify(join(import.meta.dirname, '../../../../runtime/random.ts'))});
      const folder = ${JSON.stringify(folder)};
      const command = ['sh', '-c', ${JSON.stringify(`exec ${START_DAEMON} --wait`)}];
      const system = processesSchema.parse({ kind: 'processes', services: { api: { command, ready: 'started' } } });
      await launchSystem({ system, systemId: 'killed', folder, dataFolder: folder, logFolder: folder, clock: systemClock, random: new Random(${freshSeed()}) });
      process.stdout.write('started');`;
    const harness = spawn(process.execPath, ['--input-type=module', '--eval', script], { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void harness.kill('SIGKILL'));
    await new Promise((resolve) => {
      harness.stdout.once('data', resolve);
    });
    const members = () => membersOfFamily({ mark: `${harness.pid}-killed/api` });
    await vi.waitFor(() => expect(members()).toHaveLength(2), PATIENCE);
    harness.kill('SIGKILL');
    await vi.waitFor(() => expect(members()).toEqual([]), PATIENCE);
  });
});

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import { external, type ExternalOptions, externalSchema } from './options.ts';
import { attachExternal } from './system.ts';
import { freePorts } from '../../members/free-ports.ts';
import { killFamily } from '../../members/process-family.ts';

const PROGRAM = join(import.meta.dirname, '../../testing/member-program.ts');
const PATIENCE = { timeout: 30_000, interval: 20 };

let folder: string;
let port: number;
let pidFile: string;
/** Processes that listened at the port, to be ended afterwards. */
const started = new Set<number>();

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-external-'));
  pidFile = join(folder, 'api.pid');
  writeFileSync(join(folder, 'value'), 'kept');
  [port] = (await freePorts(1, new Random(freshSeed()))) as [number];
});
afterEach(() => {
  for (const root of started) killFamily({ root });
  started.clear();
  rmSync(folder, { recursive: true, force: true });
});

/** Writes its process id to a file and becomes the service. */
function start(): string[] {
  return ['sh', '-c', `echo $$ >"$0"; PORT=${port} DATA="$1" exec "$2" "$3"`, pidFile, folder, process.execPath, PROGRAM];
}

async function startService(): Promise<number> {
  const [program, ...args] = start() as [string, ...string[]];
  const child = spawn(program, args, { stdio: 'ignore', detached: true });
  await serves();
  started.add(child.pid as number);
  return child.pid as number;
}

function serves(): Promise<void> {
  return vi.waitFor(async () => {
    expect(await (await fetch(`http://127.0.0.1:${port}/value`)).text()).toBe('kept');
    started.add(Number(readFileSync(pidFile, 'utf8')));
  }, PATIENCE);
}

function attach(options: ExternalOptions) {
  const system = externalSchema.parse(external({ services: { api: [`127.0.0.1:${port}`] }, ...options }));
  return attachExternal({ system, folder, logFolder: folder, clock: systemClock });
}

test('a process is killed, started again, paused, and left running', async () => {
  const pid = await startService();
  const system = await attach({ processes: { api: pid }, start: { api: start() } });
  expect(system.members).toMatchObject([{ id: 'api', endpoint: `127.0.0.1:${port}` }]);
  expect(await system.processes.crash('api')).toBe('SIGKILL');
  await expect(fetch(`http://127.0.0.1:${port}/value`)).rejects.toThrow('fetch failed');
  await system.processes.restart('api');
  await serves();
  await system.pausing.pause('api');
  expect(await system.pausing.isPaused('api')).toBe(true);
  await system.stop();
  expect(await system.pausing.isPaused('api')).toBe(false);
  await serves();
});

test('one that something else starts again is found by its file, also when the run ends before', { tags: 'heavy' }, async () => {
  await startService();
  const system = await attach({ processes: { api: pidFile } });
  await system.processes.crash('api');
  const stopped = system.stop();
  const again = await startService();
  await stopped;
  expect(Number(readFileSync(pidFile, 'utf8'))).toBe(again);
  await serves();
});

test('one that nobody would start again is not killed', async () => {
  const system = await attach({ processes: { api: await startService() } });
  await expect(system.processes.crash('api')).rejects.toThrow('api is not killed, because the run cannot restart it');
  await expect(system.processes.shutDown('api')).rejects.toThrow('api is not killed');
  await serves();
  await system.stop();
  await serves();
});

test('a PID file may have a byte order mark, but must not be older than its process', async () => {
  const pid = await startService();
  writeFileSync(pidFile, `\uFEFF${pid}\r\n`, 'utf16le');
  await (await attach({ processes: { api: pidFile } })).stop();
  utimesSync(pidFile, 1e9, 1e9);
  await expect(attach({ processes: { api: pidFile } })).rejects.toThrow(
    `is stale: the process ${pid} started after this PID file was written`,
  );
});

test.for([...new Set([process.platform, 'darwin'] as const)])(
  'on %s, a fault does not signal a process that has the id of a stale PID file',
  { tags: 'heavy' },
  async (platform) => {
    const unrelated = await startService();
    const hourBefore = systemClock.wallTime() / 1_000 - 3_600;
    using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    await (await attach({ processes: { api: pidFile } })).stop();

    utimesSync(pidFile, hourBefore, hourBefore);
    using kill = vi.spyOn(process, 'kill');
    const refusal = await attach({ processes: { api: pidFile }, start: { api: start() } })
      .then(async (system) => {
        await system.processes.crash('api');
        await system.stop();
      })
      .catch(errorMessage);
    await serves();
    // The signal 0 only asks whether a process exists.
    expect(kill.mock.calls.filter(([, signal]) => signal !== 0)).toEqual([]);
    expect(refusal).toContain(`is stale: the process ${unrelated} started after this PID file was written`);
  },
);

test('what cannot be found, or had started the run, is refused', async () => {
  await expect(attach({ processes: { api: pidFile } })).rejects.toThrow(`there is no process id in ${pidFile}`);
  await expect(attach({ processes: { api: 2 ** 22 + 1 } })).rejects.toThrow(/there is no process \d+/);
  await expect(attach({ processes: { api: process.pid } })).rejects.toThrow(
    'cannot be the target of faults: it started this run',
  );
});

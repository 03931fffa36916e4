import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { isPidInUse, isRunning, parseStart, startTimeOf } from './process-identity.ts';
import { startProgram } from './program.ts';

test.for([
  ['Ss   Tue Dec  1 04:55:06 2026    \n', Date.UTC(2026, 11, 1, 4, 55, 6) / 1_000],
  ['T Tue Dec 29 23:00:00 2026\n', Date.UTC(2026, 11, 29, 23) / 1_000],
  ['Z+   Tue Dec 29 23:00:00 2026\n', 'ended'],
  ['S    Di 29 Dez 23:00:00 2026\n', 'unknown'],
  ['', 'unknown'],
] as const)('the line %j of ps is read as %s', ([line, start]) => {
  expect(parseStart(line)).toBe(start);
});

/** The code for macOS runs `ps`, which a small Linux may lack. */
const hasPs = spawnSync('ps').error === undefined;

describe.for([...new Set([process.platform, 'darwin'] as const)])('on %s', (platform) => {
  beforeEach(({ skip }) => skip(platform === 'darwin' && !hasPs, 'there is no ps on the PATH'));

  test('a process is known by its start time, in any time zone', () => {
    using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    const startTime = startTimeOf(process.pid) ?? expect.unreachable();
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv('TZ', 'EST5');
    expect([startTime, 0, startTime - 60].map((each) => isRunning(process.pid, each))).toEqual([true, true, false]);
  });

  test('a zombie has ended, although its id is in use', async () => {
    // The parent is stopped, so that it cannot reap its child.
    const { child } = startProgram(['sh', '-c', 'sleep 600 & echo $!; exec sleep 600'], { stdio: ['ignore', 'pipe', 'ignore'] });
    onTestFinished(() => void child.kill('SIGKILL'));
    const pid = Number(String(await once(child.stdout ?? expect.unreachable(), 'data')));
    child.kill('SIGSTOP');
    process.kill(pid, 'SIGKILL');
    using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    await vi.waitFor(() => expect(isRunning(pid, 0)).toBe(false));
    expect([isPidInUse(pid), startTimeOf(pid)]).toEqual([true, undefined]);
  });
});

test('without /proc and ps, a process whose id is in use counts as running', () => {
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('PATH', import.meta.dirname);
  expect([startTimeOf(process.pid), isRunning(process.pid, 1)]).toEqual([undefined, true]);
});

import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { afterEach, expect, test, vi } from 'vitest';
import { isRunning } from '../../../runtime/process-identity.ts';
import { onLinux } from '../../../runtime/testing/loud-skips.ts';
import { START_DAEMON } from '../testing/processes.ts';
import { freeze, killFamily, MARK, membersOfFamily } from './process-family.ts';
import { isStopped } from './process-pause.ts';

const PATIENCE = { timeout: 20_000, interval: 10 };

const started: { root: number; mark: string }[] = [];
afterEach(() => {
  for (const family of started.splice(0)) killFamily(family);
});

/** Runs a script that prints its children's ids. Resolves with its own id and theirs. */
async function familyOf(script: string, children: number): Promise<{ process: ChildProcess; pids: number[]; mark: string }> {
  const mark = `test-${process.pid}-${started.length}`;
  const shell = spawn('/bin/sh', ['-c', script], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
    env: { ...process.env, [MARK]: mark },
  });
  const pids = [shell.pid as number];
  started.push({ root: pids[0] as number, mark });
  for await (const line of createInterface({ input: shell.stdout })) {
    pids.push(Number(line));
    if (pids.length > children) break;
  }
  return { process: shell, pids, mark };
}

const sorted = (pids: readonly number[]) => pids.toSorted((a, b) => a - b);

test('a process in a session of its own belongs to the family of its parent', async () => {
  const { pids } = await familyOf(`${START_DAEMON} --wait`, 1);
  const [root] = pids as [number];
  await vi.waitFor(() => expect(membersOfFamily({ root })).toEqual(expect.arrayContaining(pids)), PATIENCE);
  killFamily({ root });
  await vi.waitFor(() => expect(pids.filter((pid) => isRunning(pid, 0))).toEqual([]), PATIENCE);
});

test('a process that went into the background is known by its mark, after its parent has ended', async () => {
  const { process: shell, pids, mark } = await familyOf(START_DAEMON, 1);
  const [root, child] = pids as [number, number];
  await vi.waitFor(() => expect(shell.exitCode).toBe(0), PATIENCE);
  expect(membersOfFamily({ root })).toEqual([]);
  expect(membersOfFamily({ mark })).toEqual([child]);
  killFamily({ mark });
  await vi.waitFor(() => expect(isRunning(child, 0)).toBe(false), PATIENCE);
});

test('a process with the mark among its arguments, or with a longer mark, is not of the family', async () => {
  const mark = `test-${process.pid}-other`;
  const idle = `'${process.execPath}' --eval 'console.log(process.pid); net.createServer().listen(0, "127.0.0.1")'`;
  await familyOf(`${idle} ${MARK}=${mark} & ${MARK}=${mark}-2 ${idle} & wait`, 2);
  expect(membersOfFamily({ mark })).toEqual([]);
});

// Only /proc tells that a process is inside execve(2), so that its environment must be read again.
test.skipIf(!onLinux('reading a mark during execve'))('a process is known by its mark while it changes its program', async () => {
  const again = `export AGAIN='exec sh -c "$AGAIN"'; echo $$; exec sh -c "$AGAIN"`;
  const { pids, mark } = await familyOf(again, 1);
  for (let round = 0; round < 100; round++) expect(membersOfFamily({ mark })).toEqual([pids[0]]);
});

test('a family that starts processes all the time is stopped as a whole', async () => {
  const { pids } = await familyOf('sleep 600 & echo $!; while :; do sleep 0.001; done', 1);
  const [root] = pids as [number];
  const frozen = freeze({ root });
  expect(frozen).toEqual(expect.arrayContaining(pids));
  await vi.waitFor(() => expect(frozen.filter((pid) => isRunning(pid, 0)).every(isStopped)).toBe(true), PATIENCE);
  expect(sorted(membersOfFamily({ root }))).toEqual(sorted(frozen.filter((pid) => isRunning(pid, 0))));
});

test('a process that waits for the program of another one is stopped, too', async () => {
  // Debian's shell starts programs with vfork. One in ten is stopped while it waits for that.
  for (let round = 0; round < 40; round++) {
    const { pids } = await familyOf('echo $$; while :; do sleep 0; done', 1);
    const frozen = freeze({ root: pids[0] });
    await vi.waitFor(() => expect(frozen.filter((pid) => isRunning(pid, 0)).every(isStopped)).toBe(true), PATIENCE);
    killFamily({ root: pids[0] });
  }
}, 120_000);

test('a family does not begin with the first process of the machine', () => {
  expect(() => killFamily({ root: 1 })).toThrow('a family begins with a process of ours, not with 1');
  expect(membersOfFamily({})).toEqual([]);
});

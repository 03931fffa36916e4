import { describe, expect, onTestFinished, test } from 'vitest';
import { describeEnd, runProgram, runProgramSync, startProgram } from './program.ts';

const sh = (script: string, ...args: string[]) => ['sh', '-c', script, 'sh', ...args];

describe.each([
  ['runProgram', runProgram],
  ['runProgramSync', async (...given: Parameters<typeof runProgramSync>) => runProgramSync(...given)],
])('%s', (_, run) => {
  test('passes arguments and input as text, and returns stdout alone', async () => {
    expect(await run(sh('echo "$1"; cat; echo noise >&2', '$(id); *'), { input: 'ä' })).toBe('$(id); *\nä');
  });

  test.each([
    [sh('echo out; echo why >&2; exit 3'), 'sh failed: why', { code: 3 }],
    [sh('echo out; exit 3'), 'sh failed: out', { code: 3 }],
    [sh('exit 3'), 'sh failed: exit code 3', { code: 3 }],
    [sh('kill -9 $$'), 'sh failed: SIGKILL', { signal: 'SIGKILL' }],
    [['/no/such-program'], /^such-program failed: could not be started: .*ENOENT/, { startError: { code: 'ENOENT' } }],
    [['head', '-c', '70000000', '/dev/zero'], 'head failed: it printed more than 64 MiB', {}],
  ])('%j fails with its cause', { tags: 'heavy' }, async (command, message, end) => {
    const running = run(command);
    await expect(running).rejects.toThrow(message);
    await expect(running).rejects.toMatchObject({ end });
  });

  test('kills a program that takes too long, even if it ignores SIGTERM', async () => {
    await expect(run(sh('trap "" TERM; exec sleep 600'), { timeoutMs: 50 })).rejects.toThrow('it took longer than 50.0ms');
  });
});

test('an aborted signal ends the program, and its reason is thrown', async () => {
  const stop = new AbortController();
  const running = runProgram(['sleep', '600'], { signal: stop.signal });
  stop.abort(new Error('interrupted'));
  await expect(running).rejects.toThrow('interrupted');
});

test('a program that starts with an aborted signal is stopped', async () => {
  const { ended } = startProgram(['sleep', '600'], { signal: AbortSignal.abort() });
  expect(describeEnd(await ended)).toBe('SIGTERM');
});

test('a program ends with the tail of its stderr, although a descendant keeps the pipe open', { tags: 'heavy' }, async () => {
  const program = startProgram(sh('sleep 600 & seq 1000 >&2; exit 4'), { detached: true });
  onTestFinished(() => void process.kill(-(program.child.pid as number), 'SIGKILL'));
  expect(await program.ended).toEqual({ code: 4, signal: null });
  expect(program.stderrTail()).toMatch(/^[\d\n]{1995}\n1000$|^[\d\n]{1994}\n1000$/);
});

test.each(['by itself', 'when it is disconnected'])('a program with a channel ends %s, after its messages', async (how) => {
  const script =
    how === 'by itself'
      ? 'process.send(1, () => process.exit(5))'
      : 'process.send(1); process.on("disconnect", () => process.exit(5))';
  const { child, ended } = startProgram([process.execPath, '-e', script], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
  const messages: unknown[] = [];
  child.on('message', (message) => {
    messages.push(message);
    if (how !== 'by itself') child.disconnect();
  });
  expect([await ended, messages]).toEqual([{ code: 5, signal: null }, [1]]);
});

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { windtunnel } from '../testing/windtunnel.ts';

let folder: string;
beforeAll(() => {
  folder = makeTemporaryFolder('maelstrom-test');
});
afterAll(() => rmSync(folder, { recursive: true }));

const run = (name: string, ...args: string[]) =>
  windtunnel('maelstrom', '--results', join(folder, name), '--rate', '300', ...args);

test('nodes that answer from copies are found out', async () => {
  const program = join(import.meta.dirname, '../../maelstrom/testing/asynchronous-copies.ts');
  const args = ['--duration', '2s', '--partition-every', '500ms', '--', process.execPath, program];
  const { code, out, err } = await run('copies', ...args);
  expect(code, out + err).toBe(95);
  expect(out).toMatch(/^3 nodes of '.*asynchronous-copies.ts', seed \d+\n/);
  expect(out).toMatch(/\d+ partitions: /);
  expect(out).toContain('history-lin-kv.jsonl: violated (register-map');
});

test('our own node passes as a program, too', async () => {
  const { code, out, err } = await run('own', '--duration', '5s', '--partition-every', '0s');
  expect(code, out + err).toBe(0);
  expect(out).toContain('history-lin-kv.jsonl: valid (register-map');
});

async function errorOf(name: string, ...command: string[]) {
  const { code, err } = await run(name, '--', ...command);
  expect(code, err).toBe(1);
  return err.replace(/^[^]*windtunnel: /, '').trim();
}

test('a program that does not speak the protocol is named, with its last words', async () => {
  const program = join(folder, 'talks.cjs');
  writeFileSync(program, `console.log('listening on port 80')\nprocess.stdin.resume()`);
  expect(await errorOf('talks', process.execPath, program)).toMatch(
    /^n\d printed a line that is not a message: listening on port 80\. Print only JSON messages on standard output, and logs on standard error$/,
  );
  writeFileSync(program, `console.error('no disk'); process.exit(3)`);
  const message = await errorOf('ends', process.execPath, program);
  expect(message).toMatch(/^n\d ended during the test: exit code 3\nno disk$/);
  // The other nodes may be stopped before they have printed anything.
  expect(readFileSync(join(folder, 'ends', `${message.slice(0, 2)}.log`), 'utf8')).toBe('no disk\n');
  expect(await errorOf('none', 'no-such-program')).toContain('cannot find the program no-such-program');
});

// Reading a history ends, whatever arrives.

import { execFileSync } from 'node:child_process';
import { createWriteStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test, vi } from 'vitest';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { requireHeapFor } from '../history/budget.ts';
import { sourceOf } from '../history/source.ts';
import { checkFile } from './check-file.ts';
import { asEdn } from './testing/as-edn.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-reading-'));
afterAll(() => rmSync(folder, { recursive: true }));

let count = 0;
function file(content: string | Buffer): string {
  const path = join(folder, `history-${count++}`);
  writeFileSync(path, content);
  return path;
}

function pipe(): string {
  const path = join(folder, `pipe-${count++}`);
  execFileSync('mkfifo', [path]);
  return path;
}

const HEADER = '{"windtunnel":"history","version":1,"model":"register"}\n';
const write = (type: string, value: string) => `{"process":0,"type":"${type}","f":"write","value":${value}}\n`;
const WRITE = write('invoke', '1') + write('ok', '1');

test('the time limit ends the wait for a pipe that nobody writes to', async () => {
  const clock = new VirtualClock();
  const checking = checkFile(pipe(), { timeLimitMs: 2_000, clock });
  clock.advance(2_000);
  expect(await checking).toMatchObject({
    verdict: 'unknown',
    format: 'unread',
    reason:
      'the time limit of 2.0s was reached while reading the history. To allow more time, use npx --no-install windtunnel check with a longer --time-limit',
  });
});

test('the time limit ends a pipe that stays open, and says how much was read', async () => {
  const [path, clock, onRead] = [pipe(), new VirtualClock(), vi.fn<() => void>()];
  const checking = checkFile(path, { timeLimitMs: 2_000, clock, onRead });
  const writer = createWriteStream(path);
  writer.write(HEADER + WRITE);
  await vi.waitFor(() => expect(onRead).toHaveBeenCalled());
  clock.advance(2_000);
  expect(await checking).toMatchObject({ verdict: 'unknown', format: 'windtunnel', operations: 1 });
  writer.end();
});

test('a pipe is read again from its start when its beginning was misleading', async () => {
  const path = pipe();
  const checking = checkFile(path);
  // The violation comes first. The first cas comes after the model was guessed.
  const many = `${asEdn('0 write 1; 0 read -> 1')}\n`.repeat(3_000);
  createWriteStream(path).end(`${asEdn('0 read -> 7')}\n${many}${asEdn('0 cas [1 2]')}\n${many}`);
  expect(await checking).toMatchObject({ verdict: 'violated', operations: 12_002 });
});

test('a history that fills the heap is unknown', async () => {
  const checked = await checkFile(file(HEADER + WRITE), { mostHeapBytes: 1024 * 1024 });
  expect(checked).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringContaining('its operations fill more than 1 MiB of the heap'),
  });
});

test('compressed bytes that grow without measure are refused', async () => {
  const member = gzipSync(Buffer.alloc(1024 * 1024, ' '));
  let bytes = 0;
  const reading = async () => {
    for await (const chunk of sourceOf(file(Buffer.concat(Array.from({ length: 1_000 }, () => member)))).chunks())
      bytes += chunk.length;
  };
  await expect(reading()).rejects.toThrow('the file grows to more than 200 times its size when decompressed');
  expect(bytes).toBeLessThanOrEqual(32 * 1024 * 1024);
});

test('text in which no history begins is not read to its end', async () => {
  await expect(checkFile(file('\n'.repeat(100_001) + HEADER))).rejects.toThrow(
    'no header and no operation in its first 100,000 lines',
  );
});

test.each([
  ['own', HEADER],
  ['foreign', ''],
  ['in a log', 'starting\n'],
])('deeply nested JSON is refused: %s', async (_, before) => {
  const deep = '['.repeat(20_000) + ']'.repeat(20_000);
  await expect(checkFile(file(before + write('invoke', deep)))).rejects.toThrow('nested deeper than 256');
});

test('a checker takes up no more operations than the heap can hold', () => {
  expect(() => requireHeapFor(1_000)).not.toThrow();
  expect(() => requireHeapFor(1e10)).toThrow('the heap has no room to check 10,000,000,000 operations');
});

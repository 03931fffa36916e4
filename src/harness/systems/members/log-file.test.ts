import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { rememberLoadSecret, rememberSecrets } from '../../../runtime/secrets.ts';
import { LogFile } from './log-file.ts';
import { onLinux } from '../../../runtime/testing/loud-skips.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-log-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function notesOf(path: string, lines: readonly string[], mostBytes = 1 << 20): Promise<string[]> {
  const notes: string[] = [];
  const log = new LogFile(path, { mostBytes, onCut: (note) => notes.push(note) });
  for (const line of lines) log.write(line);
  await log.close();
  return notes;
}

test('a log adds to its file', async () => {
  const path = join(folder, 'new/a.log');
  expect([...(await notesOf(path, ['a', 'b'])), ...(await notesOf(path, ['c']))]).toEqual([]);
  expect(readFileSync(path, 'utf8')).toBe('a\nb\nc\n');
});

test('a log hides a cookie that became known after its line was written', async () => {
  const path = join(folder, 'late.log');
  const log = new LogFile(path);
  // The rest is longer than the part that is rewritten at once.
  const linesWith = (cookie: string) =>
    [`began ${cookie}`, ...Array<string>(600).fill('é'.repeat(999)), `ended ${cookie}`, ''].join('\n');
  log.write(linesWith('late-cookie-1'));
  await vi.waitFor(() => expect(readFileSync(path, 'utf8').includes('ended late-cookie-1')).toBe(true));
  rememberLoadSecret('late-cookie-1');
  await log.close();
  expect(readFileSync(path, 'utf8') === `${linesWith('***')}\n`).toBe(true);
});

test('a log hides secrets, before and after a cut', async () => {
  rememberSecrets(['correct-horse']);
  await notesOf(join(folder, 'secret.log'), ['a correct-horse', 'b correct-horse'], 20);
  expect(readFileSync(join(folder, 'secret.log'), 'utf8')).toMatch(/^a \*\*\*\n.*\nb \*\*\*\n$/);
});

test('a log at its limit keeps its beginning and its end, and says so once', async () => {
  const path = join(folder, 'long.log');
  const lines = ['first', ...Array.from({ length: 1_000 }, () => 'x'.repeat(1_000)), 'last'];
  expect(await notesOf(path, lines, 100)).toEqual([`the log ${path} is cut, because it has reached 100 bytes`]);
  const text = readFileSync(path, 'utf8');
  expect(text).toMatch(/^first\n\[windtunnel: log cut here, because it has reached 100 bytes/);
  expect(text.endsWith('x\nlast\n')).toBe(true);
  expect(text.length).toBeLessThan(70_000);
});

test('a log that cannot be made says so once, and does not throw', async () => {
  writeFileSync(join(folder, 'file'), '');
  expect(await notesOf(join(folder, 'file/a.log'), ['a', 'b'])).toEqual([expect.stringContaining('cannot be written (E')]);
});

test.runIf(onLinux('a log without room'))('a log that runs out of room gives room back, and keeps what was there', () => {
  const path = join(folder, 'full.log');
  const earlier = 'e'.repeat(500_000);
  writeFileSync(path, earlier);
  const program = `const { LogFile } = await import(${JSON.stringify(join(import.meta.dirname, 'log-file.ts'))});
    const log = new LogFile(process.argv[1], { onCut: console.log });
    for (let at = 0; at < 3000; at++) log.write('x'.repeat(1000));
    log.write('last');
    await log.close();`;
  const args = ['--fsize=1000000', process.execPath, '--input-type=module', '-e', program, path];
  expect(execFileSync('prlimit', args, { encoding: 'utf8' })).toContain('is cut, because it cannot be written (EFBIG');
  const text = readFileSync(path, 'utf8');
  expect([text.startsWith(earlier), text.includes('[windtunnel: log cut here'), text.endsWith('last\n')]).toEqual([
    true,
    true,
    true,
  ]);
  expect(text.length).toBeLessThan(700_000);
});

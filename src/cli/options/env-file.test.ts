import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { needing } from '../../runtime/testing/loud-skips.ts';
import { loadEnvFiles } from './env-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-env-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function variablesOf(text: string) {
  const [path, environment] = [join(folder, 'a.env'), {}];
  writeFileSync(path, text);
  await loadEnvFiles({ options: { 'env-file': [path] }, positionals: [] }, environment);
  return environment;
}

test('comments, exports, quotes and values of several lines are read', async () => {
  const text = '\uFEFF# it\'s a note\r\nexport A=1\rB = "x#y"\r\nKEY="one\ntwo: three"\nC=don\'t\n';
  expect(await variablesOf(text)).toEqual({ A: '1', B: 'x#y', KEY: 'one\ntwo: three', C: "don't" });
});

test('a line that is no assignment is named, without its text', async () => {
  await expect(variablesOf('A="1\n2"\nPASSWORD: secret\nB=2\n')).rejects.toThrow(
    /^line 3 of \S+ is not NAME=VALUE: correct the line, or begin it with # to make it a comment$/,
  );
});

test.each([
  ['A= \nB=2', { A: '', B: '2' }],
  ['A=\t# none\nB=2', { A: '', B: '2' }],
  [String.raw`A="say \"hi\" # now" # note`, { A: String.raw`say \"hi\" # now` }],
  [String.raw`A='it\'s'`, { A: String.raw`it\'s` }],
  ['A="C:\\dir\\"\nB="2"', { A: 'C:\\dir\\', B: '2' }],
  ['A={"a":"b"}\nB="{"a":1}"', { A: '{"a":"b"}', B: '{"a":1}' }],
  [String.raw`A="1\n2"` + '\n' + String.raw`B='1\n2'`, { A: '1\n2', B: String.raw`1\n2` }],
  ['A=1\nA=2', { A: '2' }],
])('%j is read as dotenv reads it', async (text, expected) => {
  expect(await variablesOf(text)).toEqual(expected);
});

test('a file that no environment could hold is refused, without its text', async () => {
  await expect(variablesOf(`A="${'x'.repeat(3e6)}"`)).rejects.toThrow(/^--env-file: \S+a\.env has 2.9 MiB, and no program/);
  const many = Array.from({ length: 150_000 }, (_, at) => `A${at}=1`).join('\n');
  await expect(variablesOf(many)).rejects.toThrow(/^--env-file: the variables of \S+ take /);
  expect(await variablesOf(`A=${'x'.repeat(100_000)}`)).toHaveProperty('A');
});

test.runIf(needing('Linux', process.platform === 'linux', 'the limit on one variable'))(
  'a variable that Linux would refuse is named',
  async () => {
    await expect(variablesOf(`A=1\nKEY=${'x'.repeat(200_000)}`)).rejects.toThrow(/^--env-file: KEY in \S+ has 195 KiB/);
  },
);

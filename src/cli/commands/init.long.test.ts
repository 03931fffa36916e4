// `windtunnel init` in a checkout. test/repository/package.long.test.ts tests the installed package.

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readRun } from '../../harness/result/storage/files.ts';
import { loadScenarios } from '../../harness/scenario/discover.ts';
import { windtunnelProgram } from '../../runtime/package-files.ts';
import { uncomment } from '../testing/uncomment.ts';
import { installed, start, windtunnelIn } from '../testing/windtunnel.ts';

const ROOT = resolve(import.meta.dirname, '../../..');

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "windtunnel's-init-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Throws the compiler's output. */
function typeCheck(path: string): void {
  symlinkSync(join(installed().project, 'node_modules'), join(folder, 'node_modules'));
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--allowImportingTsExtensions', '--erasableSyntaxOnly'];
  const types = ['--target', 'es2024', '--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')];
  execFileSync(join(ROOT, 'node_modules/.bin/tsc'), [...options, ...types, path], { cwd: folder, stdio: 'pipe' });
}

/** Changes to the written scenario that let it pass at any speed. A fault must last until a new leader is elected. */
const PATIENT = [
  ["operationTimeout: '5s'", "operationTimeout: '10m'"],
  ['p(99)<5000', 'p(99)<600000'],
  ["duration: '15s'", "duration: '30s', gracefulStop: '1m'"],
  ["duration: '1s'", "duration: '3s'"],
  ["every: ['2s', '3s']", "every: ['5s', '6s']"],
  ["lasts: ['500ms', '1s']", "lasts: ['3s', '4s']"],
] as const;

// The package's test runs the same file for a shorter time.
test(
  'writes one file that type-checks, is a valid scenario with a fault, and runs with its commented faults',
  { tags: 'nightly' },
  async () => {
    const written = await windtunnelIn(folder, ['init', '--reference', 'My first.scenario.ts']);
    expect(written).toEqual({
      code: 0,
      out: 'wrote My first.scenario.ts\nrun it: npx --no-install windtunnel run ./My first.scenario.ts\n',
      err: '',
    });
    expect(readdirSync(folder)).toEqual(['My first.scenario.ts']);
    const path = join(folder, 'My first.scenario.ts');
    typeCheck(path);
    uncomment(path);
    writeFileSync(
      path,
      PATIENT.reduce((text, [from, to]) => text.replaceAll(from, to), readFileSync(path, 'utf8')),
    );

    const results = join(folder, 'results');
    const running = start(['run', './My first.scenario.ts', '--results', results], { cwd: folder });
    expect((await running.ended).code, running.out() + running.err()).toBe(0);
    const [only = 'no result'] = readdirSync(results);
    const [result] = (await readRun(join(results, only))).scenarios;
    expect(result).toMatchObject({ name: 'my-first', status: 'complete', verdicts: { correct: 'valid' } });
    expect(result?.faults).toContainEqual(expect.objectContaining({ kind: 'crash', target: 'leader' }));
    expect(result?.faults.length).toBeGreaterThan(1);
  },
);

test('its hint repeats the variables that the file does not keep', async () => {
  const { out } = await windtunnelIn(folder, ['init', 'http://127.0.0.1:1', '--url', '/a', '-e', 'MODE=slow', 'hint.ts']);
  expect(out).toContain("windtunnel run ./hint.ts -e 'MODE=***'\n");
});

test('overwrites nothing', async () => {
  writeFileSync(join(folder, 'mine.ts'), 'precious');
  expect(await windtunnelIn(folder, ['init', 'mine.ts'])).toEqual({
    code: 1,
    out: '',
    err: 'windtunnel: mine.ts exists already; nothing is overwritten: choose another name\n',
  });
  expect(readFileSync(join(folder, 'mine.ts'), 'utf8')).toBe('precious');
});

test('without more it writes one for a service and its database, which type-checks and is valid', async () => {
  expect(await windtunnelIn(folder, ['init'])).toMatchObject({
    code: 0,
    out: expect.stringContaining('wrote my.scenario.ts') as string,
  });
  const path = join(folder, 'my.scenario.ts');
  const [scenario] = await loadScenarios([path], folder);
  typeCheck(path);
  expect(scenario).toMatchObject({
    name: 'my',
    system: { kind: 'processes' },
    faults: [{ kind: 'partition' }, { kind: 'crash' }],
  });
  const text = readFileSync(path, 'utf8');
  for (const kind of ['queue', 'counter', 'unique-ids', 'stutter', 'ramping-vus', 'containers', 'full-disk'])
    expect(text).toContain(kind);
  for (const line of text.split('\n')) expect(line.length).toBeLessThanOrEqual(132);
});

test.each(['plain.js', 'a.mjs', 'b.mts'])('writes %s as well', async (file) => {
  expect(await windtunnelIn(folder, ['init', '--reference', file])).toMatchObject({ code: 0 });
  const [scenario] = await loadScenarios([join(folder, file)], folder);
  expect(scenario).toMatchObject({
    name: file.split('.')[0],
    system: { kind: 'reference', nodes: 3 },
    faults: [{ kind: 'crash' }],
  });
});

test('beside the sources it imports them', async () => {
  // Nothing in results is committed.
  const inside = join(ROOT, 'results', `init-${process.pid}`);
  mkdirSync(inside);
  try {
    expect(await start(['init', 'mine.ts'], { cwd: inside, program: windtunnelProgram() }).ended).toMatchObject({ code: 0 });
    expect(readFileSync(join(inside, 'mine.ts'), 'utf8')).toContain("from '../../src/harness/scenario/scenario.ts';");
    expect((await loadScenarios([join(inside, 'mine.ts')], inside))[0]).toMatchObject({ name: 'mine' });
  } finally {
    rmSync(inside, { recursive: true });
  }
});

// Checks that what each release stored opens whole, with the files in releases/.

import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findLostFields, SMALL } from './testing/stored-results.ts';
import { windtunnelHere } from '../../src/cli/testing/windtunnel.ts';
import { loadOf } from '../../src/harness/compare/recorded/configurations.ts';
import { readAccepted } from '../../src/harness/gate/lists/accepted.ts';
import { listGates, readGate } from '../../src/harness/gate/gate-files.ts';
import { readRenamings } from '../../src/harness/gate/subjects/benchmarks/pairing.ts';
import { readThresholds } from '../../src/harness/gate/lists/thresholds.ts';
import { readValidations } from '../../src/harness/gate/validation/validation.ts';
import { readChecked } from '../../src/harness/result/storage/checked-json.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { storedDetailsSchema, storedResilienceSchema } from '../../src/harness/result/storage/migrations/resilience.ts';
import { huntSchema } from '../../src/harness/result/documents/hunt.ts';
import { instructionsValidationSchema } from '../../src/harness/result/documents/instructions-validation.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { validateScenario } from '../../src/harness/scenario/validate.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const RELEASES = globSync('*/results', { cwd: join(ROOT, 'releases') }).map((folder) => dirname(folder));

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));
const manifest = readJson(join(ROOT, 'package.json')) as { version: string };

test('the changelog begins with this version, which the lock file has too', () => {
  expect(/^## (\S+)/m.exec(readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8'))?.[1]).toBe(manifest.version);
  expect(readJson(join(ROOT, 'package-lock.json'))).toMatchObject({ version: manifest.version });
});

async function printed(...args: string[]): Promise<string> {
  const { code, out, err } = await windtunnelHere(...args);
  expect([code, err]).toEqual([0, '']);
  return out;
}

describe.each(RELEASES)('the release %s', (release) => {
  const kept = join(ROOT, 'releases', release);
  let folder: string;
  let results: string;
  let run: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
    cpSync(kept, folder, { recursive: true });
    for (const file of globSync(join(folder, '**/*.gz'))) writeFileSync(file.slice(0, -3), gunzipSync(readFileSync(file)));
    results = join(folder, 'results');
    run = dirname(globSync(join(results, '*/run.json'))[0] ?? 'no run');
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each(['utf8', 'utf16le'] as const)('its run opens whole, also as %s with a byte order mark', async (encoding) => {
    const saved = join(folder, 'saved.json');
    writeFileSync(saved, `\uFEFF${readFileSync(join(run, 'run.json'), 'utf8')}`, encoding);
    expect(JSON.parse(await printed('report', saved, '--json'))).toEqual(await readRun(run));
  });

  test('its run has a summary, a page, metrics and a history that can be checked', async () => {
    expect(await printed('report', run)).toMatch(/pause of n1/);
    await printed('report', run, '--html');
    const [, traceId = 'no trace'] = /"traceId":"(\w+)"/.exec(readFileSync(join(run, 'small', 'traces.jsonl'), 'utf8')) ?? [];
    expect(readFileSync(join(run, 'report.html'), 'utf8')).toContain(traceId);
    await printed('report', run, '--openmetrics');
    expect(readFileSync(join(run, 'openmetrics.txt'), 'utf8')).toMatch(/^distributed_requests_total\{.*outcome="ok".*\} [1-9]/m);
    expect(await printed('check', join(run, 'small', 'history-registers.jsonl'))).toMatch(/valid/);
  });

  test.each([
    ['compare', ['latest', 'latest']],
    ['history', []],
  ])('%s reads its results, and prints every field that it printed', async (command, args) => {
    const today = JSON.parse(await printed(command, ...args, '--results', results, '--format', 'json')) as { refused?: unknown };
    expect(today.refused ?? []).toEqual([]);
    expect(findLostFields(readJson(join(kept, 'printed', `${command}.json`)), today)).toEqual([]);
  });

  test('its run has the same load as a run of its scenario today, so that they are compared', async () => {
    const [stored] = (await readRun(run)).scenarios as [ScenarioResult];
    const configuration = JSON.parse(JSON.stringify(validateScenario(SMALL, 'small'))) as ScenarioResult['configuration'];
    expect(JSON.stringify(loadOf({ ...stored, configuration }))).toBe(JSON.stringify(loadOf(stored)));
  });

  test('its gates open whole', async () => {
    const paths = await listGates(results);
    expect(paths).toHaveLength(2);
    for (const path of paths) {
      expect((await readGate(path)).subjects.length).toBeGreaterThan(0);
    }
  });

  test('its validations of the gate are judged again', async () => {
    // The later releases have none, because they write them as the earlier ones do.
    expect(globSync(join(results, '*-validation', '*'))).toHaveLength(
      ['8624b903', 'ff6fdde2', 'f7d9c935', '2b7adcc8', 'cbbcb1d5c', 'c125532ff'].includes(release) ? 0 : 1,
    );
    for (const path of globSync(join(results, 'gate-validation', '*'))) {
      expect(await readValidations(path)).toEqual(readJson(path));
      expect(await windtunnelHere('gate', '--validate', '--from', path)).toMatchObject({ code: 0 });
    }
    for (const path of globSync(join(results, 'instructions-validation', '*'))) {
      expect(instructionsValidationSchema.parse(readJson(path))).toEqual(readJson(path));
      expect(await printed('gate', '--validate', '--instructions', '--from', path)).toContain('1 of 1');
    }
  });

  test('its lists for the gate and its hunt open whole', async () => {
    expect(await readAccepted(join(results, 'accepted.json'))).toEqual(readJson(join(results, 'accepted.json')));
    for (const path of globSync(join(results, 'thresholds.json'))) expect(await readThresholds(path)).toEqual(readJson(path));
    for (const path of globSync(join(results, 'renamed.json'))) expect(await readRenamings(path)).toEqual(readJson(path));
    for (const path of globSync(join(results, '*', 'hunt.json')))
      expect(huntSchema.parse(readJson(path))).toEqual(readJson(path));
  });
});

test.each([
  ['passed', 'passed (exit code 0)'],
  ['check-failed', 'thresholds not held (exit code 99)'],
  ['route-never-recovered', 'passed (exit code 0)'],
])('the run %s of 9e08637b opens whole, and keeps its recorded verdict', async (name, verdict) => {
  const path = join(ROOT, 'releases', '9e08637b', 'verdicts', `${name}.json`);
  expect(JSON.parse(await printed('report', path, '--json'))).toEqual(await readRun(path));
  expect(await printed('report', path)).toContain(verdict);
});

test.each([
  ['f7d9c935/links/counted-calls', 'GET /prices/{id}'],
  ['f7d9c935/links/read-calls-off', 'passed (exit code 0)'],
  ['f7d9c935/links/links-off', 'passed (exit code 0)'],
  ['2b7adcc8/passes/grown', 'List without a limit in GET /orders'],
  ['2b7adcc8/passes/drained', 'drain_time'],
  ['cbbcb1d5c/routes/articles', 'POST /graphql GetArticle'],
  ['c125532ff/sqlite/notes', 'api → sqlite: 40 calls'],
  ['c125532ff/costs/replicas', 'Sums over all members'],
  ['c125532ff/urls/webhook', 'passed (exit code 0)'],
])('the run %s opens whole', async (name, text) => {
  const path = join(ROOT, 'releases', `${name}.json`);
  expect(JSON.parse(await printed('report', path, '--json'))).toEqual(await readRun(path));
  expect(await printed('report', path)).toContain(text);
});

test('the gate of 2b7adcc8 with an accepted gap opens whole', async () => {
  const path = join(ROOT, 'releases', '2b7adcc8', 'questions', 'accepted-gap.json');
  const gate = await readGate(path);
  expect(gate.questions).toMatchObject([{ name: 'shop/total', accepted: 'measured at night' }]);
});

describe.each([
  ['8624b903', 'stock', 'api--store--restart'],
  ['ff6fdde2', 'checkout', 'throttled'],
  ['f7d9c935', 'catalogue', 'api--prices--restart'],
  ['2b7adcc8', 'catalogue', 'api--prices--restart'],
  ['cbbcb1d5c', 'catalogue', 'api--prices--restart'],
  ['c125532ff', 'catalogue', 'api--prices--restart'],
])('the matrices of %s', (release, scenario, row) => {
  const kept = join(ROOT, 'releases', release);
  const results = join(kept, 'results');
  const [sound = 'no matrix', weak = 'no matrix'] = globSync(join(results, 'resilience', '*', 'resilience.json')).sort();
  const run = join(dirname(weak), row, 'run-1');

  test('both open whole', async () => {
    for (const path of [sound, weak])
      expect(await readChecked(path, storedResilienceSchema, 'matrix')).toEqual({
        ...(readJson(path) as object),
        schemaVersion: 2,
      });
  });

  test('the run of a row and its details.json open whole', async () => {
    expect(JSON.parse(await printed('report', run, '--json'))).toEqual(await readRun(run));
    const path = join(run, scenario, 'details.json');
    expect(await readChecked(path, storedDetailsSchema, 'record of requests')).toEqual(readJson(path));
  });

  test.each([
    ['paths', [sound, weak]],
    ['path and as the latest', [sound, 'latest', '--resilience', '--results', results]],
  ])('compare finds them by %s, and prints what it printed', async (_, args) => {
    const { code, out, err } = await windtunnelHere('compare', ...args, '--format', 'json');
    expect([code, err]).toEqual([99, '']);
    expect(JSON.parse(out)).toMatchObject(readJson(join(kept, 'printed', 'compare-resilience.json')) as object);
  });
});

// Checks that every run.json below releases/ has all its stored values after the migration.

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { figureRows } from '../../src/harness/report/text/figures/figure-rows.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import { hidePathTokens } from '../../src/runtime/path-tokens.ts';
import { sum } from '../../src/runtime/sum.ts';

const RELEASES = resolve(import.meta.dirname, '../../releases');

function readText(file: string): string {
  const bytes = readFileSync(join(RELEASES, file));
  return (file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
}

const RUNS = globSync('**/*.{json,json.gz}', { cwd: RELEASES }).filter((file) =>
  /^\{\s*"schema": ?"windtunnel-run"/.test(readText(file)),
);

/** The fields that today's run.json has in another place, or only once. The test below checks them one by one. */
const MOVED =
  /^\.schemaVersion$|\.former(Id|Name)$|^\.scenarios\.\d+\.(errors|errorsByPhase|configuration\.(target|cluster))\.|\.link\.(to|calls|growth)$/;

/** Returns each number, text and boolean by its path, such as '.scenarios.0.seed'. */
function listValues(value: unknown, path = ''): [string, unknown][] {
  if (typeof value !== 'object' || value === null) return [[path, value]];
  return Object.entries(value).flatMap(([key, each]) => listValues(each, `${path}.${key}`));
}

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('the stored runs are found', () => expect(RUNS.length).toBeGreaterThanOrEqual(33));

test.each(RUNS)('%s keeps every value', async (file) => {
  const stored = JSON.parse(readText(file));
  writeFileSync(join(folder, 'run.json'), readText(file));
  const run = await readRun(folder);

  const today = new Map(listValues(run));
  const changed = listValues(stored).filter(([path, value]) => today.get(path) !== value && !MOVED.test(path));
  expect(changed.filter(([path, value]) => !isExpectedChange(path, value, today))).toEqual([]);

  for (const [at, scenario] of run.scenarios.entries()) {
    const { errors, configuration, diagnosis } = stored.scenarios[at];
    for (const { code, outcome, count } of errors)
      expect(sum(scenario.failures, (each) => (each.code === code && each.outcome === outcome ? each.count : 0))).toBe(count);
    expect(scenario.configuration['system']).toMatchObject(configuration.cluster ?? {});
    expect(scenario.diagnosis?.findings.map(({ link }) => link.to)).toEqual(
      diagnosis?.findings.map(({ link }) => (link.growth ? 'growth' : link.calls ? 'calls' : link.to)),
    );
    const rows = figureRows(scenario);
    const operations = rows.find(({ kind }) => kind === 'iteration') ?? rows[0];
    const { ok, fail, info } = scenario.totals;
    expect(operations).toMatchObject({ ended: ok + fail + info, failed: fail + info });
  }
});

function isExpectedChange(path: string, value: unknown, today: ReadonlyMap<string, unknown>): boolean {
  // A count that was not seen was stored as 0.
  const [, figures, quantity] = /^(.*\.figures)\.(statements|rows|calls)\.\w+$/.exec(path) ?? [];
  if (figures !== undefined) return value === 0 && [0, 1, 2].some((at) => today.get(`${figures}.notSeen.${at}`) === quantity);
  if (typeof value !== 'string') return false;
  // The token of a URL is hidden, also in the scenario's name.
  if (path === '.scenarios.0.name') return value.startsWith(`${String(today.get(path))}-`);
  return today.get(path) === value.replace(/\/hooks\/\w+/, (url) => hidePathTokens(url));
}

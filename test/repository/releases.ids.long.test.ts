// Checks that stored benchmarks are paired with today's by their ids, with what the releases measured of one project.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { start, windtunnel } from '../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../src/harness/gate/testing/gated-repository.ts';
import { measureProject } from '../../src/harness/benchmarks/micro/project.ts';
import { Project } from '../../src/harness/benchmarks/micro/testing/project.ts';
import { RENAMED_BENCHMARKS } from '../../src/harness/benchmarks/micro/testing/renamed-benchmarks.ts';
import type { Comparison } from '../../src/harness/result/documents/comparison.ts';
import type { Run } from '../../src/harness/result/schema.ts';
import type { Trends } from '../../src/harness/result/documents/trends.ts';

const stored = (release: string, file = 'run.json'): string =>
  resolve(import.meta.dirname, '../../releases', release, 'ids', file);
const [OLD, NEW] = [stored('36c25bba'), stored('9e08637b')];
const readStored = (path: string): Run => JSON.parse(readFileSync(path, 'utf8')) as Run;
const idsIn = (path: string): string[] => readStored(path).microbenchmarks.map(({ id }) => id);

const project = new Project(RENAMED_BENCHMARKS);
const today = join(project.folder, 'run.json');
const { signal } = new AbortController();
const measure = async (filter: string): Promise<Run['microbenchmarks']> =>
  (await measureProject(project.folder, { timeBudgetMs: 2, patterns: undefined, filter, signal })).results;

beforeAll(async () => {
  const run = { ...readStored(NEW), id: 'today', startedAt: '2030-01-01T00:00:00.000Z', microbenchmarks: await measure('') };
  project.write({ 'run.json': JSON.stringify(run) });
}, 120_000);
afterAll(() => project[Symbol.dispose]());

test('a benchmark has the id that it had in 9e08637b', () => expect(idsIn(today)).toEqual(idsIn(NEW)));

async function compare(base: string, head: string): Promise<Comparison & { readonly notes: string }> {
  const { out, err } = await windtunnel('compare', base, head, '--format', 'json');
  return { ...(JSON.parse(out) as Comparison), notes: err };
}

test('compare pairs every benchmark of 9e08637b with that of today', async () => {
  expect(await compare(NEW, today)).toMatchObject({ onlyInBase: [], onlyInHead: [], notes: '' });
});

test('compare lists the benchmarks of 36c25bba whose ids have changed', async () => {
  const { onlyInBase } = await compare(OLD, today);
  expect(onlyInBase).toContain('cart/gr-e-pr-fen');
  expect(onlyInBase).toEqual(idsIn(OLD).filter((id) => !idsIn(today).includes(id)));
});

test('renamed.json continues the series of such a benchmark', async () => {
  project.write({
    'results/a/run.json': readFileSync(OLD, 'utf8'),
    'results/b/run.json': readFileSync(NEW, 'utf8'),
    'results/renamed.json': JSON.stringify([{ from: 'cart/gr-e-pr-fen', to: 'cart/größe-prüfen' }]),
  });
  const history = start(['history', '--metric', 'cart/größe-prüfen', '--format', 'json'], { cwd: project.folder });
  await history.ended;
  const { series } = JSON.parse(history.out()) as Trends;
  expect(series.find(({ metric }) => metric === 'cart/größe-prüfen median')?.points).toHaveLength(2);
});

test('the gate opens lists with ids of 36c25bba, and suggests those of today', { timeout: 120_000 }, async () => {
  using repository = new GatedRepository();
  writeFileSync(join(repository.bench, 'größe.js'), RENAMED_BENCHMARKS['bench/größe.js'] ?? '');
  const [, commit] = [1, 2].map((steps) => repository.commit({ steps, messages: 1 }));
  const entry = { benchmark: 'gr-e/parse', ratio: 2, reason: 'checks more', commit };
  const results = join(repository.folder, 'results');
  mkdirSync(results);
  writeFileSync(join(results, 'accepted.json'), JSON.stringify([entry]));
  writeFileSync(join(results, 'thresholds.json'), JSON.stringify([{ benchmark: 'gr-e/parse', change: '10%' }]));
  // The budget ends before any verdict, so no time can change the outcome, and the acceptance stays unused.
  const gate = start(['gate', '--base', 'HEAD~1', '--filter', 'größe/', '--budget', '1ms', '--format', 'json'], {
    cwd: repository.folder,
  });
  await gate.ended;
  expect(JSON.parse(gate.out())).toMatchObject({
    unused: [entry],
    unmatched: ['thresholds.json', 'accepted.json'].map((file) => ({ file, benchmark: 'gr-e/parse', nearest: 'größe/parse' })),
  });
});

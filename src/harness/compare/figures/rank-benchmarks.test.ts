import { expect, test } from 'vitest';
import { markdown } from '../../report/formats/markdown.ts';
import { microPart } from '../../report/page/parts/micro-part.ts';
import { renderSummary } from '../../report/text/summary.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { rankGroups } from './rank-benchmarks.ts';

function timed(id: string, quietTimes: number[], more: Partial<Microbenchmark> = {}): Microbenchmark {
  const [ns = 0] = quietTimes;
  const nanoseconds = { median: ns, mean: ns, min: ns, max: ns, p75: ns, mad: 0, interval95: [ns, ns] as [number, number] };
  const group = { name: 'sorts', unit: 'operation' } as const;
  return { id, status: 'ok', samples: 9, operationsPerSample: 1, nanoseconds, quietTimes, group, ...more };
}

const listRanks = (...benchmarks: Microbenchmark[]): string[][] =>
  rankGroups(benchmarks).map(({ ranked }) => ranked.map(({ benchmark, standing }) => `${benchmark.id} ${standing}`));

test.for<[string, number[], number[], string, string]>([
  ['far apart', [100, 101, 130], [410, 420, 430], 'fastest', 'slower'],
  ['a fifth apart, and steady', [100, 101, 102], [120, 121, 122], 'fastest', 'slower'],
  ['steady, but close', [100, 100, 100], [108, 108, 108], 'within noise', 'within noise'],
  ['apart by less than their spreads', [100, 120, 121], [130, 150, 151], 'within noise', 'within noise'],
  ['apart, but not in every process', [100, 101, 210], [200, 201, 202], 'within noise', 'within noise'],
  ['measured once', [100], [410], 'unsettled', 'unsettled'],
])('two benchmarks that are %s', ([, first, second, ...standings]) => {
  expect(listRanks(timed('s/b', second), timed('s/a', first))).toEqual([[`s/a ${standings[0]}`, `s/b ${standings[1]}`]]);
});

test('there is no winner while the second is within the noise, or still warming up', () => {
  const [first, last] = [timed('s/a', [100, 101]), timed('s/c', [900, 901])];
  expect(listRanks(first, timed('s/b', [102, 103]), last)).toEqual([['s/a within noise', 's/b within noise', 's/c slower']]);
  expect(listRanks(first, timed('s/b', [300, 301], { unsettled: 'warming up' }), last)).toEqual([
    ['s/a unsettled', 's/b unsettled', 's/c slower'],
  ]);
});

test('other suites, groups and units are not compared, and neither are benchmarks without a group or a time', () => {
  const times = [900, 901];
  const others = [
    timed('t/a', times),
    timed('s/other', times, { group: { name: 'searches', unit: 'operation' } }),
    timed('s/start', times, { group: { name: 'sorts', unit: 'process' } }),
    timed('s/plain', times, { group: undefined }),
    timed('s/plain-too', times, { group: undefined }),
    timed('s/broken', times, { status: 'failed', nanoseconds: undefined }),
    timed('s/empty', times, { status: 'idle', nanoseconds: undefined }),
  ];
  expect(listRanks(timed('s/a', [100, 101]), ...others)).toEqual([]);
});

test('every report has the ranking, with the name of the group as text', async () => {
  const group = { name: '<b>|sorts', unit: 'operation' } as const;
  const microbenchmarks = [timed('s/bubble', [410, 411], { group }), timed('s/native', [100, 101], { group })];
  const run = { ...sampleRun(), scenarios: [], microbenchmarks };
  const screen = renderSummary(run, { colour: false, width: 80, path: 'run.json' });
  expect(screen).toMatch(/s: <b>\|sorts\n +native +100ns +x1\.00 +fastest\n +bubble +410ns +x4\.1 +slower\n/);
  for (const text of [await markdown.render(run), microPart(run).text]) {
    expect(text).toMatch(/sorts[^]*native[^]*fastest[^]*bubble[^]*x4\.1/);
    expect(text).not.toContain('<b>');
  }
});

test('a run without groups has no ranking', () => {
  expect(renderSummary(sampleRun(), { colour: false, width: 80, path: 'run.json' })).not.toContain('fastest');
});

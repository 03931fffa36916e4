import { expect, test } from 'vitest';
import { EXIT } from '../../runtime/exit-code.ts';
import type { GateRow, Measure } from '../result/documents/rows.ts';
import { sampleServiceGate } from '../report/text/testing/sample-gate.ts';
import type { Experiment } from '../compare/rounds/experiment.ts';
import { concludeGate } from './gate-verdict.ts';
import { budgetFor } from './gate.ts';
import { subjectsOf } from '../compare/rounds/judge-series.ts';
import { doubtIfDiluted } from './subjects/benchmarks/benchmark-subjects.ts';
import type { Series } from '../compare/rounds/play-rounds.ts';

/** Ten rounds, all close to a ratio of HEAD to BASE. */
const rounds = (ratio: number) => Array.from({ length: 10 }, (_, at) => Math.log(ratio) + (at - 4.5) / 1_000);

function seriesOf(better: GateRow['better'], ratio: number, over: Partial<Series> = {}): Series {
  const metric = { id: 'closed-loop throughput', measure: 'time', unit: 'per second', better } as const;
  const experiment: Experiment = { kind: 'scenario', id: 'closed-loop', metrics: [metric], play: () => Promise.resolve([]) };
  return {
    experiment,
    metric,
    first: rounds(ratio),
    rerun: rounds(ratio),
    base: [100],
    head: [100 * ratio],
    seconds: 1,
    error: undefined,
    violated: false,
    idle: false,
    disturbed: undefined,
    ...over,
  };
}

const subjectOf = (series: Series) => subjectsOf([series], 'the budget')[0] as GateRow;

const exitOf = (subject: GateRow, strict = false) =>
  concludeGate({ ...sampleServiceGate(), subjects: [subject] }, { strict }).exit;

test.each([
  ['less time', 'lower', 0.8, 'faster'],
  ['more time', 'lower', 1.25, 'slower'],
  ['less throughput', 'higher', 0.8, 'slower'],
  ['more throughput', 'higher', 1.25, 'faster'],
] as const)('%s', (_, better, ratio, verdict) => {
  const subject = subjectOf(seriesOf(better, ratio));
  expect(subject.verdict).toBe(verdict);
  // Printed as HEAD / BASE, whichever direction is better.
  expect(subject.first.ratio).toBeCloseTo(ratio, 2);
  const [low, high] = subject.first.interval ?? [0, 0];
  expect([low < ratio, ratio < high]).toEqual([true, true]);
  expect(subject.first.rounds).toEqual(rounds(ratio));
  expect(exitOf(subject).code).toBe(verdict === 'slower' ? EXIT.regression : EXIT.passed);
});

test('what was given up says why, unless a verdict had fallen', () => {
  const disturbed = 'HEAD: the generator was late';
  const open = subjectOf(seriesOf('lower', 1, { first: [], rerun: [], disturbed }));
  expect(open).toMatchObject({ verdict: 'undecided', reason: disturbed });
  expect(exitOf(open)).toMatchObject({ code: EXIT.invalid });
  expect(subjectOf(seriesOf('lower', 1, { rerun: [], disturbed }))).toMatchObject({ verdict: 'same' });
});

test('there is time for thirty rounds of everything, besides what is kept for reruns, but never less than ten minutes', () => {
  expect(budgetFor([{ roundMs: 1_400 }])).toBe(600_000);
  expect(0.85 * budgetFor([{ roundMs: 90_000 }, { roundMs: 56_000 }])).toBeCloseTo(30 * 146_000);
  expect(budgetFor([{ roundMs: 1_400 }, { totalMs: 5_000 }])).toBe(605_000);
});

test('what takes no time on either side did not get slower', () => {
  const idle = subjectOf(seriesOf('lower', 1, { first: [], rerun: [], error: 'neither side does any work', idle: true }));
  expect(idle).toMatchObject({ verdict: 'same', reason: 'neither side does any work' });
  expect(exitOf(idle).code).toBe(EXIT.passed);
});

test.each([
  [1, 0.1, 'same', EXIT.passed],
  [1, 0.3, 'undecided', EXIT.passed],
  [1, 0.8, 'undecided', EXIT.invalid],
  [2, 0.8, 'slower', EXIT.regression],
])("a ratio of %d with a share of %d in vitest's wrappers is %s", (ratio, share, verdict, code) => {
  const subject = doubtIfDiluted(subjectOf(seriesOf('lower', ratio)), share);
  expect([subject.verdict, exitOf(subject).code]).toEqual([verdict, code]);
});

test('wrong answers are more than a failure', () => {
  const error = 'HEAD gave wrong responses: linearizability is violated';
  expect(exitOf(subjectOf(seriesOf('lower', 1, { error }))).code).toBe(EXIT.error);
  const violated = subjectOf(seriesOf('lower', 1, { error, violated: true }));
  expect(violated).toMatchObject({ verdict: 'failed', reason: error, violated: true });
  expect(exitOf(violated).code).toBe(EXIT.violated);
});

test('what is undecided is harmless only when its rounds exclude that it is much slower', () => {
  const after = (...changes: number[]) => subjectOf(seriesOf('lower', 1, { first: changes.map(Math.log), rerun: [] }));
  expect(after(1.01, 0.98, 1.02, 1)).toMatchObject({ verdict: 'undecided', harmless: true });
  // Too few, too scattered, and all of them slower.
  for (const changes of [
    [1.01, 0.98, 1.02],
    [1.01, 0.98, 1.3, 1.35, 0.99],
    [1.1, 1.12, 1.11, 1.13, 1.1],
  ]) {
    const subject = after(...changes);
    expect([subject.verdict, subject.harmless, exitOf(subject).code]).toEqual(['undecided', undefined, EXIT.invalid]);
  }
  expect(exitOf(after(1.01, 0.98, 1.02, 1)).code).toBe(EXIT.passed);
  // Less than the metric's own least change.
  const { metric, ...known } = seriesOf('lower', 1, { first: Array.from({ length: 5 }, () => Math.log(2.5)), rerun: [] });
  expect(subjectOf({ ...known, metric: { ...metric, leastChange: Math.log(4) } }).harmless).toBe(true);
});

test('a tail is listed unless the median of the same route has changed too', () => {
  const of = (route: string, figure: string, ratio: number) => {
    const series = seriesOf('lower', ratio);
    const question = { topic: 'route', name: `shop web: ${route}`, figure };
    const measure = figure === 'p50' ? 'time' : 'tail';
    return { ...series, metric: { ...series.metric, id: `${question.name} ${figure}`, question, measure } } as Series;
  };
  const all = [of('GET /a', 'p50', 2), of('GET /a', 'p95', 2), of('GET /b', 'p50', 1), of('GET /b', 'p95', 2)];
  expect(subjectsOf(all, 'the budget').map(({ id, verdict }) => `${id}: ${verdict}`)).toEqual([
    'shop web: GET /a p50: slower',
    'shop web: GET /b p50: same',
    'shop web: GET /b p95: slower',
  ]);
});

test('a mean and memory are listed when they changed, and once', () => {
  const of = (id: string, measure: Measure, ratio: number) => {
    const series = seriesOf('lower', ratio);
    const label = { experiment: id.slice(0, 5), figure: id.slice(6) };
    return { ...series, metric: { ...series.metric, id, label, measure, unit: measure === 'time' ? 'ns' : 'bytes' } } as Series;
  };
  const all = [
    of('a/one', 'time', 2),
    of('a/one mean', 'mean', 2),
    of('a/one allocated', 'allocated', 1.01),
    of('a/one memory once prepared', 'prepared', 2),
    of('a/one memory after the run', 'retained', 2),
    of('a/two', 'time', 1),
    of('a/two mean', 'mean', 2),
    of('a/two memory once prepared', 'prepared', 2),
  ];
  expect(subjectsOf(all, 'the budget').map(({ id, verdict }) => `${id}: ${verdict}`)).toEqual([
    'a/one: slower',
    'a/one memory once prepared: slower',
    'a/two: same',
    'a/two mean: slower',
  ]);
  // Undecided does not pass: nine rounds of 30 % more are too few for a verdict.
  const more = { ...of('a/one allocated', 'allocated', 1.3), first: Array.from({ length: 9 }, () => Math.log(1.3)), rerun: [] };
  const [allocated] = subjectsOf([more], 'the budget');
  expect(allocated).toMatchObject({ id: 'a/one allocated', verdict: 'undecided' });
  expect(exitOf(allocated as GateRow).code).toBe(EXIT.invalid);
});

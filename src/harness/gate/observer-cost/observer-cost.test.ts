// Checks the report on made-up runs. round.long.test.ts measures real ones.

import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { exitOf } from '../../report/text/verdict/exit.ts';
import { renderSummary } from '../../report/text/summary.ts';
import type { ObserverCost, ScenarioResult, Statistic } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { measureObserverCost } from './observer-cost.ts';
import type { VariantRun } from './round.ts';

const [sample] = sampleRun().scenarios as [ScenarioResult];
const [statistic] = sample.statistics as [Statistic];

/** Has one turn that begins in the warm-up and lasts for `ownMs` of the baseline. */
function runOf(perSecond: number, ownMs: number): VariantRun {
  const result: ScenarioResult = {
    ...sample,
    startedAt: new Date(1_000).toISOString(),
    verdicts: { ...sample.verdicts, correct: 'valid' },
    phases: [
      { phase: 'warmup', startMs: 0, endMs: 500 },
      { phase: 'baseline', startMs: 500, endMs: 9_500 },
    ],
    statistics: [
      { ...statistic, outcome: 'ok', phase: 'baseline', count: (perSecond * ownMs) / 1_000 },
      { ...statistic, outcome: 'ok', phase: 'warmup', count: 777 },
    ],
  };
  return { result, turns: [{ startMs: 1_200, endMs: 1_500 + ownMs }] };
}

/** Returns the cost after each of six rounds. The machine is slower in each round. */
async function costsOf(
  change = (runs: VariantRun[], _round: number, _abort: AbortController) => runs,
  steps: string[] = [],
): Promise<ObserverCost[]> {
  const abort = new AbortController();
  let round = 0;
  const soFar = measureObserverCost({
    rounds: 6,
    seed: 1,
    clock: systemClock,
    signal: abort.signal,
    onStep: (step) => steps.push(step),
    async run(ways) {
      round++;
      const runs = ways.map((way, at) =>
        runOf(6_000 / round / (way === undefined ? 1 : 1.25 + way.sample * 0.75), 1_000 * (at + 1)),
      );
      return change(runs, round, abort);
    },
  });
  const costs: ObserverCost[] = [];
  for await (const cost of soFar) costs.push(cost);
  return costs;
}

test('variants are compared within a round, by the time of their own turns', async () => {
  const observerCost = (await costsOf()).at(-1);
  expect(observerCost).toMatchObject({ rounds: 6, invalidRuns: 0 });
  expect(observerCost?.observers[0]).toEqual({ observer: 'off', okPerSecond: [6_000, 3_000, 2_000, 1_500, 1_200, 1_000] });
  expect(observerCost?.observers[1]?.toOff?.okPerSecond.ratio).toBeCloseTo(0.8);
  const printed = renderSummary({ ...sampleRun(), observerCost }, { colour: false, width: 120, path: 'run.json' });
  expect(printed).toMatch(/100% exported +[\d,]+ +-50% \(-50 to -50\)/);
  expect(printed).toContain('96.9% intervals');
});

test.each<[string, Partial<ScenarioResult>]>([
  [
    'operations failed',
    { statistics: (['ok', 'info'] as const).map((outcome) => ({ ...statistic, outcome, phase: 'baseline' })) },
  ],
  ['its history is violated', { verdicts: { ...sample.verdicts, correct: 'violated' } }],
  [
    'spans were lost',
    { traces: { kept: 0, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 1, list: [], criticalPaths: [] } },
  ],
])('one flawed run makes the measurement invalid, and says why: %s', async (reason, flaw) => {
  const steps: string[] = [];
  const costs = await costsOf(
    (runs, round) => runs.map((run, at) => (round === 2 && at === 0 ? { ...run, result: { ...run.result, ...flaw } } : run)),
    steps,
  );
  expect(steps.filter((step) => step.includes('invalid'))).toEqual([expect.stringMatching(`round 2, variant .*: ${reason}`)]);
  const exit = exitOf({ status: 'complete', microbenchmarks: [], scenarios: [], observerCost: costs.at(-1) });
  expect(exit.code).not.toBe(0);
  expect(JSON.stringify(exit)).toContain('1 of 24 runs');
});

test('each complete round gives a result, and an aborted one gives none', async () => {
  const costs = await costsOf((runs, round, abort) => {
    if (round === 3) abort.abort();
    return round === 3 ? [] : runs;
  });
  expect(costs.map(({ observers }) => observers[0]?.okPerSecond)).toEqual([[6_000], [6_000, 3_000]]);
});

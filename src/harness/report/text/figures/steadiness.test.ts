import { expect, test } from 'vitest';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { renderSummary } from '../summary.ts';
import { unsteadyLoads, warmUpWords } from './steadiness.ts';

const load = { load: 'orders', isSteady: false, firstP50Ms: 300, lastP50Ms: 6, probability: 0.0001 };

test('how the warm-up ended', () => {
  expect(warmUpWords({})).toBeUndefined();
  expect(warmUpWords({ warmUp: { durationMs: 7_500, settled: true } })).toBe('warmed up in 7.5s');
  expect(warmUpWords({ warmUp: { durationMs: 15_000, settled: false } })).toBe('still warming up after 15.0s');
});

test('loads with a trend, and which way it goes', () => {
  const rising = { ...load, load: 'queue', firstP50Ms: 6, lastP50Ms: 300 };
  expect(unsteadyLoads({ steadiness: [load, { ...load, isSteady: true }, rising] })).toEqual([
    'the median response time of orders fell from 300ms to 6.00ms; it was still warming up: a longer load or warmup shows its final speed',
    'the median response time of queue rose from 6.00ms to 300ms; a queue, heap or table may be growing: a longer load shows whether it levels off',
  ]);
  expect(unsteadyLoads({})).toEqual([]);
});

test('the summary says so before its numbers, and does not change the exit code', () => {
  const run = sampleRun();
  const summary = (more: Partial<ScenarioResult>) => {
    const scenarios = run.scenarios.map((scenario) => ({ ...scenario, ...more }));
    return renderSummary({ ...run, scenarios } satisfies Run, { colour: false, width: 100, path: 'run.json' });
  };
  const text = summary({ steadiness: [load], warmUp: { durationMs: 15_000, settled: false } });
  expect(text).toContain('still warming up after 15.0s');
  expect(text.indexOf('NOT STEADY')).toBeGreaterThan(0);
  expect(text.indexOf('NOT STEADY')).toBeLessThan(text.indexOf('response time'));
  expect(summary({ steadiness: [{ ...load, isSteady: true }] })).not.toContain('NOT STEADY');
});

test('failures of a warm-up before the load are named', () => {
  const warmUp = { durationMs: 2_000, settled: true, ended: 4_000, failed: 3 };
  expect(warmUpWords({ warmUp })).toBe('warmed up in 2.0s (3 of its 4,000 operations failed)');
});

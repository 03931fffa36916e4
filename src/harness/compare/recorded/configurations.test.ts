import { expect, test } from 'vitest';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { compareRuns } from './compare.ts';
import { emptyRun, sample } from '../testing/recordings.ts';
import { trendsOf } from '../trends/trends.ts';

function composed(id: string, more: Partial<ScenarioResult>): Run {
  const [steady] = sample().scenarios as [ScenarioResult];
  return emptyRun({ id, scenarios: [{ ...steady, target: 'compose-file', configuration: {}, statistics: [], ...more }] });
}

const OLDER = composed('older', {});
const LINKED = composed('linked', { linkUse: { used: true } });
const DIRECT = composed('direct', { linkUse: { used: false }, configuration: { readCalls: false } });

test('compare tells set-ups apart by their links, and not by their flags', () => {
  expect(compareRuns(OLDER, LINKED).measurements).toMatchObject([
    { verdict: 'incomparable', reason: expect.stringContaining("only the times of HEAD went through Windtunnel's proxies") },
  ]);
  expect(compareRuns(OLDER, DIRECT).measurements).toMatchObject([{ verdict: 'inconclusive' }]);
});

test('a commit contributes the run that has the set-up of the other side', () => {
  expect(compareRuns(OLDER, { runs: [LINKED, DIRECT] }).head.id).toBe('direct');
  expect(compareRuns({ runs: [LINKED, DIRECT] }, OLDER).base.id).toBe('direct');
});

test('history keeps times through links in a series of their own', () => {
  const { series } = trendsOf([OLDER, LINKED, DIRECT], { refused: [], metric: 'successes' });
  expect(series.map(({ points }) => points.map(({ id }) => id))).toEqual([['older', 'direct'], ['linked']]);
});

import { expect, test } from 'vitest';
import { FetchSchedule, type FetchScheduleOptions, TICK_MS } from './fetch-schedule.ts';

interface Run extends Partial<FetchScheduleOptions> {
  readonly operationsIn?: (second: number) => number;
  readonly isFaultLasting?: (second: number) => boolean;
}

/** Returns the seconds of a 40-second run in which spans are fetched. */
function fetches({ faultsAtMs = [], hasUnknownWork = false, operationsIn = () => 100, isFaultLasting = () => false }: Run) {
  const schedule = new FetchSchedule({ faultsAtMs, hasUnknownWork });
  return Array.from({ length: 40 }, (_, at) => at + 1).filter((second) => {
    for (let count = operationsIn(second); count > 0; count--) schedule.operationEnded();
    return schedule.isDue(second * TICK_MS, isFaultLasting(second));
  });
}

test('the pauses of a calm run double, up to ten seconds', () => {
  expect(fetches({})).toEqual([1, 2, 4, 8, 16, 26, 36]);
});

test('a rising load is fetched before the processes forget it', () => {
  const operationsIn = (second: number) => (second < 20 ? 100 : second < 36 ? 2_000 : 20_000);
  expect(fetches({ operationsIn })).toEqual([1, 2, 4, 8, 16, 23, 28, 33, 36, 37, 38, 39, 40]);
});

test('spans are fetched at least twice just before a fault, and while it lasts', () => {
  const isFaultLasting = (second: number) => second > 23 && second <= 25;
  expect(fetches({ faultsAtMs: [23_100], isFaultLasting })).toEqual([1, 2, 4, 8, 16, 21, 22, 23, 24, 25, 35]);
});

test('with work that we cannot count, spans are fetched every second', () => {
  expect(fetches({ hasUnknownWork: true })).toHaveLength(40);
});

import { expect, test } from 'vitest';
import { ProgressWatch } from './progress-watch.ts';

const at = (lastIndex: number, durableIndex: number, commitIndex: number, appliedIndex: number) => ({
  lastIndex,
  durableIndex,
  commitIndex,
  appliedIndex,
  lacksState: false,
});

test('work that gets ahead is no problem, however much there is', () => {
  const watch = new ProgressWatch();
  for (let ms = 0; ms <= 60_000; ms += 100) watch.observe(at(10_000, 5_000 + ms / 100, 9_000, ms / 100), ms);
  expect(watch.problem(1_000)).toBeUndefined();
});

test('a node without work has no problem', () => {
  const watch = new ProgressWatch();
  for (let ms = 0; ms <= 60_000; ms += 100) watch.observe(at(7, 7, 7, 7), ms);
  expect(watch.problem(1_000)).toBeUndefined();
});

test('entries that the disk or the state machine does not finish are a problem until they are finished', () => {
  const watch = new ProgressWatch();
  watch.observe(at(7, 7, 7, 7), 500_000);
  expect(watch.problem(2_000)).toBeUndefined();
  watch.observe(at(9, 7, 7, 7), 501_000);
  expect(watch.problem(2_000)).toBeUndefined();
  watch.observe(at(9, 7, 9, 7), 502_500);
  expect(watch.problem(2_000)).toMatch(/the disk has not finished entry 8 /);
  watch.observe(at(9, 9, 9, 7), 503_500);
  expect(watch.problem(2_000)).toMatch(/entry 8 has not been applied/);
  expect(watch.problem(30_000)).toBeUndefined();
  watch.observe(at(9, 9, 9, 8), 503_600);
  expect(watch.problem(2_000)).toBeUndefined();
});

test('a node that waits for the database of another one is not stuck', () => {
  const watch = new ProgressWatch();
  for (let ms = 0; ms <= 60_000; ms += 100) watch.observe({ ...at(9, 9, 9, 0), lacksState: true }, ms);
  expect(watch.problem(1_000)).toBeUndefined();
});

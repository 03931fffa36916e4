import { expect, test } from 'vitest';
import { failed } from './doubts.ts';
import { joinRepeats } from './repeats.ts';
import { summarise } from './statistics.ts';

const repeat = (ns: number, more = {}) =>
  ({
    id: 'a/b',
    status: 'ok',
    nanoseconds: summarise([ns - 1, ns, ns + 1]),
    samples: 3,
    operationsPerSample: 1,
    ...more,
  }) as const;
const cold = (ns: number) => repeat(ns, { unsettled: 'warming up' });

test.each([
  [[repeat(120), repeat(100), repeat(110)], 110, [99, 121], undefined],
  [[repeat(200), repeat(100), repeat(110)], 110, [99, 201], 'wide spread'],
  [[cold(300), repeat(100), repeat(110)], 100, [99, 111], undefined],
  [[cold(120), cold(110), repeat(100)], 110, [99, 121], 'warming up'],
  [[repeat(100)], 100, [99, 101], 'measured once'],
])('repeats %# give a median, a spread and a verdict', (repeats, median, interval95, unsettled) => {
  const joined = joinRepeats(repeats);
  expect(joined.nanoseconds).toMatchObject({ median, interval95 });
  expect(joined.unsettled).toBe(unsettled);
});

test('the counts of the first repeat stay, even if its time is left out', () => {
  const counts = { operations: 1, counted: { messages: 4 } };
  expect(joinRepeats([{ ...cold(300), counts }, repeat(100), repeat(100)]).counts).toEqual(counts);
});

test('a failure in a later repeat fails the benchmark', () => {
  expect(joinRepeats([repeat(100), failed('a/b', 'broken')])).toMatchObject({ status: 'failed', error: 'broken' });
});

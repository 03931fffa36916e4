import { expect, test } from 'vitest';
import { findImpossibleRead } from './counter.ts';
import type { Operation } from '../operation.ts';

type Step = readonly [f: 'add' | 'read', value: number, called: number, returned: number];

const historyOf = (...steps: readonly Step[]): Operation[] =>
  steps.map(([f, value, calledAt, returnedAt], index) => ({
    index,
    process: index,
    f,
    key: undefined,
    input: f === 'add' ? value : null,
    output: f === 'read' ? value : undefined,
    outcome: Number.isFinite(returnedAt) ? 'ok' : 'unknown',
    error: undefined,
    node: undefined,
    calledAt,
    returnedAt,
    calledNs: calledAt * 1e6,
    returnedNs: returnedAt * 1e6,
  }));

test('a read that goes back is shown with the one that saw more, one that lacks an addition with that', () => {
  const wentBack = historyOf(['add', 2, 0, 1], ['read', 2, 2, 3], ['add', 1, 4, 5], ['read', 0, 6, 7]);
  expect(findImpossibleRead(wentBack, 0)).toMatchObject({
    verdict: 'violated',
    reason: 'a read returned 0 when it had to be at least 3, given the additions that had been acknowledged',
    explanation: ['event 1, 2.00ms .. 3.00ms, process 1: read -> 2', 'event 3, 6.00ms .. 7.00ms, process 3: read -> 0'],
  });
  const lacks = historyOf(['add', 2, 0, 1], ['add', 1, 2, 3], ['read', 2, 4, 5]);
  expect(findImpossibleRead(lacks, 0)).toMatchObject({
    explanation: ['event 1, 2.00ms .. 3.00ms, process 1: add 1', 'event 2, 4.00ms .. 5.00ms, process 2: read -> 2'],
  });
});

test('what nobody asked for cannot have been added; what may have been can', () => {
  const doubtful = historyOf(['add', 5, 0, Number.POSITIVE_INFINITY], ['read', 15, 1, 2], ['read', 10, 3, 4]);
  expect(findImpossibleRead(doubtful, 10)).toBeUndefined();
  expect(findImpossibleRead(historyOf(['add', 5, 0, Number.POSITIVE_INFINITY], ['read', 16, 1, 2]), 10)).toMatchObject({
    reason: 'a read returned 16 when it could be 15 at most, given the additions that had begun',
  });
});

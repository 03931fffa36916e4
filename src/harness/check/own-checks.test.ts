// Tests the possible answers of a user's own check, and their meaning.

import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import type { Check, CheckedOperation } from '../workloads/checks.ts';
import { summaryOf } from './check-file.ts';
import { runOwnCheck } from './own-checks.ts';

type Step = readonly [f: string, input: unknown, output: unknown, called: number, returned: number];

/** A step that returns at Infinity has an unknown outcome. */
function historyOf(...steps: readonly Step[]): CheckedOperation[] {
  return steps.map(([f, input, output, calledAt, returnedAt], index) => ({
    index,
    process: index,
    f,
    key: undefined,
    input,
    output,
    outcome: Number.isFinite(returnedAt) ? 'ok' : 'unknown',
    error: undefined,
    node: undefined,
    calledAt,
    returnedAt,
    calledNs: calledAt * 1e6,
    returnedNs: returnedAt * 1e6,
    workload: 'shop-stock',
  }));
}

const SOLD = historyOf(['sell', 2, true, 0, 1], ['count', null, 3, 2, 3], ['sell', 4, true, 4, 5]);
const run = (check: Check, history = SOLD) => runOwnCheck('stock', check, history, { clock: systemClock, timeLimitMs: 10_000 });

describe('a function', () => {
  test.each<[string, Check]>([
    ['nothing', () => {}],
    ['true', () => Promise.resolve(true)],
    ['no operations', (history) => history.filter(({ f }) => f === 'steal')],
  ])('that answers %s finds nothing wrong', async (_, check) => {
    expect(await run(check)).toEqual({ checker: 'stock', counts: {}, verdict: 'valid' });
  });

  test.each<[string, Check, string]>([
    ['false', (history) => history.every(({ f }) => f === 'count'), 'the check returned false'],
    ['a text', () => 'sold out', 'sold out'],
    ['an empty text', () => '', "the check returned ''"],
    ['null', (() => null) as unknown as Check, 'the check returned null'],
    ['0', (() => 0) as unknown as Check, 'the check returned 0'],
    ['operations', (history) => history.filter(({ f }) => f === 'sell'), '2 operations contradict it'],
    ['a reason', (history) => ({ reason: 'too many', operations: history.slice(2) }), 'too many'],
    ['with a failed assertion', (history) => assert.equal(history.length, 2, 'three came'), 'three came'],
  ])('that answers %s has found a violation', async (_, check, reason) => {
    expect(await run(check)).toMatchObject({ verdict: 'violated', reason });
  });

  test('shows the operations, with their times', async () => {
    const lines = summaryOf(await run((history) => history.filter(({ f }) => f === 'sell'))).split('\n');
    expect(lines).toEqual([
      'violated: 2 operations contradict it (stock)',
      '  event 0, 0 .. 1.00ms, process 0: sell 2 -> true',
      '  event 2, 4.00ms .. 5.00ms, process 2: sell 4 -> true',
    ]);
  });

  test('that is broken has found nothing, and neither has one without operations', async () => {
    const broken: Check = (history) => (history[9] as CheckedOperation).f === 'sell';
    expect(await run(broken)).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(/^the check itself failed: TypeError/) as string,
    });
    expect(await run((() => 5) as never)).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(/not 5$/) as string,
    });
    expect(await run(() => true, [])).toMatchObject({ verdict: 'unknown', reason: 'there were no operations' });
  });

  test('that never answers is given up', async () => {
    const clock = new VirtualClock();
    const result = runOwnCheck('stock', () => new Promise(() => {}), SOLD, { clock, timeLimitMs: 5_000 });
    clock.advance(5_000);
    expect(await result).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(/took longer than 5s|5.0s/) as string,
    });
  });
});

describe('a sequential model', () => {
  const stock = (items: number): Check => ({
    init: { items },
    step(state: { items: number }, { f, input, output }) {
      if (f === 'count') return output === state.items ? state : undefined;
      if (state.items < (input as number)) return undefined;
      state.items -= input as number;
      return state;
    },
  });

  test('allows what can be put in one order', async () => {
    expect(await run(stock(5), historyOf(['sell', 2, true, 0, 3], ['count', null, 5, 1, 2]))).toMatchObject({ verdict: 'valid' });
    // The sale with the unknown outcome may have happened or not.
    const doubtful = (left: number) =>
      historyOf(['sell', 2, undefined, 0, Number.POSITIVE_INFINITY], ['count', null, left, 1, 2]);
    expect(await run(stock(5), doubtful(5))).toMatchObject({ verdict: 'valid' });
    expect(await run(stock(5), doubtful(3))).toMatchObject({ verdict: 'valid' });
    expect(await run(stock(5), doubtful(4))).toMatchObject({ verdict: 'violated' });
  });

  test('refuses what cannot, and shows it', async () => {
    const result = await run(stock(5));
    expect(result.verdict).toBe('violated');
    expect(summaryOf(result)).toMatch(/cannot be put in any order[^]*sell 4 -> true/);
  });

  test('holds for each key by itself', async () => {
    const [first, second] = historyOf(['sell', 5, true, 0, 1], ['sell', 5, true, 2, 3]) as [CheckedOperation, CheckedOperation];
    expect(await run(stock(5), [first, second])).toMatchObject({ verdict: 'violated' });
    expect(
      await run(stock(5), [
        { ...first, key: 'a' },
        { ...second, key: 'b' },
      ]),
    ).toMatchObject({ verdict: 'valid' });
  });
});

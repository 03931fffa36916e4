// What retries cost: if nothing fails, if the third attempt succeeds, and their parts.

import type { PreparedSuite, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { Random } from '../src/runtime/random.ts';
import { nextDelayMs } from '../src/reference/retry/backoff.ts';
import { RetryBudget } from '../src/reference/retry/retry-budget.ts';
import { RetryPolicy } from '../src/reference/retry/retry-policy.ts';
import type { Attempt } from '../src/reference/retry/retry-policy.ts';
import { RETRY_COUNTS } from './counts/retry.ts';
import { RETRY_SIZES } from './sizes/retry.ts';

const BACKOFF = { baseMs: 10, capMs: 1_000, jitter: 'decorrelated' } as const;

function prepare(): PreparedSuite {
  const random = new Random(1);
  const policy = new RetryPolicy({
    ...BACKOFF,
    attempts: 5,
    random,
    budget: new RetryBudget({ ratio: 0.1, capacity: 100 }),
    classify: () => 'definite',
    // Without a delay, so that only the policy is measured.
    retryAfterMs: () => 0,
  });
  const withoutBudget = new RetryPolicy({ ...BACKOFF, attempts: 5, random, classify: () => 'definite', retryAfterMs: () => 0 });
  const controller = new AbortController();
  const budget = new RetryBudget({ ratio: 1, capacity: 100 });
  const down = new Error('down');
  let answer = 0;
  let delayMs: number = BACKOFF.baseMs;
  const succeeds = async () => ++answer;
  const succeedsThird = async ({ number }: Attempt) => {
    if (number < 3) throw down;
    return ++answer;
  };
  return {
    benchmarks: [
      // For comparison: a call without retries.
      { name: 'bare-call', kind: 'async', operation: () => succeeds() },
      { name: 'first-attempt-succeeds', kind: 'async', operation: () => policy.execute(succeeds) },
      {
        name: 'first-attempt-succeeds-deadline-signal',
        kind: 'async',
        operation: () => policy.execute(succeeds, { deadlineMs: 5_000, signal: controller.signal }),
      },
      { name: 'third-attempt-succeeds', kind: 'async', operation: () => withoutBudget.execute(succeedsThird) },
      {
        name: 'next-delay-decorrelated',
        kind: 'sync',
        operation: () => {
          delayMs = nextDelayMs(BACKOFF, 2, delayMs, random);
          return delayMs;
        },
      },
      {
        name: 'budget-deposit-withdraw',
        kind: 'sync',
        operation: () => {
          budget.deposit();
          return budget.tryWithdraw();
        },
      },
      ...RETRY_COUNTS,
      ...RETRY_SIZES,
    ],
  };
}

export default { name: 'retry', prepare } satisfies Suite;

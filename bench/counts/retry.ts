// What retries cost a service and its callers.

import { RetryBudget } from '../../src/reference/retry/retry-budget.ts';
import { RetryPolicy, type RetryPolicyOptions } from '../../src/reference/retry/retry-policy.ts';
import { type Clock, sleep } from '../../src/runtime/clock.ts';
import { runArrivals, type Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

interface FailingService {
  readonly accepts: (attempt: number) => boolean;
  readonly options?: Partial<RetryPolicyOptions>;
  /** Time between two callers. Default 0. */
  readonly gapMs?: number;
}

const CALLERS = 200;
const REFUSED = new Error('refused');

function callService(makeService: (clock: Clock) => FailingService): Trial {
  return async (clock, random) => {
    const { accepts, options, gapMs = 0 } = makeService(clock);
    const policy = new RetryPolicy({
      attempts: 30,
      baseMs: 10,
      capMs: 200,
      classify: () => 'definite',
      ...options,
      clock,
      random,
    });
    const counted = { attempts: 0, failures: 0 };
    const attempt = async ({ number }: { readonly number: number }): Promise<void> => {
      counted.attempts++;
      await sleep(clock, 1);
      if (!accepts(number)) throw REFUSED;
    };
    const totalMs = await runArrivals(clock, { operations: CALLERS, gapMs }, () =>
      policy.execute(attempt, { deadlineMs: 5_000 }).catch(() => counted.failures++),
    );
    return { operations: CALLERS, counted: { ...counted, 'virtual ms': totalMs } };
  };
}

/** Serves one call a millisecond, so callers that retry together fail together. */
function contended(clock: Clock): FailingService {
  let freeAtMs = 0;
  return {
    accepts() {
      if (clock.now() < freeAtMs) return false;
      freeAtMs = clock.now() + 1;
      return true;
    },
  };
}

function withBudget(clock: Clock): FailingService {
  const budget = new RetryBudget({ ratio: 0.2, capacity: 20, refillPerSecond: 10, clock });
  return { accepts: (attempt) => attempt > 1, options: { budget, jitter: 'none' }, gapMs: 10 };
}

function withHint(hintMs: number): Trial {
  return callService(() => ({ accepts: (attempt) => attempt > 1, options: { retryAfterMs: () => hintMs } }));
}

export const RETRY_COUNTS = [
  countedBenchmark(
    { name: 'outage' },
    callService((clock) => ({ accepts: () => clock.now() > 500 })),
  ),
  countedBenchmark({ name: 'contention', seeds: 2 }, callService(contended)),
  countedBenchmark({ name: 'budget-runs-out' }, callService(withBudget)),
  countedBenchmark({ name: 'redirect' }, withHint(0)),
  countedBenchmark({ name: 'retry-after' }, withHint(50)),
];

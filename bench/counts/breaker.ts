// The two mistakes of a breaker: calls that reach a service that is down, and calls that are kept from one that works.

import { CircuitBreaker } from '../../src/reference/breaker/circuit-breaker.ts';
import { BreakerOpenError } from '../../src/reference/breaker/errors.ts';
import type { BreakerOptions } from '../../src/reference/breaker/options.ts';
import { sleep } from '../../src/runtime/clock.ts';
import { runArrivals, type Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

const ARRIVALS = { operations: 800, gapMs: 10 };

/** A long outage comes first, so that a breaker that does not forget it is slow after the short ones. */
const OUTAGES = [
  { fromMs: 500, toMs: 3_000 },
  { fromMs: 4_500, toMs: 4_900 },
  { fromMs: 6_000, toMs: 6_700 },
];

/** Even the healthy service fails one call in this many. */
const FAILS_EVERY = 12;

function guardService(options: Partial<BreakerOptions>, failsAfterMs: number): Trial {
  return async (clock) => {
    const breaker = new CircuitBreaker({ resetTimeoutMs: 100, maxResetTimeoutMs: 800, ...options, clock });
    const counted = { 'calls during outages': 0, 'needless refusals': 0 };
    const totalMs = await runArrivals(clock, ARRIVALS, async (index) => {
      const isDown = OUTAGES.some(({ fromMs, toMs }) => clock.now() >= fromMs && clock.now() < toMs);
      try {
        await breaker.execute(async () => {
          if (isDown) counted['calls during outages']++;
          await sleep(clock, isDown ? failsAfterMs : 15);
          if (isDown || index % FAILS_EVERY === 0) throw new Error('failed');
        });
      } catch (error) {
        if (error instanceof BreakerOpenError && !isDown) counted['needless refusals']++;
      }
    });
    return { operations: ARRIVALS.operations, counted: { ...counted, 'virtual ms': totalMs } };
  };
}

const failureRate = { threshold: 0.5, windowMs: 300, minimumCalls: 10 };

export const BREAKER_COUNTS = [
  countedBenchmark({ name: 'outages' }, guardService({ failureThreshold: 5 }, 35)),
  countedBenchmark({ name: 'outages-failure-rate' }, guardService({ failureRate }, 35)),
  countedBenchmark({ name: 'hanging-service' }, guardService({ failureThreshold: 5, callTimeoutMs: 55 }, 5_000)),
];

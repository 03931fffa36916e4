// How long callers wait for a pool, and how often it calls its manager.

import { Pool, type PoolOptions } from '../../src/reference/pool/pool.ts';
import { sleep } from '../../src/runtime/clock.ts';
import { runArrivals, timeWork, type Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

interface PoolLoad {
  readonly options: PoolOptions;
  /** Callers that arrive at once, before the steady ones. */
  readonly burst: number;
  readonly gapMs: number;
  /** A resource fails its check after this many uses. */
  readonly maxUses?: number;
  /** Creates fail for this long. */
  readonly downMs?: number;
}

const CALLERS = 100;

function loadPool({ options, burst, gapMs, maxUses = Infinity, downMs = 0 }: PoolLoad): Trial {
  return async (clock, random) => {
    const counted = { creates: 0, checks: 0, failures: 0, 'resources held': 0 };
    const pool = new Pool<{ uses: number }>(
      {
        async create() {
          counted.creates++;
          await sleep(clock, 20);
          if (clock.now() < downMs) throw new Error('down');
          return { uses: 0 };
        },
        async recycle({ uses }) {
          counted.checks++;
          await sleep(clock, 1);
          if (uses >= maxUses) throw new Error('worn out');
        },
        destroy: () => sleep(clock, 2),
      },
      { ...options, clock, random },
    );
    const use = (resource: { uses: number }): Promise<void> => {
      resource.uses++;
      counted['resources held'] += pool.statistics.size;
      return sleep(clock, 5);
    };
    let longestMs = 0;
    const call = async (): Promise<void> => {
      const tookMs = await timeWork(clock, () => pool.with(use).catch(() => counted.failures++));
      longestMs = Math.max(longestMs, tookMs);
    };
    await sleep(clock, 50);
    const burstMs = await runArrivals(clock, { operations: burst, gapMs: 0 }, call);
    const steadyMs = await runArrivals(clock, { operations: CALLERS - burst, gapMs }, call);
    await pool.close();
    const times = { 'virtual ms': burstMs + steadyMs, 'virtual ms at most': CALLERS * longestMs };
    return { operations: CALLERS, counted: { ...times, ...counted } };
  };
}

export const POOL_COUNTS = [
  countedBenchmark({ name: 'cold-burst' }, loadPool({ options: {}, burst: CALLERS, gapMs: 0 })),
  countedBenchmark(
    { name: 'overloaded' },
    loadPool({ options: { min: 4, max: 4, recycleAfterIdleMs: 100 }, burst: 0, gapMs: 1 }),
  ),
  countedBenchmark({ name: 'quiet-after-burst' }, loadPool({ options: {}, burst: 10, gapMs: 1_000 })),
  countedBenchmark({ name: 'breaking-resources' }, loadPool({ options: { min: 2 }, burst: 0, gapMs: 4, maxUses: 5 })),
  countedBenchmark({ name: 'server-down', seeds: 4 }, loadPool({ options: { min: 2 }, burst: 0, gapMs: 100, downMs: 3_000 })),
];

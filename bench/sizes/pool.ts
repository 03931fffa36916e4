// A pool with many waiters or many resources, and every way in which an acquisition or a resource ends.

import type { SizedBenchmark, SizedState } from '../../src/harness/benchmarks/micro/benchmark.ts';
import type { Manager } from '../../src/reference/pool/manager.ts';
import { Pool, type PoolOptions } from '../../src/reference/pool/pool.ts';
import { known } from '../../src/runtime/assert.ts';
import { Random } from '../../src/runtime/random.ts';
import {
  abortCall,
  after,
  DOWN,
  expectFailure,
  FOREVER_MS,
  hang,
  keepWaiting,
  repeat,
  sized,
  WaitingClock,
} from './sized-benchmark.ts';

interface Lender {
  readonly pool: Pool<object>;
  readonly clock: WaitingClock;
  /** A benchmark replaces these functions to make them fail. */
  readonly manager: Manager<object>;
  /** The signal lives as long as the pool. */
  readonly call: { readonly signal: AbortSignal };
}

/** The limit is the default of `maxWaiters`. */
const SIZES = [2, 1_000] as const;

function makeLender(options: PoolOptions): Lender {
  const clock = new WaitingClock();
  const manager: Manager<object> = { create: () => Promise.resolve({}), recycle() {}, destroy() {} };
  const patient = { acquireTimeoutMs: FOREVER_MS, idleTimeoutMs: FOREVER_MS, maxLifetimeMs: FOREVER_MS };
  const pool = new Pool(manager, { ...patient, ...options, clock, random: new Random(1) });
  return { pool, clock, manager, call: { signal: new AbortController().signal } };
}

/** The only resource is lent, and callers wait for it. */
function inLine(name: string, operate: (lender: Lender) => Promise<unknown>, freePlaces = 1): SizedBenchmark {
  return sized(name, SIZES, async (maxWaiters) => {
    const lender = makeLender({ max: 1, maxWaiters });
    const lease = await lender.pool.acquire();
    keepWaiting(maxWaiters - freePlaces, () => lender.pool.acquire(lender.call));
    // The pool takes back a lease that nobody holds.
    return { operation: () => operate(lender), close: () => lease.release() };
  });
}

/** All resources but one are lent. */
function amongResources(name: string, begin: (lender: Lender) => SizedState['operation']): SizedBenchmark {
  return sized(name, SIZES, async (max) => {
    const lender = makeLender({ max, createTimeoutMs: 5, recycleTimeoutMs: 5, destroyTimeoutMs: 5 });
    const leases = await Promise.all(repeat(max - 1, () => lender.pool.acquire()));
    return { operation: begin(lender), close: () => leases.forEach((lease) => lease.release()) };
  });
}

function idleResources(order: 'lifo' | 'fifo'): SizedBenchmark {
  return sized(`many-idle-${order}`, SIZES, async (max) => {
    const { pool, call } = makeLender({ max, order });
    await useAll(pool, max);
    return { operation: () => pool.with((resource) => resource, call) };
  });
}

async function useAll(pool: Pool<object>, resources: number): Promise<void> {
  for (const lease of await Promise.all(repeat(resources, () => pool.acquire()))) lease.release();
}

export const POOL_SIZES: readonly SizedBenchmark[] = [
  sized('many-waiters', SIZES, async (waiters) => {
    const { pool, call } = makeLender({ max: 1 });
    let lease = await pool.acquire();
    const line = repeat(waiters, () => pool.acquire(call));
    let first = 0;
    const operation = async (): Promise<unknown> => {
      lease.release();
      lease = await known(line[first], 'the line is full');
      line[first] = pool.acquire(call);
      first = (first + 1) % waiters;
      return lease;
    };
    return { operation };
  }),
  idleResources('lifo'),
  idleResources('fifo'),
  sized('idle-resources-expire', SIZES, (max) => {
    const { pool, clock } = makeLender({ max, idleTimeoutMs: 10 });
    const operation = async (): Promise<unknown> => {
      await useAll(pool, max);
      await clock.advanceAsync(20);
      return pool.statistics;
    };
    return { operationsPerCall: max, operation };
  }),
  inLine('ends-at-timeout', ({ pool, clock, call }) =>
    expectFailure('PoolTimeoutError', after(clock, 1, pool.acquire({ ...call, timeoutMs: 1 }))),
  ),
  inLine('ends-aborted', ({ pool }) =>
    expectFailure(
      'cancelled',
      abortCall((signal) => pool.acquire({ signal })),
    ),
  ),
  inLine('ends-exhausted', ({ pool, call }) => expectFailure('PoolExhaustedError', pool.acquire(call)), 0),
  sized('ends-closed', SIZES, (waiters) => {
    const { signal } = new AbortController();
    const operation = async (): Promise<unknown> => {
      const { pool } = makeLender({ max: 1 });
      const lease = await pool.acquire();
      const refusals = repeat(waiters, () => expectFailure('PoolClosedError', pool.acquire({ signal })));
      const closed = pool.close();
      lease.release();
      return Promise.all([closed, ...refusals]);
    };
    return { operationsPerCall: waiters, operation };
  }),
  amongResources('create-fails', ({ pool, manager, call }) => {
    manager.create = () => Promise.reject(DOWN);
    return () => expectFailure('PoolCreateError', pool.acquire(call));
  }),
  amongResources('create-hangs', ({ pool, manager, clock, call }) => {
    manager.create = hang;
    return () => Promise.all([expectFailure('PoolCreateError', pool.acquire(call)), clock.advanceAsync(10)]);
  }),
  amongResources('recycle-fails', ({ pool, manager, call }) => {
    manager.recycle = () => Promise.reject(DOWN);
    return () => pool.with((resource) => resource, call);
  }),
  amongResources('discard-and-destroy-fails', ({ pool, manager, call }) => {
    manager.destroy = () => Promise.reject(DOWN);
    return async () => {
      const lease = await pool.acquire(call);
      lease.discard(DOWN);
      return lease;
    };
  }),
];

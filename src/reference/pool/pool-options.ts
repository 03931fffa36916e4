import { type Clock, systemClock, LONGEST_TIMER_MS } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import type { PoolEvent } from './pool-statistics.ts';

/** Durations are milliseconds from 0 to 2^31 - 1, or Infinity for no limit. */
export interface PoolOptions {
  /** Used in error messages. Default 'pool'. */
  readonly name?: string;
  /** Resources that are made in advance and kept when idle. 0 to `max`, default 0. */
  readonly min?: number;
  /** The most resources at any time, including those being made or destroyed. >= 1, default 10. */
  readonly max?: number;
  /**
   * Maximum number of callers that wait for a resource to be released. A further caller fails at once. Callers for whom a
   * resource is being made or checked do not count. An integer >= 0 or Infinity, default 1,000.
   */
  readonly maxWaiters?: number;
  /** Time limit of `acquire`, including `create`. Default 30,000. */
  readonly acquireTimeoutMs?: number;
  /** Idle time after which resources above `min` are destroyed. Default 60,000. */
  readonly idleTimeoutMs?: number;
  /** Age at which a resource is retired, minus up to 10 % of jitter. Default Infinity. */
  readonly maxLifetimeMs?: number;
  /** Time limit of one `create`. Default 10,000. */
  readonly createTimeoutMs?: number;
  /** Time limit of one `recycle`, after which the resource is destroyed. Default 5,000. */
  readonly recycleTimeoutMs?: number;
  /**
   * Time limit of one `destroy`, and of a `create` after its signal was aborted. The pool then frees the slot, although the
   * resource may still exist. With Infinity, `max` holds strictly, and such a call keeps its slot. Default 10,000.
   */
  readonly destroyTimeoutMs?: number;
  /** Resources that were used more recently than this are lent without `recycle`. Default 0. */
  readonly recycleAfterIdleMs?: number;
  /**
   * Which idle resource is lent next. 'lifo' (the default) lends the most recently used resource, so that the others can expire.
   * 'fifo' lends the least recently used resource.
   */
  readonly order?: 'lifo' | 'fifo';
  /** First pause after a failed background create. The pause doubles with each further failure. Default 100. */
  readonly warmRetryBaseMs?: number;
  /** Longest pause between background creates. Default 10,000. */
  readonly warmRetryCapMs?: number;
  readonly clock?: Clock;
  /** Source of jitter for lifetimes and pauses. Default: a new seed. */
  readonly random?: Random;
  /** Called synchronously after each event. If the callback throws, the exception is counted and otherwise ignored. */
  readonly onEvent?: (event: PoolEvent) => void;
}

export type CheckedPoolOptions = Required<Omit<PoolOptions, 'onEvent'>> & {
  readonly onEvent: ((event: PoolEvent) => void) | undefined;
};

/** An option is out of range. The message says which one, and its value. */
export class PoolOptionError extends Error {
  override readonly name = 'PoolOptionError';
  readonly code = 'POOL_OPTION';
}

/** Fills in defaults. Throws PoolOptionError. */
export function checkPoolOptions(options: PoolOptions): CheckedPoolOptions {
  const checked: CheckedPoolOptions = {
    name: options.name ?? 'pool',
    min: options.min ?? 0,
    max: options.max ?? 10,
    maxWaiters: options.maxWaiters ?? 1_000,
    acquireTimeoutMs: checkDurationMs('acquireTimeoutMs', options.acquireTimeoutMs ?? 30_000),
    idleTimeoutMs: checkDurationMs('idleTimeoutMs', options.idleTimeoutMs ?? 60_000),
    maxLifetimeMs: checkDurationMs('maxLifetimeMs', options.maxLifetimeMs ?? Number.POSITIVE_INFINITY),
    createTimeoutMs: checkDurationMs('createTimeoutMs', options.createTimeoutMs ?? 10_000),
    recycleTimeoutMs: checkDurationMs('recycleTimeoutMs', options.recycleTimeoutMs ?? 5_000),
    destroyTimeoutMs: checkDurationMs('destroyTimeoutMs', options.destroyTimeoutMs ?? 10_000),
    recycleAfterIdleMs: checkDurationMs('recycleAfterIdleMs', options.recycleAfterIdleMs ?? 0),
    order: options.order ?? 'lifo',
    warmRetryBaseMs: checkDurationMs('warmRetryBaseMs', options.warmRetryBaseMs ?? 100),
    warmRetryCapMs: checkDurationMs('warmRetryCapMs', options.warmRetryCapMs ?? 10_000),
    clock: options.clock ?? systemClock,
    random: options.random ?? new Random(freshSeed()),
    onEvent: options.onEvent,
  };
  const { min, max, maxWaiters, order, warmRetryBaseMs } = checked;
  if (!Number.isSafeInteger(max) || max < 1) throw new PoolOptionError(`max must be an integer >= 1, not ${max}`);
  if (!Number.isSafeInteger(min) || min < 0 || min > max)
    throw new PoolOptionError(`min must be an integer from 0 to max (${max}), not ${min}`);
  if (maxWaiters !== Number.POSITIVE_INFINITY && (!Number.isSafeInteger(maxWaiters) || maxWaiters < 0))
    throw new PoolOptionError(`maxWaiters must be an integer >= 0 or Infinity, not ${maxWaiters}`);
  if (order !== 'lifo' && order !== 'fifo') throw new PoolOptionError(`order must be 'lifo' or 'fifo', not '${String(order)}'`);
  // With a pause of 0, the pool would retry a server that is down in a busy loop.
  if (warmRetryBaseMs < 1 || !Number.isFinite(warmRetryBaseMs))
    throw new PoolOptionError(`warmRetryBaseMs must be a number of milliseconds >= 1, not ${warmRetryBaseMs}`);
  if (checked.warmRetryCapMs < warmRetryBaseMs || !Number.isFinite(checked.warmRetryCapMs))
    throw new PoolOptionError(
      `warmRetryCapMs must be a number of milliseconds >= warmRetryBaseMs (${warmRetryBaseMs}), not ${checked.warmRetryCapMs}`,
    );
  return checked;
}

/** Returns the duration. Throws PoolOptionError if it is out of range. */
export function checkDurationMs(option: string, valueMs: number): number {
  if (valueMs === Number.POSITIVE_INFINITY || (valueMs >= 0 && valueMs <= LONGEST_TIMER_MS)) return valueMs;
  throw new PoolOptionError(
    `${option} must be a number of milliseconds from 0 to ${LONGEST_TIMER_MS}, or Infinity, not ${valueMs}`,
  );
}

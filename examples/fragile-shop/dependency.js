// Calls a dependency with a pool, a timeout, a circuit breaker and careful retries.

import { BreakerOpenError, CircuitBreaker } from '@windtunnel/harness/breaker';
import { Pool } from '@windtunnel/harness/pool';
import { freshSeed, Random } from '@windtunnel/harness/random';
import { RetryPolicy } from '@windtunnel/harness/retry';
import { RetryBudget } from '@windtunnel/harness/retry/budget';

/** Each option of `mistakes` takes one protection away. */
export function dependency({ open, isOpen, close }, mistakes) {
  const timeoutMs = mistakes.noTimeout ? 3_600_000 : 1_500;
  const recycle = (connection) => {
    if (!mistakes.keepsBroken && !mistakes.trustsIdle && !isOpen(connection)) throw new Error('the connection has ended');
  };
  const pool = new Pool(
    { create: open, recycle, destroy: mistakes.neverCloses ? () => {} : close },
    // The limit keeps a silent dependency from collecting connections and waiting requests.
    { max: 8, acquireTimeoutMs: timeoutMs, createTimeoutMs: timeoutMs },
  );
  // The breaker answers at once while the dependency fails, and tries it again after a second.
  const breaker = new CircuitBreaker({
    failureThreshold: mistakes.noBreaker ? 1e9 : 3,
    resetTimeoutMs: 1_000,
    callTimeoutMs: timeoutMs,
  });
  // A second attempt hides a connection that broke while it was idle. The budget keeps retries from multiplying the load.
  const limits = mistakes.retriesAtOnce
    ? { attempts: 25, baseMs: 1, capMs: 1 }
    : { attempts: mistakes.trustsIdle ? 1 : 2, baseMs: 20, capMs: 100, budget: new RetryBudget({ ratio: 0.1, capacity: 10 }) };
  const retries = new RetryPolicy({ ...limits, random: new Random(freshSeed()) });

  async function attempt(use, signal) {
    using lease = await pool.acquire({ signal });
    // A connection that failed or timed out is never used again.
    const discard = (error) => mistakes.keepsBroken || lease.discard(error);
    signal.addEventListener('abort', discard);
    try {
      return await use(lease.value);
    } catch (error) {
      discard(error);
      throw error;
    }
  }

  return {
    /** Only reads, so a call may be repeated. */
    read: (use) =>
      retries.execute(
        () =>
          breaker
            .execute((signal) => attempt(use, signal))
            .catch((error) => {
              throw Object.assign(error, { retryable: !(error instanceof BreakerOpenError), retryAfterMs: undefined });
            }),
        { idempotent: true },
      ),
    isFailing: () => breaker.state.kind === 'open',
  };
}

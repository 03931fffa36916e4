// Learns from vitest that a test has failed. A test that times out is abandoned where it waits, so neither `await using` nor
// `finally` ends what it has begun, and the next test would meet its faults.

import { attempt } from '../../../runtime/attempt.ts';
import { peek } from '../../../runtime/peek.ts';

export interface RunningTest {
  /** Aborted when the test times out or is cancelled. */
  readonly signal: AbortSignal;
  /** Calls `cleanUp` if the test fails. The next test waits for it. */
  onFailure(cleanUp: () => Promise<unknown>): void;
}

interface VitestTask {
  readonly type?: string;
  readonly concurrent?: boolean;
  readonly context?: { readonly signal?: AbortSignal; onTestFailed?(hook: () => Promise<void>, timeoutMs: number): void };
}

/** Longer than the restart of a crashed container may take. */
const CLEANUP_TIMEOUT_MS = 60_000;

/** Returns the test of vitest that runs now. Undefined in `beforeAll`, under other runners, and if tests run concurrently. */
export function findRunningTest(): RunningTest | undefined {
  const task = peek(peek(globalThis, '__vitest_worker__'), 'current') as VitestTask | undefined;
  const { signal } = task?.context ?? {};
  // The `afterEach` hooks of a test that has timed out may still inject faults.
  if (task?.type !== 'test' || task.concurrent === true || signal === undefined || signal.aborted) return undefined;
  return {
    signal,
    // Vitest refuses new hooks while it runs these hooks.
    onFailure: (cleanUp) => attempt(() => task.context?.onTestFailed?.(async () => void (await cleanUp()), CLEANUP_TIMEOUT_MS)),
  };
}

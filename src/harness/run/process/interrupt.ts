// Ctrl-C: the first one ends the work and keeps its results, the second one ends the process.

import { type Clock, systemClock } from '../../../runtime/clock.ts';
import { exitInterrupted } from '../../../runtime/exit-at-once.ts';
import { onStopSignal } from '../../../runtime/stop-signals.ts';

/** Active signal handlers. Disposing removes them. */
export interface Interruption extends Disposable {
  readonly signal: AbortSignal;
}

/**
 * Signals within this time count as one. A signal to the process group arrives twice if a parent,
 * such as npm or bin/windtunnel.js, also passes it on.
 */
const ECHO_MS = 500;

/**
 * Handles SIGINT, SIGTERM and SIGHUP.
 * @param onFirst called at the first signal, to tell the user what happens now
 */
export function catchInterrupts(onFirst: () => void, clock: Clock = systemClock, exitAtOnce = exitInterrupted): Interruption {
  const controller = new AbortController();
  let firstMs: number | undefined;
  const onSignal = (name: NodeJS.Signals) => {
    if (firstMs !== undefined) {
      if (clock.now() - firstMs >= ECHO_MS) exitAtOnce();
      return;
    }
    onFirst();
    controller.abort(new Error(`interrupted by ${name}`));
    // Read the clock last, because saving a large result takes a while, and the echo is handled only afterwards.
    firstMs = clock.now();
  };
  return { signal: controller.signal, [Symbol.dispose]: onStopSignal(onSignal) };
}

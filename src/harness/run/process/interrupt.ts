// Ctrl-C: the first one ends the work and keeps its results, the second one ends the process.

import { EXIT } from '../../../runtime/exit-code.ts';
import { type Clock, systemClock } from '../../../runtime/clock.ts';
import { exitWithoutThreads } from '../../../runtime/exit-at-once.ts';
import { STOP_SIGNALS } from '../../../runtime/step-timeout.ts';

/** Active signal handlers. Disposing removes them and restores the default behaviour. */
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
  for (const name of STOP_SIGNALS) process.on(name, onSignal);
  return {
    signal: controller.signal,
    [Symbol.dispose]: () => {
      for (const name of STOP_SIGNALS) process.off(name, onSignal);
    },
  };
}

function exitInterrupted(): void {
  exitWithoutThreads();
  process.exit(EXIT.interrupted);
}

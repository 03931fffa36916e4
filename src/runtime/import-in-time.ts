// Loads a user's module whose top-level code may wait forever, such as for a server.

import { type Clock, systemClock } from './clock.ts';
import { formatDuration } from './duration.ts';
import { InterruptedError } from './exit-code.ts';
import { isCommandLine } from './restart.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, stepTimeoutMs } from './step-timeout.ts';
import { onStopSignal, withoutFallback } from './stop-signals.ts';
import { importUserModule } from './user-modules.ts';

/**
 * Like `importUserModule`, with a deadline.
 * @throws InterruptedError if the command line gets a signal meanwhile
 */
export function importInTime(path: string, clock: Clock = systemClock): Promise<{ readonly default?: unknown }> {
  return withoutFallback(clock, async () => {
    const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
    const { promise: givenUp, reject: giveUp } = Promise.withResolvers<never>();
    // In the background, so that Node still ends at once if nothing is left that could settle the module's promise.
    const cancelDeadline = clock.scheduleBackground(timeoutMs, () =>
      giveUp(new Error(`its top-level code has not ended after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`)),
    );
    // A handler would keep a signal from ending an endless loop, so it is added only when the module yields.
    let stopListening = clock.scheduleImmediate(() => {
      if (isCommandLine())
        stopListening = onStopSignal(() => giveUp(new InterruptedError(`interrupted while ${path} was loading`)));
    });
    try {
      return await Promise.race([importUserModule(path), givenUp]);
    } finally {
      cancelDeadline();
      stopListening();
    }
  });
}

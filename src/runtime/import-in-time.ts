// Loads a user's module whose top-level code may wait forever, such as for a server.

import { type Clock, systemClock } from './clock.ts';
import { formatDuration } from './duration.ts';
import { InterruptedError } from './exit-code.ts';
import { isCommandLine } from './restart.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, STOP_SIGNALS, stepTimeoutMs } from './step-timeout.ts';
import { importUserModule } from './user-modules.ts';

/**
 * Like `importUserModule`, with a deadline.
 * @throws InterruptedError if a signal arrives that the command does not handle yet
 */
export async function importInTime(path: string, clock: Clock = systemClock): Promise<{ readonly default?: unknown }> {
  const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
  const { promise: givenUp, reject: giveUp } = Promise.withResolvers<never>();
  using cleanup = new DisposableStack();
  // In the background, so that Node still ends at once if nothing is left that could settle the module's promise.
  cleanup.defer(
    clock.scheduleBackground(timeoutMs, () =>
      giveUp(new Error(`its top-level code has not ended after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`)),
    ),
  );
  const interrupt = (): void => giveUp(new InterruptedError(`interrupted while ${path} was loading`));
  const listen = (): void => {
    for (const name of STOP_SIGNALS) {
      process.on(name, interrupt);
      cleanup.defer(() => process.off(name, interrupt));
    }
  };
  // A handler cannot run during an endless loop, and would keep the signal from ending the process. So wait until the module yields.
  if (isCommandLine()) cleanup.defer(clock.scheduleImmediate(listen));
  return await Promise.race([importUserModule(path), givenUp]);
}

// Writes a file whose loss must not end the command.

import { errorMessage } from '../../../runtime/error-message.ts';
import { type Warn, warnOnStandardError } from '../../../telemetry/otel-variables.ts';

/** Runs `write` and resolves with whether it succeeded. On an error, warns with `failure` and the reason. */
export async function attemptWrite(
  failure: string,
  write: () => Promise<unknown>,
  warn: Warn = warnOnStandardError,
): Promise<boolean> {
  try {
    await write();
    return true;
  } catch (error) {
    warn(`${failure}: ${errorMessage(error)}`);
    return false;
  }
}

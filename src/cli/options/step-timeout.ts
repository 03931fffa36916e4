// The flag --step-timeout, of the commands that run the user's programs and functions.

import { LONG_STEP_MS, STEP_TIMEOUT, stepTimeoutMs } from '../../runtime/step-timeout.ts';
import { type Invocation, type OptionSpec, text } from '../command.ts';

export const STEP_TIMEOUT_OPTION = {
  placeholder: 'D',
  description: "how long one step may take, such as a build, a set-up command or the loading of a module: '30m', '4h'",
  defaultText: '10m for set-up commands and jobs, 2h for builds',
} satisfies OptionSpec;

/** Passes the flag on to this process and its children. @throws UsageError if the flag or its variable is not a duration */
export function applyStepTimeout(invocation: Invocation<{ 'step-timeout': typeof STEP_TIMEOUT_OPTION }>): void {
  const given = text(invocation, 'step-timeout');
  if (given !== undefined) process.env[STEP_TIMEOUT] = given;
  stepTimeoutMs(LONG_STEP_MS);
}

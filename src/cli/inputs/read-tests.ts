// Reads --tests, and refuses it where a steady load is needed.

import type { DescribedInputs, Inputs } from '../../harness/inputs/inputs.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { firstGiven, type Invocation, type OptionSpecs } from '../command.ts';
import type { InputInvocation } from './input-options.ts';

const LOAD_FLAGS = '--url, --script, --openapi or --har';

export function readTests(invocation: InputInvocation): DescribedInputs['tests'] {
  const { options } = invocation;
  const { tests: command, 'test-files': files } = options;
  if (command === undefined) {
    const given = firstGiven(invocation, ['tests-timeout', 'tests-wait', 'test-files']);
    if (given !== undefined) throw new UsageError(`--${given} requires --tests`);
    return undefined;
  }
  if (command.trim() === '')
    throw new UsageError("--tests takes the command that runs your tests, such as --tests 'npx playwright test'");
  const readMs = (flag: 'tests-timeout' | 'tests-wait'): number | undefined => {
    const text = options[flag];
    const ms = text === undefined ? undefined : parseDuration(text);
    if (ms === 0) throw new UsageError(`--${flag} must be above 0, not '${text}'`);
    return ms;
  };
  return { command, timeoutMs: readMs('tests-timeout'), maxWaitMs: readMs('tests-wait'), files };
}

/** @param subject the command that needs a load @throws UsageError */
export function refuseTests({ options }: InputInvocation, subject: string): void {
  if (options.tests !== undefined)
    throw new UsageError(
      `${subject} needs a steady load, which a test suite is not. Give ${LOAD_FLAGS} in place of --tests, which only run and gate take`,
    );
}

/** @param flags those of the command that shape or repeat a load @throws UsageError */
export function refuseLoadFlags<Specs extends OptionSpecs>(
  invocation: Invocation<Specs>,
  inputs: Inputs,
  flags: Parameters<typeof firstGiven<Specs>>[1],
): void {
  const given = inputs.kind === 'described' && inputs.traffic.kind === 'tests' ? firstGiven(invocation, flags) : undefined;
  if (given !== undefined)
    throw new UsageError(`--${given} applies to a load, which a test suite is not. Add ${LOAD_FLAGS}, or leave out --${given}`);
}

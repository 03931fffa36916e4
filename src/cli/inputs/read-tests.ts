// Reads --tests, and refuses it where a steady load is needed.

import type { DescribedInputs, Inputs } from '../../harness/inputs/inputs.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { firstGiven, type Invocation, type OptionSpecs } from '../command.ts';
import type { InputInvocation } from './input-options.ts';

const LOAD_FLAGS = '--url, --script, --openapi or --har';

export function readTests({ options }: InputInvocation): DescribedInputs['tests'] {
  const { tests: command, 'tests-timeout': timeout, 'test-files': files = [] } = options;
  if (command === undefined && files.length > 0) throw new UsageError('--test-files requires --tests');
  if (command === undefined && timeout !== undefined) throw new UsageError('--tests-timeout requires --tests');
  if (command?.trim() === '')
    throw new UsageError("--tests takes the command that runs your tests, such as --tests 'npx playwright test'");
  const timeoutMs = timeout === undefined ? undefined : parseDuration(timeout);
  if (timeoutMs === 0) throw new UsageError(`--tests-timeout must be above 0, not '${timeout}'`);
  return command === undefined ? undefined : { command, timeoutMs, ...(files.length > 0 && { files }) };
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

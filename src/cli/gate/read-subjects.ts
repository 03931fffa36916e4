// Reads the arguments that choose what the gate's engine measures.

import type { Inputs } from '../../harness/inputs/inputs.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { firstGiven, flag, list, optionNames, text } from '../command.ts';
import { SIZE_OPTIONS } from '../inputs/input-options.ts';
import { readInputs, refuseRunningSystem } from '../inputs/read-inputs.ts';
import { refuseLoadFlags } from '../inputs/read-tests.ts';
import { GROWTH_OPTIONS } from '../options/growth-options.ts';
import { patternsOf } from '../options/measure-options.ts';
import type { GateInvocation, SubjectInvocation } from './gate-options.ts';

export interface ChosenSubjects {
  /** Globs of benchmark files. Undefined selects the default globs, and an empty list selects no file. */
  readonly patterns: readonly string[] | undefined;
  readonly commands: readonly string[];
}

/** Lets a reader ask for any flag of the gate. A flag that the command does not declare reads as not given. */
export function asGateInvocation(invocation: SubjectInvocation): GateInvocation {
  return invocation as GateInvocation;
}

/**
 * Reads the flags that select benchmarks and commands.
 * @throws UsageError
 */
export function subjectsOf(given: SubjectInvocation, inputs: Inputs): ChosenSubjects {
  const invocation = asGateInvocation(given);
  const patterns = patternsOf(invocation);
  const isOff = patterns?.includes('off') === true;
  const commands = list(invocation, 'command');
  if (commands.some((command) => command.trim() === ''))
    throw new UsageError('--command takes a shell command, not an empty string');
  if (commands.length > 0 && text(invocation, 'inject') !== undefined)
    throw new UsageError('--inject cannot slow down the benchmarks of a --command: leave out one of the two flags');
  if (isOff && commands.length === 0) {
    for (const name of ['filter', 'inject'] as const)
      if (text(invocation, name) !== undefined) throw new UsageError(`--${name} cannot be used with --benchmarks off`);
  }
  if (isOff && !hasScenario(inputs) && commands.length === 0)
    throw new UsageError('--benchmarks off needs --scenarios or --command: without them, the gate has nothing to measure');
  // A system as the argument is all that is measured, unless a flag asks for benchmarks.
  const isAlone =
    (invocation.positionals.length > 0 || inputs.kind === 'described' || flag(invocation, 'counts-only')) &&
    firstGiven(invocation, ['benchmarks', 'filter', 'timed', 'inject', 'instructions', 'all']) === undefined;
  return { patterns: isOff || isAlone ? [] : patterns, commands };
}

/**
 * Reads the system and its load from the positional arguments and the flags.
 * @param whyNotRunning the reason for refusing a system that already runs: 'gate starts the system of each commit'
 * @throws UsageError or ScenarioError
 */
export async function readGateInputs(given: SubjectInvocation, whyNotRunning: string): Promise<Inputs> {
  const invocation = asGateInvocation(given);
  const names = text(invocation, 'scenarios')?.split(',') ?? [];
  const inputs = await readInputs({
    ...invocation,
    positionals: [...invocation.positionals, ...names.map((name) => name.trim())],
  });
  refuseRunningSystem(inputs, whyNotRunning);
  refuseLoadFlags(invocation, inputs, [...optionNames({ ...SIZE_OPTIONS, ...GROWTH_OPTIONS }), 'window', 'cpu-profile']);
  const stray = hasScenario(inputs)
    ? undefined
    : firstGiven(invocation, ['counts-only', 'window', 'restart', 'rate', 'vus', 'duration', 'warmup', 'timeout']);
  if (stray !== undefined) throw new UsageError(`--${stray} requires a scenario or a compose file`);
  const timing = firstGiven(invocation, ['cpu-profile', 'window']);
  if (flag(invocation, 'counts-only') && timing !== undefined)
    throw new UsageError(`--counts-only measures no times, so it cannot be used with --${timing}`);
  return inputs;
}

export function hasScenario(inputs: Inputs): boolean {
  return inputs.kind === 'described' || inputs.names.length > 0;
}

export function windowMs(invocation: SubjectInvocation): number | undefined {
  const window = text(invocation, 'window');
  return window === undefined ? undefined : parseDuration(window);
}

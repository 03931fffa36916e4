// The flag that searches for the highest rate. `http`, `grpc` and `run` share it.

import type { MaxRateOptions } from '../../harness/run/max-rate/options.ts';
import { MAX_TRIES } from '../../harness/run/max-rate/next-try.ts';
import type { ValidScenario } from '../../harness/scenario/valid-scenario.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { flag, type Invocation, type OptionSpecs } from '../command.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { durationOf, type LOAD_SHAPE_OPTIONS } from './load-options.ts';
import { generatorsOf, type GENERATORS_OPTION } from './measure-options.ts';

export const MAX_RATE_OPTIONS = {
  'find-max-rate': {
    description:
      'search for the highest rate at which the thresholds hold and the system keeps up; --rate is then the first try, and --duration the length of the last',
  },
} satisfies OptionSpecs;

const CHOOSES_LOAD = 'the search chooses the rate and the users itself';
const ADDS_DATA = 'every try needs the same data';

/** The flags that contradict a search, each with the reason. Not every command has all of them. */
const CONFLICTS: Readonly<Record<string, string>> = {
  vus: CHOOSES_LOAD,
  stage: CHOOSES_LOAD,
  iterations: CHOOSES_LOAD,
  once: 'one iteration has no rate',
  tests: 'a test suite has no rate',
  grow: ADDS_DATA,
  'grow-with': ADDS_DATA,
  'grow-for': ADDS_DATA,
};

type SearchFlags = typeof MAX_RATE_OPTIONS & {
  duration: (typeof LOAD_SHAPE_OPTIONS)['duration'];
  warmup: (typeof LOAD_SHAPE_OPTIONS)['warmup'];
  generators: typeof GENERATORS_OPTION;
};

/** Returns undefined without --find-max-rate. @throws UsageError */
export function readMaxRate(invocation: Invocation<SearchFlags>): MaxRateOptions | undefined {
  if (!flag(invocation, 'find-max-rate')) return undefined;
  const given: Readonly<Record<string, unknown>> = invocation.options;
  for (const [name, reason] of Object.entries(CONFLICTS))
    if (given[name] !== undefined && given[name] !== false)
      throw new UsageError(`--${name} cannot be used with --find-max-rate: ${reason}. Leave out --${name}`);
  const readMs = (name: 'duration' | 'warmup'): number | undefined => {
    const word = durationOf(invocation, name);
    return word === undefined ? undefined : parseDuration(word);
  };
  return { confirmMs: readMs('duration'), warmupMs: readMs('warmup'), generators: generatorsOf(invocation) };
}

/** A generous time for the tries of one search at their default lengths, and for the recoveries between them. */
const SEARCH_MS = 10 * 60_000;

/** Returns how long a scenario may send load, which the pods of agents must outlive. */
export function estimateLoadMs({ totalDurationMs }: ValidScenario, maxRate: MaxRateOptions | undefined): number {
  if (maxRate === undefined) return totalDurationMs;
  return SEARCH_MS + MAX_TRIES * ((maxRate.confirmMs ?? 0) + (maxRate.warmupMs ?? 0));
}

// Flags shared by the measuring commands. Kept separate from measure.ts, which loads slowly, so
// that wrong flags are reported at once.

import { MAX_GENERATORS } from '../../harness/scenario/validate.ts';
import { type Invocation, type OptionSpec, text, wholeNumber } from '../command.ts';

export const SEED_OPTION: OptionSpec = {
  group: 'Load',
  type: 'string',
  placeholder: 'N',
  description: 'repeats arrivals, keys and fault schedule of the run that printed it',
  defaultText: 'a fresh one',
};
export const GENERATORS_OPTION: OptionSpec = {
  group: 'Load',
  type: 'string',
  placeholder: 'N',
  description: `how many threads issue the load, 1 to ${MAX_GENERATORS}`,
  defaultText: "the scenario's",
};
export const RESULTS_OPTION: OptionSpec = {
  group: 'Result',
  type: 'string',
  placeholder: 'DIR',
  description: 'where to create the result folder',
  defaultText: 'results',
};
export const REQUESTS_OPTION: OptionSpec = {
  group: 'Result',
  type: 'string',
  placeholder: 'FILE',
  description: 'write every request, with its times and outcome, to a file that ends in .csv or .jsonl',
};
export const UI_OPTION: OptionSpec = {
  group: 'Result',
  type: 'string',
  placeholder: 'PORT',
  valueIfMatches: /^\d+$/,
  description: 'show the page of the run while it is under way, on this machine only',
  defaultText: 'not shown; without PORT, a free port',
};

/** @throws UsageError */
export function generatorsOf(invocation: Invocation): number | undefined {
  return wholeNumber(invocation, 'generators', 1, MAX_GENERATORS);
}

/** Returns the page's port, 0 for any, or undefined if no page is wanted. @throws UsageError */
export function uiPortOf(invocation: Invocation): number | undefined {
  return text(invocation, 'ui') === '' ? 0 : wholeNumber(invocation, 'ui', 0, 65_535);
}

export const BENCHMARKS_OPTION: OptionSpec = {
  type: 'string',
  multiple: true,
  placeholder: 'GLOB',
  description: "files or folders of benchmarks, such as 'packages/*/bench'; may be repeated",
  defaultText: 'bench/* and *.bench.*',
};

export function patternsOf(invocation: Invocation): readonly string[] | undefined {
  return invocation.options['benchmarks'] as readonly string[] | undefined;
}

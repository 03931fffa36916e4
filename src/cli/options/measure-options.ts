// Flags shared by the measuring commands. Kept separate from measure.ts, which loads slowly, so
// that wrong flags are reported at once.

import { MAX_GENERATORS } from '../../harness/scenario/validate.ts';
import { flag, type Invocation, type OptionSpec, text, wholeNumber } from '../command.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import type { CommandPlan } from '../measure.ts';
import { REPORTER_OPTION, reportsOf } from '../reports.ts';
import { METRICS_OPTION, metricsAddressOf, PUSH_OPTION, pushAddressOf } from './metrics-option.ts';
import { TRACE_OPTIONS, tracesOf } from './trace-options.ts';

export const SEED_OPTION = {
  group: 'Load',
  placeholder: 'N',
  description: 'repeats arrivals, keys and fault schedule of the run that printed it',
  defaultText: 'a fresh one',
} satisfies OptionSpec;
export const GENERATORS_OPTION = {
  group: 'Load',
  placeholder: 'N',
  description: `how many threads issue the load, 1 to ${MAX_GENERATORS}`,
  defaultText: "the scenario's",
} satisfies OptionSpec;
export const RESULTS_OPTION = {
  group: 'Result',
  placeholder: 'DIR',
  description: 'where to create the result folder',
  defaultText: 'results',
} satisfies OptionSpec;
const VERBOSE_OPTION = {
  group: 'Result',
  short: 'v',
  description: 'print every step, and the whole summary instead of one screen',
} satisfies OptionSpec;
const REQUESTS_OPTION = {
  group: 'Result',
  placeholder: 'FILE',
  description: 'write every request, with its times and outcome, to a file that ends in .csv or .jsonl',
} satisfies OptionSpec;
const UI_OPTION = {
  group: 'Result',
  placeholder: 'PORT',
  valueIfMatches: /^\d+$/,
  description: 'serve a live page of the run, on this machine only',
  defaultText: 'not shown; without PORT, a free port',
} satisfies OptionSpec;

/** @throws UsageError */
export function generatorsOf(invocation: Invocation<{ generators: typeof GENERATORS_OPTION }>): number | undefined {
  return wholeNumber(invocation, 'generators', 1, MAX_GENERATORS);
}

/** Flags that choose where a run's result goes and how it is shown. */
export const OUTPUT_OPTIONS = {
  verbose: VERBOSE_OPTION,
  results: RESULTS_OPTION,
  reporter: { ...REPORTER_OPTION, group: 'Result' },
  ui: UI_OPTION,
};

/** Reads OUTPUT_OPTIONS. @throws UsageError */
export function outputsOf(
  invocation: Invocation<typeof OUTPUT_OPTIONS>,
): Pick<CommandPlan, 'results' | 'reports' | 'uiPort' | 'isVerbose'> {
  return {
    isVerbose: flag(invocation, 'verbose') || !['', '0', 'false'].includes(process.env['WINDTUNNEL_VERBOSE'] ?? ''),
    results: text(invocation, 'results') ?? resultsFolder(),
    reports: reportsOf(invocation),
    uiPort: text(invocation, 'ui') === '' ? 0 : wholeNumber(invocation, 'ui', 0, 65_535),
  };
}

/** Flags that choose what a run of scenarios records, and where the recordings go. */
export const RECORDING_OPTIONS = {
  ...TRACE_OPTIONS,
  'metrics-port': METRICS_OPTION,
  'push-metrics': PUSH_OPTION,
  ...OUTPUT_OPTIONS,
  requests: REQUESTS_OPTION,
};

/** Reads RECORDING_OPTIONS. @throws UsageError, TraceDestinationError */
export function recordingOf(invocation: Invocation<typeof RECORDING_OPTIONS>): Omit<CommandPlan, 'seed' | 'scenarios'> {
  return {
    traces: tracesOf(invocation, process.env),
    metricsAddress: metricsAddressOf(invocation),
    pushTo: pushAddressOf(invocation),
    ...outputsOf(invocation),
    requests: text(invocation, 'requests'),
  };
}

export const BENCHMARKS_OPTION = {
  multiple: true,
  placeholder: 'GLOB',
  description: "files or folders of benchmarks, such as 'packages/*/bench'; may be repeated",
  defaultText: 'bench/* and *.bench.*',
} satisfies OptionSpec;

export function patternsOf(invocation: Invocation<{ benchmarks: typeof BENCHMARKS_OPTION }>): readonly string[] | undefined {
  return invocation.options['benchmarks'];
}

// Queries that find runs, and read their last values whatever the time range is.

import { HARNESS } from './dashboard.ts';
import type { LastValue } from './run-figures.ts';

export const START = 'distributed_load_start_time_seconds';

/** The 30 days for which the stack keeps runs, before and after the end of the time range. A range may end in the middle of a run. */
export const KEPT = '[60d] offset -30d';

/** Exit code in the place of a run that has pushed none: it still runs, was killed, or is of a release without verdicts. */
export const NO_EXIT_CODE = -1;
export const NO_VERDICT = 'no verdict';

/** A link shows this much time before and after a run, in milliseconds. */
const MARGIN_MS = 5_000;

/** Query for the last value of each chosen run in the time range. Counters begin at 0 in each run, so that is the run's total. */
export const lastInRange: LastValue = (metric, own = '') => `last_over_time(${metric}{${HARNESS}${own}}[$__range])`;

/** Like `lastInRange`, but also for runs that end outside the time range. */
export const lastKept: LastValue = (metric, own = '') => `last_over_time(${metric}{${HARNESS},run!=""${own}}${KEPT})`;

/** Like `lastKept`, but also for a harness that Prometheus scrapes, whose runs only the time range tells apart. */
export const lastOfRun: LastValue = (metric, own) => `(${lastKept(metric, own)} or ${lastInRange(metric, own)})`;

/** Query for one series of each scenario of each run, with the further labels that are named. */
export function byRun(expr: string, ...labels: readonly string[]): string {
  return `max by (${['scenario', 'run', ...labels].join(', ')}) (${expr})`;
}

/**
 * Keeps the latest run of each scenario, among the chosen runs in the time range. If the range has none, it keeps the scenarios
 * of the latest run outside it.
 */
export function ofShownRuns(expr: string): string {
  const latest = (last: LastValue): string => `topk by (scenario) (1, ${byRun(last(START))})`;
  const outside = `${latest(lastKept)} and on (run) topk(1, ${byRun(lastKept(START))})`;
  return `(${expr}) and on (scenario, run) (${latest(lastInRange)} or on () (${outside}))`;
}

/** Query for the exit code of each run, with the labels verdict and commit. */
export function verdictsOf(last: LastValue): string {
  const without = `label_replace(0 * ${byRun(last(START))} + ${NO_EXIT_CODE}, "verdict", "${NO_VERDICT}", "", "")`;
  return `${byRun(last('distributed_result_exit_code'), 'verdict', 'commit')} or on (scenario, run) ${without}`;
}

/** Queries for the time range that shows each run, in milliseconds since the Unix epoch. */
export function rangesOf(last: LastValue): { readonly from: string; readonly to: string } {
  const start = byRun(last(START));
  const edge = (name: string): string => byRun(last('distributed_result_time_seconds', `,edge="${name}"`));
  const endSoFar = `${start} + ${byRun(last('distributed_load_running_seconds'))}`;
  return {
    from: `floor(1000 * (${edge('start')} or ${start})) - ${MARGIN_MS}`,
    to: `ceil(1000 * (${edge('end')} or ${endSoFar} or ${start})) + ${MARGIN_MS}`,
  };
}

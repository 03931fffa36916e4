// The evidence for a scenario's verdicts.

import { countsFailures, metricNameOf } from './metric-names.ts';
import type {
  MemberFailure,
  CheckResult,
  CriticalPath,
  LoadResult,
  ScenarioResult,
  ScenarioTraces,
  ThresholdResult,
} from './schema.ts';

/** Error code of an operation whose response failed the scenario's own `check`. */
export const CHECK_FAILED = 'CHECK_FAILED';

/** Whether a check judges the events that nodes reported, not their responses to clients. */
export function isAboutNodes({ checker }: Pick<CheckResult, 'checker'>): boolean {
  return checker === 'raft-invariants';
}

/** Names a check with its workload, such as 'linearizability of registers', because several workloads have the same checker. */
export function nameOfCheck(check: Pick<CheckResult, 'checker' | 'workload' | 'hook'>): string {
  return nameOfChecks([check]);
}

/** Names several checks, such as 'linearizability of registers, acknowledged-writes and consistency of set'. */
export function nameOfChecks(checks: readonly Pick<CheckResult, 'checker' | 'workload' | 'hook'>[]): string {
  const names = [...Map.groupBy(checks, ({ workload }) => workload)].map(([workload, own]) => {
    const properties = own.map(({ checker, hook = checker }) =>
      checker === workload ? 'consistency' : hook === checker ? checker : `'${checker}'`,
    );
    return workload === undefined ? properties.join(', ') : `${properties.join(' and ')} of ${workload}`;
  });
  return names.join(', ');
}

/** Name of the count of missing writes for which the history cannot tell a loss from a stale read. */
export const LOST_OR_STALE = 'lost or stale';

/**
 * Returns 'at least ' if more values may be lost than are counted as `lost`. Dequeues with an unknown outcome may have taken the
 * other missing values, or a stale read may have missed them, so those are not certainly lost.
 */
export function boundOfLosses(checks: readonly Pick<CheckResult, 'counts'>[]): string {
  const has = (name: string): boolean => checks.some(({ counts }) => (counts[name] ?? 0) > 0);
  if (has('lost') && has(LOST_OR_STALE)) return 'at least ';
  return checks.some(({ counts: { lost = Infinity, missing = 0 } }) => missing > lost) ? 'at least ' : '';
}

/**
 * Compares the promised consistency model with the one that held, such as 'promised serializable, but the strongest
 * that held is read-committed'.
 */
export function promiseWords({ promised, strongest, verdict }: CheckResult): string[] {
  if (promised === undefined) return [];
  if (strongest === undefined || (strongest === promised && verdict !== 'valid')) return [`promised ${promised}`];
  if (strongest === promised) return [`kept ${promised}, the strongest guarantee that held`];
  if (verdict === 'valid') return [`kept ${promised}, and even ${strongest}`];
  return [
    `promised ${promised}, but ${strongest === 'none' ? 'no guarantee could be confirmed' : `the strongest guarantee that held is ${strongest}`}`,
  ];
}

/** Whether more than half of the time is unattributed ('other'). */
export function isUnexplained({ shares }: CriticalPath): boolean {
  return shares.some(({ part, share }) => part === 'other' && share > 0.5);
}

/** Returns the time breakdown at p99, or else that of the slowest requests, for each load and phase except the warm-up. */
export function tailPaths({ criticalPaths }: Pick<ScenarioTraces, 'criticalPaths'>): CriticalPath[] {
  const has99 = ({ load, phase }: CriticalPath) =>
    criticalPaths.some((path) => path.load === load && path.phase === phase && path.bucket === 'p99');
  return criticalPaths.filter((path) => path.phase !== 'warmup' && path.bucket === (has99(path) ? 'p99' : 'slowest'));
}

/** Returns the loads in which no operation succeeded. Reports show them before any other measurement. */
export function loadsWithoutSuccess({ loads: all, status }: Pick<ScenarioResult, 'loads' | 'status'>): LoadResult[] {
  return all.filter(({ ended, failed, dropped }) => ended === failed && (status === 'complete' || ended + dropped > 0));
}

/** Returns the loads whose workload has the option `check`. */
export function loadsWithCheck({ configuration, loads }: Pick<ScenarioResult, 'configuration' | 'loads'>): LoadResult[] {
  const options = configuration['loads'] as Record<string, { workload?: { isChecked?: boolean } }> | undefined;
  return loads.filter(({ load }) => options?.[load]?.workload?.isChecked === true);
}

/** Whether a scenario has loads, and none of them had any success. */
export function hasNoSuccess(scenario: Pick<ScenarioResult, 'loads' | 'status'>): boolean {
  const { loads } = scenario;
  return loads.length > 0 && loadsWithoutSuccess(scenario).length === loads.length;
}

/** Members that did not survive a fault, although the scenario expects them to survive. */
export function unexcusedMemberFailures({ casualties = [] }: Pick<ScenarioResult, 'casualties'>): MemberFailure[] {
  return casualties.filter(({ excused }) => !excused);
}

/** Whether a threshold judges failures, not speed. */
export function isAboutFailures({ metric, script }: Pick<ThresholdResult, 'metric' | 'script'>): boolean {
  // A script's own metric may have the name of one of ours, such as 'errors'.
  return script === undefined ? countsFailures(metricNameOf(metric)) : /^\s*(http_req_failed|checks)\b/.test(metric);
}

/** Whether a threshold is undecided because it has no value at all. */
export function isUnmeasured({ undecided, observed }: ThresholdResult): boolean {
  return undecided === true && observed === undefined;
}

/** Returns the entry of `invalid` for a fault without a proof. */
export function describeUnproven({ kind, target, proof }: ScenarioResult['faults'][number]): string {
  return `the fault '${kind} ${target}' is not proven: ${proof.observations.join('; ')}`;
}

export type InvalidKind = ScenarioResult['invalidKinds'][number];

/** Whether the scenario has a function `verify`, and all its rules hold. */
export function isVerified({ checks }: Pick<ScenarioResult, 'checks'>): boolean {
  const rules = checks.filter(({ hook }) => hook === 'verify');
  return rules.length > 0 && rules.every(({ verdict }) => verdict === 'valid');
}

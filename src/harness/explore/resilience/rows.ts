// The rows of the matrix, and the faults and times of a row's run.

import { durationText } from '../../../runtime/duration.ts';
import type { Failure, PlannedFault } from './failure.ts';
import { FAILURES } from './failures/registry.ts';
import type { Dependency, Extras, Limits, RowPlan } from './row-plan.ts';
import type { Survey } from './survey.ts';

export interface Row extends Dependency {
  /** In a deployment, `from` is the member that is stopped, and `to` is its service. A scenario's own row has '' for both. */
  readonly failure: Failure;
}

const BASELINE_MS = 2_000;
/** Time for which the load goes on after the recovery, or after a failure whose recovery is not judged. */
const WATCH_MS = { usual: 2_000, longer: 12_000, unjudged: 1_000 };
/** Time from the end of a failure. Common circuit breakers stay open for 30 s or 60 s by default. */
const LONGEST_WATCH_MS = 65_000;

export function rowId(row: Row): string {
  return rowWords(row).join(':');
}

export function rowWords({ from, to, failure }: Row): string[] {
  if (failure.actsOn === 'system') return [failure.name];
  return stopsOneMember(failure) ? [from, failure.name] : [from, to, failure.name];
}

export function rowSubject({ from, to, failure }: Row): string {
  if (failure.actsOn === 'system') return 'the scenario';
  return stopsOneMember(failure) ? from : `${from} -> ${to}`;
}

/** Whether the row's `from` is a member, and its `to` is that member's service. */
export function stopsOneMember({ actsOn }: Failure): boolean {
  return actsOn === 'replica' || actsOn === 'worker';
}

/** Whether operations are expected to fail in this row, and must work again afterwards. */
export function isOutage({ failure }: Row): boolean {
  return failure.isOutage;
}

/** Whether the row is about one caller and one dependency. */
export function hasLink({ failure }: Row): boolean {
  return failure.actsOn === 'link' || failure.actsOn === 'dependency';
}

/** Whether the failure may stop members, which then have to start again. */
export function restartsMembers({ failure }: Row): boolean {
  return failure.actsOn !== 'link';
}

/** Returns the rows in the order of the matrix, with those that are left out. An own row replaces built-in ones of its name. */
export function listRows(survey: Survey, ownFailures: readonly Failure[]): Row[] {
  const failures = [...FAILURES.filter(({ name }) => ownFailures.every((own) => own.name !== name)), ...ownFailures];
  const rowsOf = (subject: Dependency, ...places: Failure['actsOn'][]): Row[] =>
    failures
      .filter((failure) => places.includes(failure.actsOn) && failure.appliesTo?.(subject, survey) !== false)
      .map((failure) => ({ ...subject, failure }));
  return [
    ...survey.dependencies.flatMap((each) => rowsOf(each, 'link', 'dependency')),
    ...survey.replicas.flatMap(({ id, service }) => rowsOf({ from: id, to: service }, 'replica')),
    ...survey.workers.flatMap(({ id, service }) => rowsOf({ from: id, to: service }, 'worker')),
    ...rowsOf({ from: '', to: '' }, 'system'),
  ];
}

export function isHeavy({ failure }: Row): boolean {
  return failure.loadLevel === 'heavy';
}

export function planRow(row: Row, survey: Survey, given: Limits, wanted: Extras): RowPlan {
  // A long back-off is waited for only if a shorter run has shown the need.
  const allowedRecoveryMs = Math.max(given.recoveryMs, row.failure.recovery?.maxBackoffMs ?? 0);
  const waitsForBackoff = allowedRecoveryMs > given.recoveryMs && (wanted.watchesLonger || wanted.watchesLongest);
  const limits = waitsForBackoff ? { ...given, recoveryMs: allowedRecoveryMs } : given;
  const extras = waitsForBackoff ? { ...wanted, watchesLonger: true, watchesLongest: true } : wanted;
  const { faults: own, options, helpers = [], load = {} } = row.failure.plan(row, { ...limits, ...extras, survey });
  const changesMs = (load.changes ?? []).map(({ atMs }) => atMs);
  const failureMs = Math.max(
    ...(own.length === 0 ? changesMs : own.map(({ offsetMs = 0, durationMs }) => offsetMs + durationMs)),
  );
  const leadMs = Math.max(0, ...changesMs.map((atMs) => -atMs), ...helpers.map(({ offsetMs = 0 }) => -offsetMs));
  const comebackMs = restartsMembers(row) && own.length > 0 ? extras.comebackMs : 0;
  const roundMs = leadMs + failureMs + comebackMs + watchMs(row, limits, extras);
  const firstMs = limits.warmupMs + BASELINE_MS + extras.flowMs;
  const starts = extras.failsTwice ? [firstMs, firstMs + roundMs] : [firstMs];
  const isUseful = ({ fault: { kind, between = [] }, isKept }: PlannedFault): boolean =>
    isKept === true || extras.idleHelpers?.has(helperKey({ kind, target: between.join(' and ') })) !== true;
  const counter = { fault: { kind: 'partition', between: [row.from, row.to], mode: 'cut' }, durationMs: failureMs };
  const all: PlannedFault[] = [...own, ...helpers.filter(isUseful), ...(extras.countsAttempts === true ? [counter] : [])];
  const faults = starts.flatMap((atMs) =>
    all
      .toSorted((a, b) => (a.offsetMs ?? 0) - (b.offsetMs ?? 0))
      .map(({ fault, offsetMs = 0, durationMs }) => ({
        ...fault,
        at: durationText(atMs + leadMs + offsetMs),
        duration: durationText(durationMs),
      })),
  );
  const failureStartMs = firstMs + leadMs;
  const changes = (load.changes ?? []).map((change) => ({ ...change, atMs: failureStartMs + change.atMs }));
  const kinds = own.map(({ fault }) => fault.kind);
  return {
    options,
    faults,
    durationMs: firstMs + starts.length * roundMs,
    kinds,
    stopped: own.flatMap(({ fault }) => fault.target ?? []),
    secondMs: starts[1] ?? Infinity,
    failureMs,
    failureStartMs,
    load: { ...load, changes, rates: extras.rates, rampMs: limits.warmupMs },
    allowedRecoveryMs,
    limits,
    extras,
  };
}

/** Identifies a fault that only prepares or follows a row's failure. */
export function helperKey({ kind, target }: { readonly kind: string; readonly target: string }): string {
  return `${kind} ${target}`;
}

/** Returns the time for which the load goes on after the failure. */
function watchMs(row: Row, { recoveryMs }: Limits, { watchesLonger, watchesLongest, flowMs }: Extras): number {
  if (watchesLongest) return Math.max(LONGEST_WATCH_MS, recoveryMs + WATCH_MS.longer) + flowMs;
  if (watchesLonger) return recoveryMs + WATCH_MS.longer + flowMs;
  return isOutage(row) ? recoveryMs + (row.failure.recovery?.watchMs ?? WATCH_MS.usual) + flowMs : WATCH_MS.unjudged;
}

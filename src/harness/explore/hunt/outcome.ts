// Extracts the outcome of a try (one run of the hunt) from the run's result.

import { EXIT } from '../../../runtime/exit-code.ts';
import { sum } from '../../../runtime/sum.ts';
import { describeReason } from '../../report/text/verdict/reason-sentences.ts';
import { nameSubject } from '../../report/text/verdict/subject-sentences.ts';
import { CHECK_FAILED, loadsWithCheck, nameOfCheck } from '../../result/evidence.ts';
import type { Finding, HuntTry } from '../../result/documents/hunt.ts';
import { metricNameOf } from '../../result/metric-names.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import { tally } from '../../result/parts/subjects.ts';
import type { MemberFailure, CheckResult, Run, ScenarioResult } from '../../result/schema.ts';
import type { Member } from '../../systems/running-system.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { isWarning, reasonsFor } from '../../verdict/decide.ts';
import { isLateness } from '../../verdict/lateness.ts';
import { theLoad } from '../../result/shown-names.ts';

export interface Outcome extends Pick<HuntTry, 'findings' | 'doubts' | 'undecided' | 'faults' | 'checked' | 'folder'> {
  /** Whether the load never began. */
  readonly isBroken: boolean;
  /** The faults that were skipped, or had no observed effect. Default: none. */
  readonly missed?: readonly { readonly kind: string; readonly atMs: number; readonly why: 'skipped' | 'unproven' }[];
}

const FAILED_CHECK = 'a check of a flow fails';

/** Returns a run's outcome. Correctness violations are listed first, and count even if the run is otherwise invalid. */
export function outcomeOf(run: Pick<Run, 'scenarios' | 'exit'>, members: readonly Member[]): Outcome {
  const [scenario] = run.scenarios;
  if (scenario === undefined) return brokenOutcome(run.exit.reasons.join('; '));
  // A hunt judges no response times, so a try with a late generator counts.
  const reasons = reasonsFor(scenario).filter((reason) => !isWarning(reason) && !isLateness(reason, scenario));
  const findings = reasons.flatMap((reason) => findingsFor(reason, scenario, members));
  const doubts = [
    ...(scenario.status === 'interrupted' || run.exit.code === EXIT.interrupted ? ['interrupted before the end'] : []),
    ...reasons.flatMap(
      (reason) => (reason.kind === 'invalid' ? scenario.invalid[reason.invalid] : describeReason(reason, scenario)) ?? [],
    ),
  ];
  const isBroken = scenario.status === 'failed' && scenario.durationMs === 0;
  const undecided = findings.length > 0 || isBroken ? undefined : findUndecided(reasons, scenario);
  return {
    findings,
    ...(undecided !== undefined && { undecided }),
    doubts: findings.length > 0 ? [] : isBroken ? [scenario.statusReason ?? 'it did not start'] : doubts,
    // Ignore the faults of an interrupted run: Ctrl-C may have ended a fault before its effect was observed.
    faults:
      scenario.status === 'interrupted'
        ? []
        : scenario.faults.map(({ kind, target, proof }) => ({ kind, target, proven: proof.proven })),
    checked: countChecked(scenario),
    isBroken,
    missed: [
      ...(scenario.skippedFaults ?? []).map(({ kind, atMs }) => ({ kind, atMs, why: 'skipped' }) as const),
      ...scenario.faults.flatMap(({ kind, startMs, proof }) =>
        proof.proven ? [] : [{ kind, atMs: startMs, why: 'unproven' } as const],
      ),
    ],
  };
}

/**
 * Says what a try without a finding has left open. A fault without an effect leaves nothing open, because it has tested nothing.
 * Any other doubt may be the work of the faults, as when a system that has lost its data cannot be read back.
 */
function findUndecided(reasons: readonly Reason[], scenario: ScenarioResult): Outcome['undecided'] {
  if (scenario.status === 'interrupted') return undefined;
  const hasEffect = scenario.faults.some(({ proof }) => proof.proven);
  const open = reasons.filter((reason) => {
    if (reason.kind === 'invalid') return hasEffect && scenario.invalidKinds[reason.invalid] !== 'unproven-fault';
    return reason.kind !== 'unproven-fault' && reason.kind !== 'unfinished-fault';
  });
  if (open.length === 0) return undefined;
  return open.every(({ kind }) => kind === 'recovery-unknown' || kind === 'still-waiting') ? 'recovery' : 'other';
}

/** Counts the operations that a checker, a hook or a `check` has judged. */
function countChecked(scenario: ScenarioResult): number {
  const { checks, checked, loads, subjects = [] } = scenario;
  if (checked === undefined) return 0;
  // A hook judges what all operations together have left behind.
  if (checks.some(({ hook }) => hook !== undefined)) return checked.of;
  // An iteration may have several checks, so only the most frequent one counts.
  const iterations = sum(loads, ({ load, ended }) => {
    const own = subjects.filter((subject) => subject.kind === 'check' && subject.load === load);
    return Math.min(ended, Math.max(0, ...own.map(({ periods }) => tally(periods).tried)));
  });
  return Math.min(checked.of, checked.operations + iterations + sum(loadsWithCheck(scenario), ({ ok }) => ok));
}

export function brokenOutcome(reason: string): Outcome {
  return { findings: [], doubts: [reason], faults: [], checked: 0, isBroken: true };
}

function findingsFor(reason: Reason, scenario: ScenarioResult, members: readonly Member[]): Finding[] {
  if (reason.kind === 'violation') {
    const check = scenario.checks[reason.check ?? -1];
    if (check !== undefined) return violationsOf(check);
    return [{ kind: 'wrong results', what: 'violation', reason: describeReason(reason, scenario) ?? 'wrong results' }];
  }
  // Ignore other failures of an interrupted run: Ctrl-C may have killed the members too.
  if (scenario.status === 'interrupted') return [];
  if (reason.kind === 'casualty') {
    const casualty = scenario.casualties?.[reason.casualty];
    return casualty === undefined ? [] : [casualtyFinding(casualty, members)];
  }
  const kind = failureKind(reason, scenario);
  return kind === undefined ? [] : [{ kind, what: 'failure', reason: describeReason(reason, scenario) ?? kind }];
}

/**
 * Names the failure that a reason shows. Returns undefined for a reason that makes the try invalid instead. A load without any
 * success is such a reason, because it shows nothing about the faults.
 */
function failureKind(reason: Reason, scenario: ScenarioResult): string | undefined {
  switch (reason.kind) {
    case 'not-recovered':
    case 'still-waiting':
      return reason.exitCode === EXIT.thresholds ? `${nameSubject(reason.subject, scenario)} does not recover` : undefined;
    case 'stopped-working':
      return reason.exitCode === EXIT.thresholds
        ? `${reason.subject === undefined ? theLoad(reason.load) : nameSubject(reason.subject, scenario)} stops working`
        : undefined;
    case 'still-slow':
      return `${theLoad(reason.load)} stays slow`;
    case 'no-progress':
      return `${nameSubject(reason.subject, scenario)} makes no progress`;
    case 'never-succeeded':
    case 'too-many-failures':
      return reason.subject.kind === 'check' ? FAILED_CHECK : `${nameSubject(reason.subject, scenario)} keeps failing`;
    case 'threshold': {
      const { metric = '', observed } = scenario.thresholds[reason.threshold] ?? {};
      if (observed === undefined) return undefined;
      if (metric.includes(`code:${CHECK_FAILED}`)) return 'the check of a response fails';
      return metricNameOf(metric) === 'checks' ? FAILED_CHECK : undefined;
    }
    case 'failed':
      return scenario.failedTeardown === undefined ? undefined : 'teardown fails';
    case 'load-without-success':
      return undefined;
    default:
      return blamesSystem(reason) ? `the run fails (${reason.kind})` : undefined;
  }
}

function violationsOf(check: CheckResult): Finding[] {
  const { symptoms = [], reason = 'no reason given', atMs } = check;
  const name = nameOfCheck(check);
  const kinds = symptoms.length === 0 ? [name] : symptoms.map((symptom) => `${name}: ${symptom}`);
  return kinds.map((kind) => ({
    kind,
    what: 'violation',
    reason: `${name} violated: ${reason}`,
    ...(atMs !== undefined && { atMs }),
  }));
}

function casualtyFinding({ member, what, reason, atMs }: MemberFailure, members: readonly Member[]): Finding {
  const service = members.find(({ id }) => id === member)?.service ?? member;
  const kind = `a member of ${service} ${what === 'ended' ? 'ends by itself' : 'does not start again'}`;
  return { kind, what: 'casualty', reason, atMs };
}

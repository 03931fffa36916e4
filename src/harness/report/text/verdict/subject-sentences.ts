// Sentences about one operation, request or check (a "subject"): how often it failed, and which threshold would allow that.

import { known } from '../../../../runtime/assert.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import type { ReasonOf } from '../../../result/parts/reasons.ts';
import { SETUP_FAILURE } from '../../../result/parts/script.ts';
import type { Phase, ScenarioResult } from '../../../result/schema.ts';
import { ABORTED, countFailed, isOperation, isUnanswered, type Subject, type SubjectId } from '../../../result/parts/subjects.ts';
import { lengthOf } from '../../../../runtime/intervals.ts';
import { formatCount, formatShare, plural } from '../../../../runtime/numbers.ts';
import { isUrlLoad, theLoad } from '../../../result/shown-names.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

type SubjectReason = ReasonOf<'never-succeeded' | 'too-many-failures' | 'not-recovered' | 'recovery-unknown'>;

/** Largest number of operations, requests or checks that a sentence names. */
const MAX_NAMED = 3;

export function describeSubjectReason(reason: SubjectReason, scenario: ScenarioResult): string {
  if (reason.kind === 'recovery-unknown') {
    const names = listInShort(reason.subjects.map((subject) => showSubject(subject, scenario)));
    const state =
      reason.exitCode === EXIT.passed || reason.wasHardlyTried === true ? '' : ', and every try since the fault has failed';
    return `the load ended too soon to tell whether ${names} recovered after ${nameFault(reason.fault, scenario)}${state}: let it go on after the fault and its recovery`;
  }
  const { subject } = reason;
  const name = showSubject(subject, scenario);
  if (reason.kind === 'never-succeeded') {
    const never = `${name} never ${subject.kind === 'check' ? 'passed' : 'succeeded'}: ${countFailures(reason, scenario)}`;
    const setupFailure = scenario.notes?.find((note) => note.startsWith(SETUP_FAILURE));
    if (setupFailure !== undefined) return `${never}, after ${setupFailure}`;
    if (reason.exitCode !== EXIT.passed) return `${never}. To allow that, set ${allowance(subject, scenario)}`;
    return reason.isCaught === true
      ? `${never}, and the flow caught the errors. To fail the run, set a threshold on ${subject.kind === 'request' ? 'requests_failed' : `operations_failed{operation:${subject.name}}`}`
      : `${never}, which is too few attempts to fail the run. A longer --duration gives more attempts`;
  }
  if (reason.kind === 'too-many-failures') {
    const often = `${name} failed too often: ${countFailures(reason, scenario)}, and the default allows ${formatShare(reason.allowed)}`;
    return `${often}. To allow more, set ${allowance(subject, scenario)}`;
  }
  const fault = nameFault(reason.fault, scenario);
  if (reason.kind === 'still-waiting')
    return reason.exitCode === EXIT.thresholds
      ? `${name} did not recover after ${fault}: nothing succeeded any more, and every user was still waiting for a response after the recovery time. Look for a call without a timeout in the service`
      : `it is unknown whether ${name} recovered after ${fault}: every user was still waiting for a response from the time of the fault. To let them try again, lower the timeout of their requests (--timeout, operationTimeout, or AbortSignal.timeout for fetch)`;
  const counts = countFailures(reason, scenario, 'after');
  return reason.workedAgainMs === undefined
    ? `${name} did not recover after ${fault}: ${counts}`
    : `${name} did not recover in time after ${fault}: ${counts} after the recovery time, the last at ${formatDuration(reason.workedAgainMs)}. To allow that, raise the option recovery`;
}

export function describeNoProgress({ subject, period: at, exitCode }: ReasonOf<'no-progress'>, scenario: ScenarioResult): string {
  const { kind, load, name } = subject;
  const own = scenario.subjects?.find((each) => each.kind === kind && each.load === load && each.name === name);
  const { refused, phase, startMs } = known(own?.periods[at], 'the period of a reason');
  const { code, inARow, forMs } = known(refused, 'the refusals of a reason');
  const what = code === ABORTED ? 'aborted' : `refused (${code})`;
  const counts = `the last ${formatCount(inARow)} operations were all ${what}, for ${formatDuration(forMs)}`;
  const fault = scenario.faults.findLastIndex(({ endMs }) => endMs <= startMs);
  const problem = phase === 'after' && fault >= 0 ? `did not recover after ${nameFault(fault, scenario)}` : 'made no progress';
  return exitCode === EXIT.passed
    ? `the load ended too soon to tell whether ${showSubject(subject, scenario)} is stuck: ${counts}. Try a longer --duration`
    : `${showSubject(subject, scenario)} ${problem}: ${counts}. To allow that, set ${allowance(subject, scenario)}`;
}

export function describeOutage(reason: ReasonOf<'outage'>, scenario: ScenarioResult): string {
  const { kind, load, subject, silence, exitCode } = reason;
  const name = subject === undefined ? theLoad(load, scenario) : showSubject(subject, scenario);
  const [mostFrequent] = silence.failures.toSorted((a, b) => b.count - a.count);
  const code = subject?.kind === 'check' ? '' : ` (${mostFrequent?.code})`;
  const failures = `${plural(countFailed(silence.failures), 'failure')}${code}`;
  const facts = `from ${formatDuration(silence.fromMs)} on, it had ${failures} and no success for ${formatDuration(lengthOf(silence))}`;
  if (reason.wasGeneratorBlocked === true)
    return `it is unknown whether the system responded to ${name}: ${facts}, but the load generator was blocked. Take blocking calls out of the scenario's functions, or stop other work on its machine`;
  const stopped = isUnanswered(silence.failures) ? 'stopped getting responses' : 'stopped working';
  const problem = kind === 'outage' ? 'had an outage' : exitCode === EXIT.passed ? 'ended with failures only' : stopped;
  if (exitCode === EXIT.passed) return `${name} ${problem}: ${facts}`;
  const allowed = subject === undefined ? `'operations_failed{load:${load}}': ['rate<=1']` : allowance(subject, scenario);
  const why = kind === 'outage' ? '. Waiting users send few requests, so the failure rate understates the outage' : '';
  return `${name} ${problem}: ${facts}${why}. To allow it, set ${allowed}`;
}

export function describeStillSlow(
  { load, operation, beforeMs, afterMs, exitCode }: ReasonOf<'still-slow'>,
  scenario: ScenarioResult,
): string {
  const subject = scenario.subjects?.find((each) => each.load === load && each.name === operation && each.kind !== 'check');
  const name = showSubject(subject ?? { kind: 'operation', load, name: operation }, scenario);
  const faults = scenario.faults.length === 1 ? nameFault(0, scenario) : 'the faults';
  const slow = `${name} stayed slow after ${faults}: its median was ${formatDuration(afterMs)} after the recovery time, and ${formatDuration(beforeMs)} before`;
  return exitCode === EXIT.passed
    ? slow
    : `${slow}, and no response was quick again. To allow that, raise the option recovery, or set a threshold on response_time{phase:after}`;
}

/** Names a subject, such as "`GET /orders`", "the check `paid` of the load buyers" or "the load readers". */
export function nameSubject({ kind, load, name }: SubjectId, scenario: Pick<ScenarioResult, 'subjects' | 'loads'>): string {
  if (kind === 'connection') return `the connections of ${theLoad(load, scenario)}`;
  if (isWholeLoad({ kind, load, name }, scenario)) return theLoad(load, scenario);
  const what = kind === 'check' || kind === 'step' ? `the ${kind} ` : '';
  const isShared = scenario.subjects?.some((other) => other.name === name && other.load !== load) === true;
  // Replace backticks in the name, because a backtick would end the quoted name early.
  return `${what}\`${name.replaceAll('`', '"')}\`${isShared ? ` of ${theLoad(load, scenario)}` : ''}`;
}

/** Like `nameSubject`, but calls a load of --url by its route. JUnit cases and the findings of a hunt must keep their names. */
export function showSubject(subject: SubjectId, scenario: Pick<ScenarioResult, 'subjects' | 'loads'> & LoadContext): string {
  return isUrlLoad(subject.load) && isWholeLoad(subject, scenario)
    ? labelLoad(subject.load, scenario)
    : nameSubject(subject, scenario);
}

/** Joins names, and shortens a long list: 'a, b, c and 4 more'. */
export function listInShort(names: readonly string[]): string {
  const rest = names.length - MAX_NAMED;
  return `${names.slice(0, MAX_NAMED).join(', ')}${rest > 0 ? ` and ${formatCount(rest)} more` : ''}`;
}

/**
 * Whether the subject (an operation, request or check) is its load's only operation. The load's name then says more than a name
 * such as `function` or `GET`.
 */
function isWholeLoad({ kind, load }: SubjectId, { subjects = [] }: Pick<ScenarioResult, 'subjects'>): boolean {
  return isOperation({ kind }) && subjects.filter((each) => isOperation(each) && each.load === load).length === 1;
}

function nameFault(at: number, { faults }: ScenarioResult): string {
  const { kind, target, startMs } = known(faults[at], 'the fault of a reason');
  return `the ${kind} of ${target} at ${formatDuration(startMs)}`;
}

const NOUNS: Readonly<Record<Subject['kind'], string>> = {
  operation: 'operations',
  iteration: 'iterations',
  request: 'requests',
  step: 'runs of the step',
  check: 'checks',
  connection: 'connections',
};

/**
 * Describes the failures of an operation, request or check, with the most frequent error code, such as '50 of 50 requests failed
 * (HTTP_503)'.
 */
function countFailures(
  { subject, failed, tried }: Pick<ReasonOf<'never-succeeded'>, 'subject' | 'failed' | 'tried'>,
  { subjects = [] }: ScenarioResult,
  phase?: Phase,
): string {
  const own = subjects.find(({ kind, load, name }) => kind === subject.kind && load === subject.load && name === subject.name);
  const failures = (own?.periods ?? []).flatMap((period) => ((phase ?? period.phase) === period.phase ? period.failures : []));
  const [mostFrequent] = failures.toSorted((a, b) => b.count - a.count);
  const code = subject.kind === 'check' || mostFrequent === undefined ? '' : ` (${mostFrequent.code})`;
  return `${formatCount(failed)} of ${formatCount(tried)} ${NOUNS[subject.kind]} failed${code}`;
}

/** Returns a threshold that allows the failures of an operation, request or check, in the syntax of a scenario file. */
function allowance(subject: SubjectId, scenario: ScenarioResult): string {
  const { kind, load, name } = subject;
  if (scenario.script?.isAlone === true && kind !== 'iteration')
    return kind === 'check' ? "checks: ['rate>=0']" : "http_req_failed: ['rate<=1']";
  // Put the name in a tag only if that is safe. A tag cannot hold commas or braces, and quotes or backslashes would break the
  // quoting of the suggested threshold.
  const isNamed = kind !== 'connection' && !isWholeLoad(subject, scenario) && !/[,{}'`\\]/.test(name);
  const tags = [`load:${load}`, ...(isNamed ? [`${kind === 'check' ? 'name' : 'operation'}:${name}`] : [])];
  const metric = kind === 'check' ? 'checks' : kind === 'request' && isNamed ? 'requests_failed' : 'operations_failed';
  return `'${metric}{${tags.join(',')}}': ['${kind === 'check' ? 'rate>=0' : 'rate<=1'}']`;
}

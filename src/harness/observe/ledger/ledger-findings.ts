// Turns the ledger of a run into findings and notes, and into the value of a threshold on the time to drain.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatCount, formatRate, plural } from '../../../runtime/numbers.ts';
import type { Observation } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { holds, type ThresholdExpression } from '../../options/threshold-expression.ts';
import type { Finding } from '../../result/parts/findings.ts';
import type { LedgerEntry, LedgerResult, UnsteadyWrite } from '../../result/parts/ledger.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { quoteLoggedError } from '../logs/logged-error.ts';
import {
  describeCounts,
  describeHalfDone,
  describeRepeated,
  describeUnfinished,
  describeUnsteady,
  describeUnsure,
  nameCauses,
  quoteCall,
  selectWorst,
  USE_VERIFY,
} from './ledger-sentences.ts';

type LedgerRun = Pick<ScenarioResult, 'ledger' | 'faults' | 'logPatterns' | 'memberResources'>;

/** @param isSurvey whether the run is that of the survey's own system */
export function findLedgerProblems(run: LedgerRun, isSurvey = false): Finding[] {
  const { ledger } = run;
  if (ledger === undefined) return [];
  const create = (
    kind: string,
    entry: LedgerEntry,
    headline: string,
    sentence: string,
    more: readonly (string | undefined)[],
  ): Finding => ({
    kind,
    headline,
    sentence,
    evidence: [
      describeCounts(entry),
      ...more,
      isSurvey ? "these counts are from the survey's short load, which ran through links" : undefined,
    ]
      .filter((text) => text !== undefined)
      .map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`),
    link: { to: 'calls', member: entry.effect.from },
    service: entry.effect.from,
    ...(entry.effect.isShared !== true && { routes: entry.effect.causes.map(({ load, name }) => ({ load, name })) }),
    ...(isSurvey && { pass: 'survey' }),
  });
  const waited = formatDuration(ledger.waitedMs);
  const unfinished = selectWorst(ledger.entries, (each) => (isUnfinished(each, run) ? each.missing : 0)).map((each) =>
    create(
      'unfinished-work',
      each,
      `Unfinished work in ${each.effect.from}: ${formatCount(each.missing)} of ${plural(each.expected, 'write')} not done after ${waited}`,
      `${describeUnfinished(each, ledger)}.`,
      [describeHalfDone(each, ledger), ...quoteError(each.effect, run)],
    ),
  );
  const repeated = selectWorst(ledger.entries, ({ twice }) => twice).map((each) =>
    create(
      'repeated-work',
      each,
      `Repeated work in ${each.effect.from}: ${formatCount(each.twice)} of ${plural(each.expected, 'write')} done twice`,
      `${describeRepeated(each)}.`,
      [...quoteError(each.effect, run), 'give each job a unique key, and store it with the result'],
    ),
  );
  const backlogs = selectWorst(ledger.entries, ({ backlog, expected }) => (backlog?.waiting ?? 0) * expected).map((each) => {
    const { acceptedRate = 0, doneRate = 0, waiting = 0 } = each.backlog ?? {};
    const end =
      ledger.drainMs === undefined
        ? `some still did ${waited} later`
        : `the last was done ${formatDuration(ledger.drainMs)} later`;
    return create(
      'growing-backlog',
      each,
      `Growing backlog in ${each.effect.from}: accepts ${formatRate(acceptedRate)} a second, finishes ${formatRate(doneRate)}`,
      `The backlog of \`${each.effect.from}\` grows: ${nameCauses(each.effect)} accepts ${formatRate(acceptedRate)} a second, and \`${each.effect.from}\` finishes ${formatRate(doneRate)}.`,
      [
        `${plural(waiting, 'job')} waited when the load ended, and ${end}`,
        each.effect.isAssumed && 'the backlog was too long to wait for, so these figures assume one such write for each request',
        'run more jobs at once, make them faster, or refuse requests when the queue is long',
      ],
    );
  });
  return [...unfinished, ...repeated, ...backlogs];
}

/** Names the work that is neither seen to be done nor the subject of a finding. */
export function listLedgerNotes(run: LedgerRun): string[] {
  const { ledger } = run;
  if (ledger === undefined) return [];
  const open = ledger.entries.filter((each) => each.backlog === undefined && !isUnfinished(each, run));
  const notes = selectWorst(open, ({ missing, unsure }) => missing + unsure).map((each) => {
    const { effect, missing, expected, isActive } = each;
    if (missing === 0) return `${describeUnsure(each)}. ${USE_VERIFY}`;
    const counts = `\`${effect.from}\` had not done ${formatCount(missing)} of ${plural(expected, 'write')} of ${quoteCall(effect)} ${formatDuration(ledger.waitedMs)} after the load`;
    return isActive
      ? `${counts}, and was still working.`
      : `${counts}, and showed no error. That work is lost, or else batched, debounced or delayed. ${USE_VERIFY}`;
  });
  return [...notes, ...describeUnsteady(ledger)];
}

/** Without a fault or an error, fewer writes under load may be what a debounce is meant to achieve. */
export function isUnfinished(entry: LedgerEntry, run: LedgerRun): boolean {
  return entry.missing > 0 && !entry.isActive && (run.faults.length > 0 || entry.failed > 0 || hasLoggedError(entry.effect, run));
}

/** Whether errors make it likely that a write without a ratio lacks some jobs. One that goes on is a timer's, or has a backlog. */
export function mayBeLost(write: UnsteadyWrite, run: LedgerRun): boolean {
  return !write.isActive && (write.failed !== undefined || hasLoggedError(write, run));
}

/** The patterns of a log end with the load, but a worker goes on. */
function hasLoggedError(write: Pick<UnsteadyWrite, 'from'>, run: LedgerRun): boolean {
  return run.ledger?.loggedErrors?.includes(write.from) === true || quoteError(write, run).length > 0;
}

function quoteError({ from }: Pick<UnsteadyWrite, 'from'>, { logPatterns = [], memberResources = [] }: LedgerRun): string[] {
  const members = [from, ...memberResources.filter(({ service }) => service === from).map(({ member }) => member)];
  return quoteLoggedError(
    logPatterns.filter(({ member, level, lastMs }) => members.includes(member) && level === 'error' && lastMs > 0),
  );
}

/** Work that was not done gives only a lower bound, which is a value only if it misses the limit. */
export function observeDrainTime(ledger: LedgerResult | undefined, expression: ThresholdExpression): Observation {
  if (ledger === undefined || ledger.entries.length === 0)
    return { note: `no background work was seen that makes a steady number of writes for each request. ${USE_VERIFY}` };
  const rolledBack = ledger.unsteady.find(({ undone }) => undone !== undefined);
  if (ledger.drainMs !== undefined && rolledBack !== undefined && holds(ledger.drainMs, expression))
    return {
      note: `\`${rolledBack.from}\` rolled back some writes of ${quoteCall(rolledBack)}, whose right number is not known. ${USE_VERIFY}`,
    };
  if (ledger.drainMs !== undefined) return { observed: ledger.drainMs };
  const note = `some work was not seen to be done ${formatDuration(ledger.waitedMs)} after the load; look for errors in the worker's output, or lower the rate`;
  const isMissed =
    expression.operator.startsWith('<') &&
    !holds(ledger.waitedMs, expression) &&
    ledger.entries.some(({ missing }) => missing > 0);
  return isMissed ? { observed: ledger.waitedMs, note } : { note };
}

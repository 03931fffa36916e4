// Reads the ledgers of the healthy run and of the rows: which differences are no weakness, and what a reader should know of them.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { findLedgerProblems } from '../../observe/ledger/ledger-findings.ts';
import { describeUnsure, nameCauses, quoteCall, selectWorst } from '../../observe/ledger/ledger-sentences.ts';
import { isVerified } from '../../result/evidence.ts';
import { isExact, type LedgerEntry } from '../../result/parts/ledger.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { isRepeatVerified } from '../../verdict/background-work.ts';
import { describeLoggedError } from './advice/member-evidence.ts';
import type { RowEvidence } from './evidence.ts';
import { rowId } from './rows.ts';
import type { Survey } from './survey.ts';

const MAX_NAMED_EFFECTS = 3;
const VERIFIED = '`verify` holds';

/** Returns why missing writes are no weakness, as a clause that can follow 'but'. */
export function whyLossExcused({ effect, isActive }: LedgerEntry, { row, operations, control }: RowEvidence): string | undefined {
  if (isActive) return 'it was still working off its backlog';
  const healthy = control?.ledger?.entries.find((each) => each.effect.id === effect.id);
  if (healthy !== undefined && healthy.missing > 0 && !healthy.isActive)
    return `${formatCount(healthy.missing)} of ${formatCount(healthy.expected)} were missing without any fault too, so only \`verify\` can tell whether work is lost`;
  const causes = operations.filter(({ load }) => effect.causes.some((cause) => cause.load === load));
  if (effect.to === row.to && causes.some(({ isOptional }) => isOptional)) return `\`${row.to}\` is optional`;
  const mayMerge = effect.isDistinct === false && !effect.isCumulative;
  return mayMerge ? 'several jobs write the same values, so one write may stand for all of them' : undefined;
}

export function whyRepeatExcused(entry: LedgerEntry, { result, giveUpMs }: RowEvidence): string | undefined {
  if (giveUpMs !== undefined) return 'the callers repeated their requests too';
  return isRepeatVerified(entry, result) ? VERIFIED : undefined;
}

function whyDoubtExcused(entry: LedgerEntry, evidence: RowEvidence): string | undefined {
  return isVerified(evidence.result) ? VERIFIED : whyLossExcused(entry, evidence);
}

/** Quotes the worker's own error, or else that of the row's caller. */
export function describeWorkerError({ effect }: LedgerEntry, evidence: RowEvidence): string[] {
  const own = describeLoggedError({ ...evidence, row: effect }, evidence.fault.startMs);
  return own.length > 0 ? own : describeLoggedError(evidence, evidence.fault.startMs);
}

/** Returns why a run does not show whether the background work of the healthy run was done, or undefined. */
export function whyWorkUnknown(evidence: RowEvidence): string | undefined {
  const { row, survey, result } = evidence;
  if (survey.effects.length > 0 && result.ledger === undefined && result.calls !== undefined)
    return 'the background work was not counted, because the links failed or no job was accepted';
  const unexcused = result.ledger?.entries.filter((each) => whyDoubtExcused(each, evidence) === undefined);
  const [doubtful] = selectWorst(unexcused ?? [], ({ unsure }) => unsure);
  if (doubtful !== undefined)
    return `${describeUnsure(doubtful)}. Raise --drain-timeout, or check them with a scenario's \`verify\``;
  if (isVerified(result)) return undefined;
  const busy = result.ledger?.entries.find(({ missing, unsure, isActive }) => isActive && missing + unsure > 0);
  if (busy !== undefined)
    return `\`${busy.effect.from}\` was still working off its backlog when the wait ended, so lost work would not show: raise --drain-timeout, or lower --rate`;
  if (row.failure.actsOn !== 'worker') return undefined;
  const shared = survey.ledger?.entries.find(({ effect }) => effect.from === row.to && effect.isShared === true);
  return shared && `it is not known which route causes ${quoteCall(shared.effect)}: test that route alone`;
}

export function notesOnBackgroundWork(evidence: RowEvidence): string[] {
  const {
    row,
    recoveryMs,
    survey,
    result: { ledger },
  } = evidence;
  if (ledger === undefined)
    return survey.effects.length === 0
      ? []
      : [
          `In ${rowId(row)}, the calls between the services could not be read, so background work is undecided. Check it with a \`verify\` function.`,
        ];
  const { entries, waitedMs, drainMs = 0 } = ledger;
  const open = selectWorst(entries, ({ missing, unsure }) => missing + unsure).flatMap((each) => {
    const [{ effect, missing, expected }, excuse] = [each, whyLossExcused(each, evidence)];
    if (missing === 0) {
      const answer = whyDoubtExcused(each, evidence);
      return [`${describeUnsure(each)}${answer === undefined ? '' : `, but ${answer}`}.`];
    }
    const counts = `${formatCount(missing)} of ${plural(expected, 'write')} of ${quoteCall(effect)}`;
    return excuse === undefined
      ? []
      : [`\`${effect.from}\` had not done ${counts} ${formatDuration(waitedMs)} after the load, but ${excuse}.`];
  });
  const repeated = selectWorst(entries, ({ twice, surplus }) => twice + surplus).flatMap((each) => {
    const excuse = each.twice > 0 ? whyRepeatExcused(each, evidence) : "they have new values, or may be a queue's own records";
    const counts = `${plural(each.twice + each.surplus, 'more write')} of ${quoteCall(each.effect)}`;
    return excuse === undefined ? [] : [`\`${each.effect.from}\` made ${counts} than the requests call for, but ${excuse}.`];
  });
  const isLate = drainMs > recoveryMs + (survey.ledger?.drainMs ?? 0);
  const lateness = `all accepted work was done, but the last of it only ${formatDuration(drainMs)} after the load. To make such a delay a weakness, give a shorter --drain-timeout.`;
  const late = isLate ? [lateness] : [];
  return [...open, ...repeated, ...late].map((note) => `In ${rowId(row)}, ${note}`);
}

/** Says which work the rows judge, and what was wrong with it in the healthy run. */
export function describeHealthyWork({ effects, ledger }: Survey, result: ScenarioResult): string[] {
  const judged = [...Map.groupBy(effects, ({ from }) => from)].map(([service, own]) => {
    const named = own.slice(0, MAX_NAMED_EFFECTS);
    const groups = [...Map.groupBy(named, nameCauses)].map(
      ([causes, same]) => `${same.map(quoteCall).join(', ')} after ${causes}`,
    );
    const more = own.length > named.length ? `, and ${plural(own.length - named.length, 'more write')}` : '';
    return `Each failure test counts this background work of \`${service}\`: ${groups.join('; ')}${more}.`;
  });
  const shared = selectWorst(ledger?.entries ?? [], ({ effect }) => Number(!isExact(effect))).map(
    ({ effect }) =>
      `${quoteCall(effect)} of \`${effect.from}\` is undecided, because ${effect.isAssumed ? 'its backlog did not drain. Give a lower --rate' : 'it is not known which route causes it. Test that route alone'}.`,
  );
  return [...judged, ...shared, ...findLedgerProblems(result).map(({ sentence }) => `Without any fault: ${sentence}`)];
}

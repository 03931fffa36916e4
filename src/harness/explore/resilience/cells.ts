// Describes what an operation did during a failure and afterwards.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatShare } from '../../../runtime/numbers.ts';
import type { MatrixCell } from '../../result/documents/resilience.ts';
import type { RowEvidence } from './evidence.ts';
import type { ObservedOperation } from './run-evidence.ts';
import { failuresAmong, tookMs } from './operations.ts';
import { ROUND_TRIP_MS } from './failures/slow.ts';
import { findBacklog } from './backlog.ts';

/** A stall delays at least this many successes, and this share of the requests, by `moreMs` beyond twice their usual time. */
const STALL = { minCount: 2, minShare: 0.25, moreMs: 1_000 };

/** @param labels the operation's weaknesses in this row */
export function describeCell(observed: ObservedOperation, evidence: RowEvidence, labels: readonly string[]): MatrixCell {
  const { row, fault, survey, resumeMs } = evidence;
  const { name: operation, before, during, after, late } = observed;
  const cell = (state: MatrixCell['state'], text: string): MatrixCell => ({ operation, state, text });
  if (labels.length > 0) return cell('weak', labels.join('; '));
  // A flow whose request fails does not reach its later checks.
  if ((resumeMs === undefined ? during : after).length === 0 && observed.assertion === undefined)
    return cell('unknown', 'not known: not sent');
  const failures = failuresAmong(during);
  // The load itself goes on calling a stopped replica.
  if (row.failure.actsOn === 'replica' && (failures.length === 0 || survey.fronts.includes(row.to))) return cell('ok', 'ok');
  const stall = resumeMs === undefined ? describeStall(observed) : undefined;
  const lastFailure = failuresAmong(after).at(-1);
  if (failures.length > 0 || lastFailure !== undefined) {
    const share = failures.length >= 0.9 * during.length ? 'fails' : `${formatShare(failures.length / during.length)} fail`;
    const time = observed.assertion === undefined ? ` in ${formatDuration(tookMs(failures, 1))}` : '';
    const meanwhile = [failures.length === 0 ? [] : `${share}${time}`, stall ?? []].flat().join(', ') || 'ok';
    if (lastFailure === undefined) return cell('fails', meanwhile);
    const isBack = lastFailure !== after.at(-1) && failuresAmong(late).length === 0;
    return cell(
      'fails',
      `${meanwhile}, ${isBack ? `back after ${formatDuration(lastFailure.startMs - fault.endMs)}` : 'errors afterwards'}`,
    );
  }
  if (observed.assertion !== undefined || resumeMs !== undefined) return cell('ok', 'ok');
  const [usualMs, nowMs] = [tookMs(before, 0.5), tookMs(during, 0.5)];
  if (nowMs - usualMs < Math.max(ROUND_TRIP_MS / 2, usualMs / 4))
    return stall === undefined ? cell('ok', 'ok') : cell('slower', stall);
  const backlog = findBacklog(observed, evidence);
  const served = backlog === undefined ? '' : `, serves ${backlog.served} of ${backlog.sent}`;
  return cell('slower', `${formatDuration(usualMs)} -> ${formatDuration(nowMs)}${served}`);
}

/** Describes the successes that waited long during the failure. Neither the median nor the errors show them. */
function describeStall({ before, during, assertion }: ObservedOperation): string | undefined {
  const limitMs = 2 * tookMs(before, 0.5) + STALL.moreMs;
  const stalled = during.filter((call) => call.error === undefined && call.tookMs >= limitMs);
  if (assertion !== undefined || stalled.length < Math.max(STALL.minCount, STALL.minShare * during.length)) return undefined;
  return `${formatShare(stalled.length / during.length)} wait up to ${formatDuration(tookMs(stalled, 1))}`;
}

// Describes what an operation did during a failure and afterwards.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatShare } from '../../../runtime/numbers.ts';
import type { MatrixCell } from '../../result/documents/resilience.ts';
import type { RowEvidence } from './evidence.ts';
import type { ObservedOperation } from './run-evidence.ts';
import { failuresAmong, tookMs } from './operations.ts';
import { ROUND_TRIP_MS } from './failures/slow.ts';
import { findBacklog } from './backlog.ts';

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
  const lastFailure = failuresAmong(after).at(-1);
  if (failures.length > 0 || lastFailure !== undefined) {
    const share = failures.length >= 0.9 * during.length ? 'fails' : `${formatShare(failures.length / during.length)} fail`;
    const time = observed.assertion === undefined ? ` in ${formatDuration(tookMs(failures, 1))}` : '';
    const meanwhile = failures.length === 0 ? 'ok' : `${share}${time}`;
    if (lastFailure === undefined) return cell('fails', meanwhile);
    const isBack = lastFailure !== after.at(-1) && failuresAmong(late).length === 0;
    return cell(
      'fails',
      `${meanwhile}, ${isBack ? `back after ${formatDuration(lastFailure.startMs - fault.endMs)}` : 'errors afterwards'}`,
    );
  }
  if (observed.assertion !== undefined || resumeMs !== undefined) return cell('ok', 'ok');
  const [usualMs, nowMs] = [tookMs(before, 0.5), tookMs(during, 0.5)];
  if (nowMs - usualMs < Math.max(ROUND_TRIP_MS / 2, usualMs / 4)) return cell('ok', 'ok');
  const backlog = findBacklog(observed, evidence);
  const served = backlog === undefined ? '' : `, serves ${backlog.served} of ${backlog.sent}`;
  return cell('slower', `${formatDuration(usualMs)} -> ${formatDuration(nowMs)}${served}`);
}

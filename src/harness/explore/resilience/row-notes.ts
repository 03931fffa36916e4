// Notes on a row that is no weakness, but that its reader should know.

import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { notesOnAssumptions } from './assumptions.ts';
import { notesOnBackgroundWork } from './background-work.ts';
import { listCallerExits } from './caller-exits.ts';
import { notesOnDeadConnections } from './detectors/keeps-dead-connections.ts';
import { notesOnRequired } from './detectors/needs-optional.ts';
import { notesOnRepeatedWrites } from './detectors/repeats-writes.ts';
import { describePastFailure, type RowEvidence } from './evidence.ts';
import { describeHalfDoneRequests } from './half-done-requests.ts';
import { type Detected, findLastingInSideRun, type JudgedRun } from './judge.ts';
import { observeLink } from './link-use.ts';
import { readinessNotes } from './readiness.ts';
import { isHeavy, isOutage, rowId } from './rows.ts';
import { notesOnGrowth } from './detectors/grows.ts';

/** @param shown the evidence of the run that the row's cells describe */
export function notesOnRow(shown: RowEvidence, runs: readonly JudgedRun[], weaknesses: readonly Detected[]): string[] {
  const unconfirmed = runs
    .flatMap((run) => [...run.detected, ...findLastingInSideRun(run)])
    .filter(({ detector }) => weaknesses.every((weakness) => weakness.detector.kind !== detector.kind))
    .map(({ sentence }) => `In ${rowId(shown.row)}, one run showed what no other run confirmed: ${sentence}`);
  return [
    ...(isHeavy(shown.row) ? [] : readinessNotes(shown)),
    ...[...(shown.row.failure.notes?.(shown) ?? []), ...describeHalfDoneRequests(shown)].map(
      (note) => `In ${rowId(shown.row)}, ${note}`,
    ),
    ...notesOnGrowth(shown),
    ...restartNotes(shown),
    ...notesOnRepeatedWrites(shown),
    ...notesOnBackgroundWork(shown),
    ...notesOnDeadConnections(shown),
    ...(weaknesses.length === 0 ? [...notesOnRequired(shown), ...slowLinkNotes(shown)] : []),
    ...unconfirmed,
    ...notesOnAssumptions(shown),
  ];
}

function restartNotes(evidence: RowEvidence): string[] {
  const { from, to } = evidence.row;
  const { length } = listCallerExits(evidence, 'restarted');
  return length === 0
    ? []
    : [`\`${from}\` ended ${plural(length, 'time')} when it started without \`${to}\`, and its restart policy brought it back.`];
}

function slowLinkNotes(evidence: RowEvidence): string[] {
  const { row, recoveryMs } = evidence;
  if (!isOutage(row) || isHeavy(row) || evidence.resumeMs !== undefined) return [];
  return observeLink(evidence).flatMap(({ caller, backAfterMs = 0 }) =>
    backAfterMs > recoveryMs
      ? [`\`${caller}\` uses \`${row.to}\` again only ${formatDuration(backAfterMs)} after ${describePastFailure(row)}.`]
      : [],
  );
}

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { errorStatus } from '../failures/error-status.ts';
import { within } from '../call-lists.ts';
import { type ErrorTurn, listErrorTurns } from '../link-calls.ts';
import { tookMs } from '../operations.ts';

/** A shorter pause is only the time that a client needs to send the call again. */
const MIN_PAUSE_MS = 15;
/** One immediate retry is common and harmless, and a back-off with jitter makes some pauses short. */
const MIN_ATTEMPTS = 2.5;
const MIN_IMMEDIATE_SHARE = 0.8;
const MIN_RETRIES = 10;

export const retriesAtOnce: WeaknessDetector = {
  kind: 'retries-at-once',
  harm: 'waste',
  remedy: 'Wait before each retry, longer each time, and add jitter.',
  detect(evidence) {
    const turns = evidence.row.failure === errorStatus ? listErrorTurns(evidence) : [];
    return turns.flatMap((turn, at) => judgeTurn(turn, countDeferred(turns[at - 1]), evidence)).slice(-1);
  },
};

/** Returns how many retries of a turn may come in the next one, because they have waited for Retry-After. */
function countDeferred(turn: ErrorTurn | undefined): number {
  return turn?.status === 429 && !turn.areDistinct ? Math.max(0, turn.calls.length - 2 * turn.retries) : 0;
}

function judgeTurn(turn: ErrorTurn, deferred: number, { row, operations }: RowEvidence): Detection[] {
  const { status, period, calls, areDistinct } = turn;
  const retries = turn.retries - deferred;
  const attempts = 1 + retries / (calls.length - turn.retries);
  const immediate = calls.filter(({ pauseMs = Infinity }) => pauseMs < MIN_PAUSE_MS).length;
  if (retries < MIN_RETRIES || attempts < MIN_ATTEMPTS || immediate < MIN_IMMEDIATE_SHARE * retries) return [];
  // If all calls are alike, the call before a retry may be that of another request. A back-off then shows in the requests' times.
  const isWaiting = operations.some(
    ({ before, during }) => tookMs(within(during, period), 0.5) - tookMs(before, 0.5) > attempts * MIN_PAUSE_MS,
  );
  if (!areDistinct && isWaiting) return [];
  return [
    {
      service: row.from,
      label: 'retries without a pause',
      sentence: `\`${row.from}\` retries without a pause ${describeFailure(row)}.`,
      evidence: [
        `${formatCount(Math.min(immediate, retries))} of ${formatCount(calls.length)} calls came less than ${formatDuration(MIN_PAUSE_MS)} after the same call had got ${status}`,
      ],
      certainty: areDistinct ? 'likely' : 'possible',
    },
  ];
}

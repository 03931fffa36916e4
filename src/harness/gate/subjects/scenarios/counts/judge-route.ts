// Judges the counts of one route's requests, or of their jobs. One cause gets one row, because each row that fails needs its own
// entry in accepted.json.

import { countLimit } from '../../../../compare/figures/count-rule.ts';
import type { Edge } from '../../../../links/call-report.ts';
import { COUNTED_QUANTITIES } from '../../../../result/documents/causes.ts';
import type { GateRow, CountRow } from '../../../../result/documents/rows.ts';
import { TOTALS } from '../../../lists/count-limits.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import { type RowOwner, toRouteOwner } from '../scenario-rows.ts';
import { judgeCounter } from './count-row.ts';
import { type CountedRoute, type PassReadings, withDoubtfulCalls } from './counted-routes.ts';
import { findLoopCounters } from './repeated-calls.ts';
import { findRoundTripCounters } from './round-trips.ts';
import type { RouteCounter } from './route-counter.ts';
import { findRowLoopCounters } from './row-loops.ts';
import { findStatementByteCounters } from './statement-bytes.ts';
import { makeTotalCounter } from './total-counters.ts';
import { makeUnreadCounters } from './unread-links.ts';
import { makeUnusedRowsCounter } from './unused-rows.ts';
import { selectWorstOfEach } from './worst-rows.ts';

export interface CountContext {
  readonly scenario: string;
  readonly thresholds: readonly Threshold[];
  readonly readings: PassReadings;
  readonly unreadLinks: readonly Edge[];
}

export interface JudgedRoute {
  readonly subjects: readonly CountRow[];
  readonly hasOutlier: boolean;
}

export interface RouteJudging {
  /** Default: the route. */
  readonly owner?: RowOwner;
  /** Whether both sides got the same requests, and the caller confirms a rise by repeating them. */
  readonly isRepeated?: boolean;
}

export function judgeRoute(route: CountedRoute, context: CountContext, judging: RouteJudging = {}): JudgedRoute {
  const { owner = toRouteOwner(context.scenario, route), isRepeated } = judging;
  const high = withDoubtfulCalls(route);
  let hasOutlier = false;
  const judge = (counters: readonly RouteCounter[]): CountRow[] =>
    counters.flatMap((counter) => {
      const judged = judgeCounter(counter, { ...context, owner, low: route, high, isRepeated });
      hasOutlier ||= judged.hasOutlier;
      return judged.row ?? [];
    });
  // Doubtful calls can hide a loop as well as make one.
  const bothEnds = [...new Set([route, high])];

  const usual = judge(COUNTED_QUANTITIES.map(makeTotalCounter));
  const unused = usual.some(isLargeRise) ? [] : judge([makeUnusedRowsCounter(context.readings.base)]).filter(mayFail);
  const totals = selectWorstOfEach([...usual, ...unused]);

  const longLoops = judge(bothEnds.flatMap(findLoopCounters));
  const shortLoops = longLoops.some(isSlower) ? [] : judge(bothEnds.flatMap(findRowLoopCounters)).filter(mayFail);
  const loops = [...longLoops, ...shortLoops].filter((loop) => !isNamedByTotal(loop, totals));

  // More queries or rows bring more bytes and round trips.
  const hasMoreCalls = [...totals, ...loops].some(isLargeRise);
  const traffic = hasMoreCalls ? [] : judge([...findStatementByteCounters(high), ...findRoundTripCounters(high)]);
  const unread = judge(context.unreadLinks.flatMap((link) => makeUnreadCounters(link, context.readings)));

  const parts = [...loops, ...traffic, ...unread].filter(
    (row) => row.verdict !== 'same' || row.counted.quantity === 'round trips',
  );
  const rows = [...totals, ...selectWorstOfEach(parts)];
  return { subjects: rows.some(isSlower) ? rows.filter((row) => !isOpen(row)) : rows, hasOutlier };
}

/** Whether a count has risen beyond its default limit, even if thresholds.json allows that. */
export function isLargeRise(row: GateRow): boolean {
  return row.type === 'count' && !isOpen(row) && row.head > countLimit(row.counted.quantity, row.base);
}

function isSlower({ verdict }: CountRow): boolean {
  return verdict === 'slower';
}

function isOpen({ counted }: CountRow): boolean {
  return counted.isOpen === true;
}

/** Whether a row fails, or would if the doubtful calls were the route's own. A `suspected` row would still lack samples. */
function mayFail(row: CountRow): boolean {
  return isSlower(row) || (isOpen(row) && row.suspected !== true);
}

/** A total names its loops as causes. */
function isNamedByTotal(loop: CountRow, totals: readonly CountRow[]): boolean {
  const total = totals.find(({ counted }) => counted.quantity === TOTALS[loop.counted.quantity]);
  return total?.verdict === 'slower' || (total?.verdict === 'undecided' && loop.verdict === 'undecided');
}

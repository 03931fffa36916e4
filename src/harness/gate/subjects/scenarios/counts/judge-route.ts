// Judges the counts of one route's requests, or of their jobs.

import { plural } from '../../../../../runtime/numbers.ts';
import { compareSamples, describeRisen, findDirection } from '../../../../compare/figures/compare-samples.ts';
import { countLimit, selectLargest } from '../../../../compare/figures/count-rule.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import { type ComparedRow, type CountRow, findRatio, isMeasured, type JudgedRow } from '../../../../result/documents/rows.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import { nameCount } from '../../../../result/shown-names.ts';
import type { Edge } from '../../../../links/call-report.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import type { CountSamples, ExplainedChange } from './count-samples.ts';
import { type CountedRoute, countRequests, type PassReadings, sampleTotals } from './counted-routes.ts';
import { sampleRepeatedCalls } from './repeated-calls.ts';
import { sampleRoundTrips } from './round-trips.ts';
import { sampleRowLoops } from './row-loops.ts';
import { sampleStatementBytes } from './statement-bytes.ts';
import { sampleUnreadTraffic } from './unread-links.ts';
import { sampleUnusedRows } from './unused-rows.ts';
import { findLimit, TOTALS } from '../../../lists/count-limits.ts';
import { COUNT_MEASURE, nameOwnedRow, type RowOwner, toRouteOwner } from '../scenario-rows.ts';
import { known } from '../../../../../runtime/assert.ts';

export interface CountContext {
  readonly scenario: string;
  readonly thresholds: readonly Threshold[];
  readonly readings: PassReadings;
  readonly unreadLinks: readonly Edge[];
}

interface CountOwner {
  readonly owner: RowOwner;
  readonly name: string;
  readonly requests: number;
}

type Count = Pick<CountSamples, 'quantity' | 'link' | 'isRead' | 'defaultLimit'>;

export interface JudgedRoute {
  readonly subjects: readonly CountRow[];
  readonly hasOutlier: boolean;
}

export interface RouteJudging {
  /** Default: the route. */
  readonly owner?: RowOwner;
  readonly compare?: typeof compareSamples;
}

export const VERDICTS = { more: 'slower', fewer: 'faster', same: 'same' } as const;
const WORST_FIRST: readonly CountRow['verdict'][] = ['slower', 'undecided', 'faster', 'same'];
const LOOP_REMEDY =
  'Let the gate read these calls, for example by turning TLS off for the test, or list the rise in results/accepted.json.';

export function judgeRoute(route: CountedRoute, context: CountContext, judging: RouteJudging = {}): JudgedRoute {
  const { compare = compareSamples } = judging;
  const { owner = toRouteOwner(context.scenario, route) } = judging;
  const counted = { owner, name: judging.owner?.part ?? route.name, requests: countRequests(route) };
  let hasOutlier = false;
  const judge = (samples: CountSamples): CountRow[] => {
    const compared = compare(samples, findLimit(owner.asked, samples, context, samples.defaultLimit));
    const change = compared.change && samples.explain(compared.change);
    // A lower limit applies to few changes, so it is not worth further requests.
    if (samples.defaultLimit === undefined) hasOutlier ||= compared.hasOutlier;
    return change === undefined ? [] : judgeChange(counted, { ...samples, ...change }, context, samples.after.length);
  };
  const ofTotals = sampleTotals(route);
  const usual = ofTotals.flatMap(judge);
  const unusedRows = usual.some(isLargeRise) ? [] : sampleUnusedRows(route, ofTotals, context.readings.base);
  const unused = unusedRows.flatMap(judge).filter(isSlower);
  const totals = selectWorstOfEach([...usual, ...unused]);
  // A total names its loops already. A second row with the same verdict would need a second entry in accepted.json.
  const isCovered = (loop: CountRow): boolean => {
    const verdict = totals.find(({ counted }) => counted?.quantity === (loop.counted && TOTALS[loop.counted.quantity]))?.verdict;
    return verdict === 'slower' || (verdict === 'undecided' && loop.verdict === 'undecided');
  };
  const longLoops = sampleRepeatedCalls(route).flatMap(judge);
  const shortLoops = longLoops.some(isSlower) ? [] : sampleRowLoops(route).flatMap(judge).filter(isSlower);
  const loops = [...longLoops, ...shortLoops].filter((loop) => !isCovered(loop));
  // More queries or rows bring more bytes and round trips, which for the same reason get no row of their own.
  const traffic = [...totals, ...loops].some(isLargeRise) ? [] : [...sampleStatementBytes(route), ...sampleRoundTrips(route)];
  const unread = context.unreadLinks.flatMap((link) =>
    sampleUnreadTraffic(link, describeUnreadLink(link, context.readings), route.base.requests, route.head.requests),
  );
  const parts = [...loops, ...[...traffic, ...unread].flatMap(judge)].filter(
    ({ verdict, counted }) => verdict !== 'same' || counted?.quantity === 'round trips',
  );
  return { subjects: [...totals, ...selectWorstOfEach(parts)], hasOutlier };
}

/** Whether a count has risen beyond its default limit, even if thresholds.json allows that. */
export function isLargeRise(row: ComparedRow): boolean {
  return row.type === 'count' && row.head > countLimit(row.counted.quantity, row.base);
}

function isSlower({ verdict }: CountRow): boolean {
  return verdict === 'slower';
}

/** A route's loops share an id, and so do its links to one service, and the routes of a worker. The worst stands for all. */
export function selectWorstOfEach<Row extends JudgedRow>(subjects: readonly Row[]): Row[] {
  return [...Map.groupBy(subjects, ({ id }) => id).values()].flatMap(selectWorst);
}

function selectWorst<Row extends JudgedRow>(rows: readonly Row[]): Row[] {
  const rank = ({ verdict }: Row): number => WORST_FIRST.indexOf(verdict);
  const size = (row: Row): number => (isMeasured(row) ? (findRatio(row) ?? 1) : 1);
  const worst = known(rows.toSorted((a, b) => rank(a) - rank(b) || size(b) - size(a))[0], 'a group has rows');
  if (!isMeasured(worst) || worst.causes === undefined) return [worst];
  const causes = selectLargest(rows.flatMap((row) => (isMeasured(row) ? (row.causes ?? []) : [])));
  return [{ ...worst, causes: selectDistinct([...worst.causes, ...causes]) }];
}

function selectDistinct(causes: readonly GateCause[]): GateCause[] {
  return [...new Map(causes.map((each) => [JSON.stringify(each), each])).values()];
}

function judgeChange(
  { owner, name, requests }: CountOwner,
  change: Count & ExplainedChange,
  context: CountContext,
  headRequests: number,
): CountRow[] {
  const { quantity, base, head, isCertain, risen, note, link, causes = [] } = change;
  const { asked } = owner;
  // Among readable statements, a new loop of this size would fail. Round trips cannot tell it from as many different statements.
  const loopLimitFor = findLimit(asked, change, context, (value) => value + countLimit('repeated statements', 0));
  const limitFor = change.isRead === true ? loopLimitFor : findLimit(asked, change, context, change.defaultLimit);
  const limit = limitFor(base);
  const loopLimit = loopLimitFor(base);
  const mayBeLoop = quantity === 'round trips' && head > loopLimit && head <= limit;
  const verdict = !isCertain || mayBeLoop ? 'undecided' : VERDICTS[findDirection(change, limitFor)];
  const doubt =
    requests < MIN_REQUESTS
      ? `only ${plural(requests, 'request')} could be counted. Send the route in every iteration`
      : `the count varies too much among ${requests} requests. Let them ask for the same data, or raise the limit in thresholds.json`;
  const remarks = [
    risen && describeRisen(risen, headRequests),
    verdict === 'slower' && note,
    !isCertain && `too few samples: ${doubt}`,
  ].filter((each) => typeof each === 'string');
  return [
    {
      type: 'count',
      ...nameOwnedRow(owner, nameCount(quantity, link?.to)),
      ...COUNT_MEASURE,
      ...((quantity === 'response bytes' || quantity === 'link bytes') && { measure: 'traffic', unit: 'bytes' }),
      verdict,
      ...(remarks.length > 0 && { reason: remarks.join('; ') }),
      ...(!isCertain && { fewSamples: true, suspected: true }),
      ...(mayBeLoop && { reason: `the ${head - base} further round trips may be one query in a loop`, remedy: LOOP_REMEDY }),
      base,
      head,
      ratio: Math.max(1, head) / Math.max(1, base),
      counted: {
        route: name,
        quantity,
        ...(link !== undefined && { service: link.to }),
        requests,
        ...(risen && { risen: risen.length }),
        limit: mayBeLoop ? loopLimit : limit,
      },
      ...(causes.length > 0 && { causes }),
    },
  ];
}

export function describeUnreadLink(link: Edge, { base, head }: PassReadings): string {
  const unread = [...head.unread, ...base.unread].find((each) => linkName(each) === linkName(link));
  const why = unread === undefined ? '.' : `, because ${unread.cause}. To see each call: ${unread.remedy}`;
  return `Calls from ${link.from} to ${link.to} are counted as round trips and bytes${why}`;
}

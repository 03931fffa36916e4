// Makes the row of one counter of a route or a worker.

import { formatCount, plural } from '../../../../../runtime/numbers.ts';
import { compareCount, type CountChange, judgeCountChange, toCountSamples } from '../../../../compare/figures/compare-counts.ts';
import { describeRisen, type LimitRule } from '../../../../compare/figures/compare-samples.ts';
import { limitLoop } from '../../../../compare/figures/count-rule.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import { nameCount } from '../../../../result/shown-names.ts';
import { findLimit } from '../../../lists/count-limits.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import { COUNT_MEASURE, nameOwnedRow, type RowOwner } from '../scenario-rows.ts';
import { type CountedRoute, countRequests } from './counted-routes.ts';
import type { Explanation, RouteCounter } from './route-counter.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { Call } from '../../../../observe/calls/call.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';

export interface CountedOwner {
  readonly scenario: string;
  readonly thresholds: readonly Threshold[];
  readonly owner: RowOwner;
  /** The route with the calls that are certainly its own, and with its doubtful calls too. */
  readonly low: CountedRoute;
  readonly high: CountedRoute;
  /** See `CountSamples`. */
  readonly isRepeated?: boolean | undefined;
}

export interface JudgedCounter {
  /** Absent if the count has not changed. */
  readonly row?: CountRow;
  /** See `SampleComparison`. */
  readonly hasOutlier: boolean;
}

/** A branch that fewer of BASE's requests take is unlikely to become HEAD's median by chance. */
const USUAL_SHARE = 0.1;
const BYTES = { measure: 'traffic', unit: 'bytes' } as const;
const TIMER_REMEDY = 'Turn that timer or job off in the tested system, or move it to a service of its own.';
const LOOP_REMEDY =
  'Let the gate read these calls, for example by turning TLS off for the test, or list the rise in results/accepted.json.';

export function judgeCounter(counter: RouteCounter, counted: CountedOwner): JudgedCounter {
  const { owner, low, high, isRepeated } = counted;
  const lowest = counter.count(low);
  const samples = { ...toCountSamples(lowest, high === low ? lowest : counter.count(high)), isRepeated };
  const limitFor = findLimit(owner.asked, counter, counted, counter.defaultLimit);
  const compared = compareCount(samples, limitFor);
  // A counter's own limit is stricter than that of its quantity. Only an outlier beyond the latter is worth further requests.
  const { hasOutlier } = counter.defaultLimit ? compareCount(samples, findLimit(owner.asked, counter, counted)) : compared;
  const { change } = compared;
  const explanation = change && explain(change, counter, counted);
  if (change === undefined || explanation === undefined) return { hasOutlier };
  const row = makeRow({ ...change, ...explanation, limitFor, headRequests: lowest.after.length }, counter, counted);
  return { row: addUpperEnds(doubtIfLoop(row, counter, counted), change.upper), hasOutlier };
}

function explain(change: CountChange, counter: RouteCounter, counted: CountedOwner): Explanation | undefined {
  const explainAtEnds = (each: CountChange): Explanation | undefined => {
    const { base, head } = each.ends;
    return counter.explain(each, base === head ? counted[base] : { ...counted[head], base: counted[base].base });
  };
  const explanation = explainAtEnds(change);
  if (explanation?.causes === undefined) return explanation;
  let { causes } = explanation;
  const narrow = (isCause: (cause: GateCause) => boolean): void => {
    if (causes.some(isCause)) causes = causes.filter(isCause);
  };
  if (change.upper !== undefined) {
    // A call that is doubtful only in BASE looks new at the lower end.
    const ofUpper = new Set(explainAtEnds(change.upper)?.causes?.map(({ name }) => name));
    narrow(({ name }) => ofUpper.has(name));
  }
  if (change.head > change.base) narrow((cause) => !isUsualInBase(cause, counted));
  return { ...explanation, causes };
}

/**
 * The median of a query jumps by chance if it follows a miss of a cache, or a retry. So a count that BASE's requests often have too
 * explains no rise. Among the unlike requests of a test suite, one is enough.
 */
function isUsualInBase({ name, unit, head }: GateCause, { low, isRepeated }: CountedOwner): boolean {
  const { requests } = low.base;
  const amountOf = (call: Call): number => (unit === 'rows' ? (call.rows ?? 0) : 1);
  const alike = requests.filter(({ calls }) => sum(calls, (call) => (call.name === name ? amountOf(call) : 0)) >= head);
  return alike.length > (isRepeated === true ? 0 : USUAL_SHARE * requests.length);
}

interface ExplainedChange extends CountChange, Omit<Explanation, 'isCertain'> {
  readonly limitFor: LimitRule;
  readonly headRequests: number;
}

function makeRow(change: ExplainedChange, { quantity, link }: RouteCounter, { owner, low }: CountedOwner): CountRow {
  const { base, head, risen, causes = [], limitFor, headRequests } = change;
  const requests = countRequests(low);
  const verdict = judgeCountChange(change, limitFor);
  const remarks = [
    risen && describeRisen(risen, headRequests),
    verdict === 'slower' && change.note,
    describeDoubt(change, requests),
  ];
  const reason = remarks.filter((each) => typeof each === 'string').join('; ');
  const row: CountRow = {
    type: 'count',
    ...nameOwnedRow(owner, nameCount(quantity, link?.to)),
    ...COUNT_MEASURE,
    ...((quantity === 'response bytes' || quantity === 'link bytes') && BYTES),
    verdict,
    ...(reason !== '' && { reason }),
    ...(!change.isCertain && { fewSamples: true, suspected: true }),
    base,
    head,
    ratio: Math.max(1, head) / Math.max(1, base),
    counted: {
      route: owner.load === undefined ? (owner.part ?? '') : low.name,
      quantity,
      ...(link !== undefined && { service: link.to }),
      requests,
      ...(risen && { risen: risen.length }),
      limit: limitFor(base),
    },
    ...(causes.length > 0 && { causes }),
  };
  if (change.isOpen !== true) return row;
  return { ...row, fewSamples: true, remedy: TIMER_REMEDY, counted: { ...row.counted, isOpen: true } };
}

/** Among readable statements, a new loop fails however many others there are. Unread round trips cannot tell it from other statements. */
function doubtIfLoop(row: CountRow, counter: RouteCounter, counted: CountedOwner): CountRow {
  if (counter.quantity !== 'round trips' || row.verdict !== 'same') return row;
  const limit = findLimit(counted.owner.asked, counter, counted, limitLoop)(row.base);
  if (row.head <= limit) return row;
  const reason = `the ${row.head - row.base} further round trips may be one query in a loop`;
  return { ...row, verdict: 'undecided', reason, remedy: LOOP_REMEDY, counted: { ...row.counted, limit } };
}

function describeDoubt({ isCertain, isOpen, risen }: CountChange, requests: number): string | undefined {
  if (isOpen === true && risen !== undefined) return 'a timer or a job may have made these calls';
  if (isOpen === true)
    return "the count is uncertain, because a timer or a job makes the same calls. These are BASE's lowest and HEAD's highest possible value";
  if (isCertain) return undefined;
  if (requests < MIN_REQUESTS)
    return `too few samples: only ${plural(requests, 'request')} could be counted. Send the route in every iteration`;
  return `too few samples: the count varies too much among ${requests} requests. Let them ask for the same data, or raise the limit in thresholds.json`;
}

/** Says that a row shows the lower ends of ranges, so that nobody takes them for exact counts. */
function addUpperEnds(row: CountRow, upper: CountChange | undefined): CountRow {
  if (upper === undefined || (upper.base <= row.base && upper.head <= row.head)) return row;
  const atMost = { base: Math.max(upper.base, row.base), head: Math.max(upper.head, row.head) };
  const remark = `with the calls that may be a timer's, the counts are ${formatCount(atMost.base)} and ${formatCount(atMost.head)}`;
  return { ...row, counted: { ...row.counted, atMost }, reason: row.reason === undefined ? remark : `${row.reason}; ${remark}` };
}

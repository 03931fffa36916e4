// Finds the statements and calls that a request repeats more often in HEAD. A route's total hides such a loop among many others.

import { known } from '../../../../../runtime/assert.ts';
import { largestOf, quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { Samples } from '../../../../compare/figures/compare-samples.ts';
import { selectLargest } from '../../../../compare/figures/count-rule.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import { MIN_LOOP_CALLS } from '../../../../observe/calls/loop-length.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import type { CountedRoute } from './counted-routes.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';

/** The counts of one statement or call in each request, and their medians. */
interface NamedCounts extends Samples {
  readonly call: Call;
  readonly base: number;
  readonly head: number;
}

const MIN_LOOP = MIN_LOOP_CALLS.comparedRequest;

/** Each loop of a route needs the counts of all its names. */
const countsOfRoutes = new WeakMap<CountedRoute, NamedCounts[]>();

export function findLoopCounters(route: CountedRoute): RouteCounter[] {
  const all = countsOfRoutes.getOrInsertComputed(route, countByName);
  const withOccasionalLoop = new Map(all.filter(isOccasionalLoop).map(({ call }) => [call.protocol, call]));
  return [
    ...all.filter(isUsualLoop).map(({ call }) => countUsualLoop(call)),
    ...[...withOccasionalLoop.values()].map(countOccasionalLoops),
  ];
}

export function nameRepeats({ kind }: Call): RouteCounter['quantity'] {
  return kind === 'call' ? 'repeated calls' : 'repeated statements';
}

export function blameRepeats({ kind, name, to }: Call, base: number, head: number): GateCause {
  return { kind: kind === 'call' ? 'call' : 'statement', name, service: to, unit: 'calls', base, head };
}

/** Whether the typical request of HEAD repeats the call, and no less often than that of BASE. */
function isUsualLoop({ base, head }: NamedCounts): boolean {
  return head >= base && head >= MIN_LOOP;
}

function isOccasionalLoop({ head, after }: NamedCounts): boolean {
  return head < MIN_LOOP && largestOf(after) >= MIN_LOOP;
}

function countUsualLoop(call: Call): RouteCounter {
  const findOwn = (route: CountedRoute) => listAlike(route, call).find((each) => callKey(each.call) === callKey(call));
  return {
    quantity: nameRepeats(call),
    count(route) {
      const own = findOwn(route);
      if (own === undefined) return { before: route.base.requests.map(() => 0), after: route.head.requests.map(() => 0) };
      return { before: addReplacedCalls(own, listAlike(route, call)), after: own.after };
    },
    explain: ({ base, head }, route) =>
      head < base ? undefined : { causes: [blameRepeats(call, findOwn(route)?.base ?? 0, head)] },
  };
}

/** For the loops that most requests lack, a request has the length of its longest, so that a change of their text does not matter. */
function countOccasionalLoops(example: Call): RouteCounter {
  return {
    quantity: nameRepeats(example),
    count(route) {
      const rare = listAlike(route, example).filter(({ head }) => head < MIN_LOOP);
      const loops = rare.filter(isOccasionalLoop);
      return {
        before: route.base.requests.map((_, at) => largestOf(rare.map(({ before }) => before[at] ?? 0))),
        after: route.head.requests.map((_, at) => largestOf(loops.map(({ after }) => after[at] ?? 0))),
      };
    },
    explain(change, route) {
      if (change.head < change.base) return undefined;
      const causes = listAlike(route, example)
        .filter(isOccasionalLoop)
        .map(({ call, before, after }) =>
          blameRepeats(call, Math.min(change.base, largestOf(before)), quantileOf(selectRisen(after, change), 0.5)),
        );
      return { causes: selectLargest(causes) };
    },
  };
}

/** Returns the counts of all names that have the protocol of `example`. */
function listAlike(route: CountedRoute, example: Call): NamedCounts[] {
  return countsOfRoutes.getOrInsertComputed(route, countByName).filter(({ call }) => call.protocol === example.protocol);
}

function countByName({ base, head }: CountedRoute): NamedCounts[] {
  const inBase = base.requests.map(({ calls }) => Map.groupBy(calls.filter(isCounted), callKey));
  const inHead = head.requests.map(({ calls }) => Map.groupBy(calls.filter(isCounted), callKey));
  const named = new Map([...inBase, ...inHead].flatMap((byKey) => [...byKey]));
  return [...named].map(([key, [call]]) => {
    const before = inBase.map((byKey) => byKey.get(key)?.length ?? 0);
    const after = inHead.map((byKey) => byKey.get(key)?.length ?? 0);
    return { call: known(call, 'a name has calls'), before, after, base: quantileOf(before, 0.5), head: quantileOf(after, 0.5) };
  });
}

/**
 * Returns BASE's counts of a loop. A loop whose text has changed looks new, so the calls that HEAD no longer makes are shared among
 * the loops that grew. If BASE sends query A ten times, and HEAD query B ten times, B gets a count of 10 in BASE too.
 */
function addReplacedCalls(loop: NamedCounts, all: readonly NamedCounts[]): readonly number[] {
  const dropOf = ({ base, head }: NamedCounts): number => base - head;
  const others = all.filter((each) => !isUsualLoop(each));
  const shrunk = others.filter((each) => dropOf(each) > 0);
  const goneLoops = shrunk.filter(({ base }) => base >= MIN_LOOP);
  // Single statements count only as far as no other single ones have replaced them.
  const removed = Math.max(sum(goneLoops, dropOf), sum(others, dropOf));

  // A loop that grew by just what another has lost is served first, and then the loops that grew least.
  const hasTwin = (each: NamedCounts): boolean => goneLoops.some((gone) => dropOf(gone) === -dropOf(each));
  const queue = all.filter(isUsualLoop).sort((a, b) => Number(hasTwin(b)) - Number(hasTwin(a)) || dropOf(b) - dropOf(a));
  const place = queue.indexOf(loop);
  const taken = sum(queue.slice(0, place), (each) => -dropOf(each));
  const share = Math.min(removed - taken, -dropOf(loop));
  if (place < 0 || share <= 0) return loop.before;

  // The share varies from request to request as the removed calls did.
  const typical = sum(shrunk, ({ base }) => base);
  return loop.before.map((count, at) => count + Math.round((share * sum(shrunk, ({ before }) => before[at] ?? 0)) / typical));
}

// Compares each request of HEAD with the same request of BASE. A pair that differs is played again, which proves a loop in rare
// inputs much sooner than statistics over new inputs can.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { plural } from '../../../../../runtime/numbers.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { MAX_SPREAD } from '../../../../compare/figures/compare-samples.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import { MIN_REQUESTS, type SingleRequest } from '../../../../observe/calls/attribution.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import { chooseReplay, countRoundTrips, inputKey } from '../../../../survey/replays.ts';
import type { IterationAddress } from '../../../../workloads/action.ts';
import { type CountedRoute, withRequests } from './counted-routes.ts';
import { isFlagged } from './worst-rows.ts';
import { type CountContext, judgeRoute } from './judge-route.ts';

export type PairVerdict =
  | { readonly kind: 'proven'; readonly subjects: readonly CountRow[] }
  | { readonly kind: 'needs a replay'; readonly replay: IterationAddress }
  /** A rise that replays cannot repeat, and that is too clear to be dismissed. */
  | { readonly kind: 'unconfirmed'; readonly subjects: readonly CountRow[] }
  /** No pair differs, or replays cannot decide. The statistics of new iterations do that. */
  | { readonly kind: 'no proof' };

interface Pair {
  readonly base: SingleRequest;
  readonly head: SingleRequest;
  /** An iteration may send a route several times, and in any order. Its requests are numbered from the most costly one. */
  readonly rank: number;
}

/**
 * @param first the route in new iterations, with or without pauses
 * @param again the route in replays, with pauses
 */
export function judgePairs(first: CountedRoute, again: CountedRoute | undefined, context: CountContext): PairVerdict {
  const { readings } = context;
  const pairs = listPairs(first);
  // If HEAD is also much cheaper for some inputs, the systems have different data, or their counts do not follow from the input.
  if (pairs.some(({ base, head }) => countRoundTrips(base) > countLimit('round trips', countRoundTrips(head))))
    return { kind: 'no proof' };
  const risen = pairs.filter((pair) => mayHaveRisen(pair) && listRises([pair], first, context).length > 0);
  const repeated = Map.groupBy(again === undefined ? [] : listPairs(again), identify);
  const untried: Pair[] = [];
  const refuted: Pair[] = [];
  for (const pair of risen) {
    const replays = repeated.get(identify(pair)) ?? [];
    if (replays.length < MIN_REQUESTS) {
      untried.push(pair);
      continue;
    }
    const subjects = listRises(replays, first, context).filter(({ verdict }) => verdict === 'slower');
    if (subjects.length > 0) return { kind: 'proven', subjects: subjects.map((each) => addInput(each, pair, replays.length)) };
    refuted.push(pair);
  }
  // A cache or a timer makes ever new pairs differ. Replays have shown that a rise of their size does not follow from the input.
  const open = untried.filter((pair) => !refuted.some((other) => hasRisenAsMuch(other, pair)));
  if (open.length === 0) return { kind: 'no proof' };
  const wanted = open.map(({ head }) => head);
  const replay = chooseReplay(wanted, readings.base) && chooseReplay(wanted, readings.head);
  if (replay !== undefined) return { kind: 'needs a replay', replay };
  return judgeWithoutReplays(open, first, context);
}

/** Returns the counts that have risen in every one of some plays of the same request. */
function listRises(plays: readonly Pair[], route: CountedRoute, context: CountContext): CountRow[] {
  const inBase = plays.map(({ base }) => base);
  const inHead = plays.map(({ head }) => head);
  const { subjects } = judgeRoute(withRequests(route, inBase, inHead), context, { isRepeated: true });
  return subjects.filter((row) => isFlagged(row) && row.counted.isOpen !== true && row.counted.risen === undefined);
}

/**
 * Statistics would dismiss a few costly requests among many. They stay a doubt if no timer explains them, and BASE has nothing
 * like them. One is enough if the system has refused its replay. A replay that did less speaks against it, so it then takes two.
 */
function judgeWithoutReplays(open: readonly Pair[], route: CountedRoute, context: CountContext): PairVerdict {
  const { readings } = context;
  const ofTimers = new Set([...(readings.base.idleCalls ?? []), ...(readings.head.idleCalls ?? [])]);
  const withoutTimers = (request: SingleRequest): SingleRequest => ({
    ...request,
    calls: request.calls.filter((call) => !ofTimers.has(callKey(call))),
  });
  const limit = countLimit('round trips', largestOf(route.base.requests.map(withoutTimers).map(countRoundTrips)));
  const costly = open.filter(({ head }) => countRoundTrips(withoutTimers(head)) > limit);
  const isRefused = ({ head }: Pair): boolean => readings.head.refusedReplays?.includes(inputKey(head) ?? '') === true;
  const shown = costly.find(isRefused) ?? costly[1];
  if (shown === undefined) return { kind: 'no proof' };
  const cause = isRefused(shown) ? 'the system refused its replay, as on a unique key' : 'replays did not repeat that';
  const doubt = {
    verdict: 'undecided',
    fewSamples: true,
    suspected: true,
    reason: `${plural(costly.length, 'request')} of ${route.head.requests.length} cost that much, as in iteration ${shown.head.address?.iteration}, and ${cause}`,
    remedy: 'Let the load send such an input in every iteration.',
  } as const;
  const subjects = listRises([shown], route, context);
  return { kind: 'unconfirmed', subjects: subjects.map((each) => ({ ...each, ...doubt })) };
}

/** Both systems play the same rounds, so a round has the same iteration on both. */
function listPairs({ base, head }: CountedRoute): Pair[] {
  const groupByPlay = (requests: readonly SingleRequest[]): Map<string, SingleRequest[]> =>
    Map.groupBy(
      requests.filter(({ address }) => address !== undefined).sort((a, b) => countRoundTrips(b) - countRoundTrips(a)),
      (request) => `${request.round}\n${inputKey(request)}`,
    );
  const inBase = groupByPlay(base.requests);
  const pairs: Pair[] = [];
  for (const [play, inHead] of groupByPlay(head.requests)) {
    const partners = inBase.get(play);
    if (partners?.length !== inHead.length) continue;
    for (const [rank, request] of inHead.entries()) pairs.push({ base: partners[rank] as SingleRequest, head: request, rank });
  }
  return pairs;
}

function identify({ head, rank }: Pair): string {
  return `${rank}\n${inputKey(head)}`;
}

/** A response of another size may come from other data, as when a seed script draws its rows. */
function mayHaveRisen({ base, head }: Pair): boolean {
  if (base.responseBytes === undefined || head.responseBytes === undefined) return false;
  if (Math.abs(head.responseBytes - base.responseBytes) > MAX_SPREAD * base.responseBytes) return false;
  return countRoundTrips(head) > countRoundTrips(base) || countBytes(head) > countLimit('link bytes', countBytes(base));
}

function hasRisenAsMuch(pair: Pair, other: Pair): boolean {
  const findRise = ({ base, head }: Pair, count: (request: SingleRequest) => number): number => count(head) - count(base);
  if (findRise(other, countRoundTrips) > findRise(pair, countRoundTrips)) return false;
  return findRise(other, countBytes) <= countLimit('link bytes', Math.max(0, findRise(pair, countBytes)));
}

function countBytes({ calls }: SingleRequest): number {
  return sum(calls, ({ requestBytes, responseBytes }) => requestBytes + responseBytes);
}

function addInput(subject: CountRow, { head }: Pair, replays: number): CountRow {
  const remark = `in iteration ${head.address?.iteration}, and in ${replays} replays of it`;
  return { ...subject, reason: subject.reason === undefined ? remark : `${remark}; ${subject.reason}` };
}

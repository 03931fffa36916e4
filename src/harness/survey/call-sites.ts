// Finds the line that has issued a slow or repeated call. Links know when only that call was under way, and profilers know where
// the service was waiting then. In any doubt, no line is named.

import { extentOf, holesOf, type Interval, lengthOf, overlapWith, totalMs } from '../../runtime/intervals.ts';
import { sum } from '../../runtime/sum.ts';
import type { SingleRequest } from '../observe/calls/attribution.ts';
import { type Call, CLOCK_SLACK_MS, isCounted, isOfSuite } from '../observe/calls/call.ts';
import { toPlace } from '../observe/profiles/own-functions.ts';
import type { StackFrame } from '../observe/profiles/samples.ts';
import { callKey } from '../result/parts/calls.ts';
import type { CallSite } from '../result/parts/survey.ts';

interface Vote {
  readonly request: SingleRequest;
  /** The frames of the application, the innermost first. */
  readonly frames: readonly StackFrame[];
  readonly ms: number;
}

/** A sampler notices a little late that a thread has moved on, so this much time after another call does not count. */
const LAG_MS = 3;
/** A line must have this share of all waiting, and must wait for this share of the call's time, in so many requests. */
const MIN_AGREEMENT = 0.8;
const MIN_COVERAGE = 0.25;
const MIN_WITNESSES = 2;
const MAX_CALLS = 5;

export function findCallSites(requests: readonly SingleRequest[]): CallSite[] {
  const calls = requests.flatMap(({ calls, profiles }) => calls.filter((call) => isCounted(call) && profiles?.has(call.from)));
  return [...Map.groupBy(calls, callKey).values()]
    .sort((a, b) => totalMs(b) - totalMs(a))
    .slice(0, MAX_CALLS)
    .flatMap(([call]) => (call === undefined ? [] : findSite(call, requests)));
}

function findSite(call: Call, requests: readonly SingleRequest[]): CallSite[] {
  // A server that the tests have killed has left samples of only some requests.
  const witnesses = isOfSuite(requests) ? requests.filter(({ profiles }) => profiles?.has(call.from)) : requests;
  const alone = witnesses.map((request) => ({ request, windows: findTimesAlone(call, request) }));
  const votes = alone.flatMap(({ request, windows }) => {
    const overlapMs = overlapWith(windows);
    return (request.profiles?.get(call.from)?.waits ?? []).flatMap((wait): Vote[] => {
      const ms = overlapMs(wait);
      return ms > 0 ? [{ request, ms, frames: wait.stack.filter(({ library }) => library === undefined).reverse() }] : [];
    });
  });
  const minMs = Math.max(
    MIN_AGREEMENT * sum(votes, ({ ms }) => ms),
    MIN_COVERAGE * sum(alone, ({ windows }) => totalMs(windows)),
  );
  const [place, caller] = [0, 1].map((depth) => {
    const lines = Map.groupBy(votes, ({ frames }) => `${frames[depth]?.file}:${frames[depth]?.runningLine}`);
    const agreed = [...lines.values()].find((own) => sum(own, ({ ms }) => ms) >= minMs) ?? [];
    return new Set(agreed.map(({ request }) => request)).size < (isOfSuite(requests) ? 1 : MIN_WITNESSES)
      ? undefined
      : agreed[0]?.frames[depth];
  });
  if (place?.runningLine === undefined) return [];
  return [{ from: call.from, to: call.to, name: call.name, place: toPlace(place), ...(caller && { caller: toPlace(caller) }) }];
}

/** Returns the times in which the service was making this call, once or in a loop, and no other. */
function findTimesAlone(call: Call, { calls, doubtful }: SingleRequest): Interval[] {
  const ofService = [...calls, ...doubtful].filter(({ from }) => from === call.from);
  const { own = [], others = [] } = Object.groupBy(ofService, (each) => (callKey(each) === callKey(call) ? 'own' : 'others'));
  if (own.length === 0) return [];
  const disturbed = others.map(({ fromMs, toMs }) => ({ fromMs: fromMs - CLOCK_SLACK_MS, toMs: toMs + LAG_MS }));
  // The times between the calls of a loop are left out, because the service may then wait for something that no link sees.
  const whole = extentOf(own);
  return holesOf(whole, [...disturbed, ...holesOf(whole, own)]).filter((each) => lengthOf(each) > 0);
}

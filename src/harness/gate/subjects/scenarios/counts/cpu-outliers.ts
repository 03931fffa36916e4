// Finds computing that only some requests of a route have gained, and that its median therefore hides.

import { largestOf, quantileOf } from '../../../../../runtime/intervals.ts';
import { compareSamples, type SampleChange, type Samples } from '../../../../compare/figures/compare-samples.ts';
import { listOwnCpuMs } from '../../../../survey/route-code.ts';
import type { CountedRoute } from './counted-routes.ts';

/** A garbage collection or a compiler adds less to a request. */
const MIN_RISE = { factor: 2, ms: 30 };
/** One costly request alone raises a suspicion only from this gain on. */
const MIN_SINGLE_GAIN_MS = 200;
/** The number of requests on new systems that clears a suspicion, if none of them is costly. */
const CLEARING_REQUESTS = 30;

export interface CpuOutliers {
  readonly service: string;
  /** The smallest rise that the team's lists let fail. */
  readonly factor: number;
  readonly route: CountedRoute;
  /** Whether new systems get the same requests again, as from a test suite. Their number then does not matter. */
  readonly isReplayed?: boolean;
}

/** Returns the suspected change, which new systems must confirm. */
export function suspectOutliers({ route, service, factor }: CpuOutliers): SampleChange | undefined {
  const samples = listTimes([route], service);
  const limitFor = limitBy(factor);
  // The rule for medians has judged such a rise, and knows whether the work has only moved.
  if (quantileOf(samples.after, 0.25) > limitFor(quantileOf(samples.before, 0.5))) return undefined;
  const { change, hasOutlier } = compareSamples(samples, limitFor);
  if (change !== undefined && change.head > limitFor(change.base)) return change;
  const base = largestOf(samples.before);
  const head = largestOf(samples.after);
  return hasOutlier && head - base >= MIN_SINGLE_GAIN_MS ? { base, head, isCertain: false } : undefined;
}

/** Returns the proven change, with the number of HEAD's requests on all systems. @param again the route on new systems */
export function confirmOutliers(
  { route, service, factor, isReplayed }: CpuOutliers,
  again: CountedRoute | undefined,
): (SampleChange & { readonly requests: number }) | 'cleared' | 'open' {
  if (again === undefined) return 'open';
  if (isReplayed === true) {
    const change = suspectOutliers({ route: again, service, factor });
    if (change === undefined) return 'cleared';
    return change.risen === undefined ? 'open' : { ...change, requests: listTimes([again], service).after.length };
  }
  const limitFor = limitBy(factor);
  const isRise = (change: SampleChange | undefined): change is SampleChange =>
    change !== undefined && change.head > limitFor(change.base);
  const fresh = listTimes([again], service);
  const repeated = compareSamples(fresh, limitFor).change;
  if (!isRise(repeated)) return Math.min(fresh.before.length, fresh.after.length) < CLEARING_REQUESTS ? 'open' : 'cleared';
  if (repeated.isCertain) return { ...repeated, requests: fresh.after.length };
  const all = listTimes([route, again], service);
  const { change } = compareSamples(all, limitFor);
  return isRise(change) && change.isCertain ? { ...change, requests: all.after.length } : 'open';
}

function limitBy(factor: number): (baseMs: number) => number {
  return (baseMs) => Math.max(factor * baseMs, MIN_RISE.factor * baseMs, baseMs + MIN_RISE.ms);
}

function listTimes(routes: readonly CountedRoute[], service: string): Samples {
  return {
    before: routes.flatMap(({ base }) => listOwnCpuMs(base.requests, service)),
    after: routes.flatMap(({ head }) => listOwnCpuMs(head.requests, service)),
  };
}

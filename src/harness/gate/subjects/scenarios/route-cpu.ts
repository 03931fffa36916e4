// Compares the CPU time of each route's single requests between the sides, and finds the functions that have gained it.

import { quantileOf } from '../../../../runtime/intervals.ts';
import { findGrownFunctions } from '../../../compare/figures/grown-functions.ts';
import { MIN_SHARE_OF_GAIN, selectLargest } from '../../../compare/figures/count-rule.ts';
import { compareTrees } from '../../../compare/figures/profile-difference.ts';
import { MIN_REQUESTS } from '../../../observe/calls/attribution.ts';
import { chargeFunctions } from '../../../observe/profiles/own-functions.ts';
import type { WeightedStack } from '../../../observe/profiles/samples.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import type { RouteCpu } from '../../../result/documents/route-cpu.ts';
import type { ProfiledFunction } from '../../../result/parts/members.ts';
import { listMeasured, listOwnCpuMs, listSamples } from '../../../survey/route-code.ts';
import { makeId } from '../../lists/listed-ids.ts';
import { type ChangeTest, cutAtChangedCode } from './changed-code.ts';
import { type CountedRoute, countRequests, type RouteSide } from './counts/counted-routes.ts';

export interface ProfiledRoute extends CountedRoute {
  /** The route's earlier requests, during which no profiler ran. */
  readonly unprofiled?: CountedRoute | undefined;
}

export interface ComparedCpu {
  readonly route: CountedRoute;
  readonly record: RouteCpu;
  /** The functions that have gained the time. Empty without profiles of both sides. */
  readonly causes: readonly GateCause[];
}

/** A time has grown if it did so by this factor. */
const MIN_FACTOR = 1.2;
/** Smaller times are not listed, and smaller gains do not count. */
const MIN_MS = 0.5;
/** A function must have this many samples more in all requests together. */
const MIN_SAMPLES = 5;
/** The interval of the profiling agents. */
const SAMPLE_MS = 2;

const MAX_PROFILES = 5;

/** Returns the entries for gate.json. Only the largest gains keep their profiles. */
export function recordRouteCpu(routes: readonly ProfiledRoute[]): RouteCpu[] {
  let kept = 0;
  return compareRouteCpu(routes).map(({ record: { profile, ...record } }) =>
    profile !== undefined && kept++ < MAX_PROFILES ? { ...record, profile } : record,
  );
}

/** Returns an entry for each service that works for a route, the largest gain first. */
export function compareRouteCpu(routes: readonly ProfiledRoute[], isChanged: ChangeTest = () => false): ComparedCpu[] {
  return routes
    .filter((route) => countRequests(route) >= MIN_REQUESTS)
    .flatMap((route) => listMeasured(route.head.requests).flatMap((service) => compareService(route, service, isChanged)))
    .sort(({ record: a }, { record: b }) => b.head - b.base - (a.head - a.base));
}

function compareTimes(route: CountedRoute, service: string): RouteCpu | undefined {
  const [before, after] = [listOwnCpuMs(route.base.requests, service), listOwnCpuMs(route.head.requests, service)];
  const [base, head] = [quantileOf(before, 0.5), quantileOf(after, 0.5)];
  if (Math.min(before.length, after.length) < MIN_REQUESTS || Math.max(base, head) < MIN_MS) return undefined;
  const hasGrown = head >= Math.max(MIN_FACTOR * base, base + MIN_MS) && quantileOf(after, 0.25) > quantileOf(before, 0.75);
  return { load: route.load, route: makeId(route.name), service, base, head, ...(hasGrown && { grew: true }) };
}

function compareService(route: ProfiledRoute, service: string, isChanged: ChangeTest): ComparedCpu[] {
  // A profiler's own work scatters the times, and can hide a gain that was clear without it.
  const records = [route, route.unprofiled].map((each) => each && compareTimes(each, service));
  const record = records.find((each) => each?.grew) ?? records[0];
  if (record === undefined) return [];
  const { base, head, grew: hasGrown = false } = record;
  const [inBase, inHead] = [route.base, route.head].map((side) => listSamplesPerRequest(side, service));
  if (!hasGrown || inBase === undefined || inHead === undefined || inHead.length === 0) return [{ route, record, causes: [] }];
  const sampleMs = route.head.requests.at(-1)?.profiles?.get(service)?.cpuSampleMs ?? SAMPLE_MS;
  const minMs = Math.max(MIN_SHARE_OF_GAIN * (head - base), (MIN_SAMPLES * sampleMs) / countRequests(route));
  const findGains = (one: readonly WeightedStack[], other: readonly WeightedStack[]): GateCause[] =>
    selectLargest(compareFunctions(one, other, service, minMs));
  const innermost = findGains(inBase, inHead);
  const callers = innermost.some(({ code }) => code?.inRepository === true && isChanged(code.file ?? ''))
    ? []
    : findGains(cutAtChangedCode(inBase, isChanged), cutAtChangedCode(inHead, isChanged)).slice(0, 1);
  return [{ route, record: { ...record, profile: compareTrees(inBase, inHead) }, causes: [...callers, ...innermost] }];
}

/** Returns undefined if the side has no profile, so that no function looks new. */
function listSamplesPerRequest({ requests }: RouteSide, service: string): WeightedStack[] | undefined {
  if (!requests.some(({ profiles }) => profiles?.has(service))) return undefined;
  return listSamples(requests, service).map(({ stack, ms }) => ({ stack, ms: ms / requests.length }));
}

/** Lines move between commits, so a function is known by its name and its file. */
function nameFunction({ name, file = '' }: ProfiledFunction): string {
  return `${name} ${file}`.trim();
}

function compareFunctions(
  base: readonly WeightedStack[],
  head: readonly WeightedStack[],
  service: string,
  minMs: number,
): GateCause[] {
  const list = (samples: readonly WeightedStack[]) =>
    chargeFunctions(samples).map(({ place, ms }) => ({ key: nameFunction(place), time: ms, place }));
  return findGrownFunctions(list(base), list(head), { factor: MIN_FACTOR, time: minMs }).map(({ entry, ...times }) => ({
    kind: 'function',
    name: entry.key,
    service,
    unit: 'ms',
    ...times,
    code: entry.place,
  }));
}

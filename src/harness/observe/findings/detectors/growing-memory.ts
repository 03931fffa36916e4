// Detects a service whose memory grows throughout a steady load. The heap is the better signal, if the service reports it: resident
// memory also has the room that the runtime keeps for garbage, which grows with the heap and is given back now and then.

import { largestOf, lengthOf, quantileOf, type Interval } from '../../../../runtime/intervals.ts';
import { formatBytes } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { MemberResources } from '../../../result/parts/members.ts';
import type { ScenarioResult, Second } from '../../../result/schema.ts';
import { type Detection, type Detector, type Evidence, languageOf } from '../detector.ts';
import { named, time } from '../format.ts';
import { isStore } from '../service-names.ts';
import { divideReadings, findSteadyGrowth, measurePeakGrowth, type SteadyGrowth } from '../steady-growth.ts';
import { type UsageReading, readingsOf } from '../usage.ts';

const MIB = 2 ** 20;
const HOUR_MS = 3_600_000;
/**
 * Minimum memory growth that is reported in a short run. A runtime that has just started grows by tens of megabytes while it
 * compiles code and sizes its heap.
 */
const SHORT = { minBytes: 80 * MIB, minShare: 0.5 };
const LONG = { minBytes: 20 * MIB, minShare: 0.2 };
/** Chosen: by this time, a runtime has finished that growth. */
const LONG_MS = 120_000;
/** A runtime that handles this much data in each request enlarges its heap for a long time, without any leak. */
const LARGE_BYTES = MIB / 8;
/** Runtimes that fill a large heap before they first collect it. The others collect theirs before it has doubled. */
const LAZY_COLLECTORS = ['java', 'dotnet'];

interface Leak extends SteadyGrowth {
  readonly member: MemberResources;
  /** 'outside the heap' and 'unknown' are seen in resident memory. */
  readonly place: 'heap' | 'outside the heap' | 'unknown';
  readonly residentBytes: number | undefined;
}

export const growingMemory: Detector = {
  kind: 'growing-memory',
  title: 'Growing memory',
  remedy: 'Confirm it with a longer `--duration`, and look for a leak or an unlimited cache.',
  detect(evidence) {
    const { result, activity, sample } = evidence;
    if (sample.group !== 'tail') return [];
    // Leave out databases, which are meant to grow with their data. A service has spans, or at least serves HTTP or gRPC.
    const hasCheckedWorkload = result.checks.some(({ hook }) => hook === undefined);
    const isService = ({ service }: MemberResources): boolean =>
      activity.services.length > 0
        ? activity.services.includes(service)
        : result.network !== undefined && !hasCheckedWorkload && !isStore(service, result);
    const seconds = result.timeline.filter(({ phase, started, ok }) => phase === sample.phase && started + ok > 0);
    if (isRising(seconds)) return [];
    const during = { fromMs: seconds[0]?.atMs ?? 0, toMs: (seconds.at(-1)?.atMs ?? 0) + 1_000 };
    const leaks = (result.memberResources ?? [])
      .filter(isService)
      .flatMap((member) => findLeak(member, during, evidence) ?? [])
      // Requests that pile up need more memory too.
      .filter(({ amount }) => amount >= measureBacklogGrowth(seconds) * MIB);
    const requestsPerMs = countRequests(result, during) / lengthOf(during);
    return leaks.map((leak) => describeLeak(leak, leaks, requestsPerMs));
  },
};

function findLeak(member: MemberResources, during: Interval, { result, sample, resources }: Evidence): Leak | undefined {
  // A profiler keeps its samples in the service's memory.
  if (member.profiled === true) return undefined;
  const isShort = lengthOf(during) < LONG_MS;
  if (isShort && bytesPerRequest(member.service, result) >= LARGE_BYTES) return undefined;
  const { minBytes, minShare } = isShort ? SHORT : LONG;
  const isLarge = (bytes: number, { first }: SteadyGrowth): boolean => bytes >= Math.max(minBytes, minShare * first.value);
  // The result of a long run has only the peaks, which do not show what a collection has left.
  const everySecond = resources?.find((each) => each.member === member.member) ?? member;
  const heap = within(everySecond, 'heapBytes', during);
  const resident = within(everySecond, 'memoryBytes', during);
  const common = { member, residentBytes: resident.at(-1)?.value };
  const isLazy = LAZY_COLLECTORS.includes(member.language ?? languageOf(member.service, sample) ?? '');

  const ofHeap = findSteadyGrowth(heap, false);
  if (ofHeap !== undefined && isLarge(ofHeap.amount, ofHeap)) {
    const hasDoubled = ofHeap.amount >= ofHeap.first.value;
    if (isCollectedThroughout(heap) || (hasDoubled && !isLazy)) return { ...common, ...ofHeap, place: 'heap' };
  }
  // Such a runtime touches ever more of the heap that it has reserved.
  if (isLazy) return undefined;
  const ofResident = findSteadyGrowth(resident, true);
  if (ofResident === undefined || !isLarge(ofResident.amount - Math.max(0, measurePeakGrowth(heap)), ofResident))
    return undefined;
  return { ...common, ...ofResident, place: heap.length > 0 ? 'outside the heap' : 'unknown' };
}

/** Whether the heap fell in each part of the time, so that no floor is only garbage that has piled up. */
function isCollectedThroughout(heap: readonly UsageReading[]): boolean {
  return divideReadings(heap).every((part) => part.some(({ value }, at) => value < (part[at - 1]?.value ?? 0)));
}

const PLACES: Readonly<Record<Leak['place'], string>> = {
  heap: "These are the heap's lowest readings, which leave out most garbage.",
  'outside the heap': 'Its heap does not explain that: look at buffers and native code.',
  unknown: 'The service reports no heap, so this may also be room that its runtime keeps for garbage.',
};

/** @param all the leaks of all members. The replicas of a service share the requests. */
function describeLeak(leak: Leak, all: readonly Leak[], requestsPerMs: number): Detection {
  const { member, place, first, last, perMs, residentBytes = last.value } = leak;
  const replicas = all.filter((each) => each.member.service === member.service);
  const perRequest = formatBytes(sum(replicas, (each) => each.perMs) / requestsPerMs);
  const perHour = `${formatBytes(perMs * HOUR_MS)} an hour`;
  const ofReplicas = replicas.length > 1 ? ` in ${replicas.length} replicas together` : '';
  const limit = member.limits?.memoryBytes;
  return {
    service: member.service,
    figure: perHour,
    sentence: `The memory of ${named(member.member)} keeps growing, by ${perHour}, or ${perRequest} for each request${ofReplicas}`,
    evidence: [
      `Under a steady load, its ${place === 'heap' ? 'heap' : 'resident memory'} went from ${formatBytes(first.value)} to ${formatBytes(last.value)} in ${time(last.toMs - first.toMs)}, and was still rising.`,
      PLACES[place],
      limit === undefined
        ? 'Run for longer to see whether this is a leak, or a cache that is still filling.'
        : `At this rate it reaches its limit of ${formatBytes(limit)} in ${time(Math.max(0, limit - residentBytes) / perMs)}.`,
    ],
    steps: [],
    link: { to: 'chart', chart: place === 'heap' ? 'heap' : 'memory', member: member.member },
  };
}

function isRising(seconds: readonly Second[]): boolean {
  const rates = seconds.map(({ started }) => started).filter((count) => count > 0);
  const third = Math.ceil(rates.length / 3);
  return quantileOf(rates.slice(-third), 0.5) > 1.5 * quantileOf(rates.slice(0, third), 0.5);
}

/** Returns how many more operations were in flight in the second half of the time than after its first second. */
function measureBacklogGrowth(seconds: readonly Second[]): number {
  let waiting = 0;
  const backlog = seconds.map(({ started, ok, fail, info }) => (waiting += started - ok - fail - info));
  return largestOf(backlog.slice(backlog.length / 2)) - (backlog[0] ?? 0);
}

function countRequests({ timeline, requestTimeline = timeline }: ScenarioResult, { fromMs, toMs }: Interval): number {
  return sum(requestTimeline, ({ atMs, ok, fail, info }) => (atMs >= fromMs && atMs < toMs ? ok + fail + info : 0));
}

/** Returns the bytes that the service gets from its dependencies, and that the load gets, for each request. */
function bytesPerRequest(service: string, { calls, network = [], requests, totals }: ScenarioResult): number {
  const fetched = sum(calls?.byName ?? [], ({ from, responseBytes }) => (from === service ? responseBytes : 0));
  return (fetched + sum(network, ({ bytesReceived }) => bytesReceived)) / (requests[0]?.count ?? totals.started);
}

function within(member: MemberResources, figure: 'memoryBytes' | 'heapBytes', during: Interval): UsageReading[] {
  return readingsOf(member, figure, [during]).filter(({ toMs }) => toMs <= during.toMs + 100);
}

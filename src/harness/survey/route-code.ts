// Sums up how long each service computes for the single requests of a route, and in which functions.

import { lengthOf, quantileOf } from '../../runtime/intervals.ts';
import { sum } from '../../runtime/sum.ts';
import { isOfSuite, type SentRequest } from '../observe/calls/call.ts';
import { listOwnFunctions } from '../observe/profiles/own-functions.ts';
import type { CpuSample } from '../observe/profiles/samples.ts';
import { MAX_ROUTE_FUNCTIONS, MIN_ROUTE_FUNCTION_SHARE, type RouteComputing } from '../result/parts/survey.ts';

/** With less time than this in all requests together, there are too few samples to name a function. */
const MIN_SAMPLED_MS = 20;
/** If the route causes less than this share of a service's CPU time, the samples may be those of background work. */
const MIN_OWN_SHARE = 0.7;

/** Returns the services that have a CPU time or a profile. */
export function listMeasured(requests: readonly SentRequest[]): string[] {
  return [...new Set(requests.flatMap(({ cpuMs, profiles }) => [...(cpuMs?.keys() ?? []), ...(profiles?.keys() ?? [])]))];
}

/** Returns the CPU time of a service for each request, without what the service uses in as long a time between requests. */
export function listOwnCpuMs(requests: readonly SentRequest[], service: string): number[] {
  // Outside Linux, only the samples tell the time.
  if (!requests.some(({ cpuMs }) => cpuMs?.has(service)))
    return requests
      .filter(({ profiles }) => profiles?.has(service))
      .map((each) => sum(listSamples([each], service), ({ ms }) => ms));
  const idleCores = quantileOf(
    requests.flatMap((request) => request.idleCores?.get(service) ?? []),
    0.25,
  );
  return requests.flatMap((request) => {
    const ms = request.cpuMs?.get(service);
    return ms === undefined ? [] : Math.max(0, ms - idleCores * lengthOf(request));
  });
}

/** Returns a service's samples. A runtime may also sample a thread that waits for a core, so they are scaled down to the CPU time. */
export function listSamples(requests: readonly SentRequest[], service: string): CpuSample[] {
  return requests.flatMap(({ profiles, cpuMs }) => {
    const { samples = [], cpuSampleMs } = profiles?.get(service) ?? {};
    if (cpuSampleMs !== undefined) return samples;
    const scale = Math.min(1, (cpuMs?.get(service) ?? Infinity) / sum(samples, ({ ms }) => ms));
    return samples.map((sample) => ({ ...sample, ms: scale * sample.ms }));
  });
}

/** Returns nothing for a service that hardly computes. */
export function summariseComputing(requests: readonly SentRequest[], service: string): RouteComputing[] {
  const times = listOwnCpuMs(requests, service);
  // Only some requests of a test suite have both a CPU time and samples.
  const hasBoth = ({ cpuMs, profiles }: SentRequest): boolean => cpuMs !== undefined && profiles?.has(service) === true;
  const sampled = isOfSuite(requests) ? requests.filter(hasBoth) : requests;
  const samples = listSamples(sampled, service);
  if (sum(times) < MIN_SAMPLED_MS) return [];
  const allMs = sum(requests, ({ cpuMs }) => cpuMs?.get(service) ?? 0);
  // Shares are of all CPU time, because a profiler misses some threads, such as those of Node's thread pool.
  const functions = sum(times) < MIN_OWN_SHARE * allMs ? [] : listOwnFunctions(samples, sum(listOwnCpuMs(sampled, service)));
  const isProfiled = requests.some(({ profiles }) => profiles?.has(service));
  return [
    {
      service,
      cpuMs: quantileOf(times, 0.5),
      minCpuMs: quantileOf(times, 0),
      ...(isProfiled && {
        functions: functions.filter(({ share }) => share >= MIN_ROUTE_FUNCTION_SHARE).slice(0, MAX_ROUTE_FUNCTIONS),
      }),
    },
  ];
}

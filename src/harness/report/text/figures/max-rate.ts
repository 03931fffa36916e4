// Words the answer of --find-max-rate, and the verdict of each try.

import { formatLatency, formatRate } from '../../../../runtime/numbers.ts';
import type { LimitingResource, MaxRate, RateBreach, RateTry } from '../../../result/parts/max-rate.ts';

const RESOURCE_WORDS: Readonly<Record<LimitingResource['kind'], string>> = {
  cpu: 'the CPU',
  memory: 'the memory',
  pool: 'a connection pool',
  workers: 'the number of workers',
  lock: 'a lock',
  database: 'a query',
  downstream: 'a call',
  generator: 'the load generator',
  'busy-machine': 'a busy machine',
  unknown: 'not known',
};

const BREACH_WORDS: Readonly<Record<Exclude<RateBreach['kind'], 'threshold'>, string>> = {
  'fell-behind': 'the system fell behind',
  failures: 'too many operations failed',
  dropped: 'arrivals were dropped',
  crash: 'a service ended',
  violation: 'results were wrong',
};

const EARLY_END_WORDS: Readonly<Partial<Record<MaxRate['outcome'], string>>> = {
  'not-recovered': 'the system did not recover',
  unsettled: 'the tries did not agree',
  stopped: 'the search ended early',
};

/** Returns one line with the rate, what ended it, and the limit, such as '390/s; at 422/s the system fell behind; limit: a lock'. */
export function describeMaxRate({ outcome, rate, failedRate, isAtLeast, endedBy, resource }: MaxRate): string {
  const parts: string[] = [];
  if (rate !== undefined) parts.push(`${isAtLeast ? 'at least ' : ''}${formatRate(rate)}/s`);
  else parts.push(outcome === 'none-held' ? 'none' : 'unknown');
  if (failedRate !== undefined && endedBy !== undefined) parts.push(`at ${formatRate(failedRate)}/s ${describeBreach(endedBy)}`);
  parts.push(EARLY_END_WORDS[outcome] ?? `limit: ${describeResource(resource)}`);
  return parts.join('; ');
}

/** Returns a line for the progress, such as '900/s did not hold: the system fell behind (400/s achieved, p95 3.2 s)'. */
export function describeTry({ rate, achieved, p50, p95, breach }: RateTry): string {
  const verdict = breach === undefined ? 'held' : `did not hold: ${describeBreach(breach)}`;
  const figures = [`${formatRate(achieved)}/s achieved`];
  if (p95 !== undefined) figures.push(`p95 ${formatLatency(p95)}`);
  else if (p50 !== undefined) figures.push(`p50 ${formatLatency(p50)}`);
  return `${formatRate(rate)}/s ${verdict} (${figures.join(', ')})`;
}

export function describeBreach(breach: RateBreach): string {
  return breach.kind === 'threshold' ? `${breach.metric} ${breach.threshold} broke` : BREACH_WORDS[breach.kind];
}

export function describeResource({ kind, service, evidence }: LimitingResource): string {
  if ((kind === 'generator' || kind === 'busy-machine') && evidence !== undefined) return evidence;
  if (kind === 'unknown' && evidence !== undefined) return `${RESOURCE_WORDS.unknown}, but ${evidence}`;
  return service === undefined ? RESOURCE_WORDS[kind] : `${RESOURCE_WORDS[kind]} of ${service}`;
}

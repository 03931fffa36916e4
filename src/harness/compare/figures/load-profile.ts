// Reads the CPU profiles of a load as those of one request, so that runs of any length and with any number of replicas compare.

import { basename } from 'node:path';
import { sum } from '../../../runtime/sum.ts';
import { listHottest } from '../../result/code-places.ts';
import type { CodePlace, MemberProfile, ProfiledFunction } from '../../result/parts/members.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { FunctionTime } from './grown-functions.ts';

export type ProfiledResult = Pick<ScenarioResult, 'profiles' | 'requests' | 'statistics'>;

export interface TimedCode {
  readonly code: CodePlace;
  /** Milliseconds for one request. */
  readonly time: number;
}

/** Returns the profiles of a service's members. */
export function listProfiles({ profiles = [] }: ProfiledResult, service: string): MemberProfile[] {
  return profiles.filter((profile) => profile.service === service);
}

/** Returns the requests after the warm-up, as a profile covers them, or the operations of a load without requests. At least 1. */
export function countProfiled({ requests: [all], statistics }: ProfiledResult): number {
  if (all !== undefined) return Math.max(1, all.count - all.inWarmUp);
  const measured = statistics.filter(({ phase }) => phase !== 'warmup');
  return Math.max(
    1,
    sum(measured, ({ count }) => count),
  );
}

/** Lists the hottest functions of a service. A function that several members run has one entry. */
export function listFunctionTimes(result: ProfiledResult, service: string): TimedCode[] {
  const requests = countProfiled(result);
  const all = listProfiles(result, service).flatMap((profile) =>
    listHottest(profile).map(({ share, ...code }) => ({ code, time: (share * profile.busyMs) / requests })),
  );
  const places = Map.groupBy(all, ({ code }) => JSON.stringify([code.name, code.file, code.line]));
  return [...places.values()].map((same) => ({ code: (same[0] as TimedCode).code, time: sum(same, ({ time }) => time) }));
}

/**
 * Returns a function that gives a function the same key in both results. Lines move between commits, so the key has none. A path
 * that only one result has may be that of another checkout, so only its file name counts.
 */
export function makeFunctionKeys(
  base: readonly ProfiledFunction[],
  head: readonly ProfiledFunction[],
): (place: ProfiledFunction) => string {
  const listPaths = (places: readonly ProfiledFunction[]): Set<string> => new Set(places.map(({ file = '' }) => file));
  const shared = listPaths(base).intersection(listPaths(head));
  return ({ name, file = '' }) => `${name}\n${shared.has(file) ? file : basename(file)}`;
}

export type KeyedCode = TimedCode & FunctionTime;

export function withFunctionKeys(base: readonly TimedCode[], head: readonly TimedCode[]): [KeyedCode[], KeyedCode[]] {
  const keyOf = makeFunctionKeys(
    base.map(({ code }) => code),
    head.map(({ code }) => code),
  );
  const addKey = (each: TimedCode): KeyedCode => ({ ...each, key: keyOf(each.code) });
  return [base.map(addKey), head.map(addKey)];
}

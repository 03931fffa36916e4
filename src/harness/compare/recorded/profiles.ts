// Compares the CPU profiles of two results, service by service: those of the load, and those of the survey's single requests.

import { sum } from '../../../runtime/sum.ts';
import { routeKey } from '../../observe/calls/call.ts';
import { MIN_REQUESTS } from '../../observe/calls/own-share.ts';
import { MAX_LISTED } from '../../observe/profiles/own-functions.ts';
import type { ProfileComparison } from '../../result/documents/profile-comparison.ts';
import type { MemberProfile } from '../../result/parts/members.ts';
import { MAX_ROUTE_FUNCTIONS, MIN_ROUTE_FUNCTION_SHARE, type SurveyedRoute } from '../../result/parts/survey.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { countProfiled, listFunctionTimes, listProfiles } from '../figures/load-profile.ts';
import { describeDifferences } from './describe-differences.ts';
import { findGrownShares, type ProfileSummary } from './grown-shares.ts';

/** Two set-ups have another mix of requests if more than this share of the requests went elsewhere. The value is chosen. */
const MAX_MOVED_SHARE = 0.1;
/** A load may be that of Go or the JVM, whose profilers take the fewest samples. */
const LOAD_SAMPLE_MS = 10;
/** The interval of the profiling agents. */
const SURVEY_SAMPLE_MS = 2;
/** A few requests have few samples, so the CPU clock must confirm a gain. It resolves no smaller one. */
const MIN_ROUTE_GAIN = { factor: 1.25, ms: 2 };

/** @param clearly the factor that a time must exceed to have changed; see `judge` */
export function compareProfiles(base: ScenarioResult, head: ScenarioResult, clearly: number): ProfileComparison[] {
  return [...compareLoads(base, head), ...compareSingleRequests(base, head, clearly)];
}

function compareLoads(base: ScenarioResult, head: ScenarioResult): ProfileComparison[] {
  const listServices = ({ profiles = [] }: ScenarioResult): string[] => profiles.map(({ service }) => service);
  return pairServices(listServices(base), listServices(head)).map(({ service, notCompared }): ProfileComparison => {
    const label = { scenario: head.name, service, source: 'load' } as const;
    if (notCompared !== undefined) return { ...label, notCompared, grown: [] };
    if (hasOtherMix(base, head)) return { ...label, notCompared: 'other requests', grown: [] };
    const [before, after] = withSameAttribution(base, head);
    return { ...label, grown: findGrownShares(summariseLoad(before, service), summariseLoad(after, service)) };
  });
}

function pairServices(base: readonly string[], head: readonly string[]): Pick<ProfileComparison, 'service' | 'notCompared'>[] {
  return [...new Set([...head, ...base])].map((service) => {
    if (!base.includes(service)) return { service, notCompared: 'only in head' };
    if (!head.includes(service)) return { service, notCompared: 'only in base' };
    return { service };
  });
}

/** Another mix moves the shares of the same code. With the same set-up, only the code can have changed the mix. */
function hasOtherMix(base: ScenarioResult, head: ScenarioResult): boolean {
  if (describeDifferences(base, head) === undefined) return false;
  const before = listRequestShares(base);
  const after = listRequestShares(head);
  return sum([...after], ([key, share]) => Math.max(0, share - (before.get(key) ?? 0))) > MAX_MOVED_SHARE;
}

function listRequestShares({ requests }: ScenarioResult): Map<string, number> {
  const named = requests.filter(({ load, name, count }) => load !== undefined && name !== undefined && count > 0);
  const total = sum(named, ({ count }) => count);
  return new Map(named.map(({ load, name, count }) => [JSON.stringify([load, name]), count / total]));
}

/** Early releases stored only the innermost functions. Beside them, an application's function that calls a library would look new. */
function withSameAttribution(base: ScenarioResult, head: ScenarioResult): [ScenarioResult, ScenarioResult] {
  if ([base, head].every(({ profiles = [] }) => profiles.every(({ ownFunctions }) => ownFunctions !== undefined)))
    return [base, head];
  const toInnermost = (result: ScenarioResult): ScenarioResult => ({
    ...result,
    profiles: result.profiles?.map((profile) => ({ ...profile, ownFunctions: undefined })),
  });
  return [toInnermost(base), toInnermost(head)];
}

function summariseLoad(result: ScenarioResult, service: string): ProfileSummary {
  const profiles = listProfiles(result, service);
  const requests = countProfiled(result);
  const allMs = sum(profiles, ({ busyMs }) => busyMs);
  return {
    samples: Math.max(1, allMs / LOAD_SAMPLE_MS),
    cpuMs: allMs / requests,
    functions: listFunctionTimes(result, service),
    maxUnlistedMs: sum(profiles, (profile) => findMaxUnlistedShare(profile) * profile.busyMs) / requests,
  };
}

function findMaxUnlistedShare({ ownFunctions, hottest }: MemberProfile): number {
  const shares = ownFunctions?.map(({ share }) => share) ?? hottest.map(({ selfShare }) => selfShare);
  return shares.length < MAX_LISTED ? 0 : Math.min(...shares);
}

function compareSingleRequests(base: ScenarioResult, head: ScenarioResult, clearly: number): ProfileComparison[] {
  if (base.survey === undefined || head.survey === undefined) return [];
  const ofBase = new Map(base.survey.routes.map((route) => [routeKey(route), route]));
  const { routes } = head.survey;
  return pairServices(base.survey.profiled ?? [], head.survey.profiled ?? []).flatMap(({ service, notCompared }) => {
    const label = { scenario: head.name, service, source: 'survey' } as const;
    if (notCompared !== undefined) return { ...label, notCompared, grown: [] };
    return routes.flatMap((route): ProfileComparison[] => {
      const before = summariseRoute(ofBase.get(routeKey(route)), service);
      const after = summariseRoute(route, service);
      if (before === undefined || after === undefined) return [];
      if (after.cpuMs < Math.max(MIN_ROUTE_GAIN.factor * before.cpuMs, before.cpuMs + MIN_ROUTE_GAIN.ms)) return [];
      const grown = findGrownShares(before, after, clearly);
      return grown.length === 0 ? [] : [{ ...label, route: route.name, grown }];
    });
  });
}

/** Returns undefined for a route whose requests may have been cold, or may have skipped their work for want of an outside server. */
function summariseRoute(route: SurveyedRoute | undefined, service: string): ProfileSummary | undefined {
  if (route?.figures === undefined || route.outside !== undefined || route.sent < MIN_REQUESTS) return undefined;
  const computing = route.figures.computing?.find((each) => each.service === service);
  const cpuMs = computing?.cpuMs ?? route.figures.cpuMs?.[service];
  if (cpuMs === undefined) return undefined;
  const listed = computing?.functions ?? [];
  return {
    samples: Math.max(1, (route.sent * cpuMs) / SURVEY_SAMPLE_MS),
    cpuMs,
    functions: listed.map(({ share, ...code }) => ({ code, time: share * cpuMs })),
    maxUnlistedMs: cpuMs * findMaxUnlistedRouteShare(listed.map(({ share }) => share)),
  };
}

function findMaxUnlistedRouteShare(shares: readonly number[]): number {
  // A route that hardly computes has no list, so any function may have all of its time.
  if (shares.length === 0) return 1;
  return shares.length < MAX_ROUTE_FUNCTIONS ? MIN_ROUTE_FUNCTION_SHARE : Math.min(...shares);
}

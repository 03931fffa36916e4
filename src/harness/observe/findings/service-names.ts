// Matches members to the service names in spans. The run tells each member its service name, but the member's code may set
// another name.

import type { ScenarioResult } from '../../result/schema.ts';

/** Whether a service is a database or a cache. Its name counts only if no link has read a call to it or from it. */
export function isStore(service: string, { calls }: Pick<ScenarioResult, 'calls'> = {}): boolean {
  const own = calls?.byName.filter(({ from, to }) => from === service || to === service) ?? [];
  if (own.length > 0) return own.some(({ to, kind }) => to === service && kind === 'statement');
  return /postgres|mysql|maria|redis|valkey|mongo|memcache|\b(db|pg|database|cache)\b/.test(service);
}

/** Matches the names of brokers, proxies and similar programs, which send no spans for HTTP routes. */
const MIDDLEMEN = /kafka|nats|rabbit|etcd|nginx|proxy/;

/** Returns a function that gives a member's service the name that it has in `traced`, where the match is clear. */
export function namesInSpans(
  traced: readonly string[],
  { memberResources = [], calls }: ScenarioResult,
): (service: string) => string {
  const services = new Set(memberResources.map(({ service }) => service));
  const strangers = traced.filter((name) => !services.has(name));
  const silent = [...services].filter((name) => !traced.includes(name) && !isStore(name, { calls }) && !MIDDLEMEN.test(name));
  return (service) => {
    if (!silent.includes(service)) return service;
    const isOnlyPair = silent.length === 1 && strangers.length === 1;
    const [match, ...others] = strangers.filter((name) => isOnlyPair || name.split(/[^a-z0-9]+/i).includes(service));
    return match !== undefined && others.length === 0 ? match : service;
  };
}

/** Renames the services in the members' resource figures and profiles. */
export function withNames(rename: (service: string) => string, result: ScenarioResult): ScenarioResult {
  const { memberResources = [], profiles = [] } = result;
  return {
    ...result,
    memberResources: memberResources.map((each) => ({ ...each, service: rename(each.service) })),
    profiles: profiles.map((each) => ({ ...each, service: rename(each.service) })),
  };
}

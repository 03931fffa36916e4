// Matches members to the service names in spans. The run tells each member its service name, but the member's code may set
// another name.

import type { ScenarioResult } from '../../result/schema.ts';

/** Whether a service has a name that databases and caches usually have. */
export function isStore(service: string): boolean {
  return /postgres|mysql|maria|redis|valkey|mongo|memcache|\b(db|pg|database|cache)\b/.test(service);
}

/** Matches the names of brokers, proxies and similar programs, which send no spans for HTTP routes. */
const MIDDLEMEN = /kafka|nats|rabbit|etcd|nginx|proxy/;

/** Returns a function that gives a member's service the name that it has in `traced`, where the match is clear. */
export function namesInSpans(traced: readonly string[], { memberResources = [] }: ScenarioResult): (service: string) => string {
  const services = new Set(memberResources.map(({ service }) => service));
  const strangers = traced.filter((name) => !services.has(name));
  const silent = [...services].filter((name) => !traced.includes(name) && !isStore(name) && !MIDDLEMEN.test(name));
  return (service) => {
    if (!silent.includes(service)) return service;
    const isOnlyPair = silent.length === 1 && strangers.length === 1;
    const [match, ...others] = strangers.filter((name) => isOnlyPair || name.split(/[^a-z0-9]+/i).includes(service));
    return match !== undefined && others.length === 0 ? match : service;
  };
}

/** Renames the services in the members' resource figures and profiles. */
export function withNames(rename: (service: string) => string, result: ScenarioResult): ScenarioResult {
  const { memberResources = [], profiles = [], otherProfiles = [] } = result;
  return {
    ...result,
    memberResources: memberResources.map((each) => ({ ...each, service: rename(each.service) })),
    profiles: profiles.map((each) => ({ ...each, service: rename(each.service) })),
    otherProfiles: otherProfiles.map((each) => ({ ...each, service: rename(each.service) })),
  };
}

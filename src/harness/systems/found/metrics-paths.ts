// The option `metrics` of systems whose members the run does not configure.

import { z } from 'zod';
import type { AskedFor, Launched } from '../system-kind.ts';
import type { FoundPlace } from './found-place.ts';

/** A path such as '/metrics' of the servers that requests go to, or a path for each service. */
export type MetricsPaths = string | Readonly<Record<string, string>>;

const METRICS = "must be a path such as '/metrics', or one for each service, such as { api: '/metrics' }";
const metricsPath = () => z.string(METRICS).startsWith('/', METRICS);
export const metricsPaths = () => z.union([metricsPath(), z.record(z.string(), metricsPath())], METRICS).optional();

/** Names in `metrics` that are not among `services`. */
export function strangersIn(metrics: MetricsPaths | undefined, services: object): string[] {
  return typeof metrics === 'object' ? Object.keys(metrics).filter((name) => !Object.hasOwn(services, name)) : [];
}

interface Scraped {
  readonly members: readonly FoundPlace[];
  readonly httpEndpoints: readonly string[];
  readonly metrics?: MetricsPaths | undefined;
}

/** Empty unless the scenario asks, because a scrape is a request that nobody scheduled. */
export function metricsAt({ members, httpEndpoints, metrics }: Scraped, askedFor: AskedFor | undefined): Launched['metrics'] {
  if (typeof metrics === 'object')
    return members.flatMap(({ name, service, address }) =>
      Object.hasOwn(metrics, service) ? [{ job: service, instance: name, endpoint: address, path: metrics[service] }] : [],
    );
  if (metrics === undefined && askedFor?.metrics !== true) return [];
  return httpEndpoints.map((endpoint) => {
    const member = members.find(({ address }) => address === endpoint);
    // Without the option, thresholds name a member by its address.
    const instance = metrics === undefined ? endpoint : (member?.name ?? endpoint);
    return { job: member?.service ?? 'external', instance, endpoint, path: metrics };
  });
}

// The option `metrics` of systems whose members the run does not configure.

import { z } from 'zod';
import type { AskedFor, Launched } from '../system-kind.ts';
import type { FoundPlace } from './found-place.ts';

/**
 * A path such as '/metrics' on the servers that get the requests, a path for each service, or a list of full URLs. Each URL
 * counts as a member, named by its host and port.
 */
export type MetricsPaths = string | Readonly<Record<string, string>> | readonly string[];

const METRICS = "must be a path such as '/metrics', or one for each service, such as { api: '/metrics' }, or a list of URLs";
const metricsPath = () => z.string(METRICS).startsWith('/', METRICS);
const metricsUrls = () => z.array(z.string(METRICS).refine(isMetricsUrl, METRICS));
export const metricsPaths = () =>
  z.union([metricsPath(), metricsUrls(), z.record(z.string(), metricsPath())], METRICS).optional();

export function isMetricsUrl(text: string): boolean {
  return /^https?:$/.test(URL.parse(text)?.protocol ?? '');
}

const isList = (metrics: MetricsPaths | undefined): metrics is readonly string[] => Array.isArray(metrics);

/** Names in `metrics` that are not among `services`. */
export function strangersIn(metrics: MetricsPaths | undefined, services: object): string[] {
  return typeof metrics === 'object' && !isList(metrics)
    ? Object.keys(metrics).filter((name) => !Object.hasOwn(services, name))
    : [];
}

interface Scraped {
  readonly members: readonly FoundPlace[];
  readonly httpEndpoints: readonly string[];
  readonly metrics?: MetricsPaths | undefined;
  readonly metricsPort?: Readonly<Record<string, number>> | undefined;
}

/** Returns the endpoints to scrape. Empty unless the scenario asks for metrics, because a scrape is an unscheduled request. */
export function metricsAt(system: Scraped, askedFor: AskedFor | undefined): Launched['metrics'] {
  const { members, metrics, metricsPort = {} } = system;
  const ports = new Map(Object.entries(metricsPort));
  const apart = members.flatMap(({ name, service, address }) => {
    const port = ports.get(name) ?? ports.get(service);
    if (port === undefined) return [];
    const path = isList(metrics) ? undefined : typeof metrics === 'object' ? metrics[service] : metrics;
    return [{ job: service, instance: name, endpoint: address.replace(/\d+$/, String(port)), path }];
  });
  if (apart.length > 0 && metrics === undefined) return apart;
  const others = listAtOwnPorts(system, askedFor).filter(({ instance }) => !apart.some((each) => each.instance === instance));
  return [...apart, ...others];
}

function listAtOwnPorts({ members, httpEndpoints, metrics }: Scraped, askedFor: AskedFor | undefined): Launched['metrics'] {
  if (isList(metrics)) {
    const urls = [...new Set(metrics)].map((text) => new URL(text));
    return urls.map(({ host, pathname, href }, at) => {
      const member = members.find(({ address }) => address === host);
      const isFirst = urls.findIndex((url) => url.host === host) === at;
      const instance = isFirst ? (member?.name ?? host) : host + pathname;
      return { job: member?.service ?? 'external', instance, endpoint: host, path: href };
    });
  }
  if (typeof metrics === 'object')
    return members.flatMap(({ name, service, address }) =>
      Object.hasOwn(metrics, service) ? [{ job: service, instance: name, endpoint: address, path: metrics[service] }] : [],
    );
  if (metrics === undefined && askedFor?.metrics !== true) return [];
  return httpEndpoints.map((endpoint) => {
    const member = members.find(({ address }) => address === endpoint);
    // Without the option `metrics`, thresholds refer to a member by its address, so use the address as the member's name.
    const instance = metrics === undefined ? endpoint : (member?.name ?? endpoint);
    return { job: member?.service ?? 'external', instance, endpoint, path: metrics };
  });
}

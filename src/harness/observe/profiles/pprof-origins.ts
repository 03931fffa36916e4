// Finds the addresses at which a member may serve pprof.

import { metricsUrl } from '../metrics/read-metrics.ts';
import type { MetricsEndpoint } from '../metrics/run-metrics.ts';
import { membersOfFamily } from '../../systems/members/process-family.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import { isGoProgram } from './go-program.ts';

/** Matches the names of ports that are meant for pprof. */
const PPROF_PORT = /pprof|debug/i;

/**
 * Returns the addresses to try, by member. Only Go programs have any.
 * @param metrics the endpoints, with their first scrapes
 */
export function pprofOrigins(system: RunningSystem, metrics: readonly MetricsEndpoint[]): Map<string, string[]> {
  const ids = new Set([...system.members.map(({ id }) => id), ...metrics.map(({ instance }) => instance)]);
  return new Map(
    [...ids].flatMap((id) => {
      const { directHttpEndpoint = '', furtherEndpoints = {} } = system.members.find((member) => member.id === id) ?? {};
      const family = system.seen?.find((member) => member.id === id)?.family;
      const ports = Object.entries(furtherEndpoints);
      const scraped = metrics.filter(({ instance, get }) => instance === id && get === undefined);
      const isGo =
        scraped.some(hasGoMetrics) ||
        Object.hasOwn(furtherEndpoints, 'pprof') ||
        (family !== undefined && membersOfFamily(family).some((pid) => isGoProgram(`/proc/${pid}/exe`)));
      if (!isGo) return [];
      const origins = [
        ...ports.filter(([name]) => PPROF_PORT.test(name)).map(([, endpoint]) => `http://${endpoint}`),
        ...scraped.map(({ endpoint, path }) => metricsUrl(endpoint, path).origin),
        ...[directHttpEndpoint, ...Object.values(furtherEndpoints)].filter(Boolean).map((endpoint) => `http://${endpoint}`),
      ];
      return [[id, [...new Set(origins)]]];
    }),
  );
}

function hasGoMetrics({ first }: MetricsEndpoint): boolean {
  return first !== undefined && 'families' in first.answer && first.answer.families.some(({ name }) => name === 'go_goroutines');
}

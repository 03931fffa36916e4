// Finds the addresses at which a member may serve pprof.

import { metricsUrl } from '../metrics/read-metrics.ts';
import type { MetricsEndpoint } from '../metrics/run-metrics.ts';
import { type Family, membersOfFamily } from '../../systems/members/process-family.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import type { SeenMember } from '../../systems/members/seen-member.ts';
import { findContainerProcess } from '../resources/cpu-meter.ts';
import { ProcessOwners } from '../resources/process-owners.ts';
import { isGoProgram } from './go-program.ts';

/** Matches the names of ports that are meant for pprof. */
const PPROF_PORT = /pprof|debug/i;

/**
 * Returns the addresses to try, by member. Only Go programs have any.
 * @param metrics the endpoints, with their first scrapes
 */
export async function pprofOrigins(
  system: RunningSystem,
  metrics: readonly MetricsEndpoint[],
  signal: AbortSignal,
): Promise<Map<string, string[]>> {
  const inContainers = await listContainerProcesses(system.seen ?? [], signal);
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
        (family === undefined ? (inContainers.get(id) ?? []) : membersOfFamily(family)).some((pid) =>
          isGoProgram(`/proc/${pid}/exe`),
        );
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

async function listContainerProcesses(members: readonly SeenMember[], signal: AbortSignal): Promise<Map<string, number[]>> {
  const families = members.map(async (member): Promise<[string, Family][]> => {
    const container = await findContainerProcess(member, signal);
    return container === undefined ? [] : [[member.id, { root: container.pid }]];
  });
  return new ProcessOwners().find(new Map((await Promise.all(families)).flat()));
}

function hasGoMetrics({ first }: MetricsEndpoint): boolean {
  return first !== undefined && 'families' in first.answer && first.answer.families.some(({ name }) => name === 'go_goroutines');
}

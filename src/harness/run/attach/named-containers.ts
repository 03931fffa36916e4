// Reads the argument of `attach`, and describes its containers as a system of the kind `external`.

import type { ContainerRuntimeClient } from 'testcontainers';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { peek } from '../../../runtime/peek.ts';
import { LOAD } from '../../faults/network/traffic.ts';
import { ScenarioError } from '../../options/options.ts';
import { type External, external } from '../../scenario/scenario.ts';
import { inspectRunning } from '../../systems/found/found-container.ts';
import { memberName } from '../../systems/found/found-place.ts';
import { formatMapped, KeptPorts, type MappedPort, readMappedPorts } from '../../systems/found/kept-ports.ts';
import { isStorePort } from '../../systems/store-ports.ts';
import type { AttachedRunOptions, Containers, StartedContainer } from './attach-types.ts';

export interface NamedContainer {
  readonly member: string;
  readonly service: string;
  readonly id: string;
  readonly keptPorts: KeptPorts;
  /** The ports that were mapped at first. They stand in while a crash keeps the container down. */
  readonly firstPorts: readonly MappedPort[];
}

const SERVICE_LABEL = 'com.docker.compose.service';
const EXAMPLE = 'such as attach({ api, db })';

/** @throws ScenarioError for a wrong argument, and LaunchError if a container does not run */
export async function nameContainers(engine: ContainerRuntimeClient, given: Containers): Promise<NamedContainer[]> {
  const services = isEnvironment(given) ? await readEnvironment(engine, given) : readServices(given);
  if (services.size === 0) throw new ScenarioError([`attach() needs at least one running container, ${EXAMPLE}`]);
  const all: NamedContainer[] = [];
  for (const [service, containers] of services)
    for (const [at, container] of containers.entries()) {
      const member = memberName(service, at, containers.length);
      const facts = await inspectRunning(engine, member, container.getId().slice(0, 12));
      const twin = all.find((other) => other.id === facts.Id || other.member === member);
      if (twin !== undefined)
        throw new ScenarioError([`attach(): ${twin.member} and ${member} must be two containers with two names`]);
      const keptPorts = await KeptPorts.read(engine, facts);
      all.push({ member, service, id: facts.Id, keptPorts, firstPorts: await readMappedPorts(engine, facts) });
    }
  return all;
}

function isStarted(value: unknown): value is StartedContainer {
  return typeof peek(value, 'getId') === 'function';
}

function isEnvironment(given: unknown): boolean {
  return typeof peek(given, 'getContainer') === 'function';
}

function readServices(given: unknown): Map<string, readonly StartedContainer[]> {
  if (given instanceof Promise) throw new ScenarioError(['attach() got a promise: await it first']);
  if (typeof given !== 'object' || given === null || Array.isArray(given) || isStarted(given))
    throw new ScenarioError([`attach() needs containers by their names, ${EXAMPLE}, or a started compose environment`]);
  if (typeof peek(given, 'up') === 'function')
    throw new ScenarioError(['attach() needs a started compose environment: await its up() first']);
  const services = new Map<string, readonly StartedContainer[]>();
  for (const [service, value] of Object.entries(given)) {
    const containers: unknown[] = [value].flat();
    if (service === LOAD)
      throw new ScenarioError([`attach(): '${LOAD}' stands for the test's own connections: choose another name`]);
    if (containers.length === 0 || !containers.every(isStarted))
      throw new ScenarioError([`attach(): ${service} must be a started container: await its start() first`]);
    services.set(service, containers);
  }
  return services;
}

/** Returns the running containers of an environment. Those of finished jobs, such as migrations, are left out. */
async function readEnvironment(
  engine: ContainerRuntimeClient,
  environment: unknown,
): Promise<Map<string, readonly StartedContainer[]>> {
  // Testcontainers has no public list of an environment's containers.
  const byName = peek(environment, 'startedGenericContainers') as Record<string, StartedContainer> | undefined;
  if (byName === undefined)
    throw new ScenarioError([
      "attach() cannot list the containers of this environment. Name them: attach({ api: environment.getContainer('api-1') })",
    ]);
  const services = new Map<string, StartedContainer[]>();
  for (const [name, container] of Object.entries(byName).toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))) {
    const { State: state, Config: config } = await engine.container.getById(container.getId()).inspect();
    const service = config.Labels[SERVICE_LABEL] ?? name;
    if (state.Running) services.set(service, [...(services.get(service) ?? []), container]);
  }
  return services;
}

/** Returns the containers as a system without addresses, which is enough to validate faults. */
export function outlineSystem(containers: readonly NamedContainer[]): External {
  return external({
    services: Object.fromEntries(containers.map(({ service }) => [service, []])),
    containers: Object.fromEntries(containers.map(({ member, id }) => [member, id.slice(0, 12)])),
  });
}

/**
 * Returns the containers as a system, with the ports that are mapped now. Requests that name only a path go to the first service
 * with a port that is not the usual one of a database or broker.
 * @throws ScenarioError if `ports` names a service or port that does not exist, or if that first service has several ports
 */
export async function describeSystem(
  engine: ContainerRuntimeClient,
  containers: readonly NamedContainer[],
  { ports = {}, metrics, metricsPort = {} }: Pick<AttachedRunOptions, 'ports' | 'metrics' | 'metricsPort'>,
): Promise<External> {
  const byService = Map.groupBy(containers, ({ service }) => service);
  const names = [...byService.keys()];
  for (const [option, given] of Object.entries({ ports, metricsPort }))
    for (const name of Object.keys(given).filter((each) => !names.includes(each)))
      throw new ScenarioError([
        `${option}.${name}: there is no such service. The services are ${names.join(', ')}${didYouMean(name, names)}`,
      ]);
  const metricsPorts = Array.isArray(metrics) ? metrics.map((url: string) => Number(URL.parse(url)?.port)) : [];
  const services = new Map<string, string[]>();
  const ofMembers: Record<string, number> = {};
  let front: string | undefined;
  for (const [service, members] of byService) {
    const mapped = await Promise.all(members.map((member) => readCurrentPorts(engine, member)));
    const [ofFirst = []] = mapped;
    const inside = metricsPort[service];
    if (inside !== undefined)
      for (const [at, { member }] of members.entries())
        ofMembers[member] = requireMapped(service, mapped[at] ?? [], inside).outside;
    const candidates = listCandidates(service, ofFirst, ports[service], [...metricsPorts, ...Object.values(ofMembers)]);
    const served = candidates.filter((port) => !isStorePort(port));
    if (front === undefined && served.length > 1)
      throw new ScenarioError([
        `${service} has several mapped ports (${served.join(', ')}). Say which one gets the requests: run(scenario, { ports: { ${service}: ${served[0]} } })`,
      ]);
    if (served.length > 0) front ??= service;
    const found = mapped.map((all) => all.find(({ inside }) => inside === (served[0] ?? candidates[0])));
    services.set(service, found.every((port) => port !== undefined) ? found.map(formatMapped) : []);
  }
  // `external` gives requests without a service to its last one.
  const ordered = [...services].toSorted(([one], [other]) => Number(one === front) - Number(other === front));
  return {
    ...outlineSystem(containers),
    services: Object.fromEntries(ordered),
    ...(metrics !== undefined && { metrics }),
    ...(Object.keys(ofMembers).length > 0 && { metricsPort: ofMembers }),
  };
}

async function readCurrentPorts(
  engine: ContainerRuntimeClient,
  { id, firstPorts }: NamedContainer,
): Promise<readonly MappedPort[]> {
  const facts = await engine.container.getById(id).inspect();
  return facts.State.Running ? readMappedPorts(engine, facts) : firstPorts;
}

/**
 * Returns the ports in a service's container that may get its requests.
 * @param metricsPorts the mapped ports at which the run reads metrics
 */
function listCandidates(
  service: string,
  mapped: readonly MappedPort[],
  chosen: number | undefined,
  metricsPorts: readonly number[],
): number[] {
  const all = [...new Set(mapped.map(({ inside }) => inside))].toSorted((a, b) => a - b);
  if (chosen !== undefined) return [requireMapped(service, mapped, chosen).inside];
  // Only the first mapping of a port counts, because the number for IPv6 may be another port's number for IPv4.
  const others = all.filter((port) => !metricsPorts.includes(requireMapped(service, mapped, port).outside));
  return others.length > 0 ? others : all;
}

/** @throws ScenarioError */
function requireMapped(service: string, mapped: readonly MappedPort[], port: number): MappedPort {
  const found = mapped.find(({ inside }) => inside === port);
  if (found !== undefined) return found;
  const meant = mapped.find(({ outside }) => outside === port)?.inside;
  const remedy =
    meant === undefined ? `start its container withExposedPorts(${port})` : `name the port in the container, ${meant}`;
  throw new ScenarioError([`the port ${port} of ${service} is not mapped: ${remedy}`]);
}

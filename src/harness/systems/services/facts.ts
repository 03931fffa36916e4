import type { RunningSystem } from '../running-system.ts';
import { known } from '../../../runtime/assert.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import type { ValidService } from './options.ts';
import { type LaunchContext, type Launched, type Offers, offersOfLinks, type SystemFacts } from '../system-kind.ts';

interface ValidSystem {
  readonly kind: string;
  /** Set to false by `--links off`, so that traffic passes through no proxies. */
  readonly links?: false;
  readonly network?: string | undefined;
  /** The services. There is at least one. */
  readonly services: readonly Pick<ValidService<unknown>, 'name' | 'members' | 'hasRoles' | 'metrics' | 'metricsPort'>[];
}

/** Returns the facts of a `processes` or `containers` system. @param offers parts in addition to those that both kinds offer */
export function serviceFacts({ kind, services, links, network }: ValidSystem, offers: Offers): Omit<SystemFacts, 'needs'> {
  return {
    name: kind,
    isLaunched: true,
    members: services.flatMap(({ name, members, hasRoles }) => members.map((id) => ({ id, service: name, hasRoles }))),
    services: services.map(({ name }) => name),
    offers: {
      processes: true,
      pausing: true,
      data: true,
      network: links !== false || 'needs links (proxies between the services): leave out --links off',
      ...offersOfLinks(
        (network === 'private' || network === 'packets') &&
          `acts on Windtunnel's proxies, so it needs a system without network: '${network}'`,
      ),
      roles:
        services.some(({ hasRoles }) => hasRoles) ||
        'needs to know which instance is the leader: give a service the function `role`',
      ...offers,
    },
  };
}

export function withoutLinks<System extends ValidSystem>(system: System): System {
  return { ...system, links: false };
}

export function commonOptions({ links }: ValidSystem, context: LaunchContext) {
  const { systemId, seed, logFolder, clock, signal, onStep, callReading, observesCalls } = context;
  // Choose ports without the run's seed. Otherwise two runs with the same seed would compete for the same ports.
  return {
    systemId,
    logFolder,
    clock,
    signal,
    onStep,
    callReading,
    observesCalls: observesCalls === true && links !== false,
    random: new Random(freshSeed()),
    links: links === false || context.omitsLinks === true ? undefined : { seed },
  };
}

export function launchedServices(system: RunningSystem, { services }: ValidSystem): Launched {
  // The load is not given the addresses of spare members. If a spare member joins later, clients can learn of it only from the
  // system itself.
  const present = (members: readonly string[]) =>
    members.filter((member) => !system.membership?.absent().some(({ id }) => id === member));
  const running = (member: string) =>
    known(
      system.members.find(({ id }) => id === member),
      `${member} runs`,
    );
  const names = present(known(services.at(-1), 'a system has a service').members);
  const endpoints = names.map((member) => running(member).endpoint);
  return {
    system,
    metrics: listMetricsEndpoints(system, services),
    addresses: {
      endpoints,
      httpEndpoints: endpoints,
      names,
      services: Object.fromEntries(
        services.map(({ name, members }) => [name, present(members).map((member) => running(member).endpoint)]),
      ),
    },
  };
}

/** Leaves out the members that have no port for their metrics. */
export function listMetricsEndpoints(system: RunningSystem, services: ValidSystem['services']): Launched['metrics'] {
  return services.flatMap(({ name: job, members, metrics: path, metricsPort }) => {
    if (path === undefined) return [];
    const running = system.members.filter(({ id }) => members.includes(id));
    const endpoints = running.map(({ id, directEndpoint, furtherEndpoints }) => {
      const endpoint = metricsPort === undefined ? directEndpoint : furtherEndpoints?.[metricsPort];
      return { job, instance: id, endpoint: known(endpoint, `${id} has the port of its metrics`), path };
    });
    return endpoints.filter(({ endpoint }) => endpoint !== '');
  });
}

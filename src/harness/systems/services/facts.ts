import type { Cluster } from '../running-system.ts';
import { known } from '../../../runtime/assert.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import type { ValidService } from './options.ts';
import { type LaunchContext, type Launched, NO_PACKET_DELAY, type SystemFacts } from '../system-kind.ts';

interface ValidSystem {
  readonly kind: string;
  /** At least one. */
  readonly services: readonly Pick<ValidService<unknown>, 'name' | 'members' | 'hasRoles' | 'metrics'>[];
}

export function serviceFacts({ kind, services }: ValidSystem): Omit<SystemFacts, 'needs'> {
  const cannot = `is not available with ${kind}: it needs a program`;
  return {
    name: kind,
    isLaunched: true,
    members: services.flatMap(({ name, members, hasRoles }) => members.map((id) => ({ id, service: name, hasRoles }))),
    services: services.map(({ name }) => name),
    lacks: {
      clock: `${cannot} that lets its clock be set`,
      disk: `${cannot} whose writes can be delayed or made to fail`,
      ...(!services.some(({ hasRoles }) => hasRoles) && {
        roles: 'needs to know who leads: give a service the function `role`',
      }),
      'packet-filter': 'needs Windtunnel nodes in containers (--target docker), which have iptables',
      'packet-delay': NO_PACKET_DELAY,
    },
    hasOurNodes: false,
  };
}

export function commonOptions({ clusterId, seed, logFolder, clock }: LaunchContext) {
  // Ignores the run's seed: a repeated run must not compete for the ports of the first.
  return { clusterId, logFolder, clock, random: new Random(freshSeed()), links: { seed } };
}

export function launchedServices(cluster: Cluster, { services }: ValidSystem): Launched {
  const nodeOf = (member: string) =>
    known(
      cluster.nodes.find(({ id }) => id === member),
      `${member} runs`,
    );
  const { members: names } = known(services.at(-1), 'a system has a service');
  const endpoints = names.map((member) => nodeOf(member).endpoint);
  return {
    cluster,
    metrics: services.flatMap(({ name: job, members, metrics: path }) =>
      path === undefined
        ? []
        : members.map((member) => ({ job, instance: member, endpoint: nodeOf(member).directEndpoint, path })),
    ),
    addresses: {
      endpoints,
      httpEndpoints: endpoints,
      names,
      services: Object.fromEntries(services.map(({ name, members }) => [name, members.map((member) => nodeOf(member).endpoint)])),
    },
  };
}

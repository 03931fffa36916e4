import { z } from 'zod';
import { findTimingProblem, listTimingFlags } from '../../../../reference/node/timing.ts';
import { deferred } from '../../../../runtime/deferred.ts';
import type { Duration } from '../../../../runtime/duration.ts';
import { withPackage } from '../../../../runtime/optional-package.ts';
import { between, byteSize, duration, integer, oneOf, options, positive, text, trueOrFalse } from '../../../options/options.ts';
import type { KeptSpans } from '../../running-system.ts';
import {
  type LaunchContext,
  type Offers,
  offersOfLocalProcesses,
  type SystemAddresses,
  type SystemKind,
} from '../../system-kind.ts';
import { nodeEnvironment } from '../../members/tracing-environment.ts';
import { alikeMembers, launchedAlike, launchedWithLinks, offersOfAlike, LINKED } from '../../members/alike-members.ts';
import { NODE_RATIOS } from '../../members/node-ratios.ts';
import { findClientModules } from './client-modules.ts';

export interface ReferenceOptions {
  /** Number of nodes, 1 to 9. Default 3. */
  readonly nodes?: number;
  /** Number of initial voters, counting from n1. The others have no data yet. Default: all. */
  readonly voters?: number;
  /** Where reads go: to the leader, or to every node in turn, using a read index. Default 'any'. */
  readonly reads?: 'leader' | 'any';
  /** Whether traffic goes through links, which network faults need. Default true. */
  readonly links?: boolean;
  /**
   * Size of the log kept for slow followers: '64KiB', or bytes. Default '8MiB'.
   * @remarks A follower further behind gets a copy of the database.
   */
  readonly keptLog?: number | string;
  /**
   * Lets the leader answer reads under a lease, without asking a majority. That is safe while no
   * node's clock runs more than this many times as fast as another's. 1 to 10. Default: no leases.
   */
  readonly leaseClockRatio?: number;
  /**
   * A node that hears no leader for one to two times this long stands for election. Default '150ms'.
   * @remarks Choose several round trips between the nodes.
   */
  readonly electionTimeout?: Duration;
  /** Time between the leader's heartbeats, below `electionTimeout`. Default '50ms'. */
  readonly heartbeat?: Duration;
  /** Runs each node in a container. Needs a Docker engine. Default: processes of this machine. */
  readonly containers?: ContainerOptions;
  /**
   * Uses nodes that `docker compose up` has started, and leaves them running. Name of the compose
   * project, or true for the only one that has nodes.
   */
  readonly compose?: string | true;
}

export interface ContainerOptions {
  /** Image of the nodes. Default: that of this checkout, rebuilt when the sources change. */
  readonly image?: string;
  /** Cores for each node, > 0. Default: no limit. */
  readonly cpus?: number;
  /** Memory per node: '512MiB', or bytes, at least 16 MiB. Default: no limit. */
  readonly memory?: number | string;
  /** Allows the fault drop-packets, whose helper container gets the capability NET_ADMIN. Default false. */
  readonly netAdmin?: boolean;
}

export interface Reference extends ReferenceOptions {
  readonly kind: 'reference';
}

/**
 * Starts the reference cluster, a replicated SQL database that comes with Windtunnel, as the system under test.
 * @example
 * ```ts
 * import { reference } from '@windtunnel/harness/scenario';
 * const system = reference({ nodes: 5 });
 * ```
 */
export function reference(system: ReferenceOptions = {}): Reference {
  return { ...system, kind: 'reference' };
}

const containers = deferred(() =>
  options({
    image: text('the name of an image').optional(),
    cpus: positive().optional(),
    memory: byteSize(16 * 2 ** 20).optional(),
    netAdmin: trueOrFalse().default(false),
  }),
);

const schema = deferred(() =>
  options({
    kind: z.literal('reference'),
    ...LINKED,
    voters: integer(1, 9).optional(),
    reads: oneOf('leader', 'any').default('any'),
    keptLog: byteSize(2 ** 10).optional(),
    leaseClockRatio: between(1, 10).optional(),
    electionTimeout: duration({ zero: 'refused' }).optional(),
    heartbeat: duration({ zero: 'refused' }).optional(),
    containers: containers.optional(),
    compose: z.union([z.string(), z.literal(true)], 'must be the name of a compose project, or true').optional(),
  }).superRefine((system, context) => {
    const message =
      'needs nodes that the run launches: with compose, docker-compose.yml decides how they start. Remove this option, or the option compose';
    for (const name of ['keptLog', 'leaseClockRatio', 'electionTimeout', 'heartbeat'] as const)
      if (system.compose !== undefined && system[name] !== undefined) context.addIssue({ code: 'custom', path: [name], message });
    const problem = findTimingProblem({ electionTimeoutMs: system.electionTimeout, heartbeatMs: system.heartbeat });
    const path = [system.heartbeat === undefined ? 'electionTimeout' : 'heartbeat'];
    if (problem !== undefined) context.addIssue({ code: 'custom', path, message: `does not fit: ${problem}` });
  }),
);

type ValidReference = z.output<typeof schema>;
type Place = 'process' | 'docker' | 'compose';

function placeOf({ containers: inside, compose }: ValidReference): Place {
  if (compose !== undefined) return 'compose';
  return inside === undefined ? 'process' : 'docker';
}

const LAUNCHED = 'which a run puts there when it launches them (--target process or docker)';
const NEEDS_ORDERS =
  'is not available with compose: it needs a node that the run launches (--target process or docker), so that the run can control it';

function offersOf(system: ValidReference, place: Place): Offers {
  const { nodes, containers: inside } = system;
  const inContainers = place === 'docker' || `needs nodes in containers (--target docker), not ${place}`;
  const takesOrders = place !== 'compose' || NEEDS_ORDERS;
  const isCopied = nodes >= 3 || `must not wipe a node in a cluster of ${nodes}: no other node has all of its data`;
  return {
    ...offersOfAlike(system),
    ...(place === 'process' ? offersOfLocalProcesses() : { processes: true, pausing: true }),
    ...(place === 'compose' && { network: `is not available with compose: it needs links between the nodes, ${LAUNCHED}` }),
    data: takesOrders === true ? isCopied : takesOrders,
    clocks: takesOrders,
    disks: takesOrders,
    disconnecting: inContainers,
    packetFilter:
      inContainers === true ? inside?.netAdmin === true || 'needs the capability NET_ADMIN (--net-admin)' : inContainers,
  };
}

/** Connects to the spans of nodes that the run did not start. gRPC is loaded only when spans are wanted. */
export async function spansOfNodes({ endpoints, access }: SystemAddresses): Promise<readonly KeptSpans[]> {
  return (await import('./node-spans.ts')).nodeSpansAt(endpoints, access);
}

const NEEDS: Readonly<Record<Place, readonly string[]>> = {
  process: [],
  docker: ['a Docker engine'],
  compose: ['docker compose up'],
};

export const referenceKind: SystemKind<ValidReference> = {
  describes: 'system',
  kind: 'reference',
  summary: "Windtunnel's own nodes, a replicated SQL store; as processes, in containers, or as docker compose up started them",
  schema,
  facts(system) {
    const place = placeOf(system);
    return {
      ...alikeMembers(system, 'node'),
      name: place,
      isLaunched: place !== 'compose',
      offers: offersOf(system, place),
      store: { protocol: 'sql', warmUp: place !== 'compose' },
      counterRatios: NODE_RATIOS,
      comesFrom: place === 'process' ? 'windtunnel' : undefined,
      needs: NEEDS[place],
    };
  },
  async launch(system, context) {
    const cluster = await launch(system, context);
    return launchedAlike(cluster, { reads: system.reads, clientModules: findClientModules(context) });
  },
};

async function launch(system: ValidReference, context: LaunchContext) {
  const { nodes, compose, containers: inside, keptLog, leaseClockRatio } = system;
  const containersNeed = <T>(load: () => Promise<T>) => withPackage('testcontainers', 'containers need', load);
  if (compose !== undefined) {
    const { attachCompose } = await containersNeed(() => import('./from-compose.ts'));
    return attachCompose({ ...context, project: compose === true ? undefined : compose, nodes });
  }
  const environment = (node: string) => ({ ...nodeEnvironment(), ...context.environment?.(node) });
  const nodeArguments = [
    ...(keptLog === undefined ? [] : [`--kept-log=${keptLog}`]),
    ...(leaseClockRatio === undefined ? [] : [`--lease-clock-ratio=${leaseClockRatio}`]),
    ...listTimingFlags({ electionTimeoutMs: system.electionTimeout, heartbeatMs: system.heartbeat }),
  ];
  const common = { ...context, ...launchedWithLinks(system, context), voters: system.voters, environment, nodeArguments };
  if (inside === undefined) return (await import('./as-processes.ts')).launchProcesses(common);
  const { image, cpus, memory, netAdmin } = inside;
  const { launchContainers } = await containersNeed(() => import('./in-containers.ts'));
  return launchContainers({ ...common, image, limits: { cpus, memory }, netAdmin });
}

// A cluster of Windtunnel nodes, in processes or containers.

import type { Injection } from '../../../../reference/rpc/injection.ts';
import { formatTraceDestination } from '../../../../telemetry/trace-destination.ts';
import type { LinkPlan } from '../../../links/link-table.ts';
import { type DirectAddresses, directRoutes, linkPlans, type NodePlace, type Routes, routesThrough } from './link-plans.ts';
import { LocalSystem, type LocalSystemOptions, pausingOf } from '../../members/launched-system.ts';
import type { DataControl, Roles } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';
import type { MemberTracing } from '../../system-kind.ts';
import { EventLog } from '../../members/event-log.ts';
import { reportedRoles } from '../../members/reported-roles.ts';
import { nodeSpansAt } from './node-spans.ts';
import { invariantsOf } from './raft-invariants.ts';
import { type ClusterEvent, type NodeHome, NodeProcess } from './node-process.ts';
import { join } from 'node:path';

export interface NodeClusterOptions extends LocalSystemOptions {
  /** Number of nodes, 1 to 9. */
  readonly nodes: number;
  /** Returns extra environment variables for a node. Tests use them to select deliberately faulty variants. */
  readonly environment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Whether faults may be injected. Default false, so nodes that are only measured refuse faults. */
  readonly faultControl?: boolean;
  /** Tracing settings of the nodes. Default: nothing is traced. */
  readonly tracing?: MemberTracing | undefined;
  /** Number of initial voters, counting from n1. Others can be added later. Default: all. */
  readonly voters?: number | undefined;
  readonly nodeArguments?: readonly string[] | undefined;
  /**
   * Called for each node that fails to start, provided that a majority starts. Default: any failed start fails the whole cluster.
   */
  readonly onFailedStart?: ((node: string, error: Error) => void) | undefined;
}

export abstract class NodeCluster extends LocalSystem<NodeProcess> {
  readonly roles: Roles;
  readonly pausing = pausingOf((node) => this.server(node));
  readonly reports = new EventLog<ClusterEvent>();
  readonly spans = () => nodeSpansAt(this.members.map(({ directEndpoint }) => directEndpoint));
  readonly invariants = () => invariantsOf(this.reports.all);
  readonly clocks = { inject: (node: string, injection: Injection) => this.server(node).inject(injection) };
  readonly disks = this.clocks;
  /** Deletes a node's data. After its next start, a wiped node does not vote before it has caught up. */
  readonly data: Required<DataControl> = {
    wipe: (node) => this.server(node).wipe(() => this.home(node).deleteData()),
    waitForRejoin: async (node, timeoutMs) => {
      if (await this.reports.until(() => this.server(node).rejoined, this.clock, timeoutMs)) return;
      throw new LaunchError(`node ${node} did not catch up within ${timeoutMs} ms after the loss of its data; its log says why`);
    },
  };
  readonly #options: NodeClusterOptions;
  readonly #places: readonly NodePlace[];

  constructor(options: NodeClusterOptions, places: readonly NodePlace[]) {
    super(options.clock);
    this.#options = options;
    this.#places = places;
    // The harness does not track which nodes vote. If only some nodes vote, the harness cannot expect an election.
    this.roles = reportedRoles(this.log, this.clock, { elects: (options.voters ?? Infinity) >= places.length });
  }

  protected abstract home(id: string): NodeHome;

  /** Returns the plans with their `listen` addresses filled in. */
  protected abstract placeLinks(plans: readonly LinkPlan[]): readonly LinkPlan[];

  /** The address at which callers reach a link that listens at `listens`. */
  protected abstract addressOfLink(plan: LinkPlan, listens: string): string;

  /** Opens the links, if any, and starts all nodes. @param tracing with addresses that the nodes can reach */
  protected async startNodes(tracing: MemberTracing | undefined): Promise<void> {
    const { links } = this.#options;
    const routes = links ? await this.#routesThroughLinks(links.seed) : directRoutes(this.#places);
    this.members = this.#places.map(({ id, outside: { grpc: directEndpoint, http: directHttpEndpoint } }) => ({
      id,
      endpoint: routes.client(id),
      httpEndpoint: routes.clientHttp(id),
      directEndpoint,
      directHttpEndpoint,
    }));
    this.servers = new Map(this.#places.map((place) => [place.id, this.#node(place, routes, tracing)]));
    await this.startServers(this.#options.onFailedStart);
  }

  /** Opens the links. This must happen before the nodes start, because their arguments contain the links' addresses. */
  async #routesThroughLinks(seed: number): Promise<Routes> {
    const inside = this.#places.map(({ id, inside: addresses }): DirectAddresses => ({ id, ...addresses }));
    const plans = this.placeLinks(linkPlans(inside));
    const listening = await this.openLinks(plans, seed, this.#options);
    return routesThrough(
      plans,
      plans.map((plan, at) => this.addressOfLink(plan, listening[at] as string)),
    );
  }

  #node({ id, listen }: NodePlace, routes: Routes, tracing: MemberTracing | undefined): NodeProcess {
    const { systemId, faultControl, logFolder, clock, voters, nodeArguments = [] } = this.#options;
    const founders = this.#places.slice(0, voters).map((place) => place.id);
    const peers = this.#places.filter((peer) => peer.id !== id);
    return new NodeProcess({
      id,
      arguments: [
        `--id=${id}`,
        `--cluster=${systemId}`,
        `--listen=${listen.grpc}`,
        `--http=${listen.http}`,
        `--founders=${founders.join(',')}`,
        '--exit-with-parent',
        ...(faultControl === true ? ['--fault-control'] : []),
        ...tracingArguments(tracing),
        ...peers.map((peer) => `--peer=${peer.id}=${routes.peer(id, peer.id)}`),
        ...this.#places.map((node) => `--advertise=${node.id}=${routes.client(node.id)}`),
        ...nodeArguments,
      ],
      spawn: (args) => this.home(id).spawn(args),
      reports: this.reports,
      logFile: join(logFolder, `${id}.log`),
      clock,
      onEvent: this.report,
    });
  }
}

function tracingArguments(tracing: MemberTracing | undefined): string[] {
  if (tracing === undefined) return [];
  const { destination } = tracing;
  return [destination === undefined ? '--keep-spans' : `--traces=${formatTraceDestination(destination)}`];
}

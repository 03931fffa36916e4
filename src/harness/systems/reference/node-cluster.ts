// A cluster of our own nodes, in processes or containers.

import type { Injection, InjectionReport } from '../../../reference/rpc/injection.ts';
import { formatTraceDestination, type TraceDestination } from '../../../telemetry/trace-destination.ts';
import type { LinkPlan } from '../../links/link-table.ts';
import {
  type DirectAddresses,
  directRoutes,
  linkPlans,
  type NodePlace,
  type Routes,
  routesThrough,
} from './link-plans.ts';
import { LocalCluster, type LocalClusterOptions } from '../members/launched-system.ts';
import { type NodeHome, NodeProcess } from './node-process.ts';
import { join } from 'node:path';

export interface NodeClusterOptions extends LocalClusterOptions {
  /** For known-bad variants in tests. */
  readonly environment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Whether faults may be injected. Default false: nodes that are only measured refuse them. */
  readonly faultControl?: boolean;
  /** Default: nothing is traced. */
  readonly tracing?: NodeTracing | undefined;
  /** Number of initial voters, counting from n1. Others can be added later. Default: all. */
  readonly voters?: number | undefined;
  readonly nodeArguments?: readonly string[] | undefined;
  /** Receives nodes that fail to start while a majority starts. Default: the cluster then fails. */
  readonly onFailedStart?: ((node: string, error: Error) => void) | undefined;
}

/** With tracing, nodes also keep the spans of the last seconds for anyone who asks. */
export interface NodeTracing {
  /** Where the spans of sampled traces go. */
  readonly destination: TraceDestination | undefined;
}

export abstract class NodeCluster extends LocalCluster<NodeProcess> {
  readonly #options: NodeClusterOptions;
  readonly #places: readonly NodePlace[];

  constructor(options: NodeClusterOptions, places: readonly NodePlace[]) {
    super(options.clock);
    this.#options = options;
    this.#places = places;
  }

  /** The harness does not follow who votes. If only some nodes do, it cannot expect an election. */
  get elects(): boolean {
    return (this.#options.voters ?? Infinity) >= this.#places.length;
  }

  protected abstract home(id: string): NodeHome;

  /** Fills in `listen`. */
  protected abstract placeLinks(plans: readonly LinkPlan[]): readonly LinkPlan[];

  /** The address at which callers reach a link that listens at `listens`. */
  protected abstract addressOfLink(plan: LinkPlan, listens: string): string;

  /** @param tracing with addresses that the nodes can reach */
  protected async startNodes(tracing: NodeTracing | undefined): Promise<void> {
    const { links } = this.#options;
    const routes = links ? await this.#routesThroughLinks(links.seed) : directRoutes(this.#places);
    this.nodes = this.#places.map(({ id, outside: { grpc: directEndpoint, http: directHttpEndpoint } }) => ({
      id,
      endpoint: routes.client(id),
      httpEndpoint: routes.clientHttp(id),
      directEndpoint,
      directHttpEndpoint,
    }));
    this.processes = new Map(this.#places.map((place) => [place.id, this.#node(place, routes, tracing)]));
    await this.startProcesses(this.#options.onFailedStart);
  }

  /** Must come before the nodes, whose arguments contain the links' addresses. */
  async #routesThroughLinks(seed: number): Promise<Routes> {
    const inside = this.#places.map(({ id, inside: addresses }): DirectAddresses => ({ id, ...addresses }));
    const plans = this.placeLinks(linkPlans(inside));
    const listening = await this.openLinks(plans, seed, this.#options);
    return routesThrough(
      plans,
      plans.map((plan, at) => this.addressOfLink(plan, listening[at] as string)),
    );
  }

  #node({ id, listen }: NodePlace, routes: Routes, tracing: NodeTracing | undefined): NodeProcess {
    const { clusterId, faultControl, logFolder, clock, voters, nodeArguments = [] } = this.#options;
    const founders = this.#places.slice(0, voters).map((place) => place.id);
    const peers = this.#places.filter((peer) => peer.id !== id);
    return new NodeProcess({
      id,
      arguments: [
        `--id=${id}`,
        `--cluster=${clusterId}`,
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
      home: this.home(id),
      logFile: join(logFolder, `${id}.log`),
      clock,
      onEvent: (event) => this.handle(event),
    });
  }

  wipe(node: string): Promise<string> {
    return this.process(node).wipe();
  }

  waitForRejoin(node: string, timeoutMs: number): Promise<void> {
    const problem = `node ${node} did not catch up within ${timeoutMs} ms after the loss of its data; its log says why`;
    return this.waitFor(() => this.process(node).rejoined, timeoutMs, problem);
  }

  inject(node: string, injection: Injection): Promise<InjectionReport> {
    return this.process(node).inject(injection);
  }
}

function tracingArguments(tracing: NodeTracing | undefined): string[] {
  if (tracing === undefined) return [];
  const { destination } = tracing;
  return [destination === undefined ? '--keep-spans' : `--traces=${formatTraceDestination(destination)}`];
}

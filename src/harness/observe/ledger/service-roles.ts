// Collects what the traffic of a system shows about its services: which are workers, and which calls need no request.

import type { CallReport, Edge } from '../../links/call-report.ts';
import { callKey, linkName } from '../../result/parts/calls.ts';

/** The commands with which a worker takes a job from Redis without waiting for it. */
const TAKING_COMMAND = /^(?:[LRSZ]M?POP|[LS]MOVE|[LZ]REM|XREAD|EVAL|FCALL)/;

export class ServiceRoles {
  readonly serviceOf: (member: string) => string;
  /** The ids of the calls that were made before any request, or that never paused. */
  readonly timers = new Set<string>();
  /** The `callKey`s of the calls that may be those of jobs, although their service gets requests. */
  readonly ownJobs = new Set<string>();
  /** The wall time of each service's first connection. */
  readonly connectedMs = new Map<string, number>();
  readonly #links = new Map<string, Edge>();
  readonly #queues = new Set<string>();
  readonly #fronts = new Map<string, string | undefined>();
  #connected: readonly string[] = [];

  constructor(serviceOf: (member: string) => string) {
    this.serviceOf = serviceOf;
  }

  addReport({ edges, totals, connections, unreadTraffic = [] }: CallReport): void {
    for (const { from, openedMs } of [...connections, ...unreadTraffic.map(({ from, atMs }) => ({ from, openedMs: atMs }))])
      if (!this.connectedMs.has(this.serviceOf(from))) this.connectedMs.set(this.serviceOf(from), openedMs);
    for (const { from, to } of edges) {
      const link = { from: this.serviceOf(from), to: this.serviceOf(to) };
      this.#links.set(linkName(link), link);
    }
    this.#connected = edges.filter(({ connectionsOpen }) => connectionsOpen > 0).map(({ from }) => this.serviceOf(from));
    for (const { to, role, protocol, name } of totals)
      if (role === 'wait' || (protocol === 'redis' && TAKING_COMMAND.test(name))) this.#queues.add(this.serviceOf(to));
  }

  /** Notes the service that gets a route. Only some requests carry their address, so it is looked up until it is known. */
  addFront(route: string, findService: () => string | undefined): void {
    this.#fronts.set(route, this.#fronts.get(route) ?? findService());
  }

  /**
   * Whether no chain of connections leads from the load to a service that shares a dependency, such as a queue, with another.
   * False while it is not known where the load goes.
   */
  isWorker(service: string): boolean {
    const [links, reached] = [[...this.#links.values()], new Set(this.#fronts.values())];
    for (const caller of reached) for (const { from, to } of links) if (from === caller) reached.add(to);
    if (reached.size === 0 || reached.has(undefined) || reached.has(service)) return false;
    // An application that a proxy reaches by a Unix socket has no such dependency.
    return links.some((own) => own.from === service && links.some(({ from, to }) => to === own.to && from !== service));
  }

  mayBeOfJob(call: Edge & { readonly name: string }): boolean {
    return this.ownJobs.has(callKey(call)) || this.isWorker(call.from);
  }

  /** Whether several services that nobody calls have open connections. This can be asked before the first request. */
  get mayHaveWorker(): boolean {
    const called = new Set([...this.#links.values()].map(({ to }) => to));
    return new Set(this.#connected.filter((service) => !called.has(service))).size > 1;
  }

  /** Whether somebody waits for events at this service, or takes items from it. */
  isQueue(service: string): boolean {
    return this.#queues.has(service);
  }

  hasSeveralCallers(service: string): boolean {
    return [...this.#links.values()].filter(({ to }) => to === service).length > 1;
  }
}

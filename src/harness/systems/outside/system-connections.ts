// Finds the connections from one running system to servers outside the run.

import { known } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { childrenOf, type Family, membersOfFamily } from '../members/process-family.ts';
import type { AllowedServer } from './allowed-servers.ts';
import { type Boundary, isOutside, nameDestination } from './boundary.ts';
import type { ContainerMonitorOptions, ContainerMonitors } from './container-monitors.ts';
import type { ConnectionMonitor, SystemExtent } from './extent.ts';
import { ProcessMonitor } from './process-monitor.ts';
import { readProcessSockets } from './process-sockets.ts';
import { ClosedConnections } from './closed-connections.ts';

export interface OutsideSighting {
  readonly monitor: Pick<ConnectionMonitor, 'member' | 'isBlocking' | 'whyNotBlocking' | 'kill'>;
  readonly address: string;
}

/** Calls may overlap: each waits for the one before. */
export class SystemConnections {
  readonly #options: ContainerMonitorOptions;
  readonly #allowed: readonly AllowedServer[];
  readonly #monitors = new Map<string, ConnectionMonitor>();
  /** The addresses that were outside even after the boundary had been read again. */
  readonly #confirmed = new Set<string>();
  readonly #closed = new ClosedConnections();
  #containers: ContainerMonitors | undefined;
  #families: readonly Family[] = [];
  #boundary: Boundary | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(allowed: readonly AllowedServer[], options: ContainerMonitorOptions) {
    this.#allowed = allowed;
    this.#options = options;
  }

  get boundary(): Boundary {
    return known(this.#boundary, 'the system is covered');
  }

  get isBlocked(): boolean {
    return this.unblockedMembers.length === 0;
  }

  get unblockedMembers(): string[] {
    return [...new Set([...this.#monitors.values()].filter(({ isBlocking }) => !isBlocking).map(({ member }) => member))];
  }

  /** Begins to block or watch the parts that run now. @throws if that is impossible */
  cover({ processes, containers }: SystemExtent): Promise<void> {
    return this.#enqueue(async () => {
      const { confines, clock } = this.#options;
      if (containers !== undefined && this.#containers === undefined) {
        const { ContainerMonitors } = await import('./container-monitors.ts');
        this.#containers = await ContainerMonitors.create(containers, this.#options);
      }
      this.#families = processes.map(({ family }) => family);
      await this.#readBoundary();
      for (const each of processes) {
        const key = JSON.stringify(each);
        if (!this.#monitors.has(key)) this.#monitors.set(key, new ProcessMonitor(each, confines ? clock : undefined));
      }
      await this.#monitorStarted();
    });
  }

  killUnblocked(): void {
    for (const monitor of this.#monitors.values()) if (!monitor.isBlocking) monitor.kill();
  }

  /** Covers the containers that the engine has restarted. Rejects like `cover`. */
  followRestarts(): Promise<void> {
    return this.#enqueue(() => this.#monitorStarted());
  }

  /** Resolves with the connections since the last call. Rejects like `cover`. */
  read(): Promise<OutsideSighting[]> {
    return this.#enqueue(async () => {
      const readings = [...this.#monitors.values()].map(async (monitor) =>
        (await monitor.read()).map((destination) => ({ monitor, destination })),
      );
      const all = (await Promise.all(readings)).flat();
      const select = (): OutsideSighting[] =>
        all
          .filter(({ monitor, destination }) => monitor.isBlocking || isOutside(this.boundary, destination))
          .map(({ monitor, destination }) => ({ monitor, address: nameDestination(this.boundary, destination) }));
      // A member may have opened a port since the boundary was read.
      if (select().some(({ monitor, address }) => !monitor.isBlocking && !this.#confirmed.has(address)))
        await this.#readBoundary();
      const sightings = select();
      for (const { address } of sightings) this.#confirmed.add(address);
      return sightings;
    });
  }

  /** Resolves with the outside servers that `ClosedConnections` finds. It cannot tell the members in this machine's network apart. */
  matchClosed(route: string | undefined): Promise<OutsideSighting[]> {
    return this.#enqueue(async () => {
      const onHost = [...this.#monitors.values()].filter((monitor) => monitor instanceof ProcessMonitor);
      if (onHost.length === 0 || process.platform !== 'linux') return [];
      const servers = this.#closed.match(route);
      if (servers.some((server) => isOutside(this.boundary, server))) await this.#readBoundary();
      const member = [...new Set(onHost.map((each) => each.member))].join(' or ');
      const monitor = { member, isBlocking: false, kill: (): void => onHost.forEach((each) => each.kill()) };
      return servers
        .filter((server) => isOutside(this.boundary, server))
        .map((server) => ({ monitor, address: nameDestination(this.boundary, server) }));
    });
  }

  kill(member: string): void {
    for (const monitor of this.#monitors.values()) if (monitor.member === member) monitor.kill();
  }

  close(): Promise<void> {
    return this.#enqueue(async () => {
      for (const monitor of this.#monitors.values()) monitor.close();
      this.#monitors.clear();
      this.#containers = undefined;
    });
  }

  async #monitorStarted(): Promise<void> {
    for (const [name, monitor] of (await this.#containers?.monitorStarted(this.boundary)) ?? []) {
      this.#monitors.get(name)?.close();
      this.#monitors.set(name, monitor);
    }
  }

  async #readBoundary(): Promise<void> {
    const { machine = [], gateways = [], ports = [], subnets = [] } = (await this.#containers?.readBoundary()) ?? {};
    // The harness and its children have the links, and the receiver of spans.
    const roots = [...(attempt(() => childrenOf(process.pid)) ?? []), ...((await this.#containers?.listHostProcesses()) ?? [])];
    const families = [...this.#families, ...roots.map((root) => ({ root }))];
    const own = attempt(() => readProcessSockets([process.pid, ...families.flatMap((family) => membersOfFamily(family))]));
    this.#boundary = {
      machine,
      gateways,
      subnets,
      // A port stays the run's own while its member is down.
      ports: [...new Set([...(this.#boundary?.ports ?? []), ...ports, ...(own?.ports ?? [])])],
      paths: own?.paths ?? [],
      allowed: this.#allowed,
    };
  }

  #enqueue<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(step);
    this.#last = result.catch(() => {});
    return result;
  }
}

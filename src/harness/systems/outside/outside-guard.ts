// Keeps the requests that the user's load does not ask for away from servers outside the run. Connections are blocked where the
// machine permits it. Elsewhere they are watched, and the first one to an outside server stops the pass.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { poll } from '../../../runtime/wait.ts';
import { describeConnections, type OutsideConnection } from '../../result/parts/outside.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import { type AllowedServer, allowsAll, readAllowedServers, resolveServers } from './allowed-servers.ts';
import { BlockedAttempts } from './blocked-attempts.ts';
import type { Boundary } from './boundary.ts';
import type { LaunchGuard, SystemExtent } from './extent.ts';
import { type OutsideSighting, SystemConnections } from './system-connections.ts';
import { safeLine } from '../../../runtime/plain-text.ts';

const MAX_CONNECTIONS = 50;
const POLL_MS = { blocked: 250, watched: 50 };
/** HTTP clients keep the connection of a download open for some seconds. One that stays for longer is a pool's. */
const CLOSING_WITHIN = { intervalMs: 200, timeoutMs: 6_000 };

export interface OutsideGuardOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep?: ((step: string) => void) | undefined;
}

/** The exit of a member that had a connection to an outside server. */
export interface BlockedExit {
  readonly exit: SystemEvent & { readonly type: 'exited' };
  readonly addresses: readonly string[];
  /** Whether the member had just tried a server that it was not seen to work without. */
  readonly followsAttempt: boolean;
}

/** One guard serves one pass, which may start its system several times. */
export class OutsideGuard implements LaunchGuard {
  /** Aborted if the given signal is, or if the pass must stop. */
  readonly signal: AbortSignal;
  readonly allowed: readonly AllowedServer[];
  /** The exits of members that had no connection to an outside server. */
  readonly unexplainedExits: SystemEvent[] = [];
  readonly blockedExits: BlockedExit[] = [];
  onBlocked: ((address: string) => void) | undefined;
  readonly #options: OutsideGuardOptions;
  readonly #stop = new AbortController();
  readonly #connections = new Map<string, OutsideConnection>();
  readonly #recent = new Set<string>();
  readonly #attempts = new BlockedAttempts();
  #system: SystemConnections | undefined;
  #covering = 0;

  /** Resolves with undefined if the user allows all servers. @throws UsageError */
  static async create(options: OutsideGuardOptions): Promise<OutsideGuard | undefined> {
    const allowed = readAllowedServers();
    return allowsAll(allowed) ? undefined : new OutsideGuard(await resolveServers(allowed), options);
  }

  constructor(allowed: readonly AllowedServer[], options: OutsideGuardOptions) {
    this.allowed = allowed;
    this.#options = options;
    this.signal = AbortSignal.any([options.signal, this.#stop.signal]);
  }

  get connections(): OutsideConnection[] {
    return [...this.#connections.values()];
  }

  /** Why the guard has stopped the pass, as a clause. */
  get stopReason(): string | undefined {
    return this.#stop.signal.aborted ? errorMessage(this.#stop.signal.reason) : undefined;
  }

  get unblockedMembers(): string[] {
    return this.#system?.unblockedMembers ?? [];
  }

  get boundary(): Boundary | undefined {
    return this.#system?.boundary;
  }

  /** Call this before each set-up command, and when the system has started. @throws the reason of `signal` */
  async cover(extent: SystemExtent): Promise<void> {
    const { clock } = this.#options;
    await this.#read();
    const isFirst = this.#system === undefined;
    const system = (this.#system ??= new SystemConnections(this.allowed, { ...this.#options, confines: true }));
    this.#covering++;
    try {
      await system.cover(extent);
      await poll(clock, { ...CLOSING_WITHIN, signal: this.signal }, async () => {
        const { blocked = [], open = [] } = Object.groupBy(await system.read(), ({ monitor }) =>
          monitor.isBlocking ? 'blocked' : 'open',
        );
        this.#record(blocked);
        return open.length === 0;
      });
    } catch (error) {
      this.#stopUnseen(error);
    } finally {
      this.#covering--;
    }
    await this.#read();
    if (isFirst) void this.#keepReading(system);
    this.signal.throwIfAborted();
  }

  /** Resolves with the outside addresses that were tried since the last call. Never rejects. */
  async take(): Promise<string[]> {
    await this.#read();
    const recent = [...this.#recent];
    this.#recent.clear();
    return recent;
  }

  /** Looks for connections that were too short to be sampled: see `ClosedConnections.match`. Never rejects. */
  async matchClosed(route?: string): Promise<void> {
    this.#record((await this.#system?.matchClosed(route).catch(() => [])) ?? []);
  }

  /** Records a connection that something else has refused for the guard. */
  recordBlocked(from: string, address: string): void {
    this.#record([{ monitor: { member: from, isBlocking: true, kill() {} }, address }]);
  }

  /** See `BlockedAttempts`. */
  countSuccessfulRound(): void {
    this.#attempts.countSuccessfulRound();
  }

  /** The exit of a member with a blocked connection stops the pass, because its restart would have no firewall at first. */
  readonly onEvent = (event: SystemEvent): void => {
    if (event.type !== 'exited' || event.expected || event.isOurs === true || this.signal.aborted) return;
    const exitMs = this.#options.clock.now();
    void this.#read().then(() => {
      const own = this.connections.filter(({ from }) => from === event.member);
      if (own.length === 0) return void this.unexplainedExits.push(event);
      const followsAttempt = this.#attempts.explainsExit(event.member, exitMs);
      this.blockedExits.push({ exit: event, addresses: own.map(({ address }) => address), followsAttempt });
      this.#system?.kill(event.member);
      this.stop(`${describeConnections(own)}, and it ended while that was blocked`);
    });
  };

  /** Call this if a step has failed. If a connection was blocked, the pass stops, so that nothing else gets the blame. */
  async stopIfBlocked(step: string): Promise<void> {
    await this.#read();
    if (this.#connections.size > 0)
      this.stop(`${describeConnections(this.connections)}, and ${step} failed when that was blocked`);
  }

  stop(reason: string): void {
    this.#stop.abort(new LaunchError(reason));
  }

  /** Call this before the system stops. Never rejects. */
  async release(): Promise<void> {
    await this.#read();
    const system = this.#system;
    this.#system = undefined;
    await system?.close();
  }

  async #keepReading(system: SystemConnections): Promise<void> {
    const { clock } = this.#options;
    for (let followedMs = clock.now(); this.#system === system && !this.signal.aborted;) {
      await this.#read();
      if (clock.now() - followedMs >= POLL_MS.blocked) {
        await system.followRestarts().catch((error: unknown) => this.#stopUnseen(error));
        followedMs = clock.now();
      }
      await sleep(clock, system.isBlocked || process.platform !== 'linux' ? POLL_MS.blocked : POLL_MS.watched);
    }
  }

  async #read(): Promise<void> {
    if (this.#covering > 0) return;
    try {
      this.#record((await this.#system?.read()) ?? []);
    } catch (error) {
      this.#stopUnseen(error);
    }
  }

  #record(sightings: readonly OutsideSighting[]): void {
    for (const { monitor, address } of sightings) {
      const connection = { from: monitor.member, address, blocked: monitor.isBlocking };
      if (this.#connections.size < MAX_CONNECTIONS) this.#connections.set(`${monitor.member} ${address}`, connection);
      this.#recent.add(address);
      if (monitor.isBlocking) {
        this.#attempts.add(monitor.member, address, this.#options.clock.now());
        this.onBlocked?.(address);
        continue;
      }
      monitor.kill();
      const why =
        monitor.whyNotBlocking === undefined
          ? "in this machine's own network"
          : `here (${safeLine(monitor.whyNotBlocking, 300)})`;
      this.stop(`${describeConnections([connection])}. That cannot be blocked ${why}, so extra requests may have reached it`);
    }
  }

  #stopUnseen(error: unknown): void {
    if (!this.signal.aborted)
      this.stop(`connections to servers outside the run can be neither blocked nor seen (${errorMessage(error)})`);
  }
}

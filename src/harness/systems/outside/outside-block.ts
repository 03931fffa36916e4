// Keeps a system away from all servers outside the run for as long as it runs, also under its load. Unlike `OutsideGuard`, it never
// merely watches, and it reads its firewalls only at the end, so that it takes no CPU time from a measurement.

import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { printNoteOnce } from '../../../runtime/printed-notes.ts';
import { describeConnections } from '../../result/parts/outside.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import { type AllowedServer, allowsAll, readAllowedServers, resolveServers } from './allowed-servers.ts';
import type { LaunchGuard, SystemExtent } from './extent.ts';
import { SystemConnections } from './system-connections.ts';

export interface OutsideBlockOptions {
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
}

const REMEDY = "To let the load's writes reach such servers, use --writes, or remove `outsideServers` from the scenario";

export class OutsideBlock implements LaunchGuard {
  readonly allowed: readonly AllowedServer[];
  /** Restarts after which a member could not be blocked. They make the run INVALID. */
  readonly blindSpots: string[] = [];
  readonly #options: OutsideBlockOptions;
  readonly #note: (note: string) => void;
  readonly #blocked: { readonly from: string; readonly address: string }[] = [];
  #system: SystemConnections | undefined;

  /** Resolves with undefined if the user allows all servers. @throws UsageError */
  static async create(options: OutsideBlockOptions): Promise<OutsideBlock | undefined> {
    const allowed = readAllowedServers();
    return allowsAll(allowed) ? undefined : new OutsideBlock(await resolveServers(allowed), options);
  }

  private constructor(allowed: readonly AllowedServer[], options: OutsideBlockOptions) {
    this.allowed = allowed;
    this.#options = options;
    this.#note = options.onNote ?? printNoteOnce;
  }

  get unblockedMembers(): string[] {
    return this.#system?.unblockedMembers ?? [];
  }

  async cover(extent: SystemExtent): Promise<void> {
    const { clock, signal = new AbortController().signal } = this.#options;
    this.#system ??= new SystemConnections(this.allowed, { clock, signal, confines: true, hasFaults: true });
    await this.#system.cover(extent);
  }

  /** A container that starts again has a new network, which lacks the rules. */
  readonly onEvent = ({ type, member }: SystemEvent): void => {
    if (type === 'started' && this.#system !== undefined) void this.#blockAgain(this.#system, member);
  };

  async #blockAgain(system: SystemConnections, member: string): Promise<void> {
    let problem: string | undefined;
    try {
      await system.followRestarts();
      if (system.unblockedMembers.includes(member)) problem = 'its firewall did not start, so it was killed';
    } catch (error) {
      problem = errorMessage(error);
    }
    if (problem === undefined || this.#system !== system) return;
    system.killUnblocked();
    this.blindSpots.push(`${member} may have reached servers outside the run after its restart: ${problem}`);
  }

  recordBlocked(from: string, address: string): void {
    if (!this.#blocked.some((each) => each.from === from && each.address === address)) this.#blocked.push({ from, address });
  }

  async stopIfBlocked(): Promise<void> {}

  /** Notes the connections that were blocked. Never rejects. */
  async release(): Promise<void> {
    const system = this.#system;
    this.#system = undefined;
    for (const { monitor, address } of (await system?.read().catch(() => [])) ?? [])
      if (monitor.isBlocking) this.recordBlocked(monitor.member, address);
    await system?.close();
    const blocked = this.#blocked.splice(0);
    if (blocked.length > 0) this.#note(`${describeConnections(blocked)}. That was blocked. ${REMEDY}`);
  }
}

/** Call this when the system has started. @throws LaunchError unless all its connections to outside servers are blocked */
export async function requireBlocking(guard: LaunchGuard, extent: SystemExtent): Promise<void> {
  await guard.cover(extent);
  const members = guard.unblockedMembers;
  if (members.length > 0)
    throw new LaunchError(
      `the connections of ${members.join(', ')} to servers outside the run cannot be blocked here. ${REMEDY}`,
    );
}

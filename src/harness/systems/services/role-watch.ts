// Finds the leader of a service, by polling the service's own `role` function.

import type { Clock } from '../../../runtime/clock.ts';
import { repeatUntilAborted } from '../../../runtime/wait.ts';
import type { SystemEvent } from '../running-system.ts';

type RoleEvent = Extract<SystemEvent, { type: 'role' }>;
type Role = 'leader' | 'follower';

export interface RoleWatchOptions {
  /** The `role` function of each member. Errors and other results are ignored. */
  readonly roles: ReadonlyMap<string, () => Promise<Role | undefined>>;
  /** A member that is down has no role, whatever its function would say. */
  readonly isUp: (member: string) => boolean;
  readonly clock: Clock;
  readonly onEvent: (event: RoleEvent) => void;
}

/** Polling interval. A measured election may appear up to this much longer than it was. */
const ASK_EVERY_MS = 100;

/**
 * Polls each member's `role` function until `stop` is called. Each new leader gets a new term, because most systems report no
 * terms.
 */
export class RoleWatch {
  readonly #options: RoleWatchOptions;
  readonly #stop = new AbortController();
  readonly #last = new Map<string, Role>();
  /** Members that have ended since they were last asked. */
  readonly #ended = new Set<string>();
  #term = 0;

  constructor(options: RoleWatchOptions) {
    this.#options = options;
    for (const [member, ask] of options.roles) void this.#ask(member, ask);
  }

  stop(): void {
    this.#stop.abort(new Error("the members' roles are no longer polled, because the system is being stopped"));
  }

  /** Call this when a member has ended, so that its next role is reported. */
  forget(member: string): void {
    this.#last.delete(member);
    this.#ended.add(member);
  }

  async #ask(member: string, ask: () => Promise<Role | undefined>): Promise<void> {
    const { signal } = this.#stop;
    await repeatUntilAborted(this.#options.clock, ASK_EVERY_MS, signal, async () => {
      this.#ended.delete(member);
      const role = this.#options.isUp(member) ? await ask().catch(() => undefined) : undefined;
      // The member or the system may have stopped before `role` returned.
      if (!signal.aborted && !this.#ended.has(member) && (role === 'leader' || role === 'follower')) this.#hear(member, role);
    });
  }

  #hear(member: string, role: Role): void {
    if (this.#last.get(member) === role) return;
    this.#last.set(member, role);
    if (role === 'leader') this.#term++;
    this.#options.onEvent({ type: 'role', member, wallMs: this.#options.clock.wallTime(), role, term: this.#term });
  }
}

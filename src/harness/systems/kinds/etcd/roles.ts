// Finds the leader of an etcd cluster. etcd does not announce it, so every server is polled.

import type { Clock } from '../../../../runtime/clock.ts';
import { repeatUntilAborted } from '../../../../runtime/wait.ts';
import type { EtcdEndpoint, StatusResponse } from './api/etcd-api.ts';
import type { SystemEvent } from '../../running-system.ts';

type RoleEvent = Extract<SystemEvent, { type: 'role' }>;

export interface EtcdRolesOptions {
  /** Direct endpoint of each member, bypassing the links. */
  readonly endpoints: ReadonlyMap<string, Pick<EtcdEndpoint, 'status'>>;
  readonly clock: Clock;
  readonly onEvent: (event: RoleEvent) => void;
}

/** Polling interval. A measured election may appear up to this much longer than it was. */
const ASK_EVERY_MS = 50;
/** Timeout of one poll. A paused server does not respond, and is polled again. */
const TIMEOUT_MS = 1_000;

/** Polls every etcd server for its role until `stop` is called, and reports each change as an event. */
export class EtcdRoles {
  readonly #options: EtcdRolesOptions;
  readonly #stop = new AbortController();
  /** Names of members, by the ids that etcd gave them. */
  readonly #names = new Map<string, string>();
  readonly #leaderOfTerm = new Map<number, string>();
  readonly #last = new Map<string, string>();
  readonly #asking: Promise<unknown>;

  constructor(options: EtcdRolesOptions) {
    this.#options = options;
    this.#asking = Promise.all([...options.endpoints].map(([member, endpoint]) => this.#ask(member, endpoint)));
  }

  async stop(): Promise<void> {
    this.#stop.abort(new Error("the members' roles are no longer polled, because the etcd cluster is being stopped"));
    await this.#asking;
  }

  /** Call this when a member has ended, so that its next role is reported. */
  forget(member: string): void {
    this.#last.delete(member);
  }

  async #ask(member: string, endpoint: Pick<EtcdEndpoint, 'status'>): Promise<void> {
    const { signal } = this.#stop;
    await repeatUntilAborted(this.#options.clock, ASK_EVERY_MS, signal, async () => {
      try {
        this.#hear(member, await endpoint.status({ timeoutMs: TIMEOUT_MS, signal }));
      } catch {
        // The server is down, paused or not up yet. An exit is reported by its EtcdProcess, so ignore the error here.
      }
    });
  }

  #hear(member: string, status: StatusResponse): void {
    const { clock, onEvent } = this.#options;
    const event = this.#eventOf(member, status);
    if (event === undefined) return;
    const key = `${event.role} ${event.term} ${status.leader}`;
    if (this.#last.get(member) === key) return;
    this.#last.set(member, key);
    onEvent({ ...event, wallMs: clock.wallTime() });
  }

  /**
   * Converts a server's status to a role event. Returns undefined if the server claims to lead a term that had another leader.
   * That happens because etcd reports the current leader with the term of the last applied entry, which is still the old term
   * until the new leader's first entry is applied.
   */
  #eventOf(member: string, { header, leader = '0', raftTerm = '0' }: StatusResponse): Omit<RoleEvent, 'wallMs'> | undefined {
    const memberId = header?.memberId ?? '0';
    const term = Number(raftTerm);
    this.#names.set(memberId, member);
    if (leader === '0') return { type: 'role', member, role: 'candidate', term };
    if (leader !== memberId) {
      const name = this.#names.get(leader);
      return { type: 'role', member, role: 'follower', term, ...(name !== undefined && { leader: name }) };
    }
    const known = this.#leaderOfTerm.get(term);
    if (known !== undefined && known !== member) return undefined;
    this.#leaderOfTerm.set(term, member);
    return { type: 'role', member, role: 'leader', term, leader: member };
  }
}

// Finds the leader of an etcd cluster. etcd does not announce it, so every server is polled.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { EtcdEndpoint, StatusResponse } from '../../etcd/etcd-api.ts';
import type { ClusterEvent } from '../running-system.ts';

type RoleEvent = Extract<ClusterEvent, { type: 'role' }>;

export interface EtcdRolesOptions {
  /** Direct endpoint of each node, bypassing the links. */
  readonly endpoints: ReadonlyMap<string, Pick<EtcdEndpoint, 'status'>>;
  readonly clock: Clock;
  readonly onEvent: (event: RoleEvent) => void;
}

/** Polling interval. Elections may appear up to this much longer. */
const ASK_EVERY_MS = 50;
/** A paused server does not answer. It is asked again when it continues. */
const TIMEOUT_MS = 1_000;

/** Polls until it is stopped. */
export class EtcdRoles {
  readonly #options: EtcdRolesOptions;
  readonly #stop = new AbortController();
  /** Node names by etcd member id. */
  readonly #names = new Map<string, string>();
  readonly #leaderOfTerm = new Map<number, string>();
  readonly #last = new Map<string, string>();
  readonly #asking: Promise<unknown>;

  constructor(options: EtcdRolesOptions) {
    this.#options = options;
    this.#asking = Promise.all([...options.endpoints].map(([node, endpoint]) => this.#ask(node, endpoint)));
  }

  async stop(): Promise<void> {
    this.#stop.abort(new Error('the cluster is stopped'));
    await this.#asking;
  }

  /** Call it when a node has ended, so that its next role is reported. */
  forget(node: string): void {
    this.#last.delete(node);
  }

  async #ask(node: string, endpoint: Pick<EtcdEndpoint, 'status'>): Promise<void> {
    const { signal } = this.#stop;
    const { clock } = this.#options;
    while (!signal.aborted) {
      try {
        this.#hear(node, await endpoint.status({ timeoutMs: TIMEOUT_MS, signal }));
      } catch {
        // The server is down, paused or not up yet. Its process reports the end.
      }
      await sleep(clock, ASK_EVERY_MS, signal).catch(() => {});
    }
  }

  #hear(node: string, status: StatusResponse): void {
    const { clock, onEvent } = this.#options;
    const event = this.#eventOf(node, status);
    if (event === undefined) return;
    const key = `${event.role} ${event.term} ${status.leader}`;
    if (this.#last.get(node) === key) return;
    this.#last.set(node, key);
    onEvent({ ...event, wallMs: clock.wallTime() });
  }

  /**
   * Returns undefined for a claim to lead that comes too early. etcd reports the current leader,
   * but the term of the last applied entry. So a new leader seems to lead in its predecessor's term
   * until its first entry is applied.
   */
  #eventOf(node: string, { header, leader = '0', raftTerm = '0' }: StatusResponse): Omit<RoleEvent, 'wallMs'> | undefined {
    const member = header?.memberId ?? '0';
    const term = Number(raftTerm);
    this.#names.set(member, node);
    if (leader === '0') return { type: 'role', node, role: 'candidate', term };
    if (leader !== member) {
      const name = this.#names.get(leader);
      return { type: 'role', node, role: 'follower', term, ...(name !== undefined && { leader: name }) };
    }
    const known = this.#leaderOfTerm.get(term);
    if (known !== undefined && known !== node) return undefined;
    this.#leaderOfTerm.set(term, node);
    return { type: 'role', node, role: 'leader', term, leader: node };
  }
}

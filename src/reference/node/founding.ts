// Tells a node whose data folder is empty whether its cluster is new or its disk was lost. In a new
// cluster it must vote at once, or nobody is ever elected. After a loss it must not: it has
// forgotten votes that it gave and entries that it acknowledged.
//
// Nodes found their cluster together, in two steps:
//
// 1. A node is `ready`, and records that, when every other node has said that it is `new` or
//    `ready`.
// 2. It is a `member`, and takes part in consensus, when every other node has said that it is
//    `ready` or a `member`.
//
// So where one node is a member, every node has been ready, and had a folder that says so. A node
// with an empty folder that meets a member has therefore lost its disk. Any node that relied on a
// promise from the lost disk was a member, and its own disk remembers the term of that promise.

import { every, type Cancel, type Clock } from '../../runtime/clock.ts';
import type { NodeId } from '../raft/protocol.ts';
import type { Introduction, Stage } from '../rpc/peer-wire.ts';
import type { MembershipRecord } from './membership-record.ts';

export interface FoundingOptions {
  /** Every other node of the cluster. */
  readonly peers: readonly NodeId[];
  /** Membership state stored in the data folder. */
  readonly record: MembershipRecord;
  /** An integer above 0 that no earlier start of this node has used. */
  readonly token: number;
  readonly send: (to: NodeId, introduction: Introduction) => void;
  /** Called once, when the node may take part in consensus. `lostDisk`: only to recover. */
  readonly onMember: (lostDisk: boolean) => void;
  /** The data folder cannot be written. */
  readonly onFailure: (error: Error) => void;
  readonly clock: Clock;
}

/** How often a node that is not yet a member asks the others. */
const ASK_INTERVAL_MS = 20;

export class Founding {
  readonly #options: FoundingOptions;
  readonly #heard = new Map<NodeId, Stage>();
  #stage: Stage;
  #recording = false;
  #stopAsking: Cancel = () => {};

  constructor(options: FoundingOptions) {
    this.#options = options;
    // A node without peers has nobody to ask.
    this.#stage = options.peers.length === 0 ? 'member' : options.record.stage;
  }

  /** A node that is not a member must stay out of consensus. */
  get isMember(): boolean {
    return this.#stage === 'member';
  }

  /** Peers that have not yet reported the stage this node is waiting for. */
  get waitsFor(): readonly NodeId[] {
    return this.isMember ? [] : this.#options.peers.filter((peer) => !this.#allows(peer));
  }

  /** Begins to ask, unless the data folder says that the node is a member. */
  start(): void {
    if (this.isMember) {
      this.#options.onMember(false);
      return;
    }
    const { peers, token, send, clock } = this.#options;
    this.#stopAsking = every(clock, ASK_INTERVAL_MS, () => {
      for (const peer of peers) send(peer, { token, stage: undefined });
    });
    this.#advance();
  }

  stop(): void {
    this.#stopAsking();
  }

  hear(from: NodeId, { token, stage }: Introduction): void {
    const { send, token: own } = this.#options;
    if (stage === undefined) {
      send(from, { token, stage: this.#stage });
      return;
    }
    // An answer to an earlier start of this node says nothing about this one.
    if (token !== own || this.isMember) return;
    this.#heard.set(from, stage);
    if (stage === 'member' && this.#stage === 'new') this.#join(true);
    else this.#advance();
  }

  /** Whether a peer's latest answer lets this node take its next step. */
  #allows(peer: NodeId): boolean {
    const stage = this.#heard.get(peer);
    return stage !== undefined && stage !== (this.#stage === 'new' ? 'member' : 'new');
  }

  #advance(): void {
    if (this.#recording || this.waitsFor.length > 0) return;
    if (this.#stage === 'ready') {
      this.#join(false);
      return;
    }
    this.#recording = true;
    this.#options.record.recordReady().then(() => {
      this.#recording = false;
      if (this.#stage !== 'new') return;
      this.#stage = 'ready';
      this.#advance();
    }, this.#options.onFailure);
  }

  #join(lostDisk: boolean): void {
    this.#stage = 'member';
    this.#stopAsking();
    this.#options.onMember(lostDisk);
  }
}

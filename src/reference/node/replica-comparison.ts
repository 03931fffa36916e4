// Compares the databases of running nodes. Now and then, the leader puts a mark into the log. All
// nodes reach it at the same applied index, digest their database there and exchange the digests.
// Digesting runs in the background: some 10 s for a million rows, with a fifth of one core.

import { assert } from '../../runtime/assert.ts';
import type { Configuration, NodeId } from '../raft/protocol.ts';
import { isQuorum } from '../raft/quorum.ts';
import type { ReplicaDigest } from '../rpc/peer-wire.ts';
import { encodeCommand } from '../store/command.ts';
import { StoreClosedError } from '../store/writer.ts';

/** Clients can't send this: requests without a statement are refused. */
export const COMPARISON_MARK = encodeCommand({
  clientId: '',
  sequence: 0,
  oldestPending: 0,
  sql: '-- compare the databases of all nodes',
  params: [],
});

export const isMark = (data: Uint8Array | undefined) =>
  data?.byteLength === COMPARISON_MARK.byteLength && Buffer.compare(data, COMPARISON_MARK) === 0;

export interface ReplicaComparisonOptions {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  /** A majority of its voters decides which database is right. */
  readonly configuration: () => Configuration;
  /** Digests the database as it is when this is called. */
  readonly digest: () => Promise<string>;
  readonly send: (to: NodeId, digest: ReplicaDigest) => void;
  readonly onDigest: (digest: ReplicaDigest) => void;
  readonly onDifference: (index: number, peer: NodeId) => void;
  /** A majority agrees on a database that differs from this node's. */
  readonly onDamage: (index: number) => void;
}

export class ReplicaComparison {
  readonly #options: ReplicaComparisonOptions;
  #own: ReplicaDigest | undefined;
  /** Latest digest of each peer, which may arrive before this node's own. */
  readonly #others = new Map<NodeId, ReplicaDigest>();
  #isDigesting = false;

  constructor(options: ReplicaComparisonOptions) {
    assert(!options.peers.includes(options.id), `${options.id} is no peer of itself`);
    this.#options = options;
  }

  /**
   * Call this right after applying the mark at `index`. Skips marks while a comparison runs,
   * because a node that catches up meets many.
   */
  async begin(index: number): Promise<void> {
    if (this.#isDigesting) return;
    this.#isDigesting = true;
    const { peers, digest, send, onDigest } = this.#options;
    try {
      const own = { index, digest: await digest() };
      this.#own = own;
      onDigest(own);
      for (const peer of peers) send(peer, own);
      for (const peer of peers) this.#compare(peer);
    } catch (error) {
      if (!(error instanceof StoreClosedError)) throw error;
    } finally {
      this.#isDigesting = false;
    }
  }

  hear(from: NodeId, digest: ReplicaDigest): void {
    // A node that rebuilds its database meets old marks, and messages may overtake one another.
    if (digest.index < (this.#others.get(from)?.index ?? 0)) return;
    this.#others.set(from, digest);
    this.#compare(from);
  }

  #compare(peer: NodeId): void {
    const own = this.#own;
    const other = this.#others.get(peer);
    if (own === undefined || other?.index !== own.index || other.digest === own.digest) return;
    this.#options.onDifference(own.index, peer);
    const agrees = (node: NodeId) => {
      const digest = this.#others.get(node);
      return digest?.index === own.index && digest.digest === other.digest;
    };
    if (isQuorum(this.#options.configuration(), agrees)) this.#options.onDamage(own.index);
  }
}

// Serves copies of this node's database to nodes that need one. They request the pieces, so this
// side keeps no state for each of them. All share one copy. It is deleted when no request has come
// for a while.

import { every, type Cancel, type Clock } from '../../runtime/clock.ts';
import type { Configuration, NodeId } from '../raft/protocol.ts';
import type { SnapshotHead, SnapshotMessage } from '../rpc/snapshot-wire.ts';
import type { LogFile } from './log-files.ts';
import { checksumOf, type SnapshotFiles } from './snapshot-files.ts';

export interface SnapshotSourceOptions {
  readonly files: SnapshotFiles;
  /** The configuration after an entry that this node has applied. */
  readonly configurationAt: (index: number) => Configuration;
  readonly status: () => { readonly term: number; readonly appliedIndex: number };
  readonly send: (to: NodeId, message: SnapshotMessage) => void;
  /** Bytes in one message. */
  readonly chunkBytes: number;
  readonly clock: Clock;
}

type Request = Extract<SnapshotMessage, { type: 'request' }>;

interface Copy {
  readonly name: string;
  readonly file: LogFile;
  readonly head: SnapshotHead;
}

/**
 * Time to install a copy and ask for the entries after it. They stay in the log as long as the
 * copy.
 */
const KEPT_MS = 10_000;

export class SnapshotSource {
  readonly #options: SnapshotSourceOptions;
  #copy: Copy | undefined;
  /** Requests that wait for the copy to be made. */
  readonly #waiting = new Map<NodeId, Request>();
  /** The copy that is being made includes this entry, at least. */
  #copyingFrom: number | undefined;
  #number = 0;
  #askedMs = 0;
  #isClosed = false;
  readonly #stopWatching: Cancel;

  constructor(options: SnapshotSourceOptions) {
    this.#options = options;
    this.#stopWatching = every(options.clock, KEPT_MS / 10, () => {
      if (options.clock.now() - this.#askedMs > KEPT_MS) void this.release();
    });
  }

  /** The receivers of the copy need the entries after this index next. Infinity without a copy. */
  get neededIndex(): number {
    return this.#copyingFrom ?? this.#copy?.head.base.index ?? Infinity;
  }

  async answer(from: NodeId, { token, index, offset }: Request): Promise<void> {
    const { send, status, chunkBytes, clock } = this.#options;
    this.#askedMs = clock.now();
    const copy = this.#copy;
    if (copy !== undefined && copy.head.base.index >= index) {
      const data = await copy.file.read(offset, Math.min(chunkBytes, copy.head.bytes - offset)).catch(() => undefined);
      // The copy may have been deleted meanwhile, or the offset belongs to another copy.
      if (data !== undefined && data.byteLength > 0 && this.#copy === copy)
        send(from, { type: 'chunk', token, head: copy.head, offset, data });
      return;
    }
    if (status().appliedIndex < index) {
      send(from, { type: 'refused', token });
      return;
    }
    send(from, { type: 'preparing', token });
    this.#waiting.set(from, { type: 'request', token, index, offset });
    if (this.#copyingFrom !== undefined) return;
    await this.#makeCopy();
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    if (this.#copy !== undefined) for (const [peer, request] of waiting) await this.answer(peer, request);
  }

  /** Deletes the copy. Nodes that have not fetched all of it start again with a later one. */
  async release(): Promise<void> {
    const copy = this.#copy;
    this.#copy = undefined;
    if (copy === undefined) return;
    await copy.file.close();
    await this.#delete(copy.name);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWatching();
    await this.release();
  }

  async #makeCopy(): Promise<void> {
    const { files, status, configurationAt } = this.#options;
    await this.release();
    this.#copyingFrom = status().appliedIndex;
    const name = `copy-${++this.#number}`;
    try {
      const { index, term } = await files.copyTo(name);
      const file = await files.folder.open(name);
      const bytes = (await files.folder.list()).find((each) => each.name === name)?.size ?? 0;
      const checksum = await checksumOf(file, bytes);
      const head = { base: { index, term, configuration: configurationAt(index) }, term: status().term, bytes, checksum };
      this.#copy = { name, file, head };
    } catch {
      // The disk is full, or the database is being closed. The other node repeats its request.
      await this.#delete(name);
    } finally {
      this.#copyingFrom = undefined;
    }
    if (this.#isClosed) await this.release();
  }

  /** A file that cannot be deleted now is deleted by the next start. */
  async #delete(name: string): Promise<void> {
    await this.#options.files.folder.remove(name).catch(() => {});
  }
}

// Fetches a snapshot from another node and keeps it until consensus decides what to do with it. The
// receiver asks for each piece, a few at a time, so it never gets more than it can write. A
// transfer that breaks leaves nothing behind. Consensus keeps saying that it needs a snapshot, so
// the next transfer starts from the beginning.

import { join } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { type Cancel, type Clock, every } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { peek } from '../../runtime/peek.ts';
import type { Random } from '../../runtime/random.ts';
import { decodeConfiguration } from '../raft/configuration.ts';
import type { NodeId, Snapshot } from '../raft/protocol.ts';
import type { SnapshotHead, SnapshotMessage } from '../rpc/snapshot-wire.ts';
import { damagedRecord } from './data-folder.ts';
import type { LogFile } from './log-files.ts';
import type { RecordFiles } from './membership-record.ts';
import { checksumOf, type SnapshotFiles } from './snapshot-files.ts';

export interface SnapshotFetchOptions {
  readonly files: SnapshotFiles;
  /** Files in which the node records that a received snapshot is complete and durable. */
  readonly record: RecordFiles;
  readonly send: (to: NodeId, message: SnapshotMessage) => void;
  /** Called when a snapshot is on the disk. Consensus then calls `install` or `discard`. */
  readonly onReceived: (snapshot: Snapshot) => void;
  readonly onProgress: (progress: FetchProgress) => void;
  readonly random: Random;
  readonly clock: Clock;
}

/** How a transfer from `peer` ended. */
export type FetchProgress = { readonly peer: NodeId } & (
  | { readonly type: 'received'; readonly index: number; readonly bytes: number; readonly seconds: number }
  | { readonly type: 'broken'; readonly problem: string }
);

interface Transfer {
  readonly from: NodeId;
  readonly token: number;
  readonly index: number;
  readonly name: string;
  readonly startMs: number;
  file: LogFile | undefined;
  head: SnapshotHead | undefined;
  /** Offsets of the pieces that were requested and are not written yet. */
  readonly missing: Set<number>;
  /** Offsets of the pieces that are being written. */
  readonly writing: Set<number>;
  /** Offset of the first piece that was not requested yet. */
  nextOffset: number;
  /** Time of the last answer. */
  newsMs: number;
}

interface Kept extends Snapshot {
  readonly name: string;
}

/** Maximum number of chunks in flight. The limit is low, because chunks delay the heartbeats on the same connection. */
const WINDOW = 8;
const REPEAT_MS = 500;
const GIVE_UP_MS = 10_000;
const RECORD = 'snapshot.json';
const NOTHING_KEPT = 'null\n';

/** Rejects with DataFolderError if the record is damaged. */
async function readKept(record: RecordFiles): Promise<Kept | undefined> {
  const text = await record.read(RECORD);
  if (text === undefined || text === NOTHING_KEPT) return undefined;
  const kept = jsonObjectIn(text);
  if (isKept(kept)) return kept;
  throw damagedRecord(
    join(record.path, RECORD),
    'Delete that file and start the node again. If it needs a snapshot, it then fetches one from another node.',
  );
}

function isKept(value: unknown): value is Kept {
  const base = peek(value, 'base');
  const numbers = [peek(value, 'term'), peek(base, 'index'), peek(base, 'term')];
  const configuration = decodeConfiguration(Buffer.from(JSON.stringify(peek(base, 'configuration') ?? null)));
  return typeof peek(value, 'name') === 'string' && numbers.every(Number.isSafeInteger) && configuration !== undefined;
}

export class SnapshotFetch {
  readonly #options: SnapshotFetchOptions;
  #transfer: Transfer | undefined;
  #kept: Kept | undefined;
  #number = 0;
  /** End of the pause after a broken transfer. No new transfer starts before this time. */
  #pausedUntilMs = 0;
  #stopRepeating: Cancel = () => {};

  constructor(options: SnapshotFetchOptions) {
    this.#options = options;
  }

  /** Whether a snapshot is being fetched or waits to be installed. */
  get isBusy(): boolean {
    return this.#transfer !== undefined || this.#kept !== undefined;
  }

  /**
   * Finds the snapshot that the node had received before it was restarted. Deletes all other files.
   */
  async start(): Promise<void> {
    const { files, record, onReceived } = this.#options;
    const kept = await readKept(record);
    for (const { name } of await files.folder.list()) {
      if (name === kept?.name) this.#kept = kept;
      else await files.folder.remove(name);
    }
    if (this.#kept !== undefined) onReceived(this.#kept);
  }

  /**
   * Starts to fetch the database of `from`, as of entry `index` or later, unless a transfer is
   * under way.
   */
  need(from: NodeId, index: number): void {
    if (this.#kept !== undefined) return;
    const { random, clock } = this.#options;
    const nowMs = clock.now();
    if (this.#transfer !== undefined) {
      const { head, from: source, newsMs, missing } = this.#transfer;
      if (missing.size === 0) return;
      const isTooOld = head !== undefined && head.base.index < index;
      const isSilent = source !== from && nowMs - newsMs > 2 * REPEAT_MS;
      if (!isTooOld && !isSilent) return;
      this.#break(
        isTooOld ? `a snapshot of ${index} or later is needed now` : `the sender does not respond; trying ${from} instead`,
      );
    } else if (nowMs < this.#pausedUntilMs) return;
    const token = random.integer(1, 2 ** 48);
    const transfer: Transfer = {
      from,
      token,
      index,
      name: `received-${token}-${++this.#number}`,
      startMs: nowMs,
      file: undefined,
      head: undefined,
      missing: new Set([0]),
      writing: new Set(),
      nextOffset: 0,
      newsMs: nowMs,
    };
    this.#transfer = transfer;
    this.#ask(transfer, 0);
    this.#stopRepeating = every(clock, REPEAT_MS, () => this.#repeat(transfer));
  }

  async hear(from: NodeId, message: SnapshotMessage): Promise<void> {
    const transfer = this.#transfer;
    // A late answer must not break a transfer that is complete.
    if (transfer?.token !== message.token || transfer.from !== from || transfer.missing.size === 0) return;
    transfer.newsMs = this.#options.clock.now();
    if (message.type === 'refused') this.#break('the sending node does not have the requested snapshot');
    else if (message.type === 'chunk')
      await this.#take(transfer, message).catch((error: unknown) => {
        if (this.#transfer === transfer) this.#break(errorMessage(error));
      });
  }

  /**
   * Replaces the database by the snapshot. If this rejects, only a restart can tell whether the old database or the snapshot is
   * on disk.
   */
  async install(): Promise<void> {
    await this.#options.files.replaceBy(known(this.#kept, 'consensus installs what was received').name);
    await this.#forget();
  }

  async discard(): Promise<void> {
    const { name } = this.#kept ?? {};
    await this.#forget();
    if (name !== undefined) await this.#options.files.folder.remove(name);
  }

  close(): void {
    this.#stopRepeating();
    this.#transfer = undefined;
  }

  async #take(transfer: Transfer, { head, offset, data }: Extract<SnapshotMessage, { type: 'chunk' }>): Promise<void> {
    const { folder } = this.#options.files;
    const isOther =
      transfer.head !== undefined && (transfer.head.base.index !== head.base.index || transfer.head.checksum !== head.checksum);
    if (isOther || head.base.index < transfer.index)
      throw new Error('the sending node replaced its snapshot during the transfer');
    if (!transfer.missing.has(offset) || transfer.writing.has(offset)) return;
    transfer.head = head;
    transfer.writing.add(offset);
    try {
      transfer.file ??= await folder.create(transfer.name);
      await transfer.file.write(offset, data);
    } finally {
      transfer.writing.delete(offset);
      if (this.#transfer !== transfer) await this.#delete(transfer);
    }
    if (this.#transfer !== transfer) return;
    transfer.missing.delete(offset);
    // The first chunk determines the size of all further chunks.
    transfer.nextOffset = Math.max(transfer.nextOffset, offset + data.byteLength);
    while (transfer.missing.size < WINDOW && transfer.nextOffset < head.bytes) {
      this.#ask(transfer, transfer.nextOffset);
      transfer.missing.add(transfer.nextOffset);
      transfer.nextOffset += data.byteLength;
    }
    if (transfer.missing.size === 0) await this.#finish(transfer, transfer.file, head);
  }

  async #finish(transfer: Transfer, file: LogFile, { base, term, bytes, checksum }: SnapshotHead): Promise<void> {
    const { files, record, onReceived, onProgress, clock } = this.#options;
    this.#stopRepeating();
    await file.sync();
    await files.folder.sync();
    if ((await checksumOf(file, bytes)) !== checksum) throw new Error('the received snapshot has the wrong checksum');
    await file.close();
    const kept = { base, term, name: transfer.name };
    await record.write(RECORD, `${JSON.stringify(kept)}\n`);
    if (this.#transfer !== transfer) return;
    this.#transfer = undefined;
    this.#kept = kept;
    const seconds = (clock.now() - transfer.startMs) / 1_000;
    onProgress({ type: 'received', peer: transfer.from, index: base.index, bytes, seconds });
    onReceived(kept);
  }

  /** A file that cannot be deleted now is deleted by the next start. */
  async #delete({ file, name }: Transfer): Promise<void> {
    await file?.close().catch(() => {});
    await this.#options.files.folder.remove(name).catch(() => {});
  }

  #break(problem: string): void {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    this.close();
    this.#pausedUntilMs = this.#options.clock.now() + REPEAT_MS;
    if (transfer.writing.size === 0) void this.#delete(transfer);
    this.#options.onProgress({ type: 'broken', peer: transfer.from, problem });
  }

  async #forget(): Promise<void> {
    await this.#options.record.write(RECORD, NOTHING_KEPT);
    this.#kept = undefined;
  }

  #ask({ from, token, index }: Transfer, offset: number): void {
    this.#options.send(from, { type: 'request', token, index, offset });
  }

  /** Repeats the unanswered requests of a transfer, because requests and responses may get lost. */
  #repeat(transfer: Transfer): void {
    const silentMs = this.#options.clock.now() - transfer.newsMs;
    if (silentMs > GIVE_UP_MS) this.#break('the sender does not respond');
    else if (silentMs >= REPEAT_MS) for (const offset of transfer.missing) this.#ask(transfer, offset);
  }
}

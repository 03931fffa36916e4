// The disk model: file operations on a real folder, and which of them survive a power failure. It is independent of FUSE.
//
// The default model leaves a state that ext4 with `data=ordered` could leave, or a kinder one. It takes the case that ext4
// commits its journal after every operation. Its rules have these reasons:
// - Names are in the journal, and sound programs rely on that. So are owners, modes, times and a size that was set, which both
//   models keep. Unsynced data below that size reads as zeros.
// - A disk writes sectors whole, in any order, but ext4 writes appended data before the size. That decides what a torn write
//   keeps.
// - A file stays whole if its end moves from or to the middle of a page, other than by appending, because ext4 writes that page
//   with its journal.
// - A file also stays whole after a punched hole, a write with O_DIRECT, or a write-back of mapped pages, because that part has
//   left the page cache.
//
// `sync` and `syncfs` never reach a FUSE server. That is the one known case in which the model is harsher than ext4's promises.

import { constants, ftruncateSync, readSync } from 'node:fs';
import { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { FileTree, type Inode, type NewFile, type Place } from './file-tree.ts';
import { Refusal } from './refusal.ts';
import { PAGE_BYTES, UnsyncedData, writeAll } from './unsynced-data.ts';
import { UnsyncedNames } from './unsynced-names.ts';
import { type DiskFaults, type DiskLoss, type DiskModel, NO_DISK_FAULTS } from './vocabulary.ts';

/** Age at which unsynced data is written back by itself. This is Linux's default of `vm.dirty_expire_centisecs`. */
export const WRITE_BACK_AFTER_MS = 30_000;
/** Beyond this many dirty pages, the oldest are written back, as Linux does. This limits the saved pages to 256 MiB. */
const MAX_DIRTY_PAGES = 65_536;
const ZEROS = Buffer.alloc(16 * PAGE_BYTES);

export interface OpenFile {
  readonly inode: Inode;
  readonly state: FileState;
  /** Number of the file's failed fsyncs that have already been reported through this descriptor. */
  seenFailures: number;
}

/** An fsync that has begun. */
export interface Sync {
  /** The file that is synced. Undefined for a folder. */
  readonly file: OpenFile | undefined;
  readonly fails: boolean;
  /** False if nothing was written since the last fsync, so that a real disk would return at once. */
  readonly hasWork: boolean;
}

interface FileState {
  unsynced: UnsyncedData | undefined;
  writtenSinceSync: boolean;
  /** Whether the file was truncated to zero since it was last closed. */
  emptied: boolean;
  failures: number;
  /** Number of fsyncs in progress that will succeed. */
  syncs: number;
}

export class Volume {
  readonly tree: FileTree;
  faults: DiskFaults = NO_DISK_FAULTS;
  readonly #lenient: boolean;
  readonly #mostDirtyPages: number;
  readonly #names: UnsyncedNames;
  readonly #states = new Map<Inode, FileState>();
  /** The time at which each dirty file became dirty. The oldest comes first. */
  readonly #dirtySinceMs = new Map<Inode, number>();
  #dirtyPages = 0;
  #nowMs = 0;
  #nextWriteBackMs = 0;
  #frozen = false;

  constructor(folder: string, model: DiskModel, mostDirtyPages = MAX_DIRTY_PAGES) {
    this.tree = new FileTree(folder, (inode) => {
      this.#persist(inode);
      this.#states.delete(inode);
    });
    this.#lenient = model === 'ext4';
    this.#mostDirtyPages = mostDirtyPages;
    this.#names = new UnsyncedNames(this.tree, this.#lenient);
  }

  /** True from the instant of a power failure. The caller must then finish no fsync and change no name. */
  get frozen(): boolean {
    return this.#frozen;
  }

  /** Number of pages whose old content is kept in memory. */
  get dirtyPages(): number {
    return this.#dirtyPages;
  }

  /** Sets the time of the next operations, and makes changes durable that are older than WRITE_BACK_AFTER_MS. */
  advance(nowMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    // Write back old changes only once a second. That is enough, because `freeze` checks for old changes again at a power
    // failure.
    if (this.#nowMs >= this.#nextWriteBackMs) this.#writeBackOld();
  }

  create(place: Place, file: NewFile): Inode {
    const type = file.mode & constants.S_IFMT;
    if (this.faults.full && type === constants.S_IFDIR) throw new Refusal('ENOSPC');
    return this.#names.create(place, file, this.#nowMs);
  }

  link(inode: Inode, place: Place): void {
    this.#names.link(inode, place, this.#nowMs);
  }

  remove(place: Place): void {
    this.#names.remove(this.#existing(place), place, this.#nowMs);
  }

  rename(from: Place, to: Place): void {
    const inode = this.#existing(from);
    const replaced = this.tree.find(to);
    if (replaced === inode) return;
    this.#names.move(inode, from, to, this.#nowMs);
    // Imitates ext4's auto_da_alloc: when a rename replaces another file, the renamed file's data is written to disk first.
    if (replaced !== undefined) this.writeBack(inode);
  }

  /** Swaps two names. Node has no call for that, but programs cannot see the intermediate steps. */
  exchange(first: Place, second: Place): void {
    const [one, other] = [this.#existing(first), this.#existing(second)];
    const aside = { folder: first.folder, name: '.windtunnel-exchange' };
    while (this.tree.find(aside) !== undefined) aside.name += '-';
    this.#names.move(one, first, aside, this.#nowMs);
    this.#names.move(other, second, first, this.#nowMs);
    this.#names.move(one, aside, second, this.#nowMs);
    this.writeBack(one);
    this.writeBack(other);
  }

  open(inode: Inode): OpenFile {
    this.tree.descriptor(inode);
    inode.opens++;
    const state = this.#stateOf(inode);
    return { inode, state, seenFailures: state.failures };
  }

  /** Called when a program closes a descriptor. Duplicates of the descriptor may still be open. */
  flush({ inode, state }: OpenFile): void {
    // Imitates ext4's auto_da_alloc: a file that was truncated to zero and rewritten is written to disk when it is closed.
    if (state.emptied) this.writeBack(inode);
  }

  /** Called when the last duplicate of a descriptor is closed. */
  release(file: OpenFile): void {
    this.flush(file);
    // Clear `emptied` only at the last close. So, unlike in ext4, a reader that opens and closes the file does not cancel the
    // write-back that happens when the writer closes it.
    if (--file.inode.opens === 0) file.state.emptied = false;
    this.tree.tidy(file.inode);
  }

  read({ inode }: OpenFile, into: Uint8Array, position: number): number {
    return readSync(this.tree.descriptor(inode), into, 0, into.length, position);
  }

  /** Returns how many bytes were written. On a full disk, that is what fits into the last block. */
  write({ inode, state }: OpenFile, bytes: Uint8Array, position: number): number {
    if (this.faults.full) {
      const room = allocatedBytes(inode) - position;
      if (room <= 0) throw new Refusal('ENOSPC');
      bytes = bytes.subarray(0, room);
    }
    const fd = this.tree.descriptor(inode);
    const unsynced = (state.unsynced ??= new UnsyncedData(inode.size));
    if (!this.#dirtySinceMs.has(inode)) this.#dirtySinceMs.set(inode, this.#nowMs);
    this.#dirtyPages -= unsynced.dirtyPages;
    unsynced.beforeWrite(fd, position, bytes.length);
    this.#dirtyPages += unsynced.dirtyPages;
    writeAll(fd, bytes, position);
    const leavesGap = position > inode.size && endsInsidePage(inode.size);
    inode.size = Math.max(inode.size, position + bytes.length);
    if (leavesGap) this.writeBack(inode);
    state.writtenSinceSync = true;
    if (this.#dirtyPages > this.#mostDirtyPages) this.#writeBackOldest();
    return bytes.length;
  }

  /**
   * Makes a file durable. Called in the cases in which the kernel or ext4 would write the file to disk without an fsync. Does
   * nothing in the model 'strict'.
   */
  writeBack(inode: Inode): void {
    if (this.#lenient && !this.#frozen) this.#persist(inode);
  }

  truncate(inode: Inode, size: number): void {
    const fd = this.tree.descriptor(inode);
    const state = this.#stateOf(inode);
    try {
      // Grow the real file first. If the real disk refuses the size, the record of unsynced data must stay unchanged.
      if (size > inode.size) ftruncateSync(fd, size);
      this.#changeUnsynced(state, (unsynced) => unsynced.beforeResize(fd, inode.size, size));
      ftruncateSync(fd, size);
      const cutsPage = endsInsidePage(Math.min(size, inode.size));
      inode.size = size;
      if (cutsPage) this.writeBack(inode);
      if (size === 0) state.emptied = true;
    } finally {
      this.tree.tidy(inode);
    }
  }

  /** Implements fallocate(2). The real file gets a hole, which reads as zeros like allocated space. */
  allocate(file: OpenFile, position: number, length: number, { keepSize = false, zero = false } = {}): void {
    const { inode } = file;
    const end = position + length;
    if (this.faults.full && end > allocatedBytes(inode) && !(zero && keepSize)) throw new Refusal('ENOSPC');
    if (zero) {
      const current = Buffer.alloc(ZEROS.length);
      for (let at = position; at < Math.min(end, inode.size); at += ZEROS.length) {
        const zeros = ZEROS.subarray(0, this.read(file, current.subarray(0, end - at), at));
        if (!zeros.equals(current.subarray(0, zeros.length))) this.write(file, zeros, at);
      }
      // In ext4, zeroing a range changes only metadata, so it is durable no later than subsequent name changes.
      this.writeBack(inode);
    }
    if (!keepSize && end > inode.size) this.truncate(inode, end);
  }

  /** Begins an fsync of a file, or of any folder. Nothing is durable before `finishSync`. */
  beginSync(file: OpenFile | undefined): Sync {
    if (file === undefined) return { file, fails: false, hasWork: false };
    const { inode, state } = file;
    const hasWork = state.writtenSinceSync;
    state.writtenSinceSync = false;
    if (this.faults.failFsync && hasWork) {
      // An earlier fsync is still in progress and will report success, so its pages must be persisted.
      if (state.syncs > 0) this.#persist(inode);
      this.#changeUnsynced(state, (unsynced) => unsynced.abandon(this.tree.descriptor(inode), inode.size));
      state.failures++;
    }
    const fails = file.seenFailures < state.failures;
    file.seenFailures = state.failures;
    if (!fails) state.syncs++;
    return { file, fails, hasWork };
  }

  finishSync({ file, fails }: Sync): void {
    if (file === undefined) return this.#names.persist();
    if (fails) return;
    file.state.syncs--;
    this.#persist(file.inode);
  }

  /** Makes everything durable. */
  settle(): void {
    this.#names.persist();
    for (const state of this.#states.values()) state.unsynced = undefined;
    this.#dirtySinceMs.clear();
    this.#dirtyPages = 0;
  }

  freeze(): void {
    this.#writeBackOld();
    this.#frozen = true;
  }

  /** Leaves only durable data in the real folder, and unfreezes the disk. Every `OpenFile` becomes invalid. */
  lose(tornSeed: number | undefined): DiskLoss {
    const { names, files } = this.#names.lose();
    for (const [inode, { unsynced }] of this.#states) {
      const [place] = inode.places;
      if (unsynced === undefined || place === undefined) continue;
      const path = this.tree.describe(place);
      const tearing = tornSeed === undefined ? undefined : { random: new Random(tornSeed).fork(path), ordered: this.#lenient };
      files.push({ path, ...unsynced.lose(this.tree.descriptor(inode), inode.size, tearing) });
      inode.size = Number(this.tree.stat(inode).size);
      this.tree.tidy(inode);
    }
    this.settle();
    this.#states.clear();
    this.tree.releaseAll();
    this.#frozen = false;
    const lost = files.filter(({ bytes }) => bytes > 0).sort((a, b) => b.bytes - a.bytes || (a.path < b.path ? -1 : 1));
    return { bytes: sum(lost, ({ bytes }) => bytes), files: lost, names };
  }

  #writeBackOld(): void {
    if (this.#frozen) return;
    this.#nextWriteBackMs = this.#nowMs + 1_000;
    const untilMs = this.#nowMs - WRITE_BACK_AFTER_MS;
    this.#names.persist(untilMs);
    for (const [inode, sinceMs] of this.#dirtySinceMs) {
      if (sinceMs > untilMs) break;
      this.#persist(inode);
    }
  }

  #writeBackOldest(): void {
    for (const inode of this.#dirtySinceMs.keys()) if (this.#dirtyPages > this.#mostDirtyPages) this.#persist(inode);
  }

  #persist(inode: Inode): void {
    const state = this.#states.get(inode);
    if (state?.unsynced === undefined) return;
    this.#changeUnsynced(state, (unsynced) => unsynced.persist(inode.size));
    if (!state.unsynced.hasAbandonedPages) state.unsynced = undefined;
    this.#dirtySinceMs.delete(inode);
  }

  #changeUnsynced({ unsynced }: FileState, change: (unsynced: UnsyncedData) => void): void {
    if (unsynced === undefined) return;
    this.#dirtyPages -= unsynced.dirtyPages;
    change(unsynced);
    this.#dirtyPages += unsynced.dirtyPages;
  }

  #stateOf(inode: Inode): FileState {
    let state = this.#states.get(inode);
    if (state === undefined) {
      state = { unsynced: undefined, writtenSinceSync: false, emptied: false, failures: 0, syncs: 0 };
      this.#states.set(inode, state);
    }
    return state;
  }

  #existing(place: Place): Inode {
    const inode = this.tree.find(place);
    if (inode === undefined) throw new Refusal('ENOENT');
    return inode;
  }
}

/**
 * Whether a file of this size ends inside a page. When the size changes, ext4 fills the rest of that page with zeros, and its
 * journal then writes the page.
 */
function endsInsidePage(size: number): boolean {
  return size % PAGE_BYTES !== 0;
}

/**
 * Returns a file's size in whole pages. Holes count as allocated, because Node cannot find them. As a result, a full disk wrongly
 * accepts writes into holes.
 */
function allocatedBytes(inode: Inode): number {
  return Math.ceil(inode.size / PAGE_BYTES) * PAGE_BYTES;
}

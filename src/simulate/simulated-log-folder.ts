// A disk in memory that is as bad as a real one. A crash loses unsynced bytes or keeps pieces of
// them, and writes and syncs fail on demand.

import type { Random } from '../runtime/random.ts';
import type { LogFile, LogFolder } from '../reference/node/log-files.ts';

/** Unsynced bytes survive a crash in pieces of this size. */
const SECTOR_BYTES = 64;

interface SimulatedFile {
  content: Buffer;
  durable: Buffer;
  /** Whether the name itself survives. */
  nameDurable: boolean;
  /** After every second append, a crash leaves reserved zeros behind. */
  appends: number;
  /**
   * Sectors that a failed sync left in memory only. Later syncs skip them until they are written
   * again.
   */
  readonly forgotten: Set<number>;
}

export type DiskOperation = 'append' | 'write' | 'sync' | 'create' | 'sync-folder';

export class SimulatedLogFolder implements LogFolder {
  readonly #files = new Map<string, SimulatedFile>();
  /** Files whose removal a crash may undo. */
  readonly #removed = new Map<string, SimulatedFile>();
  /** Called before each operation. Throw to make it fail. */
  beforeEach: (operation: DiskOperation) => void = () => {};
  syncs = 0;
  #failsNextSync = false;

  /** Bytes of the failed sync stay unwritten until they are written anew. */
  failNextSync(): void {
    this.#failsNextSync = true;
  }

  async list(): Promise<{ name: string; size: number }[]> {
    return [...this.#files].map(([name, { content }]) => ({ name, size: content.byteLength }));
  }

  async open(name: string): Promise<LogFile> {
    return this.#fileOf(this.#find(name));
  }

  async create(name: string): Promise<LogFile> {
    this.beforeEach('create');
    if (this.#files.has(name)) throw new Error(`EEXIST: ${name}`);
    const file = {
      content: Buffer.alloc(0),
      durable: Buffer.alloc(0),
      nameDurable: false,
      appends: 0,
      forgotten: new Set<number>(),
    };
    this.#files.set(name, file);
    return this.#fileOf(file);
  }

  async remove(name: string): Promise<void> {
    const file = this.#files.get(name);
    if (file?.nameDurable) this.#removed.set(name, file);
    this.#files.delete(name);
  }

  async sync(): Promise<void> {
    this.beforeEach('sync-folder');
    for (const file of this.#files.values()) file.nameDurable = true;
    this.#removed.clear();
  }

  contentOf(name: string): Buffer {
    return this.#find(name).content;
  }

  /** The content that is sure to survive a loss of power. */
  durableContentOf(name: string): Buffer {
    return this.#find(name).durable;
  }

  setContent(name: string, content: Uint8Array): void {
    const copy = Buffer.from(content);
    this.#files.set(name, { content: copy, durable: copy, nameDurable: true, appends: 0, forgotten: new Set() });
  }

  /** Returns the folder as it would be after a power failure now. */
  crash(random: Random): SimulatedLogFolder {
    const survivor = new SimulatedLogFolder();
    for (const [name, file] of [...this.#removed, ...this.#files]) {
      if (this.#removed.get(name) === file && random.chance(0.5)) continue;
      if (!file.nameDurable && random.chance(0.5)) continue;
      const reserved = Buffer.alloc(file.appends > 1 && file.appends % 2 === 0 ? 100 : 0);
      survivor.setContent(name, Buffer.concat([survivingContent(file, random), reserved]));
    }
    return survivor;
  }

  clone(): SimulatedLogFolder {
    const copy = new SimulatedLogFolder();
    for (const [name, { content }] of this.#files) copy.setContent(name, content);
    return copy;
  }

  #find(name: string): SimulatedFile {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`ENOENT: ${name}`);
    return file;
  }

  #fileOf(file: SimulatedFile): LogFile {
    return {
      read: async (offset, length) => Buffer.from(file.content.subarray(offset, offset + length)),
      append: async (bytes) => {
        this.beforeEach('append');
        file.appends++;
        touch(file, file.content.byteLength, bytes.byteLength);
        file.content = Buffer.concat([file.content, bytes]);
      },
      write: async (offset, bytes) => {
        this.beforeEach('write');
        const content = Buffer.alloc(Math.max(file.content.byteLength, offset + bytes.byteLength));
        file.content.copy(content);
        content.set(bytes, offset);
        touch(file, offset, bytes.byteLength);
        file.content = content;
      },
      truncate: async (size) => {
        file.content = file.content.subarray(0, size);
      },
      sync: async () => {
        this.beforeEach('sync');
        if (this.#failsNextSync) {
          this.#failsNextSync = false;
          forgetUnsynced(file);
          throw Object.assign(new Error('EIO: the sync failed'), { code: 'EIO' });
        }
        file.durable = withoutForgotten(file);
        this.syncs++;
      },
      close: async () => {},
    };
  }
}

function touch({ forgotten }: SimulatedFile, offset: number, length: number): void {
  for (let sector = Math.floor(offset / SECTOR_BYTES); sector * SECTOR_BYTES < offset + length; sector++)
    forgotten.delete(sector);
}

function sectorOf(bytes: Buffer, sector: number): Buffer {
  return bytes.subarray(sector * SECTOR_BYTES, (sector + 1) * SECTOR_BYTES);
}

function forgetUnsynced({ content, durable, forgotten }: SimulatedFile): void {
  for (let sector = 0; sector * SECTOR_BYTES < content.byteLength; sector++)
    if (!sectorOf(content, sector).equals(sectorOf(durable, sector))) forgotten.add(sector);
}

function withoutForgotten({ content, durable, forgotten }: SimulatedFile): Buffer {
  if (forgotten.size === 0) return content;
  const written = Buffer.from(content);
  for (const sector of forgotten) {
    sectorOf(written, sector).fill(0);
    sectorOf(durable, sector).copy(written, sector * SECTOR_BYTES);
  }
  return written;
}

/**
 * After the durable part, each sector survives or becomes zeros, or the file ends before it.
 * Overwritten sectors are old or new.
 */
function survivingContent({ content, durable }: SimulatedFile, random: Random): Buffer {
  const survived = Buffer.from(
    content.subarray(0, random.integer(Math.min(durable.byteLength, content.byteLength), content.byteLength)),
  );
  for (let sector = Math.floor(durable.byteLength / SECTOR_BYTES); sector * SECTOR_BYTES < survived.byteLength; sector++) {
    if (random.chance(0.5)) continue;
    survived.fill(
      0,
      Math.max(sector * SECTOR_BYTES, durable.byteLength),
      Math.min((sector + 1) * SECTOR_BYTES, survived.byteLength),
    );
  }
  for (let from = 0; from < Math.min(durable.byteLength, survived.byteLength); from += SECTOR_BYTES) {
    const before = durable.subarray(from, Math.min(from + SECTOR_BYTES, survived.byteLength));
    if (random.chance(0.5)) before.copy(survived, from);
  }
  return survived;
}

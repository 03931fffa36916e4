// The core's log in memory.

import { assert, AssertionError, known } from '../../runtime/assert.ts';
import { Configurations } from './configuration.ts';
import type { Base, Configuration, Entry } from './protocol.ts';

/** Approximate memory of an entry apart from its data. */
const ENTRY_BYTES = 200;

export const sizeOf = ({ data }: Pick<Entry, 'data'>) => ENTRY_BYTES + data.byteLength;

/**
 * Invariants:
 * 1. Indexes are consecutive from `base.index + 1`. Terms never decrease, starting with the base's.
 * 2. Entries never change in place. Only `truncateFrom` and `append` replace them.
 * 3. `configuration` is the latest in the log, committed or not, or else that of the base.
 * 4. The base is committed, so the log of every leader of this term or a later one agrees up to
 *    there.
 */
export class Log {
  #base: Base;
  #entries: Entry[];
  /** Running total of bytes: at the base, then after each entry. */
  #totals = [0];
  #configurations: Configurations;
  /** Cached result of the last `slice`, because a leader asks for the same slice once per follower. */
  #memo: { readonly from: number; readonly maxEntries: number; readonly maxBytes: number; readonly slice: Entry[] } | undefined;

  constructor(base: Base, entries: readonly Entry[]) {
    this.#base = base;
    this.#entries = [...entries];
    for (const entry of entries) this.#totals.push(this.#total + sizeOf(entry));
    this.#configurations = new Configurations([base]);
    this.#configurations.append(entries);
  }

  get base(): Base {
    return this.#base;
  }

  get configuration(): Configuration {
    return this.#configurations.latest.configuration;
  }

  /** Index of the entry that introduced `configuration`, or of a later committed entry. */
  get configurationIndex(): number {
    return this.#configurations.latest.index;
  }

  /** The configuration after the entry at `index`, which may be the base. */
  configurationAt(index: number): Configuration {
    return this.#configurations.at(index);
  }

  /** Approximate size in memory. */
  get bytes(): number {
    return this.bytesAfter(this.#base.index);
  }

  /** Approximate size of the entries after `index`, which is at most the last one. */
  bytesAfter(index: number): number {
    return this.#total - known(this.#totals[Math.max(0, index - this.#base.index)], 'inside the log');
  }

  get #total(): number {
    return this.#totals[this.#totals.length - 1] as number;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries[this.#entries.length - 1]?.term ?? this.#base.term;
  }

  /** Term of the entry at `index`, which may be the base. Undefined outside the log. */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries[index - this.#base.index - 1]?.term;
  }

  /** Whether the entry at `index`, or the base, has this term. True for (0, 0) if the log was never compacted. */
  matches(index: number, term: number): boolean {
    return this.termAt(index) === term;
  }

  /** The entries must continue the log. */
  append(entries: readonly Entry[]): void {
    let { lastIndex, lastTerm } = this;
    for (const entry of entries) {
      // Not assert(), which would build its message for every entry.
      if (entry.index !== ++lastIndex)
        throw new AssertionError(`an appended entry has index ${entry.index}, but the next index is ${lastIndex}`);
      if (entry.term < lastTerm)
        throw new AssertionError(`an appended entry has term ${entry.term}, which is lower than the last term ${lastTerm}`);
      lastTerm = entry.term;
      this.#totals.push(this.#total + sizeOf(entry));
      this.#entries.push(entry);
    }
    this.#configurations.append(entries);
    this.#memo = undefined;
  }

  truncateFrom(index: number): void {
    assert(index > this.#base.index && index <= this.lastIndex, `cannot truncate at ${index} of ${this.lastIndex}`);
    this.#entries.length = index - this.#base.index - 1;
    this.#totals.length = index - this.#base.index;
    this.#configurations.truncateFrom(index);
    this.#memo = undefined;
  }

  /** Drops entries up to `index`, oldest first, but keeps at least `keptBytes` of the log. */
  compact(index: number, keptBytes: number): void {
    let count = 0;
    for (const entry of this.#entries) {
      if (entry.index > index || this.bytesAfter(entry.index) < keptBytes) break;
      count++;
    }
    const last = this.#entries[count - 1];
    if (last === undefined) return;
    this.#base = { index: last.index, term: last.term, configuration: this.configurationAt(last.index) };
    this.#configurations.forget(last.index);
    this.#entries = this.#entries.slice(count);
    this.#totals = this.#totals.slice(count);
    this.#memo = undefined;
  }

  restart(base: Base): void {
    this.#base = base;
    this.#entries = [];
    this.#totals = [0];
    this.#configurations = new Configurations([base]);
    this.#memo = undefined;
  }

  /**
   * Returns the position in `entries` of the first entry that the log lacks, or `entries.length` if the log has them all. The
   * entry that precedes `entries` must match the log, or lie before its base.
   */
  firstMissing(entries: readonly Entry[]): number {
    let at = 0;
    for (const entry of entries) {
      if (entry.index > this.#base.index && !this.matches(entry.index, entry.term)) break;
      at++;
    }
    return at;
  }

  /** Returns the entries with the indexes `from` to `to`, both included. */
  range(from: number, to: number): Entry[] {
    return this.#entries.slice(from - this.#base.index - 1, to - this.#base.index);
  }

  /**
   * Returns entries from `from` on, within the limits. The first entry is included even if it exceeds them. The result is shared,
   * so don't change it.
   */
  slice(from: number, maxEntries: number, maxBytes: number): readonly Entry[] {
    const memo = this.#memo;
    if (memo !== undefined && memo.from === from && memo.maxEntries === maxEntries && memo.maxBytes === maxBytes)
      return memo.slice;
    const start = from - this.#base.index - 1;
    let end = Math.min(this.#entries.length, start + maxEntries);
    let bytes = 0;
    for (let at = start; at < end; at++) {
      bytes += known(this.#entries[at], 'inside the log').data.length;
      if (bytes > maxBytes) end = Math.max(at, start + 1);
    }
    const slice = this.#entries.slice(start, end);
    this.#memo = { from, maxEntries, maxBytes, slice };
    return slice;
  }

  /**
   * Returns the last index at which this log could agree with a log that has `term` at `index`: the largest index <= `index`
   * whose term is <= `term`. If that entry was compacted away, returns an index below the base.
   */
  lastIndexUpToTerm(index: number, term: number): number {
    const { base } = this;
    if (index < base.index || base.term > term) return Math.min(index, base.index - 1);
    let low = base.index;
    let high = Math.min(index, this.lastIndex);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (known(this.termAt(middle), 'inside the log') <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

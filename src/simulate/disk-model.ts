import type { Base, Effect, Entry, HardState } from '../reference/raft/protocol.ts';
import { fail } from './violation.ts';

type Persist = Extract<Effect, { type: 'persist' }>;

/** What must be on a node's disk, derived in the simplest way from the core's requests. */
export class DiskModel {
  hardState: HardState = { term: 0, votedFor: undefined };
  /** All entries from the first on, including those that a snapshot replaced. */
  entries: Entry[] = [];
  readonly #committedUpTo: (base: Base) => Entry[];
  /** Requested, but not reported as durable. */
  #pending: Persist[] = [];

  /** @param committedUpTo returns the committed entries that a snapshot replaces */
  constructor(committedUpTo: (base: Base) => Entry[]) {
    this.#committedUpTo = committedUpTo;
  }

  /** Whether the entry is durable. */
  holds(index: number, term: number): boolean {
    return this.entries[index - 1]?.term === term;
  }

  write(write: Persist): void {
    this.#pending.push(write);
  }

  /** Handles the report that all writes up to `sequence` are durable. */
  persisted(sequence: number): void {
    while ((this.#pending[0]?.sequence ?? Infinity) <= sequence) this.#store(this.#pending.shift() as Persist);
  }

  /** Checks what a restarted node found: what was durable, and perhaps some of the next writes. */
  recovered(id: string, hardState: HardState, base: Base, entries: readonly Entry[]): void {
    const wanted = this.#describe();
    for (;;) {
      if (this.#equals(hardState, base, entries)) break;
      const next = this.#pending.shift();
      if (next === undefined)
        fail(
          'keeps what was durable',
          `${id} finds term ${hardState.term}, vote ${hardState.votedFor}, ${entries.length} entries after ${base.index}:${base.term}; the durable state was ${wanted}`,
        );
      this.#store(next);
    }
    this.#pending = [];
  }

  #store({ hardState, base, entries }: Persist): void {
    if (hardState !== undefined) this.hardState = hardState;
    if (base !== undefined) this.entries = this.#committedUpTo(base);
    const [first] = entries;
    if (first === undefined) return;
    this.entries.length = first.index - 1;
    for (const entry of entries) this.entries.push(entry);
  }

  #equals({ term, votedFor }: HardState, base: Base, entries: readonly Entry[]): boolean {
    return (
      term === this.hardState.term &&
      votedFor === this.hardState.votedFor &&
      base.index + entries.length === this.entries.length &&
      (base.index === 0 || this.holds(base.index, base.term)) &&
      entries.every((entry, at) => isSame(entry, this.entries[base.index + at] as Entry))
    );
  }

  #describe(): string {
    return `term ${this.hardState.term}, vote ${this.hardState.votedFor}, ${this.entries.length} entries`;
  }
}

export function isSame(a: Entry, b: Entry): boolean {
  return a.term === b.term && a.kind === b.kind && (a.data === b.data || Buffer.compare(a.data, b.data) === 0);
}

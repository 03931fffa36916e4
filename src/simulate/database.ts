// A node's real state machine, in memory, without its thread, reader processes and file.

import { DatabaseSync } from 'node:sqlite';
import type { Clock } from '../runtime/clock.ts';
import { sleep } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import type { TripReader } from '../reference/node/local-reads.ts';
import type { SimulatedLogFolder } from './simulated-log-folder.ts';
import type { Applied, AppliedEntry } from '../reference/store/applied.ts';
import { decodeCommand } from '../reference/store/command.ts';
import type { StatementOutcome } from '../reference/store/outcome.ts';
import type { Weight } from '../reference/store/scales.ts';
import { StateMachine } from '../reference/store/state-machine.ts';
import type { Store } from '../reference/store/store.ts';
import { fail } from './violation.ts';

/** The contents of a database that remain after its process has ended. */
export interface DatabaseFile {
  /** State after the last transaction. */
  readonly newest: Uint8Array;
  /** An earlier state, which a loss of power may restore. */
  readonly synced: Uint8Array | undefined;
}

/** Records the database states on which writes had their trial run. All nodes share it, because the leader may change. */
export class Rehearsals {
  /** For each SQL text, the last applied index at each of its trial runs. */
  readonly #states = new Map<string, Set<number>>();

  rehearse(sql: string, appliedIndex: number): void {
    const states = this.#states.get(sql);
    if (states === undefined) this.#states.set(sql, new Set([appliedIndex]));
    else states.add(appliedIndex);
  }

  check({ index, data }: AppliedEntry): void {
    if (data.byteLength === 0) return;
    const { sql } = decodeCommand(data);
    if (sql.includes(HEAVY) && !this.#states.get(sql)?.has(index - 1))
      fail('tried out before', `entry ${index} may take long, but had no trial run after entry ${index - 1}: ${sql}`);
  }
}

export interface DatabaseOptions {
  readonly rehearsals: Rehearsals;
  readonly clock: Clock;
  readonly random: Random;
  readonly image: Uint8Array | undefined;
  readonly maxSessions: number;
  /** Returns the mean time to apply a batch, which may change. */
  readonly applyMs: () => number;
  /** Resolves after the time that the disk takes for a sync. */
  readonly syncTime: () => Promise<void>;
  /** Holds copies of this and other databases. */
  readonly folder: SimulatedLogFolder;
}

export class SimulatedDatabase {
  #machine: StateMachine;
  readonly #options: DatabaseOptions;
  #synced: Uint8Array | undefined;
  #syncedIndex: number;
  #applied: Applied;

  constructor(options: DatabaseOptions) {
    this.#options = options;
    this.#machine = this.#open(options.image);
    this.#synced = options.image;
    this.#applied = this.#machine.applied;
    this.#syncedIndex = this.#applied.index;
  }

  /** Last entry whose outcome was returned. */
  get applied(): Applied {
    return this.#applied;
  }

  /** Index of the last entry that survives a loss of power. */
  get syncedIndex(): number {
    return this.#syncedIndex;
  }

  /** Applies a batch of entries. Only one batch may be in progress at a time, as the Raft host ensures. */
  async apply(entries: readonly AppliedEntry[]): Promise<StatementOutcome[]> {
    const { clock, random, applyMs, rehearsals } = this.#options;
    for (const entry of entries) rehearsals.check(entry);
    const outcomes = this.#machine.apply(entries);
    if (random.chance(0.05)) this.#isSynced();
    // The process may end after the transaction but before the answer.
    await sleep(clock, random.exponential(applyMs()));
    this.#applied = this.#machine.applied;
    return outcomes;
  }

  async sync(): Promise<number> {
    const { index } = this.#applied;
    await this.#options.syncTime();
    this.#isSynced();
    return index;
  }

  async copyTo(name: string): Promise<Applied> {
    const { clock, random, applyMs, folder } = this.#options;
    const { applied } = this.#machine;
    const image = this.#machine.image();
    await sleep(clock, random.exponential(applyMs()));
    await (await folder.create(name)).append(image);
    return applied;
  }

  /**
   * Replaces the database by the snapshot in the file `name`. Until the renaming is durable, a loss of power restores the old
   * database.
   */
  async replaceBy(name: string): Promise<void> {
    const { folder, syncTime } = this.#options;
    if (!folder.durableContentOf(name).equals(folder.contentOf(name)))
      fail('forgets nothing', 'a snapshot that is not on disk yet replaces the database');
    this.#isSynced();
    await syncTime();
    const former = this.#machine;
    this.#machine = this.#open(folder.contentOf(name));
    former.close();
    await syncTime();
    this.#synced = folder.durableContentOf(name);
    this.#applied = this.#machine.applied;
    this.#syncedIndex = this.#applied.index;
    await folder.remove(name);
  }

  #open(image: Uint8Array | undefined): StateMachine {
    return new StateMachine({ path: ':memory:', image, maxSessions: this.#options.maxSessions });
  }

  #isSynced(): void {
    this.#synced = this.#machine.image();
    this.#syncedIndex = this.#machine.appliedIndex;
  }

  digest(): string {
    return this.#machine.digest();
  }

  async digestInBackground(): Promise<string> {
    return this.#machine.digest();
  }

  readonly readers = {
    create: async () => this.#reader,
    recycle: async () => {},
    destroy: async () => {},
  };

  /** A simulated reader process. Sometimes it runs only the first reads of a batch, as a real one does when its time is up. */
  readonly #reader: TripReader = {
    queryAll: async (reads, onOutcome) => {
      const { clock, random, applyMs } = this.#options;
      await sleep(clock, random.exponential(applyMs()));
      for (const { sql, params } of reads.slice(0, random.integer(1, 3))) onOutcome(this.#machine.query(sql, params));
    },
  };

  /** Simulated fast path for lookups. It declines some reads at random, so that they go to the reader. */
  readonly lookups: Store['lookups'] = {
    together: (work) => work((sql, params) => (this.#options.random.chance(0.7) ? this.#machine.query(sql, params) : undefined)),
  };

  /** Estimates the cost of a write from its text. The simulation's clients mark slow writes in their SQL. */
  readonly scales = {
    weigh: (sql: string): Weight => (sql.startsWith('CREATE') ? 'schema' : sql.includes(HEAVY) ? 'heavy' : 'light'),
    forget: () => {},
  };

  async rehearse(sql: string): Promise<void> {
    const { clock, random, applyMs, rehearsals } = this.#options;
    rehearsals.rehearse(sql, this.#machine.appliedIndex);
    await sleep(clock, random.exponential(applyMs()));
  }

  close(): DatabaseFile {
    const file = { newest: this.#machine.image(), synced: this.#synced };
    this.#machine.close();
    return file;
  }
}

/** A comment that marks a write of unknown duration. */
export const HEAVY = '/* heavy */';

/** Returns a database with a row that contradicts the log. */
export function altered(image: Uint8Array): Uint8Array {
  const database = new DatabaseSync(':memory:');
  try {
    database.deserialize(image);
    database.exec("UPDATE lists SET elements = elements || '0,', size = size + 1 WHERE key = 'a'");
    return database.serialize();
  } finally {
    database.close();
  }
}

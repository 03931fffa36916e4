// Defines what the transaction checker needs to know about lists, sets or registers.

import type { Operation } from '../operation.ts';
import type { Access } from './accesses.ts';
import type { DependencyGraph } from './dependency-graph.ts';
import type { Edge } from './dynamic-order.ts';

/** Which consistency models an anomaly rules out. */
export type Gravity =
  /** Rules out all models, because nothing in the history can be trusted. */
  | 'all'
  /** Rules out the models that promise committed reads: all but read uncommitted. */
  | 'committed'
  /** Rules out snapshot isolation, repeatable read and stronger models. */
  | 'snapshot';

export interface Anomaly {
  /** Name as used by Adya and Elle: 'G1a', 'incompatible-order', ... */
  readonly name: string;
  readonly meaning: string;
  readonly gravity: Gravity;
  /** Transactions, in the order in which `steps` calls them T1, T2, ... */
  readonly involved: readonly number[];
  readonly steps: readonly string[];
}

export interface Reason {
  readonly key: string;
  readonly text: string;
}

export interface UnorderedWrites {
  /** The reads and writes of each transaction. Both are empty if it did not take place. */
  readonly accesses: readonly Omit<Access, 'operation'>[];
  /** The order of the writes, as far as reads have shown it. */
  readonly known: readonly Edge[];
}

/** Data of transactions, which are numbered from 0 in the order of their invocation. */
export interface TransactionData {
  /** Name of the checker, such as 'list-append'. */
  readonly name: string;
  /** Numbers of keys and of successful reads. */
  readonly counts: Readonly<Record<'keys' | 'reads', number>>;
  /** Adds an operation that has ended or never will. @throws HistoryStructureError */
  add(transaction: number, operation: Operation): void;
  /** Returns the anomalies that need no cycle. Call it once, after the last `add`. */
  infer(outcomeOf: (transaction: number) => Operation['outcome']): readonly Anomaly[];
  /** Whether a transaction succeeded, or another one read its effects. */
  tookPlace(transaction: number): boolean;
  /** Adds dependencies to the graph, whose first nodes are the transactions. Returns anomalies. */
  connect(graph: DependencyGraph): readonly Anomaly[];
  /**
   * Returns what a search needs to order the writes to one key that no read has shown. Undefined if no key has two of them, or if
   * the checker of this data searches for an order anyway.
   */
  findUnorderedWrites?(): UnorderedWrites | undefined;
  describe(transaction: number): string;
  reads(transaction: number): boolean;
  /** Whether the transaction wrote anything. With `key`, whether it wrote that key. */
  writes(transaction: number, key?: string): boolean;
  /** Explains an edge. `first` and `second` are the names to use for the transactions. */
  because(kind: number, before: number, after: number, first: string, second: string): Reason;
}

// Transactions on append-only lists, after K. Kingsbury, P. Alvaro: Elle: Inferring isolation
// anomalies from experimental observations (PVLDB 14(3), 2020). Elements are unique, so the longest
// list that was read shows the order of a key's versions.
//
// In addition, an acknowledged append that no read saw is ordered after all versions that were read. A lost append therefore
// causes a cycle. This makes the check complete: if it finds no anomaly, a valid order exists. Only snapshot isolation
// depends on the order of appends that nobody read, which `findUnorderedWrites` leaves to a search.

import { AssertionError } from '../../../runtime/assert.ts';
import { nameOf, showName } from '../../history/value.ts';
import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import { agreement, describeList } from '../invariants/read-lists.ts';
import { INITIAL_WRITER } from './accesses.ts';
import type { Anomaly, Reason, TransactionData, UnorderedWrites } from './data.ts';
import { ONWARD, RW, WR, WW, type DependencyGraph } from './dependency-graph.ts';
import { StepTable } from './step-table.ts';
import { stepsOf } from './steps.ts';

const APPEND = 0;
const READ = 1;

class List {
  readonly name: string;
  longest: unknown[] = [];
  /** Transaction that read the longest list, or -1. */
  reader = -1;
  /** Maps each element to the step that appended it. */
  readonly appends = new Map<unknown, number>();
  /** Steps that read a list which contradicts the longest. */
  readonly odd: number[] = [];

  constructor(name: string) {
    this.name = name;
  }
}

/** The "tail" of a key: the appends that come after the last version that any transaction read. */
interface Tail {
  readonly node: number;
  readonly writers: readonly number[];
  /** Transactions that read the last version and appended to it. */
  readonly updaters: number[];
  /** Returns helper nodes that lead to all writers except the given one. Set when the first of `updaters` is found. */
  apart?: (writer: number) => readonly number[];
}

/**
 * Returns, for each writer, two nodes from which all other writers can be reached: one node leads to the writers before it in the
 * list, and one to the writers after it.
 */
function connectApart(graph: DependencyGraph, writers: readonly number[]): (writer: number) => readonly number[] {
  const chain = (all: readonly number[]) => {
    const ends = new Map<number, number>();
    let end = -1;
    for (const writer of all) {
      if (end >= 0) ends.set(writer, end);
      const next = graph.addNode();
      graph.addEdge(next, writer, ONWARD);
      if (end >= 0) graph.addEdge(next, end, ONWARD);
      end = next;
    }
    return ends;
  };
  const [before, after] = [chain(writers), chain(writers.toReversed())];
  return (writer) => [before.get(writer), after.get(writer)].filter((end) => end !== undefined);
}

export class ListTransactions implements TransactionData {
  readonly name = 'list-append';
  /**
   * The steps of all transactions. An append's value is an index into `#elements`. A read's value is the length of its list, or
   * `-1 - index` into `#odd` if it contradicts the longest list. Unsuccessful transactions have only appends.
   */
  readonly #steps = new StepTable();
  readonly #elements: unknown[] = [];
  readonly #odd: unknown[][] = [];
  readonly #lists: List[] = [];
  readonly #numbers = new Map<unknown, number>();
  /** Transactions with unknown outcome whose effects were read. */
  readonly #seen = new Set<number>();
  #outcomeOf: (transaction: number) => Operation['outcome'] = () => 'ok';
  #reads = 0;

  get counts(): Record<'keys' | 'reads', number> {
    return { keys: this.#lists.length, reads: this.#reads };
  }

  add(transaction: number, operation: Operation): void {
    this.#steps.begin(transaction);
    const isKnown = operation.outcome === 'ok';
    for (const [f, key, value] of stepsOf(operation)) {
      if (f === 'append') this.#addAppend(transaction, operation.index, key, value);
      else if (f !== 'r')
        throw new HistoryStructureError(operation.index, `a step of a transaction over lists must be append or r, not ${f}`);
      else if (isKnown) this.#addRead(transaction, operation.index, key, value);
    }
  }

  #addAppend(transaction: number, index: number, key: unknown, element: unknown): void {
    if (typeof element !== 'number' && typeof element !== 'string') {
      throw new HistoryStructureError(index, `append needs a number or text, not ${describeValue(element)}`);
    }
    const number = this.#listOf(key);
    const { appends, name } = this.#lists[number] as List;
    if (appends.has(element)) {
      const reason = `element ${describeValue(element)} was appended to ${showName(name)} before; elements must be unique`;
      throw new HistoryStructureError(index, reason);
    }
    appends.set(element, this.#steps.push(transaction, APPEND, number, this.#elements.push(element) - 1));
  }

  #addRead(transaction: number, index: number, key: unknown, value: unknown): void {
    const list = value === null || value === undefined ? [] : value;
    if (!Array.isArray(list))
      throw new HistoryStructureError(index, `a read step (r) must return a list, not ${describeValue(value)}`);
    const number = this.#listOf(key);
    const known = this.#lists[number] as List;
    this.#reads++;
    const common = agreement(list, known.longest);
    if (common < list.length && common < known.longest.length) {
      known.odd.push(this.#steps.push(transaction, READ, number, -this.#odd.push(list)));
      return;
    }
    if (list.length > known.longest.length || known.reader < 0) {
      known.longest = list;
      known.reader = transaction;
    }
    this.#steps.push(transaction, READ, number, list.length);
  }

  #listOf(key: unknown): number {
    const plain = typeof key === 'number' || typeof key === 'string' ? key : nameOf(key);
    let number = this.#numbers.get(plain);
    if (number === undefined) {
      number = this.#lists.push(new List(nameOf(key))) - 1;
      this.#numbers.set(plain, number);
    }
    return number;
  }

  tookPlace(transaction: number): boolean {
    return this.#outcomeOf(transaction) === 'ok' || this.#seen.has(transaction);
  }

  infer(outcomeOf: (transaction: number) => Operation['outcome']): readonly Anomaly[] {
    this.#outcomeOf = outcomeOf;
    const anomalies: Anomaly[] = [];
    for (let transaction = 0; transaction < this.#steps.transactions; transaction++) {
      if (this.#steps.endOf(transaction) - this.#steps.firstOf(transaction) < 2 || outcomeOf(transaction) !== 'ok') continue;
      const internal = this.#internalAnomaly(transaction);
      if (internal !== undefined) anomalies.push(internal);
    }
    for (const list of this.#lists) {
      for (const odd of list.odd) anomalies.push(this.#incompatible(list, odd));
      for (const [reader, read] of [
        [list.reader, list.longest] as const,
        ...list.odd.map((step) => [this.#steps.transaction(step), this.#listAt(step)] as const),
      ]) {
        anomalies.push(...this.#elementAnomalies(list, reader, read));
      }
      for (const element of list.longest) {
        const append = list.appends.get(element);
        if (append !== undefined && outcomeOf(this.#steps.transaction(append)) === 'unknown')
          this.#seen.add(this.#steps.transaction(append));
      }
    }
    anomalies.push(...this.#intermediateReads());
    return anomalies;
  }

  #listAt(step: number): readonly unknown[] {
    const value = this.#steps.value(step);
    return value < 0 ? (this.#odd[-1 - value] as unknown[]) : this.#longestAt(step).slice(0, value);
  }

  #longestAt(step: number): unknown[] {
    return (this.#lists[this.#steps.key(step)] as List).longest;
  }

  /** Finds a read that contradicts an earlier read or append of its own transaction. */
  #internalAnomaly(transaction: number): Anomaly | undefined {
    const [begin, end] = [this.#steps.firstOf(transaction), this.#steps.endOf(transaction)];
    for (let step = begin; step < end; step++) {
      if (this.#steps.kind(step) !== READ) continue;
      const key = this.#steps.key(step);
      const isOnKey = (other: number) => this.#steps.key(other) === key;
      let others = false;
      for (let other = begin; other < end; other++) if (other !== step && isOnKey(other)) others = true;
      if (!others) continue;
      const early = this.#earlyRead(step, end, isOnKey);
      const reason = early ?? this.#contradiction(begin, step, isOnKey);
      if (reason === undefined) continue;
      const gravity = early === undefined ? 'snapshot' : 'committed';
      const meaning = 'a transaction contradicts itself';
      return { name: 'internal', meaning, gravity, involved: [transaction], steps: [reason] };
    }
    return undefined;
  }

  /** Explains a read that saw its transaction's own later append. */
  #earlyRead(step: number, end: number, isOnKey: (other: number) => boolean): string | undefined {
    const list = this.#listAt(step);
    for (let later = step + 1; later < end; later++) {
      const isEarly =
        this.#steps.kind(later) === APPEND && isOnKey(later) && list.includes(this.#elements[this.#steps.value(later)]);
      const { name } = this.#lists[this.#steps.key(step)] as List;
      if (isEarly) return `T1 read ${showName(name)} with an element that it appended only later`;
    }
    return undefined;
  }

  #contradiction(begin: number, step: number, isOnKey: (other: number) => boolean): string | undefined {
    const list = this.#listAt(step);
    const name = showName((this.#lists[this.#steps.key(step)] as List).name);
    let whole = false;
    let expected: unknown[] = [];
    for (let earlier = begin; earlier < step; earlier++) {
      if (!isOnKey(earlier)) continue;
      if (this.#steps.kind(earlier) === READ) {
        whole = true;
        expected = [...this.#listAt(earlier)];
      } else expected.push(this.#elements[this.#steps.value(earlier)]);
    }
    if (!whole && expected.length === 0) return undefined;
    const fits = whole ? list.length === expected.length : list.length >= expected.length;
    if (fits && agreement(list.slice(list.length - expected.length), expected) === expected.length) return undefined;
    const shown = `${whole ? '' : 'something that ends with '}${describeList(expected)}`;
    return `T1 read ${describeList(list)} from ${name} although its own earlier steps should give ${shown}`;
  }

  #incompatible({ name, longest, reader }: List, step: number): Anomaly {
    const list = this.#listAt(step);
    const at = agreement(list, longest);
    const why = `of ${showName(name)}, T1 read ${describeValue(list[at])} as element ${at + 1} and T2 read ${describeValue(longest[at])}`;
    const meaning = 'reads disagree about the order of a list';
    return {
      name: 'incompatible-order',
      meaning,
      gravity: 'all',
      involved: [this.#steps.transaction(step), reader],
      steps: [why],
    };
  }

  #elementAnomalies({ name, appends }: List, reader: number, list: readonly unknown[]): Anomaly[] {
    const anomalies: Anomaly[] = [];
    const shown = showName(name);
    const report = (anomaly: string, meaning: string, involved: readonly number[], why: string) => {
      const gravity = anomaly === 'G1a' ? 'committed' : 'all';
      anomalies.push({ name: anomaly, meaning, gravity, involved, steps: [why] });
    };
    const seen = new Map<unknown, number>();
    for (const [at, element] of list.entries()) {
      const earlier = seen.get(element);
      seen.set(element, at);
      const append = appends.get(element);
      const what = describeValue(element);
      if (earlier !== undefined) {
        const why = `T1 read ${what} from ${shown} twice, as element ${earlier + 1} and ${at + 1}`;
        report('duplicate-elements', 'an append took effect twice', [reader], why);
      } else if (append === undefined) {
        report(
          'garbage-read',
          'a read of what was never written',
          [reader],
          `T1 read ${what} from ${shown}, which nothing appended`,
        );
      } else if (this.#outcomeOf(this.#steps.transaction(append)) === 'fail') {
        const why = `T2 read ${what} from ${shown}, which T1, which failed, had appended`;
        report('G1a', 'aborted read', [this.#steps.transaction(append), reader], why);
      } else {
        const previous = this.#previousAppend(append);
        if (previous < 0 || seen.has(this.#elements[this.#steps.value(previous)])) continue;
        const first = describeValue(this.#elements[this.#steps.value(previous)]);
        const why = `T2 read ${what} from ${shown} without ${first} before it, which T1 had appended first`;
        report(
          'incompatible-order',
          'a transaction took effect in part, or out of order',
          [this.#steps.transaction(append), reader],
          why,
        );
      }
    }
    return anomalies;
  }

  /** Returns the transaction's previous append to the same list, or -1. */
  #previousAppend(append: number): number {
    const begin = this.#steps.firstOf(this.#steps.transaction(append));
    for (let step = append - 1; step >= begin; step--) {
      if (this.#steps.kind(step) === APPEND && this.#steps.key(step) === this.#steps.key(append)) return step;
    }
    return -1;
  }

  #isLastAppend(append: number): boolean {
    const end = this.#steps.endOf(this.#steps.transaction(append));
    for (let step = append + 1; step < end; step++) {
      if (this.#steps.kind(step) === APPEND && this.#steps.key(step) === this.#steps.key(append)) return false;
    }
    return true;
  }

  /** Finds reads that saw some, but not all, of another transaction's appends to a list. */
  #intermediateReads(): Anomaly[] {
    // First collect the lengths at which a list has only part of a transaction's appends. There are few such lengths, so most
    // reads need no check.
    const middles = new Map<List, Map<number, number>>();
    for (const list of this.#lists) {
      for (const [at, element] of list.longest.entries()) {
        const append = list.appends.get(element);
        if (append === undefined || this.#isLastAppend(append)) continue;
        const known = middles.get(list) ?? new Map<number, number>();
        middles.set(list, known.set(at + 1, append));
      }
    }
    if (middles.size === 0) return [];
    const anomalies: Anomaly[] = [];
    for (let step = 0; step < this.#steps.size; step++) {
      if (this.#steps.kind(step) !== READ) continue;
      const list = this.#lists[this.#steps.key(step)] as List;
      const append = middles.get(list)?.get(this.#steps.value(step));
      if (append === undefined || this.#steps.transaction(append) === this.#steps.transaction(step)) continue;
      const last = describeValue(this.#elements[this.#steps.value(append)]);
      const why = `T2 read ${describeList(this.#listAt(step))} from ${showName(list.name)}: T1 appended ${last} and then more`;
      const involved = [this.#steps.transaction(append), this.#steps.transaction(step)];
      anomalies.push({ name: 'G1b', meaning: 'intermediate read', gravity: 'committed', involved, steps: [why] });
    }
    return anomalies;
  }

  connect(graph: DependencyGraph): readonly Anomaly[] {
    const tails = this.#connectVersions(graph);
    const anomalies: Anomaly[] = [];
    // Writers of the elements of each longest list, computed once for all reads.
    const writers = this.#lists.map(({ longest, appends }) =>
      Int32Array.from(longest, (element) => this.#steps.transaction(appends.get(element) as number)),
    );
    for (let step = 0; step < this.#steps.size; step++) {
      if (this.#steps.kind(step) !== READ) continue;
      const reader = this.#steps.transaction(step);
      const key = this.#steps.key(step);
      const length = this.#steps.value(step);
      const order = writers[key] as Int32Array;
      if (length > 0) graph.addEdge(order[length - 1] as number, reader, WR);
      if (length < order.length) graph.addEdge(reader, order[length] as number, RW);
      else {
        const tail = tails.get(key);
        if (tail !== undefined) anomalies.push(...this.#connectToTail(graph, reader, tail, key));
      }
    }
    return anomalies;
  }

  /** Connects the versions of every list. A last node stands for the appends that were never read. */
  #connectVersions(graph: DependencyGraph): Map<number, Tail> {
    const tails = new Map<number, Tail>();
    for (const [number, { longest, appends }] of this.#lists.entries()) {
      let last = -1;
      for (const element of longest) {
        const writer = this.#steps.transaction(appends.get(element) as number);
        if (!this.tookPlace(writer)) continue;
        if (last >= 0) graph.addEdge(last, writer, WW);
        last = writer;
      }
      if (appends.size === longest.length) continue;
      const read = new Set(longest);
      const unread = [...appends].filter(([element]) => !read.has(element)).map(([, step]) => this.#steps.transaction(step));
      const writers = [...new Set(unread)].filter((writer) => this.tookPlace(writer));
      if (writers.length === 0) continue;
      const node = graph.addNode();
      tails.set(number, { node, writers, updaters: [] });
      if (last >= 0) graph.addEdge(last, node, WW);
      for (const writer of writers) if (writer !== last) graph.addEdge(node, writer, ONWARD);
    }
    return tails;
  }

  /** Puts a reader of the last known version before all later appends. */
  #connectToTail(graph: DependencyGraph, reader: number, tail: Tail, key: number): Anomaly[] {
    const { node, writers, updaters } = tail;
    if (!writers.includes(reader)) {
      graph.addEdge(reader, node, RW);
      return [];
    }
    // The reader is one of the writers too. An edge to the tail's shared node would order the reader before itself, so connect
    // the reader to the other writers only.
    if (updaters.includes(reader)) return [];
    updaters.push(reader);
    tail.apart ??= connectApart(graph, writers);
    for (const others of tail.apart(reader)) graph.addEdge(reader, others, RW);
    if (updaters.length !== 2) return [];
    const { name, longest } = this.#lists[key] as List;
    const why = `T1 and T2 both read ${describeList(longest)} from ${showName(name)} and then appended to it`;
    const meaning = 'two transactions updated the same version';
    return [{ name: 'lost-update', meaning, gravity: 'snapshot', involved: [...updaters], steps: [why] }];
  }

  findUnorderedWrites(): UnorderedWrites | undefined {
    const writersOf = ({ longest, appends }: List) => {
      const inOrder = longest.map((element) => this.#steps.transaction(appends.get(element) as number));
      const all = new Set([...appends.values()].map((step) => this.#steps.transaction(step)));
      for (const writer of inOrder) all.delete(writer);
      return { inOrder, unread: [...all].filter((writer) => this.tookPlace(writer)) };
    };
    const writers = this.#lists.map(writersOf);
    if (writers.every(({ unread }) => unread.length < 2)) return undefined;
    const known = writers.flatMap(({ inOrder, unread }) => [
      ...inOrder.slice(1).map((to, at) => ({ from: inOrder[at] as number, to })),
      ...inOrder.slice(-1).flatMap((from) => unread.map((to) => ({ from, to }))),
    ]);
    const accesses = Array.from({ length: this.#steps.transactions }, (_, transaction) => {
      const stepsOfKind = (kind: number) => (this.tookPlace(transaction) ? this.#steps.of(transaction, kind) : []);
      const reads = stepsOfKind(READ).map((step) => {
        const key = this.#steps.key(step);
        return { key, writer: writers[key]?.inOrder[this.#steps.value(step) - 1] ?? INITIAL_WRITER };
      });
      const writes = new Set(stepsOfKind(APPEND).map((step) => this.#steps.key(step)));
      return { reads: reads.filter(({ writer }) => writer !== transaction), writes: [...writes] };
    });
    return { accesses, known: known.filter(({ from, to }) => from !== to) };
  }

  describe(transaction: number): string {
    const [begin, end] = [this.#steps.firstOf(transaction), this.#steps.endOf(transaction)];
    if (begin === end) return '(nothing known)';
    const shown: string[] = [];
    for (let step = begin; step < Math.min(end, begin + 8); step++) {
      const name = showName((this.#lists[this.#steps.key(step)] as List).name);
      const isAppend = this.#steps.kind(step) === APPEND;
      shown.push(isAppend ? `append ${this.#elementAt(step)} to ${name}` : `read ${name} -> ${describeList(this.#listAt(step))}`);
    }
    return `${shown.join('; ')}${end - begin > 8 ? `; ${end - begin - 8} more` : ''}`;
  }

  #elementAt(step: number): string {
    return describeValue(this.#elements[this.#steps.value(step)]);
  }

  reads(transaction: number): boolean {
    return this.#steps.of(transaction, READ).length > 0;
  }

  writes(transaction: number, key?: string): boolean {
    return this.#steps
      .of(transaction, APPEND)
      .some((step) => key === undefined || this.#lists[this.#steps.key(step)]?.name === key);
  }

  because(kind: number, before: number, after: number, first: string, second: string): Reason {
    for (const later of this.#steps.of(after, kind === WR ? READ : APPEND)) {
      for (const earlier of this.#steps.of(before, kind === RW ? READ : APPEND)) {
        if (this.#steps.key(earlier) !== this.#steps.key(later)) continue;
        const text = this.#reasonOf(kind, earlier, later, first, second);
        const key = (this.#lists[this.#steps.key(later)] as List).name;
        if (text !== undefined) return { key, text };
      }
    }
    throw new AssertionError(
      `the checker found a ${kind} dependency between transactions ${before} and ${after}, but no read or write that causes it`,
    );
  }

  /** Explains the dependency between two steps. Returns undefined if these steps did not cause it. */
  #reasonOf(kind: number, earlier: number, later: number, first: string, second: string): string | undefined {
    const { longest, name } = this.#lists[this.#steps.key(later)] as List;
    const shown = showName(name);
    const elementOf = (step: number) => this.#elements[this.#steps.value(step)];
    if (kind === WR) {
      const list = this.#listAt(later);
      if (!list.includes(elementOf(earlier))) return undefined;
      return `${second} read ${shown} up to ${describeValue(list.at(-1))}, which ${first} appended (wr)`;
    }
    if (kind === RW) {
      if (this.#listAt(earlier).includes(elementOf(later))) return undefined;
      return `${first} read ${shown} without ${this.#elementAt(later)}, which ${second} appended (rw)`;
    }
    const [at, behind] = [longest.indexOf(elementOf(earlier)), longest.indexOf(elementOf(later))];
    if (at < 0 || (behind >= 0 && behind < at)) return undefined;
    return `${second} appended ${this.#elementAt(later)} to ${shown} after what ${first} had appended (ww)`;
  }
}

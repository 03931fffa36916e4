// Transactions on sets that only grow. Smaller sets are earlier versions, and each element was
// added between two versions.

import { AssertionError } from '../../../runtime/assert.ts';
import { elementsOf, showName } from '../../history/value.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import type { Anomaly, Reason, TransactionData } from './data.ts';
import { ONWARD, RW, WR, type DependencyGraph } from './dependency-graph.ts';
import { describeList } from '../invariants/read-lists.ts';

interface Element {
  readonly value: unknown;
  readonly adders: number[];
}

interface SetRead {
  readonly transaction: number;
  readonly elements: Set<number>;
  readonly twice: unknown;
}

class GrowingSet {
  readonly name: string;
  readonly elements: Element[] = [];
  readonly numbers = new Map<unknown, number>();
  readonly reads: SetRead[] = [];

  constructor(name: string) {
    this.name = name;
  }

  numberOf(value: unknown): number {
    const key = keyOf(value);
    let number = this.numbers.get(key);
    if (number === undefined) {
      number = this.elements.push({ value, adders: [] }) - 1;
      this.numbers.set(key, number);
    }
    return number;
  }
}

/** Maximum number of contradictory reads to compare with every element. Further reads would only repeat the violation. */
const MAX_ODD_READS = 100;

export class SetTransactions implements TransactionData {
  readonly name = 'set';
  readonly #sets = new Map<string, GrowingSet>();
  /** The step of each transaction: an added element or a read. */
  readonly #steps: { readonly set: GrowingSet; readonly element: number; readonly read: SetRead | undefined }[] = [];
  readonly #creditsFirstAdd: boolean;
  readonly #seen = new Set<number>();
  #outcomeOf: (transaction: number) => Operation['outcome'] = () => 'ok';
  #reads = 0;

  /** @param creditsFirstAdd whether the reads of a repeated element saw the add that ended first; otherwise that stays open */
  constructor(creditsFirstAdd = false) {
    this.#creditsFirstAdd = creditsFirstAdd;
  }

  get counts(): Record<'keys' | 'reads', number> {
    return { keys: this.#sets.size, reads: this.#reads };
  }

  add(transaction: number, { f, index, key, input, output, outcome }: Operation): void {
    const name = key ?? '';
    const set = this.#sets.get(name) ?? new GrowingSet(name);
    this.#sets.set(name, set);
    if (f === 'add') {
      const element = set.numberOf(input);
      set.elements[element]?.adders.push(transaction);
      this.#steps[transaction] = { set, element, read: undefined };
      return;
    }
    if (f !== 'read-all') throw new HistoryStructureError(index, `an operation on a set must be add or read-all, not ${f}`);
    this.#steps[transaction] = { set, element: -1, read: undefined };
    if (outcome !== 'ok') return;
    const values = (output ?? null) === null ? [] : elementsOf(output);
    if (values === undefined)
      throw new HistoryStructureError(index, `read-all must return the elements, not ${describeValue(output)}`);
    const elements = new Set<number>();
    let twice: unknown;
    for (const value of values) {
      const element = set.numberOf(value);
      if (elements.has(element)) twice = value;
      elements.add(element);
    }
    const read = { transaction, elements, twice };
    set.reads.push(read);
    this.#steps[transaction] = { set, element: -1, read };
    this.#reads++;
  }

  infer(outcomeOf: (transaction: number) => Operation['outcome']): readonly Anomaly[] {
    this.#outcomeOf = outcomeOf;
    const anomalies: Anomaly[] = [];
    const report = (name: string, meaning: string, involved: readonly number[], why: string) => {
      const gravity = name === 'G1a' ? 'committed' : 'all';
      anomalies.push({ name, meaning, gravity, involved, steps: [why] });
    };
    for (const { name, reads, elements } of this.#sets.values()) {
      const shown = nameOfSet(name);
      const examined = new Set<number>();
      for (const { transaction, elements: read, twice } of reads) {
        if (twice !== undefined) {
          report(
            'duplicate-elements',
            'an element is there twice',
            [transaction],
            `T1 read ${describeValue(twice)} from ${shown} twice`,
          );
        }
        for (const number of read) {
          if (examined.has(number)) continue;
          examined.add(number);
          const { value, adders } = elements[number] as Element;
          const possible = adders.filter((adder) => outcomeOf(adder) !== 'fail');
          const what = describeValue(value);
          if (adders.length === 0) {
            report(
              'garbage-read',
              'a read of what was never added',
              [transaction],
              `T1 read ${what} from ${shown}, which nothing added`,
            );
          } else if (possible.length === 0) {
            const involved = [adders[0] as number, transaction];
            report('G1a', 'aborted read', involved, `T2 read ${what} from ${shown}, which T1, which failed, had added`);
          }
          const seen = this.#adderOf(elements[number] as Element);
          if (seen !== undefined && outcomeOf(seen) === 'unknown') this.#seen.add(seen);
        }
      }
    }
    return anomalies;
  }

  tookPlace(transaction: number): boolean {
    return this.#outcomeOf(transaction) === 'ok' || this.#seen.has(transaction);
  }

  connect(graph: DependencyGraph): readonly Anomaly[] {
    for (const set of this.#sets.values()) this.#connectSet(graph, set);
    return [];
  }

  /**
   * Adds a set's dependencies to the graph, with two helper nodes per version of the set. `present` orders the transactions that
   * added the version's elements before the version's readers. `absent` orders those readers before the transactions that added
   * the remaining elements.
   */
  #connectSet(graph: DependencyGraph, { elements, reads }: GrowingSet): void {
    const placed = new Uint8Array(elements.length);
    let size = 0;
    let present = -1;
    let absent = graph.addNode();
    let odd = 0;
    for (const read of reads.toSorted((a, b) => a.elements.size - b.elements.size)) {
      const fresh = [...read.elements].filter((element) => placed[element] === 0);
      if (read.elements.size - fresh.length !== size) {
        // This read lacks an element that an earlier, smaller read has. So the two cannot be versions of one growing set.
        if (odd++ < MAX_ODD_READS) this.#connectEach(graph, elements, read);
        continue;
      }
      if (fresh.length > 0) {
        const [before, lacking] = [present, absent];
        present = graph.addNode();
        absent = graph.addNode();
        if (before >= 0) graph.addEdge(before, present, ONWARD);
        graph.addEdge(lacking, absent, ONWARD);
        for (const element of fresh) {
          placed[element] = 1;
          const adder = this.#adderOf(elements[element] as Element);
          if (adder !== undefined) graph.addEdge(adder, present, WR);
          for (const each of this.#addersAfter(elements[element] as Element)) graph.addEdge(lacking, each, ONWARD);
        }
        size = read.elements.size;
      }
      if (present >= 0) graph.addEdge(present, read.transaction, ONWARD);
      graph.addEdge(read.transaction, absent, RW);
    }
    for (const [number, element] of elements.entries()) {
      if (placed[number] === 0) for (const adder of this.#addersAfter(element)) graph.addEdge(absent, adder, ONWARD);
    }
  }

  #connectEach(graph: DependencyGraph, elements: readonly Element[], read: SetRead): void {
    for (const [number, element] of elements.entries()) {
      if (read.elements.has(number)) {
        const adder = this.#adderOf(element);
        if (adder !== undefined) graph.addEdge(adder, read.transaction, WR);
      } else for (const adder of this.#addersAfter(element)) graph.addEdge(read.transaction, adder, RW);
    }
  }

  /** Returns the transaction that added an element, or undefined if a read does not show which add it saw. */
  #adderOf({ adders }: Element): number | undefined {
    const possible = adders.filter((adder) => this.#outcomeOf(adder) !== 'fail');
    return possible.length === 1 || this.#creditsFirstAdd ? possible[0] : undefined;
  }

  /** Returns transactions that certainly added the element. They follow all reads that lack it. */
  #addersAfter({ adders }: Element): readonly number[] {
    return adders.filter((adder) => this.tookPlace(adder));
  }

  describe(transaction: number): string {
    const { set, element, read } = this.#stepOf(transaction);
    const where = set.name === '' ? '' : ` ${element < 0 ? 'of' : 'to'} ${showName(set.name)}`;
    if (element >= 0) return `add ${describeValue(set.elements[element]?.value)}${where}`;
    if (read === undefined) return `read-all${where} -> ?`;
    const values = [...read.elements].map((number) => set.elements[number]?.value);
    return `read-all${where} -> ${describeList(values)}`;
  }

  #stepOf(transaction: number) {
    const step = this.#steps[transaction];
    if (step === undefined) throw new AssertionError(`transaction ${transaction} is missing from the checker's dependency graph`);
    return step;
  }

  reads(transaction: number): boolean {
    return this.#stepOf(transaction).read !== undefined;
  }

  writes(transaction: number, key?: string): boolean {
    const { set, element } = this.#stepOf(transaction);
    return element >= 0 && (key === undefined || set.name === key);
  }

  because(kind: number, before: number, after: number, first: string, second: string): Reason {
    const { set, element } = this.#stepOf(kind === WR ? before : after);
    const added = describeValue(set.elements[element]?.value);
    const shown = nameOfSet(set.name);
    const text =
      kind === WR
        ? `${second} read ${shown} with ${added}, which ${first} added (wr)`
        : `${first} read ${shown} without ${added}, which ${second} added (rw)`;
    return { key: set.name, text };
  }
}

function nameOfSet(name: string): string {
  return name === '' ? 'the set' : `set ${showName(name)}`;
}

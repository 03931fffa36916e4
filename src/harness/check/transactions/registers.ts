// Transactions on registers. Values are unique, so reads show which write they saw. Only part of
// the order is known: the initial value comes first, and what a transaction read precedes what it
// wrote.

import { AssertionError } from '../../../runtime/assert.ts';
import { nameOf, showName } from '../../history/value.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import type { RegisterValues } from './accesses.ts';
import type { Anomaly, Reason, TransactionData } from './data.ts';
import { ONWARD, RW, WR, WW, type DependencyGraph } from './dependency-graph.ts';
import { StepTable } from './step-table.ts';
import { stepsOf } from './steps.ts';

const READ = 0;
const WRITE = 1;

interface Version {
  readonly value: unknown;
  readonly writes: number[];
  /** Transactions that read the value before they wrote the register. */
  readonly readers: number[];
}

class Register {
  readonly name: string;
  readonly versions = new Map<unknown, Version>();

  constructor(name: string) {
    this.name = name;
  }

  version(value: unknown): Version {
    const key = keyOf(value);
    let version = this.versions.get(key);
    if (version === undefined) {
      version = { value, writes: [], readers: [] };
      this.versions.set(key, version);
    }
    return version;
  }
}

export interface RegisterTransactionsOptions extends RegisterValues {
  /** Whether the values that a process writes to a register keep their order. Default: false. */
  readonly inSessionOrder?: boolean;
}

function anomaly(
  name: string,
  meaning: string,
  gravity: Anomaly['gravity'],
  involved: readonly number[],
  why: string,
): Anomaly[] {
  return [{ name, meaning, gravity, involved, steps: [why] }];
}

export class RegisterTransactions implements TransactionData {
  readonly name = 'rw-register';
  readonly #steps = new StepTable();
  readonly #values: unknown[] = [];
  readonly #registers: Register[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #initial: unknown;
  readonly #nilIsUnknown: boolean;
  readonly #inSessionOrder: boolean;
  /** Process of each transaction. Only used with session order. */
  readonly #processes: number[] = [];
  readonly #seen = new Set<number>();
  #outcomeOf: (transaction: number) => Operation['outcome'] = () => 'ok';
  #reads = 0;

  constructor(options: RegisterTransactionsOptions = {}) {
    this.#initial = options.initial ?? null;
    this.#nilIsUnknown = options.nilIsUnknown ?? false;
    this.#inSessionOrder = options.inSessionOrder ?? false;
  }

  get counts(): Record<'keys' | 'reads', number> {
    return { keys: this.#registers.length, reads: this.#reads };
  }

  add(transaction: number, operation: Operation): void {
    this.#steps.begin(transaction);
    if (this.#inSessionOrder) this.#processes[transaction] = operation.process;
    const isKnown = operation.outcome === 'ok';
    for (const [f, key, value] of stepsOf(operation)) {
      if (f === 'append')
        throw new HistoryStructureError(operation.index, 'a step of a transaction over registers must be w or r, not append');
      if (f === 'r' && (!isKnown || (value === null && this.#nilIsUnknown))) continue;
      if (f === 'r') this.#reads++;
      this.#steps.push(transaction, f === 'r' ? READ : WRITE, this.#numberOf(nameOf(key)), this.#values.push(value) - 1);
    }
  }

  #numberOf(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) {
      number = this.#registers.push(new Register(name)) - 1;
      this.#numbers.set(name, number);
    }
    return number;
  }

  #registerAt(step: number): Register {
    return this.#registers[this.#steps.key(step)] as Register;
  }

  #valueAt(step: number): unknown {
    return this.#values[this.#steps.value(step)];
  }

  infer(outcomeOf: (transaction: number) => Operation['outcome']): readonly Anomaly[] {
    this.#outcomeOf = outcomeOf;
    for (let step = 0; step < this.#steps.size; step++) {
      if (this.#steps.kind(step) === WRITE) this.#registerAt(step).version(this.#valueAt(step)).writes.push(step);
    }
    const anomalies: Anomaly[] = [];
    for (let transaction = 0; transaction < this.#steps.transactions; transaction++) {
      for (const step of this.#steps.of(transaction, READ)) anomalies.push(...this.#anomaliesOf(transaction, step));
    }
    return anomalies;
  }

  #anomaliesOf(transaction: number, step: number): Anomaly[] {
    const value = this.#valueAt(step);
    const register = this.#registerAt(step);
    const known = this.#before(step);
    if (known !== undefined) {
      if (keyOf(this.#valueAt(known)) === keyOf(value)) return [];
      const did = this.#steps.kind(known) === READ ? 'read' : 'written';
      const why = `T1 read ${describeValue(value)} from ${showName(register.name)} where it had ${did} ${describeValue(this.#valueAt(known))}`;
      const internal = anomaly('internal', 'a transaction contradicts itself', 'snapshot', [transaction], why);
      // Weaker models allow the contradiction, but not every value.
      return [...internal, ...this.#anomaliesOfValue(transaction, step)];
    }
    register.version(value).readers.push(transaction);
    return this.#anomaliesOfValue(transaction, step);
  }

  #anomaliesOfValue(transaction: number, step: number): Anomaly[] {
    const value = this.#valueAt(step);
    const register = this.#registerAt(step);
    const version = register.version(value);
    const shown = showName(register.name);
    const what = describeValue(value);
    if (keyOf(value) === keyOf(this.#initial)) return [];
    const writers = version.writes.map((write) => this.#steps.transaction(write));
    if (writers.length === 0) {
      return anomaly(
        'garbage-read',
        'a read of what was never written',
        'all',
        [transaction],
        `T1 read ${what} from ${shown}, which nothing wrote`,
      );
    }
    if (writers.every((writer) => writer === transaction)) {
      const why = `T1 read ${what} from ${shown}, which only T1 itself wrote, and later`;
      return anomaly('internal', 'a transaction contradicts itself', 'committed', [transaction], why);
    }
    const possible = version.writes.filter((write) => this.#outcomeOf(this.#steps.transaction(write)) !== 'fail');
    if (possible.length === 0) {
      const why = `T2 read ${what} from ${shown}, which T1, which failed, had written`;
      return anomaly('G1a', 'aborted read', 'committed', [writers[0] as number, transaction], why);
    }
    const [write] = possible as [number];
    const writer = this.#steps.transaction(write);
    if (possible.length > 1) return [];
    if (this.#outcomeOf(writer) === 'unknown') this.#seen.add(writer);
    const last = this.#steps.of(writer, WRITE).findLast((other) => this.#steps.key(other) === this.#steps.key(write));
    if (last === write) return [];
    const why = `T2 read ${what} from ${shown}: T1 wrote it and then ${describeValue(this.#valueAt(last as number))}`;
    return anomaly('G1b', 'intermediate read', 'committed', [writer, transaction], why);
  }

  /** Returns the transaction's previous step on the same register. */
  #before(step: number): number | undefined {
    const first = this.#steps.firstOf(this.#steps.transaction(step));
    for (let earlier = step - 1; earlier >= first; earlier--)
      if (this.#steps.key(earlier) === this.#steps.key(step)) return earlier;
    return undefined;
  }

  tookPlace(transaction: number): boolean {
    return this.#outcomeOf(transaction) === 'ok' || this.#seen.has(transaction);
  }

  connect(graph: DependencyGraph): readonly Anomaly[] {
    return this.#registers.flatMap((register, number) => this.#connectRegister(graph, register, number));
  }

  #connectRegister(graph: DependencyGraph, register: Register, number: number): Anomaly[] {
    const anomalies: Anomaly[] = [];
    const all = new Set(
      [...register.versions.values()].flatMap(({ writes }) => writes.map((write) => this.#steps.transaction(write))),
    );
    const writers = [...all].filter((writer) => this.tookPlace(writer));
    if (this.#inSessionOrder) this.#connectSessions(graph, register, number, writers);
    for (const version of register.versions.values()) {
      const { writes, readers, value } = version;
      const isInitial = keyOf(value) === keyOf(this.#initial);
      const possible = writes
        .map((write) => this.#steps.transaction(write))
        .filter((writer) => this.#outcomeOf(writer) !== 'fail');
      // If several transactions wrote the same value, a read does not show which write it saw.
      if (possible.length + (isInitial ? 1 : 0) !== 1) continue;
      const [writer] = possible;
      const updaters = readers.filter((reader) => reader !== writer && this.#writesTo(reader, number));
      for (const reader of readers) if (writer !== undefined) graph.addEdge(writer, reader, WR);
      // The transactions that read a value precede the transactions that replaced it. Every write replaces the initial value.
      const next = isInitial ? writers : updaters;
      const node = next.length > 0 ? graph.addNode() : -1;
      for (const other of next) graph.addEdge(node, other, ONWARD);
      for (const reader of readers) if (node >= 0 && !next.includes(reader)) graph.addEdge(reader, node, RW);
      for (const updater of updaters.slice(0, 2)) for (const other of next) graph.addEdge(updater, other, RW);
      if (writer !== undefined) for (const updater of updaters) graph.addEdge(writer, updater, WW);
      if (updaters.length < 2) continue;
      const why = `T1 and T2 both read ${describeValue(value)} from ${showName(register.name)} and then wrote it`;
      const meaning = 'two transactions updated the same version';
      anomalies.push({ name: 'lost-update', meaning, gravity: 'snapshot', involved: updaters.slice(0, 2), steps: [why] });
    }
    return anomalies;
  }

  /** Orders the transactions that read a value before the next write of the process that wrote the value. */
  #connectSessions(graph: DependencyGraph, { versions }: Register, number: number, writers: readonly number[]): void {
    const known = writers.filter((writer) => this.#outcomeOf(writer) === 'ok').sort((a, b) => a - b);
    for (const session of Map.groupBy(known, (writer) => this.#processes[writer]).values()) {
      for (const [at, next] of session.slice(1).entries()) {
        const writer = session[at] as number;
        const last = this.#steps.of(writer, WRITE).findLast((step) => this.#steps.key(step) === number) as number;
        const version = versions.get(keyOf(this.#valueAt(last)));
        graph.addEdge(writer, next, WW);
        if (version?.writes.length !== 1 || keyOf(version.value) === keyOf(this.#initial)) continue;
        for (const reader of version.readers) graph.addEdge(reader, next, RW);
      }
    }
  }

  #writesTo(transaction: number, register: number): boolean {
    return this.tookPlace(transaction) && this.#steps.of(transaction, WRITE).some((step) => this.#steps.key(step) === register);
  }

  describe(transaction: number): string {
    const shown: string[] = [];
    const [first, end] = [this.#steps.firstOf(transaction), this.#steps.endOf(transaction)];
    if (first === end) return '(nothing known)';
    for (let step = first; step < Math.min(end, first + 8); step++) {
      const [name, value] = [showName(this.#registerAt(step).name), describeValue(this.#valueAt(step))];
      shown.push(this.#steps.kind(step) === WRITE ? `write ${value} to ${name}` : `read ${name} -> ${value}`);
    }
    return `${shown.join('; ')}${end - first > 8 ? `; ${end - first - 8} more` : ''}`;
  }

  reads(transaction: number): boolean {
    return this.#steps.of(transaction, READ).length > 0;
  }

  writes(transaction: number, key?: string): boolean {
    return this.#steps.of(transaction, WRITE).some((step) => key === undefined || this.#registerAt(step).name === key);
  }

  because(kind: number, before: number, after: number, first: string, second: string): Reason {
    for (const later of this.#steps.of(after, kind === WR ? READ : WRITE)) {
      for (const earlier of this.#steps.of(before, kind === WR ? WRITE : READ)) {
        if (this.#steps.key(earlier) !== this.#steps.key(later)) continue;
        const isSame = keyOf(this.#valueAt(earlier)) === keyOf(this.#valueAt(later));
        const { name } = this.#registerAt(later);
        const [read, wrote] = [describeValue(this.#valueAt(earlier)), describeValue(this.#valueAt(later))];
        if (kind === WR && isSame)
          return { key: name, text: `${second} read ${wrote} from ${showName(name)}, which ${first} wrote (wr)` };
        if (kind === RW && !isSame) {
          return { key: name, text: `${first} read ${read} from ${showName(name)}, which ${second} replaced with ${wrote} (rw)` };
        }
      }
    }
    if (kind === WW) return this.#becauseItReplaced(before, after, first, second);
    throw new AssertionError(
      `the checker found a ${kind} dependency between transactions ${before} and ${after}, but no read or write that causes it`,
    );
  }

  #becauseItReplaced(before: number, after: number, first: string, second: string): Reason {
    for (const later of this.#steps.of(after, WRITE)) {
      const earlier = this.#steps.of(before, WRITE).findLast((step) => this.#steps.key(step) === this.#steps.key(later));
      if (earlier === undefined) continue;
      const { name } = this.#registerAt(later);
      const [old, value] = [describeValue(this.#valueAt(earlier)), describeValue(this.#valueAt(later))];
      return { key: name, text: `${second} replaced ${old} in ${showName(name)}, which ${first} wrote, with ${value} (ww)` };
    }
    throw new AssertionError(`transactions ${before} and ${after} have a write dependency, but write no common key`);
  }
}

// Says which write each read of a register saw. If a value was written more than once, there are several possibilities.

import { firstWhere } from '../../../runtime/bisect.ts';
import { nameOf } from '../../history/value.ts';
import { keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { stepsOf } from './steps.ts';

/** Stands for the writer of a key's initial value. */
export const INITIAL_WRITER = -1;

export interface RegisterValues {
  /** Initial value of every register. Default: null. */
  readonly initial?: unknown;
  /** Whether a read of nil means "result unknown". Default: false, which means that the register had no value. */
  readonly nilIsUnknown?: boolean;
}

/** A transaction that took place. Keys are numbers from 0, and transactions are positions in one list of accesses. */
export interface Access {
  readonly operation: Operation;
  /** The reads of what others wrote. */
  readonly reads: readonly { readonly key: number; readonly writer: number }[];
  readonly writes: readonly number[];
}

interface OpenRead {
  readonly key: number;
  /** The transactions that may have written the value, in the order of their calls. */
  readonly writers: number[];
  /** Number of the likelier writers that the present possibility passes over. */
  passed: number;
}

export class ReadsFrom {
  readonly #operations: readonly Operation[];
  readonly #reads: OpenRead[][] = [];
  readonly #writes: number[][] = [];

  /** @param operations in the order of their calls */
  constructor(operations: readonly Operation[], { initial = null, nilIsUnknown = false }: RegisterValues) {
    this.#operations = operations.filter(({ outcome }) => outcome !== 'fail');
    const registers = new Map<string, { readonly key: number; readonly writers: Map<unknown, number[]> }>();
    const versionOf = (name: string, value: unknown) => {
      const register = registers.get(name) ?? { key: registers.size, writers: new Map([[keyOf(initial), [INITIAL_WRITER]]]) };
      const writers = register.writers.get(keyOf(value)) ?? [];
      registers.set(name, register);
      register.writers.set(keyOf(value), writers);
      return { key: register.key, writers };
    };
    for (const [transaction, operation] of this.#operations.entries()) {
      const reads: OpenRead[] = [];
      const written = new Map<string, unknown>();
      // A compare-and-set that took effect has read its first value, even if it got no response.
      const knowsReads = operation.outcome === 'ok' || operation.f === 'cas';
      for (const [f, key, value] of stepsOf(operation)) {
        if (f === 'w') written.set(nameOf(key), value);
        if (f === 'w' || !knowsReads || written.has(nameOf(key)) || (value === null && nilIsUnknown)) continue;
        const version = versionOf(nameOf(key), value);
        if (!reads.some(({ writers }) => writers === version.writers)) reads.push({ ...version, passed: 0 });
      }
      const versions = [...written].map(([name, value]) => versionOf(name, value));
      for (const { writers } of versions) writers.push(transaction);
      this.#reads.push(reads);
      this.#writes.push(versions.map(({ key }) => key));
    }
  }

  /** Whether some read may have seen any of several writes. */
  get isAmbiguous(): boolean {
    return this.#reads.some((reads) => reads.some(({ writers }) => writers.length > 1));
  }

  /**
   * Yields the transactions that took place, for each possibility, the likeliest first. Yields the reader instead if a read has
   * no writer.
   */
  *possibilities(): Generator<Access[] | Operation> {
    const open = this.#reads.flat().filter(({ writers }) => writers.length > 1);
    for (const read of open) read.passed = 0;
    // Counts through the possibilities as an odometer does.
    do yield this.#resolve();
    while (open.some((read) => (read.passed = (read.passed + 1) % read.writers.length) > 0));
  }

  #resolve(): Access[] | Operation {
    // An unanswered transaction that nobody saw need not have happened.
    const happened = new Set([...this.#operations.keys()].filter((at) => this.#operations[at]?.outcome === 'ok'));
    const seen: number[][] = [];
    for (const transaction of happened) {
      const writers = (this.#reads[transaction] as OpenRead[]).map((read) => this.#writerOf(read, transaction));
      if (writers.some((writer) => writer === undefined || writer === transaction))
        return this.#operations[transaction] as Operation;
      seen[transaction] = writers as number[];
      for (const writer of writers) if (writer !== INITIAL_WRITER) happened.add(writer as number);
    }
    const inOrder = Int32Array.from(happened).sort();
    const positions = new Int32Array(this.#operations.length);
    for (const [position, transaction] of inOrder.entries()) positions[transaction] = position;
    return Array.from(inOrder, (transaction) => ({
      operation: this.#operations[transaction] as Operation,
      reads: (this.#reads[transaction] as OpenRead[]).map(({ key }, at) => ({
        key,
        writer: positions[seen[transaction]?.[at] as number] ?? INITIAL_WRITER,
      })),
      writes: this.#writes[transaction] as number[],
    }));
  }

  /** The likeliest writer is the last one that was called before the reader. */
  #writerOf({ writers, passed }: OpenRead, reader: number): number | undefined {
    const likeliest = Math.max(0, firstWhere(writers, (writer) => writer >= reader) - 1);
    return writers.at(likeliest - passed);
  }
}

/** Returns a likely instant of each transaction. One without a response gets the instant of its first reader. */
export function guessInstants(accesses: readonly Access[]): number[] {
  const instants = accesses.map(({ operation }) => (operation.calledAt + operation.returnedAt) / 2);
  for (const [reader, { reads }] of accesses.entries()) {
    for (const { writer } of reads) {
      const operation = accesses[writer]?.operation;
      if (operation?.outcome !== 'unknown') continue;
      instants[writer] = Math.max(
        operation.calledAt + 0.25,
        Math.min(instants[writer] as number, (instants[reader] as number) - 0.25),
      );
    }
  }
  return instants.map((instant, at) => (Number.isFinite(instant) ? instant : (accesses[at] as Access).operation.calledAt + 0.25));
}

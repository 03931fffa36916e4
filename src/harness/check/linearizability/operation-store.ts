// Stores long histories by key, in typed arrays: about forty bytes per operation, plus its values.
// Objects would take five times as much and burden the garbage collector.

import { requireHeapFor } from '../../history/budget.ts';
import { Interner } from '../models/model.ts';
import type { Operation, OperationSink, Outcome } from '../operation.ts';

const OUTCOMES: readonly Outcome[] = ['ok', 'fail', 'unknown'];

/** Number of rows in a block. Storing rows in blocks lets the store grow without copying. */
const BLOCK_ROWS = 1_024;

// Offsets of the integer fields within a row. They are stored next to each other because they are read together.
const CALLED_AT = 0;
/** Position of the operation's return, or -1 if it never returned. */
const RETURNED_AT = 1;
const KEY = 2;
/** The function and the outcome, packed as `function index * OUTCOMES.length + outcome index`. */
const ENDED = 3;
const PROCESS = 4;
/** Number of the node's name, or 0 if there is none. */
const NODE = 5;
const INTEGERS = 6;

class Block {
  readonly integers = new Int32Array(INTEGERS * BLOCK_ROWS);
  readonly calledNs = new Float64Array(BLOCK_ROWS);
  /** Duration of the operation. Single precision (seven digits) is enough for display. */
  readonly tookNs = new Float32Array(BLOCK_ROWS);
  readonly input: unknown[] = [];
  readonly output: unknown[] = [];
}

/** A thread's share of the keys: every `of`th key, starting at `number`. */
export interface Share {
  /** Index of this share, from 0 to `of` - 1. */
  readonly number: number;
  readonly of: number;
}

/** Fields that few operations have. */
interface Extra {
  readonly index: number;
  readonly error: string | undefined;
  readonly isClosed: true | undefined;
  readonly isFinal: true | undefined;
}

export class OperationStore implements OperationSink {
  readonly #blocks: Block[] = [];
  readonly #keys = new Interner();
  /** All rows, grouped by key, and the position at which each key begins. Created on first use. */
  #byKey: { readonly rows: Int32Array; readonly begin: Int32Array } | undefined;
  readonly #functions = new Interner();
  readonly #processes = new Interner();
  readonly #nodes = new Interner();
  readonly #extras = new Map<number, Extra>();
  readonly #oneKey: boolean;
  readonly #share: Share;
  #size = 0;

  /**
   * @param oneKey whether to ignore keys, because there is only one object
   * @param share keys to store
   */
  constructor(oneKey = false, share: Share = { number: 0, of: 1 }) {
    this.#oneKey = oneKey;
    this.#share = share;
    this.#nodes.intern(undefined);
  }

  get size(): number {
    return this.#size;
  }

  get keys(): Iterable<string | undefined> {
    const numbers = Array.from({ length: this.#keys.size }, (_, number) => number);
    return numbers.filter((number) => this.#holds(number)).map((number) => this.#keys.value(number) as string | undefined);
  }

  countOf(key: string | undefined): number {
    return this.#rowsOf(key).length;
  }

  /** Returns the operations on a key, in the order of their invocation. @throws BudgetError */
  operationsOf(key: string | undefined): Operation[] {
    const rows = this.#rowsOf(key);
    // Skip the heap check for few operations, because the check takes longer than creating them.
    if (rows.length >= 1_000) requireHeapFor(rows.length);
    return Array.from(rows, (row) => this.at(row));
  }

  #rowsOf(key: string | undefined): Int32Array {
    const number = this.#keys.find(key);
    this.#byKey ??= this.#sortByKey();
    const { rows, begin } = this.#byKey;
    return number === undefined ? rows.subarray(0, 0) : rows.subarray(begin[number], begin[number + 1]);
  }

  #sortByKey(): { readonly rows: Int32Array; readonly begin: Int32Array } {
    const begin = new Int32Array(this.#keys.size + 1);
    const keyAt = (row: number) => {
      const [{ integers }, at] = this.#place(row);
      return integers[at * INTEGERS + KEY] as number;
    };
    for (let row = 0; row < this.#size; row++) begin[keyAt(row) + 1] = (begin[keyAt(row) + 1] as number) + 1;
    for (let key = 0; key < this.#keys.size; key++) begin[key + 1] = (begin[key + 1] as number) + (begin[key] as number);
    const filled = begin.slice();
    const rows = new Int32Array(this.#size);
    for (let row = 0; row < this.#size; row++) {
      const key = keyAt(row);
      const at = filled[key] as number;
      rows[at] = row;
      filled[key] = at + 1;
    }
    return { rows, begin };
  }

  #holds(key: number): boolean {
    return key % this.#share.of === this.#share.number;
  }

  /** Returns the operation's row, or -1 if this store does not hold its key. */
  add(operation: Operation): number {
    const key = this.#keys.intern(this.#oneKey ? undefined : operation.key);
    if (!this.#holds(key)) return -1;
    const row = this.#size++;
    this.#byKey = undefined;
    if (row % BLOCK_ROWS === 0) this.#blocks.push(new Block());
    const [block, at] = this.#place(row);
    const { integers } = block;
    integers[at * INTEGERS + CALLED_AT] = operation.calledAt;
    integers[at * INTEGERS + KEY] = key;
    integers[at * INTEGERS + PROCESS] = this.#processes.intern(operation.process);
    block.calledNs[at] = operation.calledNs;
    block.input[at] = operation.input;
    this.replace(row, operation);
    return row;
  }

  #place(row: number): [block: Block, at: number] {
    return [this.#blocks[Math.floor(row / BLOCK_ROWS)] as Block, row % BLOCK_ROWS];
  }

  /** Stores the fields that are known only after an operation has ended. */
  replace(row: number, operation: Operation): void {
    if (row < 0) return;
    const [{ integers, tookNs, output }, at] = this.#place(row);
    const { index, calledAt, returnedAt, calledNs, returnedNs, outcome, f, node, error, isClosed, isFinal } = operation;
    integers[at * INTEGERS + RETURNED_AT] = returnedAt === Number.POSITIVE_INFINITY ? -1 : returnedAt;
    integers[at * INTEGERS + ENDED] = this.#functions.intern(f) * OUTCOMES.length + OUTCOMES.indexOf(outcome);
    integers[at * INTEGERS + NODE] = node === undefined ? 0 : this.#nodes.intern(node);
    tookNs[at] = returnedNs - calledNs;
    output[at] = isRepeated(operation) ? operation.input : operation.output;
    if (index !== calledAt || error !== undefined || isClosed || isFinal)
      this.#extras.set(row, { index, error, isClosed, isFinal });
  }

  /** Returns the operation in a row that `add` returned. */
  at(row: number): Operation {
    const [{ integers, calledNs, tookNs, input, output }, at] = this.#place(row);
    const integer = at * INTEGERS;
    const ended = integers[integer + ENDED] as number;
    const calledAt = integers[integer + CALLED_AT] as number;
    const returnedAt = integers[integer + RETURNED_AT] as number;
    const extra = this.#extras.size === 0 ? undefined : this.#extras.get(row);
    return {
      index: extra?.index ?? calledAt,
      process: this.#processes.value(integers[integer + PROCESS] as number) as number,
      f: this.#functions.value(Math.floor(ended / OUTCOMES.length)) as string,
      key: this.#keys.value(integers[integer + KEY] as number) as string | undefined,
      input: input[at],
      output: output[at],
      outcome: OUTCOMES[ended % OUTCOMES.length] as Outcome,
      error: extra?.error,
      node: this.#nodes.value(integers[integer + NODE] as number) as string | undefined,
      calledAt,
      returnedAt: returnedAt < 0 ? Number.POSITIVE_INFINITY : returnedAt,
      calledNs: calledNs[at] as number,
      returnedNs: (calledNs[at] as number) + (tookNs[at] as number),
      ...(extra?.isClosed && { isClosed: true }),
      ...(extra?.isFinal && { isFinal: true }),
    };
  }
}

/** Whether the result repeats the argument, as for a compare-and-set, and need not be stored. */
function isRepeated({ input, output }: Operation): boolean {
  if (!Array.isArray(input) || !Array.isArray(output) || input.length !== output.length) return false;
  return input.every((part, at) => part === output[at]);
}

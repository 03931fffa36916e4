// Receives transactions. Stores times and outcomes in columns, and values in `data`.

import type { Operation, OperationSink } from '../operation.ts';
import { OperationStore } from '../linearizability/operation-store.ts';
import type { TransactionData } from './data.ts';

export class TransactionSink implements OperationSink {
  readonly data: TransactionData;
  readonly #store = new OperationStore(true);
  /**
   * The operations without an end, by transaction. A map would replace its table again and again, and the old tables would keep
   * all operations alive until the next full garbage collection.
   */
  readonly #open: (Operation | undefined)[] = [];

  constructor(data: TransactionData) {
    this.data = data;
  }

  get size(): number {
    return this.#store.size;
  }

  add(operation: Operation): number {
    const transaction = this.#store.add(withoutValues(operation));
    this.#open[transaction] = operation;
    return transaction;
  }

  replace(transaction: number, operation: Operation): void {
    this.#open[transaction] = undefined;
    this.data.add(transaction, operation);
    this.#store.replace(transaction, withoutValues(operation));
  }

  /** Call this after the last operation. */
  finish(): void {
    for (const [transaction, operation] of this.#open.entries())
      if (operation !== undefined) this.data.add(transaction, operation);
    this.#open.length = 0;
  }

  /** Returns the operation without input and output, which are in `data`. */
  at(transaction: number): Operation {
    return this.#store.at(transaction);
  }
}

function withoutValues(operation: Operation): Operation {
  return { ...operation, input: undefined, output: undefined };
}

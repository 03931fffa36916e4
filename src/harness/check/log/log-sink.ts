// Stores the operations on Kafka-like logs. To save memory, each record is stored once, and a poll keeps only the records'
// indexes.

import { isOffset, type Offset } from '../../history/offsets.ts';
import { IntList } from '../int-list.ts';
import { describeValue, keyOf } from '../models/model.ts';
import { HistoryStructureError, type Operation, type OperationSink } from '../operation.ts';
import { OperationStore } from '../linearizability/operation-store.ts';

/** A value at an offset, as an append or a poll has shown it. Operations are rows of the store. */
export interface LogRecord {
  readonly offset: Offset;
  readonly value: unknown;
  /** The operation that showed the record first, and the position of its return. */
  readonly shownBy: number;
  readonly shownAt: number;
  /** An earlier record with another value at the same offset, if there is one. */
  readonly rival: LogRecord | undefined;
  readonly number: number;
}

export class Log {
  readonly key: string | undefined;
  /** All records, in the order in which they became known. */
  readonly records: LogRecord[] = [];
  /** The store row of each value's append. */
  readonly appends = new Map<unknown, number>();
  /** The store rows of the polls that succeeded. */
  readonly polls = new IntList(16);
  /**
   * `polled` has the indexes of the records that all polls returned, one poll after the other. `ends` has the position in
   * `polled` at which each poll's records end.
   */
  readonly polled = new IntList(16);
  readonly ends = new IntList(16);
  readonly #byOffset = new Map<Offset, LogRecord>();

  constructor(key: string | undefined) {
    this.key = key;
  }

  /** Notes that an operation showed this value at this offset. Returns the index of the record. */
  show(offset: Offset, value: unknown, shownBy: number, shownAt: number): number {
    const rival = this.#byOffset.get(offset);
    for (let known = rival; known !== undefined; known = known.rival) if (known.value === value) return known.number;
    const record = { offset, value, shownBy, shownAt, rival, number: this.records.length };
    this.records.push(record);
    this.#byOffset.set(offset, record);
    return record.number;
  }
}

export class LogSink implements OperationSink {
  /** All operations. For a poll, the stored input is its offset, and the output is the number of its records. */
  readonly store = new OperationStore();
  readonly logs = new Map<string | undefined, Log>();

  /** @throws HistoryStructureError */
  add(operation: Operation): number {
    const { f, key, index, input } = operation;
    if (!this.logs.has(key)) this.logs.set(key, new Log(key));
    if (f === 'poll' || f === 'read-all') {
      const after = (input as { readonly after?: unknown } | null)?.after;
      if (f === 'poll' && after !== null && !isOffset(after))
        throw new HistoryStructureError(index, `poll needs { after } with an offset or null, not ${describeValue(input)}`);
      return this.store.add({ ...operation, input: f === 'poll' ? after : null });
    }
    if (f !== 'append')
      throw new HistoryStructureError(index, `an operation on a log must be append, poll or read-all, not ${f}`);
    const { appends } = this.logs.get(key) as Log;
    if (appends.has(keyOf(input)))
      throw new HistoryStructureError(index, `the value ${describeValue(input)} was appended before; values must be unique`);
    const row = this.store.add(operation);
    appends.set(keyOf(input), row);
    return row;
  }

  /** @throws HistoryStructureError */
  replace(row: number, operation: Operation): void {
    const { f, key, index, input, output, outcome, returnedAt } = operation;
    const log = this.logs.get(key) as Log;
    const refuse = (what: string) => new HistoryStructureError(index, `${f} must return ${what}, not ${describeValue(output)}`);
    if (outcome !== 'ok' || f === 'append') {
      if (isOffset(output)) log.show(output, keyOf(input), row, returnedAt);
      else if (outcome === 'ok' && output !== null) throw refuse('an offset or null');
      return this.store.replace(row, operation);
    }
    if (!Array.isArray(output)) throw refuse('a list of [offset, value]');
    for (const record of output as unknown[]) {
      if (!Array.isArray(record) || record.length !== 2 || !isOffset(record[0])) throw refuse('a list of [offset, value]');
      log.polled.push(log.show(record[0], keyOf(record[1]), row, returnedAt));
    }
    log.polls.push(row);
    log.ends.push(log.polled.length);
    this.store.replace(row, { ...operation, output: output.length });
  }
}

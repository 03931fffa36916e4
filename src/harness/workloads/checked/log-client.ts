// Reads a log through a user's client, whether it polls or watches.

import { inspect } from 'node:util';
import { sleep, systemClock } from '../../../runtime/clock.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { highestOffset, isOffset, type Offset } from '../../history/offsets.ts';
import type { Call } from '../action.ts';
import { showsAll } from './awaited-writes.ts';
import { numberFrom } from './checked-workload.ts';

export interface LogRecord {
  /** Position in the log: an integer, as a number or text, or an id such as Redis' '1700000000-3'. There may be gaps. */
  readonly offset: number | bigint | string;
  /** The appended value, as a number or as text. */
  readonly value: unknown;
}

export interface LogClient {
  /** Puts the value at the end of the log `key`. Resolves with its offset, or undefined if unknown. */
  append(key: string, value: number): Promise<unknown>;
  /**
   * Resolves with the next records after the offset `after`, or from the beginning if `after` is undefined.
   * @remarks Any number of records is fine. The final read ends when `poll` returns an empty list, provided that the
   * read has every acknowledged record or has waited for `convergeWithin`.
   */
  poll?(key: string, after: number | string | undefined): Promise<readonly LogRecord[]>;
  /**
   * Yields the records after the offset `after` as they come, until `signal` aborts or the client is closed. A client
   * needs `poll` or `watch`.
   * @remarks For the final read, one second without a record means the same as [] from `poll`.
   */
  watch?(key: string, after: number | string | undefined, signal: AbortSignal): AsyncIterable<LogRecord>;
}

/** Records that were read from a log, as the [offset, value] pairs that the history stores. */
export type Records = (readonly [offset: Offset, value: unknown])[];

/** How long an operation of the load waits for the first record of a watch. */
const WAIT_MS = 50;
const SILENCE_MS = 1_000;
const MAX_AT_ONCE = 1_000;
/** Maximum number of records in the final read of one log, because all these records must fit into one line of the history. */
const MAX_IN_A_LOG = 1_000_000;

/** Converts a value to an offset. @param demand the start of the TypeError's message if the value is no offset */
export function offsetFrom(given: unknown, demand: string): Offset {
  const isDigits = typeof given === 'bigint' || (typeof given === 'string' && /^\d+$/.test(given));
  const offset = !isDigits ? given : Number.isSafeInteger(Number(given)) ? Number(given) : String(given);
  if (isOffset(offset)) return offset;
  throw new TypeError(`${demand} an offset such as 12 or '1700000000-3', not ${inspect(given, { depth: 0 })}`);
}

function recordFrom(record: LogRecord | undefined): Records[number] {
  if (typeof record !== 'object' || record === null || !('value' in record))
    throw new TypeError(`a record must be { offset, value }, not ${inspect(record, { depth: 0 })}`);
  const { offset, value } = record;
  return [
    offsetFrom(offset, 'a record must have'),
    numberFrom(value instanceof Uint8Array ? Buffer.from(value).toString() : value),
  ];
}

const watches = new WeakMap<LogClient, Map<string, Watch>>();

/** Returns the next records. A watch stays open for the client's next call. */
export async function readOn(client: LogClient, key: string, after: Offset | null): Promise<Records> {
  if (client.poll !== undefined) {
    const records: unknown = await client.poll(key, after ?? undefined);
    if (Array.isArray(records)) return records.map(recordFrom);
    throw new TypeError(`poll must resolve with a list of { offset, value }, not ${inspect(records, { depth: 0 })}`);
  }
  const own = watches.getOrInsertComputed(client, () => new Map<string, Watch>());
  let watch = own.get(key);
  if (watch?.isAt(after) !== true) {
    watch?.close();
    own.set(key, (watch = new Watch(client, key, after)));
  }
  return watch.take(WAIT_MS);
}

/**
 * Reads from the beginning until nothing new comes. While awaited records are missing, it waits `patienceMs` for each next
 * record, because a reader may need seconds to start, as a consumer does that joins a group.
 */
export async function readAll(
  client: LogClient,
  key: string,
  { awaited = [], patienceMs = 0 }: Pick<Call, 'awaited' | 'patienceMs'> = {},
): Promise<Records> {
  const records: Records = [];
  let watch: Watch | undefined;
  let untilMs = systemClock.now() + patienceMs;
  try {
    for (let after: Offset | null = null; ;) {
      if (client.poll === undefined && watch?.isAt(after) !== true) watch = new Watch(client, key, after);
      const isLastTry = systemClock.now() >= untilMs;
      const page: Records = await (watch?.take(SILENCE_MS) ?? readOn(client, key, after));
      for (const record of page) records.push(record);
      if (records.length > MAX_IN_A_LOG)
        throw Object.assign(
          new RangeError('a log has over 1,000,000 records, too many for the final read: raise the workload option keys'),
          { code: 'log-too-long' },
        );
      const highest = highestOffset(after, page);
      if (highest !== after) untilMs = systemClock.now() + patienceMs;
      else if (page.length > 0 || isLastTry || showsAll('log', records, awaited)) return records;
      else await sleep(systemClock, WAIT_MS);
      after = highest;
    }
  } finally {
    watch?.close();
  }
}

class Watch {
  readonly #abort = new AbortController();
  readonly #iterator: AsyncIterator<LogRecord>;
  #next: Promise<IteratorResult<LogRecord>> | undefined;
  #after: Offset | null;

  constructor(client: LogClient, key: string, after: Offset | null) {
    const records = client.watch?.(key, after ?? undefined, this.#abort.signal);
    if (typeof records?.[Symbol.asyncIterator] !== 'function')
      throw new TypeError(`watch must return an async iterable, as \`async *watch\` does, not ${inspect(records, { depth: 0 })}`);
    this.#iterator = records[Symbol.asyncIterator]();
    this.#after = after;
  }

  /** Whether the watch is still open, and its next record is the one after the offset `after`. */
  isAt(after: Offset | null): boolean {
    return !this.#abort.signal.aborted && this.#after === after;
  }

  /** Returns the records that have arrived, and waits only for the first. An error closes the watch. */
  async take(waitMs: number): Promise<Records> {
    const records: Records = [];
    try {
      while (records.length < MAX_AT_ONCE && !this.#abort.signal.aborted) {
        const result = await this.#nextWithin(records.length === 0 ? waitMs : 0);
        if (result === undefined) break;
        if (result.done === true) this.close();
        else records.push(recordFrom(result.value));
      }
    } catch (error) {
      this.close();
      throw error;
    }
    this.#after = highestOffset(this.#after, records);
    return records;
  }

  async #nextWithin(ms: number): Promise<IteratorResult<LogRecord> | undefined> {
    // Keep the pending promise after a timeout, so that the next call gets the record or the error of that promise.
    const result = await withTimeout(systemClock, ms, (this.#next ??= this.#iterator.next()), () => undefined);
    if (result !== undefined) this.#next = undefined;
    return result;
  }

  close(): void {
    this.#abort.abort();
    (async () => this.#iterator.return?.())().catch(() => {});
  }
}

// Keeps the workload `queue` from consuming messages that it has not sent. A dequeue cannot peek, so such a message is recognised
// only after it was taken. The guard saves it, puts it back, and then lets no further operation reach the queue.

import { appendFileSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { attempt } from '../../../runtime/attempt.ts';
import { plural } from '../../../runtime/numbers.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import { failureOf } from '../function-errors.ts';
import { isPlainJson } from '../plain-json.ts';
import { numberFrom } from './checked-workload.ts';
import type { ClientGuard } from './client-operation.ts';

/** Error code of the operations that the guard has stopped. */
export const FOREIGN_MESSAGE = 'foreign-message';

/** Argument of the dequeue before the load, when every message is a foreign one. */
export const BEFORE_LOAD = 'before the load';

export const USE_OWN_QUEUE = "Give the test a queue of its own: put the client's `run` into its name, as in `jobs${run}`";

/** The load's messages are numbers of this range. It fits 32 bits, and lies far from small ids and from today's Unix times. */
const FIRST_VALUE = 1_300_000_000;
const VALUES = 100_000_000;
const MAX_SHOWN_LENGTH = 100;
const NOT_A_NUMBER = 'your dequeue turned it into NaN. Return the text of a message as it is';

/** Returns the message for a value that is unique in the run. */
export function toOwnMessage(value: number): number {
  return FIRST_VALUE + (value % VALUES);
}

function isOwnMessage(message: unknown): boolean {
  const value = numberFrom(message);
  return typeof value === 'number' && Number.isInteger(value) && value >= FIRST_VALUE && value < FIRST_VALUE + VALUES;
}

class ForeignMessageError extends Error {
  override readonly name = 'ForeignMessageError';
  readonly code = FOREIGN_MESSAGE;
  readonly maybeApplied = false;

  constructor() {
    super('the queue is no longer used, because it had a message that the run did not send');
  }
}

interface TakenMessage {
  readonly text: string;
  readonly isSaved: boolean;
  /** Why the message may be missing from the queue. Undefined once it is back. */
  problem: string | undefined;
}

interface GuardedQueue {
  enqueue(value: number): Promise<unknown>;
  dequeue(): Promise<unknown>;
}

export function createQueueGuard({ namespace }: { readonly namespace: string }): ClientGuard<GuardedQueue> {
  const guard = new QueueGuard(namespace === '');
  return {
    calls: {
      enqueue: (client, { value }) => guard.enqueue(client, value),
      dequeue: (client, { value }) => guard.dequeue(client, value === BEFORE_LOAD),
    },
    notes: () => guard.notes(),
    close() {},
  };
}

/** One guard serves all clients of a generator. The dequeues that are under way when it stops may each take a message too. */
class QueueGuard {
  readonly #isLaunched: boolean;
  readonly #taken: TakenMessage[] = [];
  #file: string | undefined;
  #hasSent = false;

  /** @param isLaunched whether the run has started the system */
  constructor(isLaunched: boolean) {
    this.#isLaunched = isLaunched;
  }

  async enqueue(client: GuardedQueue, value: number): Promise<unknown> {
    if (this.#taken.length > 0) throw new ForeignMessageError();
    this.#hasSent = true;
    return client.enqueue(value);
  }

  async dequeue(client: GuardedQueue, isBeforeLoad: boolean): Promise<unknown> {
    if (this.#taken.length > 0) throw new ForeignMessageError();
    const message = await client.dequeue();
    if (message === undefined || message === null) return message;
    if (!isBeforeLoad && isOwnMessage(message)) return message;
    await this.#putBack(client, message);
    // A system that the run has started with an empty queue has probably made the message up. The checker must see that.
    if (this.#isLaunched && !isBeforeLoad) return message;
    throw new ForeignMessageError();
  }

  /** Says what has happened to the foreign messages. Empty if there was none. */
  notes(): string[] {
    const [first] = this.#taken;
    if (first === undefined) return [];
    const { length } = this.#taken;
    const missing = this.#taken.filter(({ problem }) => problem !== undefined);
    const unsaved = this.#taken.filter(({ isSaved }) => !isSaved).map(({ text }) => text);
    const sentences = [
      `the workload queue stopped, because it took ${plural(length, 'message')} that the run did not send: ${excerpt(first.text, MAX_SHOWN_LENGTH, '...')}${length > 1 ? ' and others' : ''}`,
    ];
    if (unsaved.length < length) sentences.push(`There is a copy in ${this.#file}`);
    if (missing.length > 0) sentences.push(`${missing.length} MAY BE MISSING from the queue, because ${missing[0]?.problem}`);
    if (missing.length < length)
      sentences.push(`Your client's enqueue put ${length - missing.length} back, which changes the order and may drop headers`);
    if (unsaved.length > 0) sentences.push(`No copy could be saved of ${unsaved.join(', ')}`);
    if (this.#hasSent)
      sentences.push(`The queue may still hold the run's own messages, which are numbers from ${FIRST_VALUE} on`);
    return [[...sentences, USE_OWN_QUEUE].join('. ')];
  }

  async #putBack(client: GuardedQueue, message: unknown): Promise<void> {
    const text = describeWhole(message);
    // `Number(message)` has lost the content. To enqueue NaN would hide that, and hand the queue's owner a broken message.
    if (Number.isNaN(message)) return void this.#taken.push({ text, isSaved: false, problem: NOT_A_NUMBER });
    const taken: TakenMessage = { text, isSaved: this.#save(text), problem: 'enqueue has not returned' };
    this.#taken.push(taken);
    try {
      await client.enqueue(message as number);
      taken.problem = undefined;
    } catch (error) {
      taken.problem = `enqueue failed (${failureOf(error).message})`;
    }
  }

  /** The file is not among the results, which people share and some commands remove. No clean-up knows its folder. */
  #save(line: string): boolean {
    const append = (): boolean => {
      this.#file ??= join(mkdtempSync(join(tmpdir(), 'queue-messages-')), 'taken.txt');
      appendFileSync(this.#file, `${line}\n`, { flush: true });
      return true;
    };
    return attempt(append) ?? false;
  }
}

/** Returns one line that has all of a message: JSON where that loses nothing. */
function describeWhole(message: unknown): string {
  if (message instanceof Uint8Array) return JSON.stringify({ base64: Buffer.from(message).toString('base64') });
  if (isPlainJson(message)) return JSON.stringify(message);
  return inspect(message, { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity, compact: true });
}

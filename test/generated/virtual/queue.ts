// A virtual Redis with two lists: the jobs that wait, and those that the worker has taken and not yet acknowledged.

import { resp } from '../../../src/harness/links/protocols/testing/messages.ts';
import type { Clock } from '../../../src/runtime/clock.ts';
import { withTimeout } from '../../../src/runtime/wait.ts';
import { toBytes } from './dialects.ts';
import type { Connection } from './network.ts';

export class VirtualQueue {
  readonly #lists = { jobs: [] as string[], taken: [] as string[] };
  readonly #clock: Clock;
  #wake = (): void => {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  push(connection: Connection, id: string): Promise<void> {
    return connection.exchange(toBytes(resp('LPUSH', 'jobs', id)), () => {
      this.#wake();
      return toBytes(`:${this.#lists.jobs.push(id)}\r\n`);
    });
  }

  /** Waits a second for a job. */
  take(connection: Connection): Promise<string | undefined> {
    return this.#move(connection, ['BRPOPLPUSH', 'jobs', 'taken', '1']);
  }

  /** Puts one of the taken jobs back. */
  restore(connection: Connection): Promise<string | undefined> {
    return this.#move(connection, ['RPOPLPUSH', 'taken', 'jobs']);
  }

  acknowledge(connection: Connection, id: string): Promise<void> {
    return connection.exchange(toBytes(resp('LREM', 'taken', '1', id)), () => {
      this.#lists.taken = this.#lists.taken.filter((each) => each !== id);
      return toBytes(':1\r\n');
    });
  }

  async #move(
    connection: Connection,
    words: [string, 'jobs' | 'taken', 'jobs' | 'taken', ...string[]],
  ): Promise<string | undefined> {
    const [, from, to, seconds] = words;
    let id: string | undefined;
    await connection.exchange(toBytes(resp(...words)), async () => {
      if (seconds !== undefined && this.#lists[from].length === 0)
        await withTimeout(this.#clock, 1_000 * Number(seconds), new Promise<void>((wake) => (this.#wake = wake)), () => {});
      id = connection.isOpen() ? this.#lists[from].shift() : undefined;
      if (id !== undefined) this.#lists[to].push(id);
      return toBytes(id === undefined ? '$-1\r\n' : `$${id.length}\r\n${id}\r\n`);
    });
    return id;
  }
}

// The main thread's side of the writer: sends batches to its thread and resolves their promises.

import { Worker } from 'node:worker_threads';
import { assert } from '../../runtime/assert.ts';
import { sourceUrl } from '../../runtime/package-files.ts';
import { type Applied, type AppliedEntry, NOTHING_APPLIED } from './applied.ts';
import { ByteWriter } from './bytes.ts';
import { StoreFailedError } from './connection.ts';
import { decodeOutcomes } from './outcome.ts';
import type { StatementOutcome } from './outcome.ts';
import type { WriterAnswer, WriterRequest } from './writer-worker.ts';

/** The store was closed before the call. */
export class StoreClosedError extends Error {
  override readonly name = 'StoreClosedError';
  readonly code = 'store-closed';
  readonly maybeApplied = false;
}

interface Waiting {
  readonly resolve: (answer: WriterAnswer) => void;
  readonly reject: (error: Error) => void;
}

export class Writer {
  readonly #worker: Worker;
  /** In the order of the requests. */
  readonly #waiting: Waiting[] = [];
  readonly #bytes = new ByteWriter(64 << 10);
  readonly #exited: Promise<void>;
  #digesting: Waiting | undefined;
  #applied = NOTHING_APPLIED;
  /** Whether other connections can see every batch that has been answered. */
  #isCommitted = true;
  #committing: Promise<void> | undefined;
  #failure: Error | undefined;

  private constructor(path: string, forgetsWrites: boolean) {
    this.#worker = new Worker(sourceUrl('reference/store/writer-worker.ts'), {
      workerData: { path, forgetsWrites },
      // The node's own flags (--input-type, --inspect) must not reach its threads.
      execArgv: [],
    });
    this.#worker.on('message', (answer: WriterAnswer) => this.#receive(answer));
    this.#worker.on('error', (error) => this.#fail(new StoreFailedError('the writer of the store crashed', { cause: error })));
    this.#exited = new Promise((resolve) => {
      this.#worker.on('exit', (code) => {
        this.#fail(new StoreFailedError(`the writer of the store ended unexpectedly with code ${code}`));
        resolve();
      });
    });
  }

  /** Rejects with StoreFailedError if the database cannot be used. Then no thread is left. */
  static async start(path: string, forgetsWrites = false): Promise<Writer> {
    const writer = new Writer(path, forgetsWrites);
    try {
      const ready = await writer.#answer();
      assert(ready.type === 'ready', `the first answer of a writer is 'ready', not '${ready.type}'`);
      writer.#applied = ready.applied;
      return writer;
    } catch (error) {
      await writer.#worker.terminate();
      throw error;
    }
  }

  get applied(): Applied {
    return this.#applied;
  }

  /** Several batches may be in progress. See Store.apply. */
  async apply(entries: readonly AppliedEntry[], mayDelayCommit: boolean): Promise<StatementOutcome[]> {
    this.#bytes.reset();
    this.#bytes.varint(entries.length);
    for (const { index, term = 0, data, awaited = true } of entries) {
      this.#bytes.varint(index);
      this.#bytes.varint(term);
      this.#bytes.byte(awaited ? 1 : 0);
      this.#bytes.blob(data);
    }
    const answer = await this.#request({ type: 'apply', batch: this.#bytes.finish(), mayDelayCommit });
    assert(answer.type === 'applied', `the answer to a batch is 'applied', not '${answer.type}'`);
    this.#applied = answer.applied;
    return decodeOutcomes(answer.outcomes);
  }

  /** Resolves when other connections can see every batch that has been answered. Returns undefined if they can already. */
  commit(): Promise<void> | undefined {
    if (this.#isCommitted) return undefined;
    // Closing commits too.
    if (this.#failure instanceof StoreClosedError) return this.#exited;
    // The thread answers in order, so a commit without an answer comes after every batch with one.
    return (this.#committing ??= this.#request({ type: 'commit' }).then(() => {}));
  }

  async digest(): Promise<string> {
    const answer = await this.#request({ type: 'digest' });
    assert(answer.type === 'digest', `the answer to a digest is 'digest', not '${answer.type}'`);
    return answer.digest;
  }

  /** See Store.digestInBackground. */
  async digestInBackground(): Promise<string> {
    if (this.#failure !== undefined) throw this.#failure;
    assert(this.#digesting === undefined, 'one digest at a time');
    this.#worker.postMessage({ type: 'background-digest' } satisfies WriterRequest, []);
    const answer = await new Promise<WriterAnswer>((resolve, reject) => (this.#digesting = { resolve, reject }));
    assert(answer.type === 'background-digest', `the answer to a digest is one, not '${answer.type}'`);
    return answer.digest;
  }

  /** Waits for batches in progress, closes the database and ends the thread. */
  async close(): Promise<void> {
    if (this.#failure === undefined) {
      const closed = this.#request({ type: 'close' });
      this.#failure = new StoreClosedError('the store is closed');
      await closed.catch(() => {});
    }
    await this.#worker.terminate();
    await this.#exited;
  }

  #request(request: WriterRequest): Promise<WriterAnswer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const answer = this.#answer();
    this.#worker.postMessage(request, request.type === 'apply' ? [request.batch.buffer as ArrayBuffer] : []);
    return answer;
  }

  #answer(): Promise<WriterAnswer> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
    });
  }

  #receive(answer: WriterAnswer): void {
    if (answer.type === 'failed') {
      this.#fail(new StoreFailedError(answer.message));
      return;
    }
    if (answer.type === 'background-digest') {
      this.#digesting?.resolve(answer);
      this.#digesting = undefined;
      return;
    }
    if (answer.type === 'applied') this.#isCommitted = answer.isCommitted;
    if (answer.type === 'committed') {
      this.#isCommitted = true;
      this.#committing = undefined;
    }
    const next = this.#waiting.shift();
    assert(next !== undefined, `the writer answered '${answer.type}', but nothing was asked`);
    next.resolve(answer);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#digesting?.reject(this.#failure);
    this.#digesting = undefined;
    // These may have been applied, even if the store was being closed.
    const failure = this.#failure instanceof StoreClosedError ? error : this.#failure;
    for (const { reject } of this.#waiting.splice(0)) reject(failure);
  }
}

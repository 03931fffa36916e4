// Takes samples of sockets in a worker thread, because reading /proc blocks.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { sourceUrl } from '../../../runtime/package-files.ts';
import type { SampleRequest, SocketSample } from './sample-worker.ts';

export const SAMPLE_WORKER: URL = sourceUrl('harness/systems/sockets/sample-worker.ts');

/** The thread starts with the first sample. */
export class SampleThread {
  #worker: Worker | undefined;
  #last: Promise<unknown> = Promise.resolve();

  /** Calls may overlap. The thread serves them in order. */
  sample(request: SampleRequest): Promise<SocketSample> {
    const taken = this.#last.then(() => this.#take(request));
    this.#last = taken.catch(() => (this.#worker = undefined));
    return taken;
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
  }

  async #take(request: SampleRequest): Promise<SocketSample> {
    this.#worker ??= new Worker(SAMPLE_WORKER, { execArgv: [] });
    this.#worker.postMessage(request, []);
    const [sample] = (await once(this.#worker, 'message')) as [SocketSample];
    return sample;
  }
}

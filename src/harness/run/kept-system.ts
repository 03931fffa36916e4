// A system that outlives one run of a scenario, so that the next run finds it warm.

import { mkdir } from 'node:fs/promises';
import { createCleanup } from '../../runtime/clean-up.ts';
import type { ListenAddress } from '../observe/metrics/metrics-server.ts';
import type { LaunchContext } from '../systems/system-kind.ts';
import type { StartedSystem } from './started-system.ts';

type TraceSettings = Pick<LaunchContext, 'tracing'>;

export type SystemStart = (logFolder: string, cleanup: AsyncDisposableStack, settings: TraceSettings) => Promise<StartedSystem>;

export class KeptSystem implements AsyncDisposable {
  readonly #logFolder: string;
  #cleanup = createCleanup();
  #started: StartedSystem | undefined;
  #receivers = new Set<string>();

  /** @param logFolder must lie outside the folders of the runs, which may be removed */
  constructor(logFolder: string) {
    this.#logFolder = logFolder;
  }

  get isRunning(): boolean {
    return this.#started !== undefined;
  }

  /** The addresses to which the members send their spans and metrics. Each run after the first must listen there. */
  get receivers(): ListenAddress[] {
    const urls = [...this.#receivers].map((url) => new URL(url));
    return urls.map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
  }

  /** Resolves with the running system, which `start` starts if there is none. */
  async use(settings: TraceSettings, start: SystemStart): Promise<StartedSystem> {
    await mkdir(this.#logFolder, { recursive: true });
    this.#started ??= await start(this.#logFolder, this.#cleanup, this.#watchReceivers(settings));
    return this.#started;
  }

  /** Stops the system. The next run starts a new one. */
  async stop(): Promise<void> {
    const cleanup = this.#cleanup;
    this.#cleanup = createCleanup();
    this.#started = undefined;
    this.#receivers = new Set();
    await cleanup.disposeAsync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #watchReceivers(settings: TraceSettings): TraceSettings {
    const { tracing } = settings;
    if (tracing?.receiver === undefined) return settings;
    this.#receivers.add(tracing.receiver);
    const listenAt = async (host: string): Promise<string> => {
      const url = await tracing.receiverAt(host);
      this.#receivers.add(url);
      return url;
    };
    return { ...settings, tracing: { ...tracing, receiverAt: listenAt } };
  }
}

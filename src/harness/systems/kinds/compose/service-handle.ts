// The ProcessHandle of a service's container. Many services exit a few times until their dependencies are up, and
// rely on their restart policy. The handle ignores such exits until `settle` is called.

import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ContainerHandle } from '../../docker/container-handle.ts';
import type { PausedProcess } from '../../members/process-pause.ts';
import type { UsageStream } from '../../members/seen-member.ts';
import type { ProcessEnd, ProcessHandle, StopSignal } from '../../members/process-handle.ts';
import type { ServiceContainer } from './container.ts';

export class ServiceHandle implements ProcessHandle {
  readonly stdin = new PassThrough();
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly ended: Promise<ProcessEnd>;
  readonly #container: ServiceContainer;
  readonly #settled = new AbortController();
  #now: ContainerHandle;
  /** Whether the container has exited, and waits for the engine to restart it. */
  isDown = false;

  constructor(container: ServiceContainer, first: ContainerHandle) {
    this.#container = container;
    this.#now = first;
    this.ended = this.#end();
  }

  get usage(): UsageStream {
    return this.#now.usage;
  }

  readEnvironments(): Promise<readonly string[]> {
    return this.#now.readEnvironments();
  }

  /** Makes the container's next exit resolve `ended`. */
  settle(): void {
    this.#settled.abort();
  }

  /**
   * Replaces any signal but SIGKILL with the container's own stop signal. After any other signal, the engine would restart the
   * container.
   */
  kill(signal: StopSignal | 'SIGKILL'): void {
    const { StopSignal: own } = this.#container.created.Config as { StopSignal?: string };
    this.settle();
    this.#now.kill(signal === 'SIGKILL' ? signal : own || 'SIGTERM');
  }

  pause(): Promise<PausedProcess> {
    return this.#now.pause();
  }

  isPaused(): Promise<boolean> {
    return this.#now.isPaused();
  }

  async #end(): Promise<ProcessEnd> {
    for (;;) {
      const { ended, stdout, stderr } = this.#now;
      const [end] = await Promise.all([
        ended.then((told) => this.#container.endOf(told).catch(() => told)),
        pipeline(stdout, this.stdout, { end: false }),
        pipeline(stderr, this.stderr, { end: false }),
      ]);
      this.isDown = true;
      const next = await this.#container.restarted(this.#settled.signal).catch(() => undefined);
      if (next === undefined) {
        this.stdout.end();
        this.stderr.end();
        return end;
      }
      this.#now = next;
      this.isDown = false;
    }
  }
}

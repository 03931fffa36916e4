// One handle for the processes that a restart policy starts one after another, until `settle` is called.

import { PassThrough, type Readable, type Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { known } from '../../../runtime/assert.ts';
import type { Family } from '../members/process-family.ts';
import type { ProcessEnd, ProcessHandle, StopSignal } from '../members/process-handle.ts';
import type { PausedProcess } from '../members/process-pause.ts';
import type { UsageStream } from '../members/seen-member.ts';

/** Resolves with the next process. Resolves with undefined, or rejects, if there is none. */
type Respawn = (end: ProcessEnd, settled: AbortSignal) => Promise<ProcessHandle | undefined>;

export class RestartingHandle implements ProcessHandle {
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly ended: Promise<ProcessEnd>;
  lastEnd: ProcessEnd | undefined;
  readonly #settled = new AbortController();
  #now: ProcessHandle;
  #isKilled = false;

  constructor(first: ProcessHandle, respawn: Respawn) {
    this.#now = first;
    this.ended = this.#follow(respawn);
  }

  get stdin(): Writable {
    return this.#now.stdin;
  }

  get family(): Family | undefined {
    return this.#now.family;
  }

  get usage(): UsageStream | undefined {
    return this.#now.usage;
  }

  async readEnvironments(): Promise<readonly string[]> {
    return (await this.#now.readEnvironments?.()) ?? [];
  }

  /** Makes the next exit resolve `ended`. */
  settle(): void {
    this.#settled.abort();
  }

  kill(signal: StopSignal | 'SIGKILL'): void {
    this.#isKilled = true;
    this.settle();
    this.#now.kill(signal);
  }

  pause(): Promise<PausedProcess> {
    return known(this.#now.pause?.(), 'programs and containers can be paused');
  }

  async isPaused(): Promise<boolean> {
    return (await this.#now.isPaused?.()) ?? false;
  }

  async #follow(respawn: Respawn): Promise<ProcessEnd> {
    const { signal } = this.#settled;
    for (;;) {
      const [end] = await Promise.all([
        this.#now.ended,
        forward(this.#now.stdout, this.stdout),
        forward(this.#now.stderr, this.stderr),
      ]);
      this.lastEnd = end;
      const next = signal.aborted ? undefined : await respawn(end, signal).catch(() => undefined);
      if (next === undefined) {
        this.stdout.end();
        this.stderr.end();
        return end;
      }
      this.#now = next;
      // The signal came while this process was being started, and went to the previous one.
      if (this.#isKilled) next.kill('SIGKILL');
    }
  }
}

async function forward(output: Readable, to: Writable): Promise<void> {
  output.pipe(to, { end: false });
  await finished(output, { writable: false }).catch(() => {});
  output.unpipe(to);
}

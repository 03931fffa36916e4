// A service that runs once and ends, such as a migration.

import { formatDuration } from '../../../../runtime/duration.ts';
import { RAISE_STEP_TIMEOUT, stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { type ProcessEnd, endingOf, type ProcessHandle } from '../../members/process-handle.ts';
import { ServerProcess, type ServerProcessOptions } from '../../members/server-process.ts';
import { indented } from '../../services/service-member.ts';
import { WAIT_LONGER } from '../../remedies.ts';
import { ServiceHandle } from './service-handle.ts';
import type { ServiceContainer } from './container.ts';

export interface JobOptions extends Pick<ServerProcessOptions, 'logFile' | 'clock'> {
  readonly container: ServiceContainer;
  readonly withinMs: number | undefined;
  /** Aborted when the system stops. */
  readonly stopping: AbortSignal;
}

export const JOB_WITHIN_MS = 600_000;

/** `start` resolves when the job has exited with code 0. */
export class Job extends ServerProcess {
  readonly #options: JobOptions;
  #ended: Promise<ProcessEnd> | undefined;

  constructor(options: JobOptions) {
    super({
      ...options,
      id: options.container.member,
      startTimeoutMs: options.withinMs ?? stepTimeoutMs(JOB_WITHIN_MS),
      onEvent: () => {},
    });
    this.#options = options;
  }

  protected async spawn(): Promise<ProcessHandle> {
    const { container, stopping } = this.#options;
    const handle = new ServiceHandle(container, await container.run(stopping));
    // Follow the engine's restarts only under 'on-failure'. The other restart policies would also repeat a job that succeeded.
    if (container.created.HostConfig.RestartPolicy?.Name !== 'on-failure') handle.settle();
    this.#ended = handle.ended;
    return handle;
  }

  protected serves(): Promise<void> {
    return new Promise((resolve) => void this.#ended?.then(({ code }) => code === 0 && resolve()));
  }

  /** A job that is late gets its grace period too. */
  protected override async abandon(): Promise<void> {
    await this.stop();
  }

  protected hear(): void {}

  protected ending(end: ProcessEnd): string {
    return endingOf(end);
  }

  protected override explains(): boolean {
    return true;
  }

  protected override problem(outputTail: string, end?: ProcessEnd): string {
    const { withinMs, logFile } = this.#options;
    const late =
      withinMs === undefined
        ? `has not ended after ${formatDuration(stepTimeoutMs(JOB_WITHIN_MS))}. ${RAISE_STEP_TIMEOUT}`
        : `has not ended after ${formatDuration(withinMs)} (readyWithin). ${WAIT_LONGER}`;
    return `the job ${this.id} ${end ? `failed (${endingOf(end)})` : late}. The end of ${logFile}:\n${indented(outputTail)}`;
  }
}

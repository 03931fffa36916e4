// One member of a system that already runs.

import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../runtime/assert.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { poll } from '../../../runtime/wait.ts';
import { LaunchError } from '../running-system.ts';
import type { Guard } from '../members/guard.ts';
import type { FoundContainer } from './found-container.ts';
import type { FoundPlace, MemberControl } from './found-place.ts';
import { FoundProcess, isNewerThan, pidIn, startForGood } from './found-process.ts';
import { Readiness } from '../services/readiness.ts';
import type { ProcessEnd, ProcessHandle } from '../members/process-handle.ts';
import { ServerProcess, type ServerProcessOptions } from '../members/server-process.ts';

export interface FoundMemberOptions extends Omit<ServerProcessOptions, 'id' | 'startTimeoutMs'> {
  readonly member: FoundPlace;
  readonly control: MemberControl;
  /** Working directory of the commands in `start`. */
  readonly folder: string;
  /** Set only if some members are containers. */
  readonly docker: DockerAccess | undefined;
}

export interface DockerAccess {
  readonly engine: ContainerRuntimeClient;
  /** Brings paused and killed containers back if this process is killed. Undefined if there are no faults. */
  readonly guard: Guard | undefined;
}

const START_TIMEOUT_MS = 30_000;
const ASK_AGAIN_MS = 20;

export class FoundMember extends ServerProcess {
  readonly #options: FoundMemberOptions;
  readonly #handles: (ProcessHandle & { leave(): void })[] = [];
  #pid: number | undefined;
  #container: FoundContainer | undefined;
  /** Whether a restart has given the member's container other mapped ports. */
  hasMovedPorts = false;

  constructor(options: FoundMemberOptions) {
    super({ ...options, id: options.member.name, startTimeoutMs: START_TIMEOUT_MS });
    this.#options = options;
  }

  /** Kills the member. Throws without killing it if the run would be unable to restart it. */
  override async kill(): Promise<string> {
    await this.#prepareEnd();
    return super.kill();
  }

  /** Stops the member. Throws without stopping it if the run would be unable to restart it. */
  override async stop(withAll?: boolean): Promise<string> {
    await this.#prepareEnd();
    return super.stop(withAll);
  }

  override async start(): Promise<void> {
    await super.start();
    await this.#tellGuard('up');
  }

  override async pause(): Promise<void> {
    await this.#tellGuard('down');
    await super.pause();
  }

  override async resume(): Promise<void> {
    await super.resume();
    if (this.isUp && !this.exitExpected) await this.#tellGuard('up');
  }

  async #tellGuard(state: 'up' | 'down'): Promise<void> {
    if (this.#container !== undefined) await this.#options.docker?.guard?.watchContainer(this.#container.id, state);
  }

  async #prepareEnd(): Promise<void> {
    const { control } = this.#options;
    if (control.kind === 'process' && typeof control.process === 'number' && control.start === undefined)
      throw new LaunchError(
        `${this.id} is not killed, because the run cannot restart it: name the file with its process id, or a program in \`start\``,
      );
    const obstacle = this.#container?.obstacleToRestart;
    if (obstacle !== undefined) throw new LaunchError(`${this.id} is not killed, because ${obstacle}`);
    await this.#container?.rememberListeners();
    await this.#tellGuard('down');
  }

  async leave(): Promise<string | undefined> {
    let problem: string | undefined;
    try {
      await this.resume();
      const wasFound = this.#handles.length > 0;
      if (wasFound && this.input === undefined) await this.start();
    } catch (error) {
      problem = `${this.id} could not be left running: ${errorMessage(error)}. Start or resume it yourself`;
    }
    for (const handle of this.#handles.splice(0)) handle.leave();
    await this.closeLog();
    return problem;
  }

  protected async spawn(): Promise<ProcessHandle> {
    const handle = await this.#find();
    this.#handles.push(handle);
    return handle;
  }

  /**
   * Waits until a restarted member accepts connections. The first attach does not wait: if the member is down, the load's
   * requests fail and show that.
   */
  protected async serves(signal: AbortSignal): Promise<void> {
    if (this.#handles.length === 1) return;
    const moved = (await this.#container?.ports.restore(this.clock)) ?? [];
    this.hasMovedPorts ||= moved.length > 0;
    await this.#container?.awaitService(this.clock, signal);
    const endpoint = this.#options.member.address;
    if (endpoint !== '') await new Readiness('tcp', { endpoint }, this.clock).wait(signal);
  }

  /** Leaves a member running even if it did not become ready, because the harness does not own it. */
  protected override abandon(): Promise<void> {
    return Promise.resolve();
  }

  protected hear(): void {}

  protected ending(end: ProcessEnd): string {
    return this.endingOfOthers(end);
  }

  protected override problem(_outputTail: string, end?: ProcessEnd): string {
    const { member, control, logFile } = this.#options;
    if (control.kind === 'container') {
      const what = end
        ? 'ended soon after it was started'
        : `was not ready ${formatDuration(START_TIMEOUT_MS)} after it was started`;
      return `${this.id} ${what}; see \`docker logs ${control.container}\``;
    }
    if (end)
      return `${this.id} ended soon after it was started; see ${logFile}. If the start command returns once the service is up, as systemctl does, name the service's PID file in \`processes\``;
    return `${this.id} was started again, but nothing listens on ${member.address} after ${formatDuration(START_TIMEOUT_MS)}; see ${logFile}`;
  }

  async #find(): Promise<ProcessHandle & { leave(): void }> {
    const { control, docker } = this.#options;
    if (control.kind === 'container') {
      // Imported late, because Testcontainers takes half a second to load.
      const { ContainerHandle } = await import('../docker/container-handle.ts');
      const { FoundContainer } = await import('./found-container.ts');
      const { engine } = known(docker, 'there is an engine where there are containers');
      this.#container ??= await FoundContainer.find(engine, this.id, control.container);
      return ContainerHandle.join(engine, control.container);
    }
    const before = this.#pid;
    this.#pid = before === undefined ? this.#firstPid(control) : await this.#nextPid(control, before);
    return new FoundProcess(this.#pid, this.clock);
  }

  #firstPid({ process: given }: ProcessControl): number {
    const pid = typeof given === 'number' ? given : pidIn(given);
    if (pid === undefined) throw new LaunchError(`${this.id}: there is no process id in ${given}: is the service running?`);
    if (typeof given === 'string' && isNewerThan(given, pid, this.clock))
      throw new LaunchError(
        `${this.id}: ${given} is stale: the process ${pid} started after this PID file was written. Is the service running?`,
      );
    return pid;
  }

  /** Waits for the process that replaces a killed one. */
  async #nextPid({ process: given, start }: ProcessControl, before: number): Promise<number> {
    const { folder, logFile } = this.#options;
    const started = start && startForGood(start, { folder, logFile });
    if (typeof given === 'number') return started?.pid ?? before;
    const next = await poll(this.clock, { intervalMs: ASK_AGAIN_MS, timeoutMs: START_TIMEOUT_MS }, () => {
      const pid = pidIn(given);
      if (pid !== undefined && pid !== before) return pid;
      if (started?.problem !== undefined) throw started.problem;
      return undefined;
    });
    if (next !== undefined) return next;
    throw new LaunchError(
      `${this.id}: ${given} has no new process id after ${formatDuration(START_TIMEOUT_MS)}: no supervisor has restarted the service. Check that the option \`start\` of external() has a command that starts it and writes that file`,
    );
  }
}

type ProcessControl = Extract<MemberControl, { kind: 'process' }>;

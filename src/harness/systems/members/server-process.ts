// One member of a system across its restarts. The subclass knows the kind of server, and the handle knows whether
// it is a process or a container.

import { constants } from 'node:os';
import type { Writable } from 'node:stream';
import { assert } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { FailedStartError, type Happening, InterruptedStartError, LaunchError, type SystemEvent } from '../running-system.ts';
import { RESCHEDULE_FAULT } from '../remedies.ts';
import { LogFile, sayCut } from './log-file.ts';
import { stamped } from './log-time.ts';
import { LastLines, readLines } from './output-lines.ts';
import type { Family } from './process-family.ts';
import type { PausedProcess } from './process-pause.ts';
import type { SeenMember, UsageStream } from './seen-member.ts';
import { type ProcessEnd, endingOf, type ProcessHandle, type StopSignal } from './process-handle.ts';

export interface ServerProcessOptions {
  readonly id: string;
  /** Receives all output, across restarts. */
  readonly logFile: string;
  readonly clock: Clock;
  readonly onEvent: (event: SystemEvent) => void;
  /** Time that the server has to become ready. Default 20 s. */
  readonly startTimeoutMs?: number;
  /** Signal that asks the server to shut down. Default SIGTERM. */
  readonly stopSignal?: StopSignal;
  /** Time between `stopSignal` and SIGKILL. Default 5 s. */
  readonly stopTimeoutMs?: number;
}

const START_TIMEOUT_MS = 20_000;
const STOP_TIMEOUT_MS = 5_000;

export abstract class ServerProcess implements SeenMember {
  readonly id: string;
  firstStartMs: number | undefined;
  readonly #options: ServerProcessOptions;
  readonly #log: LogFile;
  /** Defined from the call of `spawn` until the server has exited. */
  #life: Promise<ProcessHandle> | undefined;
  #handle: ProcessHandle | undefined;
  #exited: Promise<string> = Promise.resolve('never started');
  protected exitExpected = false;
  #pause: PausedProcess | undefined;
  #outputTail = new LastLines();

  constructor(options: ServerProcessOptions) {
    this.id = options.id;
    this.#options = options;
    const onCut = (note: string): void => {
      sayCut(note);
      this.emit({ type: 'log-cut', note });
    };
    this.#log = new LogFile(options.logFile, { onCut });
  }

  /** Starts the server, which must exit when standard input closes. Rejects with LaunchError. */
  protected abstract spawn(): Promise<ProcessHandle>;

  /** Resolves when a new server is ready. It need not settle once `signal` is aborted. */
  protected abstract serves(signal: AbortSignal): Promise<void>;

  /** Receives every line of output. */
  protected abstract hear(line: string): void;

  protected abstract ending(end: ProcessEnd): string;

  /**
   * Describes the exit of a third-party program. Many do not handle `stopSignal`, so being killed by that signal counts as a
   * clean exit. So does the exit code 128 plus the signal's number, with which a JVM ends after its shutdown hooks.
   */
  protected endingOfOthers(end: ProcessEnd): string {
    const { stopSignal = 'SIGTERM' } = this.#options;
    const isAsked = this.exitExpected && (end.signal === stopSignal || end.code === 128 + constants.signals[stopSignal]);
    return isAsked ? `in good order, by ${stopSignal}` : endingOf(end);
  }

  /** Handles a server that started but did not become ready. */
  protected async abandon(): Promise<void> {
    await this.kill();
  }

  protected onExit(_how: string): void {}

  /** Whether a line of standard output may explain a failed start. */
  protected explains(_line: string): boolean {
    return false;
  }

  /** Describes a failed start. @param end undefined if the server still runs */
  protected problem(outputTail: string, end?: ProcessEnd): string {
    return end
      ? `${this.id} ended before it listened (${this.ending(end)}): ${outputTail}`
      : `${this.id} did not listen within ${this.#startTimeoutMs} ms: ${outputTail}`;
  }

  protected log(line: string): void {
    this.#log.write(stamped(line, this.clock.wallTime()));
  }

  get #startTimeoutMs(): number {
    return this.#options.startTimeoutMs ?? START_TIMEOUT_MS;
  }

  /** The server's stdin. Undefined while the server does not run. */
  protected get input(): Writable | undefined {
    return this.#handle?.stdin;
  }

  protected get clock(): Clock {
    return this.#options.clock;
  }

  /** Resolves when the server is ready. @throws LaunchError with its last output */
  async start(): Promise<void> {
    if (this.#life)
      throw new LaunchError(`${this.id} is running already, so it cannot be started. Check that no two faults on it overlap`);
    this.exitExpected = false;
    this.#outputTail = new LastLines();
    this.#life = this.spawn();
    let handle: ProcessHandle;
    try {
      handle = await this.#life;
    } catch (error) {
      this.#life = undefined;
      throw error;
    }
    this.#handle = handle;
    const spawnedMs = this.clock.now();
    const { promise: failed, reject: fail } = Promise.withResolvers<never>();
    // Avoid an unhandled rejection: `failed` also rejects when the server exits long after a successful start.
    failed.catch(() => {});
    const heard = this.#listenTo(handle);
    let state: 'starting' | 'late' | 'ready' = 'starting';
    // Also wait for the output. The last lines may arrive after the exit, and may explain it.
    const ended = handle.ended.then(async (end) => {
      await heard;
      return end;
    });
    this.#exited = ended.then((end) => this.ending(end));
    void ended.then((end) => {
      const how = this.ending(end);
      this.#life = undefined;
      this.#handle = undefined;
      const expected = this.exitExpected;
      const failedStart: 'late' | 'ended' | undefined =
        state === 'late' ? 'late' : state === 'starting' && !expected ? 'ended' : undefined;
      const downfall = {
        ...(failedStart && { failedStart }),
        ...((failedStart || !expected) && { outputTail: this.#describeOutput() }),
      };
      this.emit({ type: 'exited', expected, how, code: end.code, signal: end.signal, ...downfall });
      this.onExit(how);
      fail(new (failedStart ? FailedStartError : InterruptedStartError)(this.problem(this.#describeOutput(), end)));
    });
    const over = new AbortController();
    const cancel = this.clock.schedule(this.#startTimeoutMs, () => {
      state = 'late';
      fail(new FailedStartError(this.problem(this.#describeOutput())));
    });
    try {
      await Promise.race([this.serves(over.signal), failed]);
      state = 'ready';
      this.firstStartMs ??= this.clock.now() - spawnedMs;
      this.emit({ type: 'started' });
    } catch (error) {
      await this.abandon();
      throw error;
    } finally {
      cancel();
      over.abort();
    }
  }

  get isRunning(): boolean {
    return this.#life !== undefined;
  }

  /** Whether the server's process or container exists. Unlike `isRunning`, this is false while it is still being created. */
  get isUp(): boolean {
    return this.#handle !== undefined;
  }

  /** The server's processes. Undefined unless it runs on this machine. */
  get family(): Family | undefined {
    return this.#handle?.family;
  }

  get usage(): UsageStream | undefined {
    return this.#handle?.usage;
  }

  async readEnvironments(): Promise<readonly string[]> {
    return (await this.#handle?.readEnvironments?.()) ?? [];
  }

  get logFile(): string {
    return this.#options.logFile;
  }

  /** Freezes the server. @throws LaunchError */
  async pause(): Promise<void> {
    if (this.#pause) throw new LaunchError(`${this.id} is paused already. Check that no two faults on it overlap`);
    if (!this.#handle) throw new LaunchError(`${this.id} is not running, so it cannot be paused. ${RESCHEDULE_FAULT}`);
    assert(this.#handle.pause !== undefined, 'only systems that offer pausing pause');
    this.#pause = await this.#handle.pause();
  }

  /** Resumes a paused server. Does nothing if the server is not paused. */
  async resume(): Promise<void> {
    const pause = this.#pause;
    this.#pause = undefined;
    await pause?.resume();
  }

  async isPaused(): Promise<boolean> {
    return (await this.#handle?.isPaused?.()) ?? false;
  }

  /** Marks the next exit as expected. Call this before the member's dependencies are stopped. */
  expectEnd(): void {
    this.exitExpected = true;
  }

  /** Sends SIGKILL. Resolves with how the server ended. */
  async kill(): Promise<string> {
    this.exitExpected = true;
    await this.#made();
    this.#handle?.kill('SIGKILL');
    return this.#exited;
  }

  /** Resolves with how the server ended. */
  get ended(): Promise<string> {
    return this.#exited;
  }

  protected endWithAll(handle: ProcessHandle): void {
    handle.kill(this.#options.stopSignal ?? 'SIGTERM');
  }

  /**
   * Asks the server to end, and kills it after `stopTimeoutMs`. Resolves with how it ended.
   * @param withAll whether all members of the system are being stopped together
   */
  async stop(withAll = false): Promise<string> {
    this.exitExpected = true;
    await this.#made();
    // Resume first, because a paused process does not react to the stop signal.
    await this.resume().catch(() => {});
    const { stopSignal = 'SIGTERM', stopTimeoutMs = STOP_TIMEOUT_MS } = this.#options;
    if (this.#handle && withAll) this.endWithAll(this.#handle);
    else this.#handle?.kill(stopSignal);
    const cancel = this.clock.schedule(stopTimeoutMs, () => this.#handle?.kill('SIGKILL'));
    const how = await this.#exited;
    cancel();
    return how;
  }

  /** Closes the log file. Call this after the last `stop`. */
  closeLog(): Promise<void> {
    return this.#log.close();
  }

  protected emit(what: Happening, wallMs = this.clock.wallTime()): void {
    this.#options.onEvent({ ...what, member: this.id, wallMs });
  }

  /** Waits until `spawn` has settled, because no signal can be sent before that. */
  async #made(): Promise<void> {
    await this.#life?.catch(() => {});
  }

  async #listenTo({ stdout, stderr }: ProcessHandle): Promise<void> {
    const keep = (line: string, mayExplain: boolean): void => {
      if (mayExplain) this.#outputTail.add(line);
      this.log(line);
      this.hear(line);
    };
    await Promise.all([
      readLines(stdout, (line) => keep(line, this.explains(line))),
      readLines(stderr, (line) => keep(line, true)),
    ]);
  }

  #describeOutput(): string {
    return this.#outputTail.text || 'it printed nothing';
  }
}

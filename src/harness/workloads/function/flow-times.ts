// Measures the steps and pauses of one operation. Time spent only in pauses is think time, and is excluded from all latencies.

import { onAbort } from '../../../runtime/abort-listeners.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type Duration, parseDuration } from '../../../runtime/duration.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import { inUserSpan } from '../../../telemetry/user-spans.ts';
import type { Answer, Step } from '../operation.ts';
import { warnOfBarePause } from './bare-pause.ts';
import { type BodyLimits, finishResponses } from './fetched-answer.ts';
import { markSource } from '../error-sources.ts';
import { failureOf } from '../function-errors.ts';

/** Limit on step names, because each gets a row in the result. Names that contain an id would make thousands of rows. */
const MAX_NAMES = 100;

interface OpenStep {
  readonly name: string;
}

export class FlowTimes {
  readonly #clock: Clock;
  readonly #tracer: Tracer | undefined;
  readonly #signal: AbortSignal;
  readonly #limits: BodyLimits;
  readonly #limitPause: ((ms: number) => number) | undefined;
  readonly #names: Set<string>;
  readonly #startedMs: number;
  readonly #steps: Step[] = [];
  readonly #open: OpenStep[] = [];
  #pauses = 0;
  #pausingSinceMs = 0;
  #pausedMs = 0;

  /**
   * @param limits for the bodies that steps return; its signal also ends pauses when the operation is abandoned
   * @param names the step names seen in all operations of the load; new names are added to it
   */
  constructor(clock: Clock, limits: BodyLimits, names: Set<string>, tracer?: Tracer, limitPause?: (ms: number) => number) {
    this.#limitPause = limitPause;
    this.#tracer = tracer;
    this.#limits = limits;
    this.#clock = clock;
    this.#signal = limits.signal;
    this.#names = names;
    this.#startedMs = clock.now();
  }

  get isPausing(): boolean {
    return this.#pauses > 0;
  }

  /** Whether `times` is empty. */
  get isPlain(): boolean {
    return this.#steps.length === 0 && this.#pausedMs === 0 && !this.isPausing;
  }

  get times(): Pick<Answer, 'steps' | 'pausedMs'> {
    const pausedMs = this.#pausedMs + (this.isPausing ? this.#clock.now() - this.#pausingSinceMs : 0);
    return { ...(this.#steps.length > 0 && { steps: this.#steps }), ...(pausedMs > 0 && { pausedMs }) };
  }

  async pause(duration: Duration): Promise<void> {
    warnOfBarePause(duration);
    const delayMs = parseDuration(duration);
    if (this.#pauses++ === 0) this.#pausingSinceMs = this.#clock.now();
    try {
      await inUserSpan(this.#tracer, 'pause', () => this.#sleep(this.#limitPause?.(delayMs) ?? delayMs));
    } finally {
      // Add the paused time when the last pause ends, so that overlapping pauses count once.
      if (--this.#pauses === 0) this.#pausedMs += this.#clock.now() - this.#pausingSinceMs;
    }
  }

  /** Like `sleep` of the clock, but stays fast when thousands of users pause with one signal. */
  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#signal.throwIfAborted();
      const stopListening = onAbort(this.#signal, () => {
        cancelTimer();
        reject(this.#signal.reason);
      });
      const cancelTimer = this.#clock.schedule(delayMs, () => {
        stopListening();
        resolve();
      });
    });
  }

  step<T>(name: string, carryOut: () => T | Promise<T>): Promise<T> {
    const open: OpenStep = { name };
    this.#open.push(open);
    return this.#carryOut(name, carryOut).finally(() => this.#open.splice(this.#open.indexOf(open), 1));
  }

  /**
   * Call it when the function has returned.
   * @throws Error if a step still runs, because its time and its errors would be lost
   */
  finish(): void {
    const first = this.#open[0];
    if (first === undefined) return;
    throw new Error(`the function returned before its step '${first.name}' had ended: await the step`);
  }

  async #carryOut<T>(name: string, carryOut: () => T | Promise<T>): Promise<T> {
    this.#allow(name);
    const startMs = this.#clock.now() - this.#startedMs;
    const pausedBeforeMs = this.#pausedMs;
    const end = (how: Pick<Step, 'outcome' | 'code' | 'message'>) => {
      const lastedMs = this.#clock.now() - this.#startedMs - startMs;
      this.#steps.push({ name, startMs, durationMs: Math.max(0, lastedMs - (this.#pausedMs - pausedBeforeMs)), ...how });
    };
    try {
      const result = await inUserSpan(this.#tracer, name, async () => {
        const found = await carryOut();
        await finishResponses(found, this.#limits);
        return found;
      });
      end({ outcome: 'ok' });
      return result;
    } catch (error) {
      end(failureOf(error));
      throw markSource(error, 'uncaught-step', name);
    }
  }

  #allow(name: string): void {
    if (typeof name !== 'string' || name.trim() === '')
      throw new TypeError(`the name of a step must be text such as 'login', not ${JSON.stringify(name)}`);
    if (this.#names.has(name)) return;
    if (this.#names.size >= MAX_NAMES)
      throw new RangeError(
        `step '${name}' exceeds the limit of ${MAX_NAMES} step names; leave ids out of names, because each id makes a new name`,
      );
    this.#names.add(name);
  }
}

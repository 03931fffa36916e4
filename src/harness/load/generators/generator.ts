// The controller's handle for one generator. A crash, an exit or a long silence rejects the pending request.

import { ExpectedError } from '../../../runtime/exit-code.ts';
import { assert } from '../../../runtime/assert.ts';
import { type Cancel, type Clock, every } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { addFingerprints } from '../../../runtime/secrets.ts';
import { onGraceOver, RAISE_STEP_TIMEOUT, STOP_GRACE_MS } from '../../../runtime/step-timeout.ts';
import type { Span } from '../../../telemetry/span.ts';
import type { Point } from '../../workloads/measures.ts';
import type { OperationIds } from '../users/operation-ids.ts';
import type { FromGenerator, GeneratorBatch, ToGenerator } from './protocol.ts';

/** The error for a generator that could not connect, crashed, or did not respond. Its earlier reports still count. */
export class GeneratorError extends ExpectedError {
  override readonly name = 'GeneratorError';
  readonly code = 'generator';
}

export interface GeneratorListener {
  readonly message: (message: FromGenerator) => void;
  /** Called when the generator has exited or cannot be reached, with a reason such as 'ended by itself, with code 3'. */
  readonly ended: (reason: string, cause?: unknown) => void;
}

export interface GeneratorWire {
  /** Registers the listener. It is called once, synchronously after this channel to the generator was created. */
  listen(listener: GeneratorListener): void;
  tell(message: ToGenerator): void;
  /** Resolves when the generator is gone. */
  terminate(): Promise<void>;
}

export interface GeneratorOptions {
  readonly name: string;
  readonly wire: GeneratorWire;
  /** The trace ids of the generator's operations. Undefined if nothing is traced. */
  readonly ids: OperationIds | undefined;
  readonly clock: Clock;
  /** Time limit for connecting. */
  readonly startLimitMs: number;
  /**
   * How long a connected generator may send nothing before it counts as stuck. A working generator sends many batches a second.
   */
  readonly silenceLimitMs: number;
  /** The run's interruption. From then on, each request has only its grace period. */
  readonly signal?: AbortSignal | undefined;
}

type Answer<T extends FromGenerator['type']> = Extract<FromGenerator, { readonly type: T }>;

interface Question {
  readonly type: FromGenerator['type'];
  readonly resolve: (answer: FromGenerator) => void;
  readonly reject: (error: GeneratorError) => void;
}

const CHECK_EVERY_MS = 500;
/** Time for a generator to respond after it was told to give up. One whose event loop is blocked never does. */
const GIVE_UP_MS = 2_000;

/** Controls one generator, with one request at a time. After a failure, it rejects all requests with the same GeneratorError. */
export class Generator {
  readonly name: string;
  readonly ids: OperationIds | undefined;
  readonly #clock: Clock;
  readonly #wire: GeneratorWire;
  readonly #signal: AbortSignal | undefined;
  readonly #cancelChecks: Cancel;
  #onBatch: (batch: GeneratorBatch) => void = () => {};
  onPoints: (points: readonly Point[]) => void = () => {};
  onRefusal: (address: string) => void = () => {};
  #metrics = '';
  #spans: { readonly all: Span[]; readonly resolve: (spans: readonly Span[]) => void } | undefined;
  #question: Question | undefined;
  #failure: GeneratorError | undefined;
  #wasEnded = false;
  #silenceLimitMs: number;
  #heardAtMs: number;
  #wasSilent = false;
  /** Resolves when the generator has connected. */
  readonly ready: Promise<void>;

  constructor({ name, wire, ids, clock, startLimitMs, silenceLimitMs, signal }: GeneratorOptions) {
    this.#signal = signal;
    this.name = name;
    this.ids = ids;
    this.#clock = clock;
    this.#heardAtMs = clock.now();
    this.#silenceLimitMs = startLimitMs;
    this.#wire = wire;
    wire.listen({
      message: (message) => this.#receive(message),
      ended: (reason, cause) => this.fail(reason, cause),
    });
    this.#cancelChecks = every(clock, CHECK_EVERY_MS, () => this.#checkSilence());
    this.ready = this.#expect('ready').then(() => {
      this.#silenceLimitMs = silenceLimitMs;
    });
  }

  /** Why the generator failed. Undefined if it works, or was terminated. */
  get failure(): GeneratorError | undefined {
    return this.#wasEnded ? undefined : this.#failure;
  }

  /** Whether the generator works, and has responded to its last request. */
  get isIdle(): boolean {
    return this.#failure === undefined && this.#question === undefined;
  }

  /** The latest metrics in Prometheus text format, or ''. */
  get metrics(): string {
    return this.#metrics;
  }

  set onBatch(listener: (batch: GeneratorBatch) => void) {
    this.#onBatch = listener;
  }

  tell(message: ToGenerator): void {
    this.#wire.tell(message);
  }

  /**
   * Fetches the generator's spans of these traces. Each span is returned only once. Wait for the result before calling again.
   * Never rejects.
   */
  takeSpans(traceIds: readonly string[]): Promise<readonly Span[]> {
    assert(this.#spans === undefined, `${this.name} is asked for spans before it has given out those that it was asked for`);
    if (this.#failure !== undefined) return Promise.resolve([]);
    return new Promise((resolve) => {
      this.#spans = { all: [], resolve };
      this.tell({ type: 'take-spans', traceIds });
    });
  }

  /**
   * Sends a message, and resolves with the response of this type. Rejects with GeneratorError if the generator has failed.
   * @param graceMs time for the response after an interruption
   */
  ask<T extends FromGenerator['type']>(message: ToGenerator, type: T, graceMs?: number): Promise<Answer<T>> {
    const answer = this.#expect(type, graceMs);
    if (this.#failure === undefined) this.tell(message);
    return answer;
  }

  async terminate(): Promise<void> {
    this.#wasEnded ||= this.#failure === undefined;
    this.fail('was ended');
    await this.#wire.terminate();
  }

  #expect<T extends FromGenerator['type']>(type: T, graceMs = STOP_GRACE_MS): Promise<Answer<T>> {
    assert(this.#question === undefined, `${this.name} is asked for '${type}' before it answered '${this.#question?.type}'`);
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const cancel = this.#giveUpAfter(graceMs);
    return new Promise<Answer<T>>((resolve, reject) => {
      this.#question = { type, resolve: (answer) => resolve(answer as Answer<T>), reject };
    }).finally(cancel);
  }

  /** Ends the pending request `graceMs` after an interruption, if necessary together with the generator. */
  #giveUpAfter(graceMs: number): Cancel {
    if (this.#signal === undefined) return () => {};
    let cancel = onGraceOver(this.#clock, this.#signal, graceMs, () => {
      this.tell({ type: 'give-up' });
      cancel = this.#clock.schedule(GIVE_UP_MS, () => this.fail('was stopped, because the run was interrupted'));
    });
    return () => cancel();
  }

  #receive(message: FromGenerator): void {
    // Ignore a message that was in transit when the generator failed.
    if (this.#failure !== undefined) return;
    this.#heardAtMs = this.#clock.now();
    this.#wasSilent = false;
    if (message.type === 'failed') this.fail(`failed: ${message.reason}`);
    else if (message.type === 'batch') this.#onBatch(message);
    else if (message.type === 'points') this.onPoints(message.points);
    else if (message.type === 'refused-outside') this.onRefusal(message.address);
    else if (message.type === 'metrics') this.#metrics = message.text;
    else if (message.type === 'secrets') addFingerprints(message.fingerprints);
    else if (message.type === 'spans') this.#hearSpans(message.spans);
    else {
      const question = this.#question;
      assert(question?.type === message.type, `${this.name} answered '${message.type}', but was asked for '${question?.type}'`);
      this.#question = undefined;
      question.resolve(message);
    }
  }

  #hearSpans(part: readonly Span[]): void {
    this.#spans?.all.push(...part);
    if (part.length > 0) return;
    this.#spans?.resolve(this.#spans.all);
    this.#spans = undefined;
  }

  /**
   * Fails a generator that has been silent for too long. The generator fails only at the second check that finds it silent. At
   * the first check, this process itself may have been blocked, and may not have read the generator's messages yet.
   */
  #checkSilence(): void {
    const silentMs = this.#clock.now() - this.#heardAtMs;
    if (silentMs <= this.#silenceLimitMs) return;
    if (this.#wasSilent)
      this.fail(
        `did not respond for ${formatDuration(silentMs)}: its event loop is blocked. Look for an endless loop or a blocking call in the load's code. ${RAISE_STEP_TIMEOUT}`,
      );
    this.#wasSilent = true;
  }

  /** Ends the generator as failed. @param reason follows its name in the error */
  fail(reason: string, cause?: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = new GeneratorError(`${this.name} ${reason}`, { cause });
    this.#cancelChecks();
    this.#question?.reject(this.#failure);
    this.#question = undefined;
    this.#hearSpans([]);
    void this.#wire.terminate();
  }
}

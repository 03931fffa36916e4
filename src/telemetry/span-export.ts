// Sends spans in batches and counts lost ones, which OpenTelemetry's exporters only log.

import { type Cancel, type Clock, systemClock } from '../runtime/clock.ts';
import { errorMessage } from '../runtime/error-message.ts';
import { withTimeout } from '../runtime/wait.ts';
import {
  exportSpans,
  type OutgoingSpan,
  outgoingSpan,
  RejectedSpansError,
  type Resource,
  type ResourceAttributes,
  resourceOf,
  type SpanExporter,
} from './readable-span.ts';
import type { Span } from './span.ts';

export interface SpanExportOptions {
  readonly exporter: SpanExporter;
  /** Default resource of the spans. */
  readonly resource: ResourceAttributes;
  /** Maximum number of queued spans, >= 1. Further spans are dropped. Default 16,384. */
  readonly mostWaiting?: number;
  /** Maximum number of spans in one export. Encoding them blocks the event loop. Default 1,024. */
  readonly batch?: number;
  /** Longest time in milliseconds that a span waits for its batch to fill. Default 5,000, as in the SDK. */
  readonly everyMs?: number;
  readonly clock?: Clock;
}

export interface ExportCounts {
  readonly exported: number;
  /** Spans lost because the queue was full or the export failed. */
  readonly dropped: number;
  /** Reason for the latest drop. */
  readonly problem?: string;
}

export class SpanExport {
  readonly #exporter: SpanExporter;
  readonly #resource: Resource;
  readonly #mostWaiting: number;
  readonly #batch: number;
  readonly #everyMs: number;
  readonly #clock: Clock;
  #waiting: OutgoingSpan[] = [];
  #underWay = 0;
  #cancel: Cancel | undefined;
  #running: Promise<void> | undefined;
  #closed: Promise<void> | undefined;
  #exported = 0;
  #dropped = 0;
  #problem: string | undefined;

  constructor(options: SpanExportOptions) {
    const { exporter, resource, mostWaiting = 16_384, batch = 1_024, everyMs = 5_000, clock = systemClock } = options;
    this.#exporter = exporter;
    this.#resource = resourceOf(resource);
    this.#mostWaiting = mostWaiting;
    this.#batch = batch;
    this.#everyMs = everyMs;
    this.#clock = clock;
  }

  get counts(): ExportCounts {
    return {
      exported: this.#exported,
      dropped: this.#dropped,
      ...(this.#problem !== undefined && { problem: this.#problem }),
    };
  }

  readonly add = (spans: readonly Span[]): void => this.addOutgoing(spans.map((span) => outgoingSpan(span, this.#resource)));

  /** Queues spans that have their own resource, such as those of other processes. */
  addOutgoing(spans: readonly OutgoingSpan[]): void {
    const room = Math.max(0, this.#mostWaiting - this.#waiting.length);
    for (const span of spans.slice(0, room)) this.#waiting.push(span);
    if (spans.length > room) this.#drop(spans.length - room, `more than ${this.#mostWaiting} spans were waiting to be exported`);
    if (this.#waiting.length >= this.#batch) void this.flush();
    else if (this.#running === undefined)
      this.#cancel ??= this.#clock.scheduleBackground(this.#everyMs, () => {
        void this.flush();
      });
  }

  /** Resolves when all waiting spans have been sent or dropped. */
  flush(): Promise<void> {
    this.#cancel?.();
    this.#cancel = undefined;
    if (this.#waiting.length === 0) return this.#running ?? Promise.resolve();
    this.#running ??= this.#drain().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** Sends waiting spans for at most `timeoutMs`. Later calls return the same promise. */
  close(timeoutMs: number): Promise<void> {
    return (this.#closed ??= this.#close(timeoutMs));
  }

  async #close(timeoutMs: number): Promise<void> {
    const closed = this.flush().then(() => this.#exporter.shutdown());
    await withTimeout(this.#clock, timeoutMs, closed, () => {}).catch((error: unknown) => this.#note(error));
    const left = this.#waiting.splice(0).length + this.#underWay;
    // Stops `drain` from counting these spans again.
    this.#underWay = 0;
    if (left > 0) this.#drop(left, `not sent within ${timeoutMs} ms`);
  }

  async #drain(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, this.#batch);
      this.#underWay = batch.length;
      try {
        await exportSpans(this.#exporter, batch);
        this.#exported += this.#underWay;
      } catch (error) {
        const lost = Math.min(this.#underWay, error instanceof RejectedSpansError ? error.count : Infinity);
        this.#exported += this.#underWay - lost;
        if (lost > 0) this.#drop(lost, this.#note(error));
      }
      this.#underWay = 0;
    }
  }

  #note(error: unknown): string {
    return (this.#problem = errorMessage(error));
  }

  #drop(count: number, problem: string): void {
    this.#dropped += count;
    this.#problem = problem;
  }
}

// Traces a process: its tracer, a buffer of recent work, and the live export of sampled
// traces.

import { type Cancel, systemClock } from '../runtime/clock.ts';
import type { ResourceAttributes } from './readable-span.ts';
import { isOfGenerator } from './resource.ts';
import type { Span } from './span.ts';
import { type ExportCounts, SpanExport } from './span-export.ts';
import { SpanRecorder } from './span-recorder.ts';
import { spanWithoutSecrets } from './span-secrets.ts';
import { createExporter, type TraceDestination } from './trace-destination.ts';
import { type TracedWork, Tracer } from './tracer.ts';
import { retryPauses } from './wait-span.ts';

export interface TracingOptions {
  /** Identifies this process. See `resourceFrom`. */
  readonly resource: ResourceAttributes;
  /** Receives the spans of sampled traces. Default: they are not exported. */
  readonly destination?: TraceDestination | undefined;
}

export type TraceCounts = ExportCounts;

/** Number of spans made at once. Making them blocks the event loop. */
const PART = 128;

/**
 * Sampled work waits until there is this much of it, or for this long. Its spans cost far less when
 * they are made together, and a leader then asks its followers for theirs in one frame.
 */
const GROUP = 128;
const GROUP_MS = 1_000;

export class Tracing {
  readonly tracer: Tracer;
  readonly #recorder = new SpanRecorder();
  readonly #live: SpanExport | undefined;
  /** Whether spans may hold texts of the user, such as URLs. Those of our nodes do not. */
  readonly #mayHaveSecrets: boolean;
  #sampled: TracedWork[] = [];
  #cancelExport: Cancel | undefined;

  private constructor(live: SpanExport | undefined, mayHaveSecrets: boolean) {
    this.#mayHaveSecrets = mayHaveSecrets;
    this.#live = live;
    this.tracer = new Tracer({
      // The machine's clock, because a node's own clock may be skewed on purpose.
      wallTime: () => systemClock.wallTime(),
      onWork: (work) => {
        if (live === undefined && work.isRepeated === true) return;
        if (live === undefined || !work.sampled) return this.#recorder.add(work);
        if (this.#sampled.push(work) >= GROUP) this.exportSampled();
        else this.#cancelExport ??= systemClock.scheduleBackground(GROUP_MS, () => this.exportSampled());
      },
    });
  }

  /** Loads the exporter now, not under load. */
  static async start({ resource, destination }: TracingOptions): Promise<Tracing> {
    const live = destination && new SpanExport({ exporter: await createExporter(destination), resource });
    return new Tracing(live, isOfGenerator(resource));
  }

  /** Takes the spans of these traces from the last seconds. Let other work run between parts. */
  *take(traceIds: readonly string[]): Generator<readonly Span[], void> {
    this.exportSampled();
    // The report links to these traces, so they must be exported even if this process is killed.
    void this.#live?.flush();
    let part: Span[] = [];
    for (const work of this.#recorder.take(traceIds)) {
      part.push(...work.draw());
      if (part.length < PART) continue;
      yield part;
      part = [];
    }
    if (part.length > 0) yield part;
  }

  get counts(): TraceCounts {
    return this.#live?.counts ?? { exported: 0, dropped: 0 };
  }

  /** Sends waiting spans for at most `timeoutMs`. */
  async close(timeoutMs: number): Promise<void> {
    this.exportSampled();
    await this.#live?.close(timeoutMs);
  }

  /** Makes the spans of sampled work now, without waiting for more. */
  exportSampled(): void {
    this.#cancelExport?.();
    this.#cancelExport = undefined;
    for (const work of this.#sampled.splice(0)) {
      const spans = work.draw();
      const exported = [...spans, ...retryPauses(spans)];
      this.#live?.add(this.#mayHaveSecrets ? exported.map(spanWithoutSecrets) : exported);
      if (work.isRepeated !== true) this.#recorder.add(work.pack?.() === undefined ? drawn(work, spans) : work);
    }
  }
}

/** Keeps the ids of exported spans. Packed work needs less memory, and is drawn again instead. */
const drawn = ({ traceId, sampled }: TracedWork, spans: readonly Span[]): TracedWork => ({ traceId, sampled, draw: () => spans });

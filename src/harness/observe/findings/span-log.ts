// Remembers when every span of the system began and ended. A few kept traces show that a request waited. Only the spans of the
// other requests at that moment show what the request waited for.

import type { Interval } from '../../../runtime/intervals.ts';
import type { PartKind } from '../../result/parts/path-details.ts';
import type { Call } from '../calls/call.ts';
import type { ReceivedSpan } from '../traces/received-span.ts';
import { hasFailed, isForeign, layerOf } from '../traces/span-names.ts';
import { labelOf } from './label.ts';

/** Describes the spans of one name in one process. The kind of a server span is 'own'. */
export interface Work {
  readonly service: string;
  readonly process: string;
  readonly kind: PartKind;
  readonly name: string;
  /** Duration of the fastest successful span in the whole run, even if the log has dropped that span. */
  fastestMs: number;
}

export interface Execution extends Interval {
  readonly work: Work;
  /** The last 32 bits of the trace's id. */
  readonly trace: number;
  readonly hasFailed: boolean;
  /** The call, if a link has read it. */
  readonly call?: Call;
}

export type ExecutionLog = Pick<SpanLog, 'wholeSinceMs' | 'services' | 'executionsOf'>;

/** Capacity of the log. Later spans replace the oldest. Each takes 21 bytes. */
const MAX_SPANS = 250_000;
/** Maximum number of distinct `Work` entries. Spans with further names are left out. */
const MAX_WORKS = 5_000;

export function processOf({ instance, resource }: ReceivedSpan): string {
  return `${instance} ${String(resource['host.name'] ?? '')} ${String(resource['process.pid'] ?? '')}`;
}

export class SpanLog {
  readonly #works: Work[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #statements = new Map<string, number>();
  readonly #startsMs: Float64Array;
  readonly #lengthsMs: Float32Array;
  readonly #traces: Uint32Array;
  readonly #workNumbers: Uint32Array;
  readonly #failures: Uint8Array;
  #added = 0;
  #forgottenUntilMs = -Infinity;

  constructor(room = MAX_SPANS) {
    this.#startsMs = new Float64Array(room);
    this.#lengthsMs = new Float32Array(room);
    this.#traces = new Uint32Array(room);
    this.#workNumbers = new Uint32Array(room);
    this.#failures = new Uint8Array(room);
  }

  /** Wall time since which the log still has every span. */
  get wholeSinceMs(): number {
    return this.#forgottenUntilMs;
  }

  add(spans: readonly ReceivedSpan[]): void {
    for (const span of spans) {
      const number = isForeign(span) && layerOf(span) !== 'routing' ? this.#cachedNumberOf(span) : undefined;
      const work = number === undefined ? undefined : this.#works[number];
      if (number === undefined || work === undefined) continue;
      const at = this.#added++ % this.#startsMs.length;
      if (this.#added > this.#startsMs.length)
        this.#forgottenUntilMs = Math.max(this.#forgottenUntilMs, (this.#startsMs[at] ?? 0) + (this.#lengthsMs[at] ?? 0));
      const [lengthMs, isFailure] = [Math.max(0, span.endMs - span.startMs), hasFailed(span)];
      this.#startsMs[at] = span.startMs;
      this.#lengthsMs[at] = lengthMs;
      this.#traces[at] = Number.parseInt(span.traceId.slice(-8), 16);
      this.#workNumbers[at] = number;
      this.#failures[at] = Number(isFailure);
      if (!isFailure) work.fastestMs = Math.min(work.fastestMs, lengthMs);
    }
  }

  get services(): string[] {
    return [...new Set(this.#works.map(({ service }) => service))];
  }

  /**
   * Returns the logged spans of a service.
   * @param originMs the wall time to which the returned times are relative
   */
  executionsOf(service: string, originMs: number): Execution[] {
    const found: Execution[] = [];
    for (let at = 0; at < Math.min(this.#added, this.#startsMs.length); at++) {
      const work = this.#works[this.#workNumbers[at] ?? 0];
      if (work?.service !== service) continue;
      const fromMs = (this.#startsMs[at] ?? 0) - originMs;
      const toMs = fromMs + (this.#lengthsMs[at] ?? 0);
      found.push({ work, fromMs, toMs, trace: this.#traces[at] ?? 0, hasFailed: this.#failures[at] === 1 });
    }
    return found;
  }

  /**
   * Returns the span's index in `#works`. Caches it by statement text, because removing literals is slow and most texts repeat.
   */
  #cachedNumberOf(span: ReceivedSpan): number | undefined {
    const text = span.attributes['db.query.text'] ?? span.attributes['db.statement'];
    if (text === undefined) return this.#numberOf(span);
    const key = `${span.service}\n${processOf(span)}\n${span.name}\n${text}`;
    if (this.#statements.size >= MAX_WORKS) this.#statements.clear();
    const number = this.#statements.get(key) ?? this.#numberOf(span);
    if (number !== undefined) this.#statements.set(key, number);
    return number;
  }

  #numberOf(span: ReceivedSpan): number | undefined {
    const { kind, name } = labelOf(span);
    const process = processOf(span);
    const key = `${span.service}\n${process}\n${kind}\n${name}`;
    const number = this.#numbers.get(key);
    if (number !== undefined || this.#works.length >= MAX_WORKS) return number;
    this.#numbers.set(key, this.#works.length);
    return this.#works.push({ service: span.service, process, kind, name, fastestMs: Infinity }) - 1;
  }
}

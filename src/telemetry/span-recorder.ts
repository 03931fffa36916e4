// Buffers the recent work of all requests, because only a finished request shows whether its trace
// is needed. Few are, so most spans are never built. Based on L. Zhang et al., "The Benefit of
// Hindsight: Tracing Edge-Cases in Distributed Systems" (NSDI 2023).

import { assert } from '../runtime/assert.ts';
import { type BinaryTraceparent, wordOf } from './binary-traceparent.ts';
import { Rows } from './rows.ts';
import { SAMPLED } from './trace-context.ts';
import type { PackedWork, TracedWork } from './tracer.ts';

/** Work is stored in groups, because the code and memory for it are seldom in the CPU's caches. */
const GROUP = 64;

export class SpanRecorder {
  #waiting: TracedWork[] = [];
  readonly #work: (TracedWork | PackedWork['unpack'] | undefined)[];
  readonly #rows: Rows;
  /** The end of each work's trace id, so that a search need not visit the work itself. */
  readonly #ends: Uint16Array;
  #next = 0;

  /**
   * @param capacity pieces of work to keep, >= 1; the oldest are dropped first. Default 65,536
   */
  constructor(capacity = 65_536) {
    assert(Number.isSafeInteger(capacity) && capacity >= 1, `a recorder keeps at least one piece of work, not ${capacity}`);
    this.#rows = new Rows(capacity);
    this.#work = Array.from({ length: capacity });
    this.#ends = new Uint16Array(capacity);
  }

  add(work: TracedWork): void {
    if (this.#waiting.push(work) >= GROUP) this.#storeWaiting();
  }

  /** Removes and returns the work of these traces, oldest first. */
  take(traceIds: readonly string[]): TracedWork[] {
    this.#storeWaiting();
    const wanted = new Set(traceIds);
    const isWantedEnd = new Uint8Array(ENDS);
    for (const traceId of wanted) isWantedEnd[wordOf(traceId, LAST_WORD) & (ENDS - 1)] = 1;
    const found: TracedWork[] = [];
    const places = placesOf(this.#ends, isWantedEnd);
    for (const place of [...places.filter((at) => at >= this.#next), ...places.filter((at) => at < this.#next)]) {
      const work = this.#workAt(place);
      if (work === undefined || !wanted.has(work.traceId)) continue;
      this.#work[place] = undefined;
      found.push(work);
    }
    return found;
  }

  #storeWaiting(): void {
    for (const work of this.#waiting) {
      const place = this.#next;
      const packed = work.pack?.();
      if (packed !== undefined) this.#rows.set(place, packed);
      this.#work[place] = packed?.unpack ?? work;
      this.#ends[place] = packed?.caller[LAST_WORD] ?? wordOf(work.traceId, LAST_WORD);
      this.#next = (place + 1) % this.#ends.length;
    }
    this.#waiting = [];
  }

  #workAt(place: number): TracedWork | undefined {
    const kept = this.#work[place];
    if (typeof kept !== 'function') return kept;
    const row = this.#rows.get(place);
    return kept({ ...row, caller: notSampled(row.caller) });
  }
}

/** The last word of a trace id is random. The recorder keeps 16 bits of it. */
const LAST_WORD = 3;
const ENDS = 2 ** 16;

/** Sampled work was exported already. Followers must not export their part of it again. */
function notSampled([trace0, trace1, trace2, trace3, span0, span1, flags]: BinaryTraceparent): BinaryTraceparent {
  return [trace0, trace1, trace2, trace3, span0, span1, flags & ~SAMPLED];
}

function placesOf(ends: Uint16Array, isWanted: Uint8Array): number[] {
  const places: number[] = [];
  for (let place = 0; place < ends.length; place++) if (isWanted[ends[place] as number] === 1) places.push(place);
  return places;
}

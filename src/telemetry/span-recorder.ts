// Buffers the recent work of all requests, because only a finished request shows whether its trace
// is needed. Few are, so most spans are never built. Based on L. Zhang et al., "The Benefit of
// Hindsight: Tracing Edge-Cases in Distributed Systems" (NSDI 2023).

import { assert } from '../runtime/assert.ts';
import { Rows } from './rows.ts';
import type { Span } from './span.ts';
import type { TracedWork, Unpack } from './tracer.ts';

export class SpanRecorder {
  readonly #work: (TracedWork | Unpack | undefined)[] = [];
  readonly #rows: Rows;
  /** A hash of each work's trace id, so that a search need not visit the work itself. */
  readonly #hashes: Uint16Array;
  #next = 0;
  #held = 0;

  /**
   * @param capacity pieces of work to keep, >= 1; the oldest are dropped first. Default 65,536,
   *   several seconds of a busy node
   */
  constructor(capacity = 65_536) {
    assert(Number.isSafeInteger(capacity) && capacity >= 1, `a recorder keeps at least one piece of work, not ${capacity}`);
    this.#rows = new Rows(capacity);
    this.#hashes = new Uint16Array(capacity);
  }

  /** @param spans the work's spans, if they were already built */
  add(work: TracedWork, spans?: readonly Span[]): void {
    if (this.#work[this.#next] === undefined) this.#held++;
    this.#work[this.#next] = work.pack?.(this.#rows.seek(this.#next)) ?? (spans === undefined ? work : drawn(work, spans));
    this.#hashes[this.#next] = hashOf(work.traceId);
    this.#next = (this.#next + 1) % this.#hashes.length;
  }

  /** Removes and returns the work of these traces, oldest first. */
  take(traceIds: readonly string[]): TracedWork[] {
    if (this.#held === 0) return [];
    const wanted = new Set(traceIds);
    const isWantedHash = new Uint8Array(HASHES);
    for (const traceId of wanted) isWantedHash[hashOf(traceId)] = 1;
    const found: TracedWork[] = [];
    const places = placesOf(this.#hashes.subarray(0, this.#work.length), isWantedHash);
    for (const place of [...places.filter((at) => at >= this.#next), ...places.filter((at) => at < this.#next)]) {
      const kept = this.#work[place];
      const work = typeof kept === 'function' ? kept(this.#rows.seek(place)) : kept;
      if (work === undefined || !wanted.has(work.traceId)) continue;
      this.#work[place] = undefined;
      found.push(work);
    }
    this.#held -= found.length;
    return found;
  }
}

const drawn = ({ traceId, sampled }: TracedWork, spans: readonly Span[]): TracedWork => ({ traceId, sampled, draw: () => spans });

function placesOf(hashes: Uint16Array, isWanted: Uint8Array): number[] {
  const places: number[] = [];
  for (let place = 0; place < hashes.length; place++) if (isWanted[hashes[place] as number] === 1) places.push(place);
  return places;
}

const HASHES = 2 ** 16;

/** The last digits of a trace id are the random ones. */
function hashOf(traceId: string): number {
  let hash = 0;
  for (let at = Math.max(0, traceId.length - 5); at < traceId.length; at++) hash = hash * 31 + traceId.charCodeAt(at);
  return hash % HASHES;
}

// Buffers the recent work of all requests, because only a finished request shows whether its trace
// is needed. Few are, so most spans are never built. Based on L. Zhang et al., "The Benefit of
// Hindsight: Tracing Edge-Cases in Distributed Systems" (NSDI 2023).

import { assert } from '../runtime/assert.ts';
import type { TracedWork } from './tracer.ts';

export class SpanRecorder {
  readonly #work: (TracedWork | undefined)[];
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
    this.#work = Array.from({ length: capacity });
    this.#hashes = new Uint16Array(capacity);
  }

  add(work: TracedWork): void {
    if (this.#work[this.#next] === undefined) this.#held++;
    this.#work[this.#next] = work;
    this.#hashes[this.#next] = hashOf(work.traceId);
    this.#next = (this.#next + 1) % this.#work.length;
  }

  /** Removes and returns the work of these traces, oldest first. */
  take(traceIds: readonly string[]): TracedWork[] {
    if (this.#held === 0) return [];
    const wanted = new Set(traceIds);
    const isWantedHash = new Uint8Array(HASHES);
    for (const traceId of wanted) isWantedHash[hashOf(traceId)] = 1;
    const found: TracedWork[] = [];
    for (let at = 0; at < this.#work.length; at++) {
      const place = (this.#next + at) % this.#work.length;
      const work = isWantedHash[this.#hashes[place] ?? 0] === 1 ? this.#work[place] : undefined;
      if (work === undefined || !wanted.has(work.traceId)) continue;
      this.#work[place] = undefined;
      found.push(work);
    }
    this.#held -= found.length;
    return found;
  }
}

const HASHES = 2 ** 16;

/** The last digits of a trace id are the random ones. */
function hashOf(traceId: string): number {
  let hash = 0;
  for (let at = Math.max(0, traceId.length - 5); at < traceId.length; at++) hash = hash * 31 + traceId.charCodeAt(at);
  return hash % HASHES;
}

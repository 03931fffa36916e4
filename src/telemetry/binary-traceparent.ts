// The fields of a traceparent as numbers. Every request has one, but few traces are ever viewed.
// Formatting, sending and parsing it as text was the largest cost of tracing a request.

import { SAMPLED, type TraceParent, traceFlagsOf, traceFlagsFrom } from './trace-context.ts';
import { randomWord } from './trace-ids.ts';

/** Signed 32-bit words, the most significant first. `flags` are those of W3C Trace Context. */
export type BinaryTraceparent = readonly [
  trace0: number,
  trace1: number,
  trace2: number,
  trace3: number,
  span0: number,
  span1: number,
  flags: number,
];

export const TRACEPARENT_WORDS: BinaryTraceparent['length'] = 7;

/** Checks words from another process. An id of all zeros is invalid, as it is in text. */
export function isBinaryTraceparent(words: readonly number[]): words is BinaryTraceparent {
  if (words.length !== TRACEPARENT_WORDS) return false;
  const parent = words as BinaryTraceparent;
  return (parent[0] | parent[1] | parent[2] | parent[3]) !== 0 && (parent[4] | parent[5]) !== 0;
}

export function isSampled(parent: BinaryTraceparent): boolean {
  return (parent[6] & SAMPLED) !== 0;
}

/** Returns the same trace with a new span id. */
export function childOf(parent: BinaryTraceparent): BinaryTraceparent {
  return [parent[0], parent[1], parent[2], parent[3], randomWord(), randomWord() || 1, parent[6]];
}

export function toBinary(parent: TraceParent): BinaryTraceparent {
  const { traceId: trace, spanId: span } = parent;
  const flags = traceFlagsOf(parent);
  return [wordOf(trace, 0), wordOf(trace, 1), wordOf(trace, 2), wordOf(trace, 3), wordOf(span, 0), wordOf(span, 1), flags];
}

export function fromBinary(parent: BinaryTraceparent): TraceParent {
  const { sampled, random } = traceFlagsFrom(parent[6]);
  return { traceId: traceIdOf(parent), spanId: hexOf(parent, 4, 6), sampled, random };
}

export function traceIdOf(parent: BinaryTraceparent): string {
  return hexOf(parent, 0, 4);
}

/** Returns a word of a hexadecimal id. @param position counts from 0 */
export function wordOf(id: string, position: number): number {
  return Number.parseInt(id.slice(8 * position, 8 * position + 8), 16) | 0;
}

const scratch = Buffer.alloc(16);

function hexOf(parent: BinaryTraceparent, from: number, to: number): string {
  for (let at = from; at < to; at++) scratch.writeInt32BE(parent[at] as number, 4 * (at - from));
  return scratch.toString('hex', 0, 4 * (to - from));
}

// Gives every operation a trace. Few traces are ever read, so an operation stores only a number. All ids of its trace are derived
// from that number, both in this file and later, when the operation's spans are built.

import { type BinaryTraceparent, traceIdOf } from '../../../telemetry/binary-traceparent.ts';
import { sentFlagOf } from '../../../telemetry/sent-context.ts';
import { traceFlagsOf } from '../../../telemetry/trace-context.ts';

const WORD = 2 ** 32;
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Formats 32 bits as hex. `toString(16)` takes seven times as long, which matters at tens of thousands of calls a second. */
function hexOf(word: number): string {
  return `${HEX[word >>> 24]}${HEX[(word >>> 16) & 255]}${HEX[(word >>> 8) & 255]}${HEX[word & 255]}`;
}

/** Spreads consecutive numbers over all 32 bits (the last steps of MurmurHash3). */
function scatter(number: number): number {
  let word = Math.imul(number ^ (number >>> 16), 0x85ebca6b);
  word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35);
  return (word ^ (word >>> 16)) >>> 0;
}

/**
 * Trace ids of one generator. Their last 64 bits are random, because samplers compare these bits with a threshold: either the
 * last 56 of them (W3C Trace Context level 2) or the first 63.
 */
export class OperationIds {
  readonly #generator: string;
  readonly #keys: readonly [high: number, low: number, sample: number];
  readonly #sampledBelow: number;
  readonly #generatorWord: number;
  #begun = 0;

  /** @param seed a random trace id @param sample share of the traces to sample, 0 to 1 */
  constructor(seed: string, sample: number) {
    const [generator, ...keys] = [0, 8, 16, 24].map((at) => Number.parseInt(seed.slice(at, at + 8), 16));
    this.#generator = hexOf(generator as number);
    this.#generatorWord = (generator as number) | 0;
    this.#keys = keys as [number, number, number];
    this.#sampledBelow = sample * WORD;
  }

  /** Returns the number of a new operation, 1 to 2^32 - 1. It wraps around after that. */
  begin(): number {
    this.#begun = (this.#begun + 1) % WORD || 1;
    return this.#begun;
  }

  traceIdOf(number: number): string {
    return traceIdOf(this.contextOf(number, false));
  }

  /**
   * Whether a trace is sampled. Samplers in trace collectors decide by other bits of the trace id. Their decision is therefore
   * independent of this one, and they still keep their configured share.
   */
  isSampled(number: number): boolean {
    return scatter(number ^ this.#keys[2]) < this.#sampledBelow;
  }

  /** Whether the trace is one of this generator's, and is sampled. */
  hasSampled(traceId: string): boolean {
    return traceId.startsWith(this.#generator) && this.isSampled(Number.parseInt(traceId.slice(8, 16), 16));
  }

  /**
   * Returns the trace context of an operation.
   * @param isRequest whether the operation is a single request to the system
   */
  contextOf(number: number, isRequest: boolean): BinaryTraceparent {
    const high = scatter(number ^ this.#keys[0]) | 0;
    const low = scatter(number ^ this.#keys[1]) | 0;
    const flags = traceFlagsOf({ sampled: this.isSampled(number), random: true });
    return [this.#generatorWord, number | 0, high, low, isRequest ? low : high, isRequest ? high : low, flags];
  }

  /** The W3C header to send, if any. Made for every request of an HTTP load, so it must be fast. */
  traceparentOf(number: number): string | undefined {
    const sampled = sentFlagOf(this.isSampled(number));
    if (sampled === undefined) return undefined;
    const [high, low] = [this.#high(number), this.#low(number)];
    const flags = traceFlagsOf({ sampled, random: true });
    return `00-${this.#generator}${hexOf(number)}${high}${low}-${low}${high}-0${flags}`;
  }

  #high(number: number): string {
    return hexOf(scatter(number ^ this.#keys[0]));
  }

  #low(number: number): string {
    return hexOf(scatter(number ^ this.#keys[1]));
  }
}

/** Span id of an operation. */
export function rootSpanIdOf(traceId: string): string {
  return traceId.slice(16);
}

/** Span id of the request that an operation consists of. */
export function requestSpanIdOf(traceId: string): string {
  return traceId.slice(24) + traceId.slice(16, 24);
}

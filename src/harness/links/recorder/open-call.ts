import type { Hash } from 'node:crypto';
import type { Clock } from '../../../runtime/clock.ts';
import type { RequestHead } from '../protocols/http-labels.ts';
import type { RequestRecording } from '../protocols/interceptor.ts';
import { type CallLog, finishHash } from './call-log.ts';
import type { RecordedCall, RouteCounters } from './records.ts';
import { findIdempotencyKey, isWrite } from './request-traits.ts';

/** A repeat is recognised among this many different requests. */
const MAX_DIGESTS = 10_000;
/** Bytes at the start of a body that are searched for a key, and that stand for a response. */
const SAMPLE_BYTES = 16_384;

export type MutableRouteCounters = { -readonly [Name in keyof RouteCounters]: RouteCounters[Name] };

interface OpenCallParts {
  readonly head: RequestHead;
  readonly record: RecordedCall;
  readonly counters: MutableRouteCounters;
  readonly log: CallLog;
  readonly clock: Clock;
  readonly lastEnds: Map<string, number | undefined>;
}

/** Fills in the record of one request, with the digests by which a repeat is recognised. */
export class OpenCall implements RequestRecording {
  readonly #parts: OpenCallParts;
  readonly #hash: Hash;
  #requestSample = '';
  #responseSample = '';

  constructor(parts: OpenCallParts) {
    this.#parts = parts;
    this.#hash = parts.log.startHash(`${parts.head.method} ${parts.head.target}\n`);
  }

  get isRequestComplete(): boolean {
    return this.#parts.record.digest !== undefined;
  }

  addRequestBody(bytes: Buffer): void {
    if (this.isRequestComplete) return;
    this.#hash.update(bytes);
    this.#requestSample = extendSample(this.#requestSample, bytes);
  }

  endRequest(): void {
    if (this.isRequestComplete) return;
    const { head, record, counters, log, lastEnds } = this.#parts;
    const digest = (record.digest = finishHash(this.#hash));
    record.isWrite = isWrite(head, this.#requestSample);
    const key = findIdempotencyKey(head, this.#requestSample);
    if (key !== undefined) record.keyDigest = finishHash(log.startHash(key));
    const lastEndMs = lastEnds.get(digest);
    if (lastEndMs !== undefined && lastEndMs <= record.startMs) record.pauseMs = record.startMs - lastEndMs;
    if (lastEnds.delete(digest)) counters.repeats++;
    lastEnds.set(digest, record.endMs ?? lastEndMs);
    if (lastEnds.size > MAX_DIGESTS) lastEnds.delete(lastEnds.keys().next().value as string);
  }

  setStatus(status: number): void {
    this.#parts.record.status = status;
  }

  addResponseBody(bytes: Buffer): void {
    if (this.#parts.record.isWrite === true) this.#responseSample = extendSample(this.#responseSample, bytes);
  }

  endResponse(): void {
    const { head, record, log } = this.#parts;
    if (record.isWrite !== true) return;
    // A response that only repeats its request, such as {"charged":"order-7"}, must not look like a stored result.
    const requestWords = new Set(`${head.target} ${this.#requestSample}`.match(/[\w-]+/g));
    const own = this.#responseSample.replaceAll(/[\w-]+/g, (word) => (requestWords.has(word) ? '' : word));
    record.responseDigest = finishHash(log.startHash(own));
  }

  setFault(fault: NonNullable<RecordedCall['fault']>): void {
    const { record, counters } = this.#parts;
    if (record.fault === undefined) counters[fault]++;
    record.fault = fault;
  }

  end(): void {
    const { record, clock, lastEnds } = this.#parts;
    if (record.endMs !== undefined) return;
    record.endMs = clock.now();
    if (record.digest !== undefined && lastEnds.has(record.digest)) lastEnds.set(record.digest, record.endMs);
  }
}

function extendSample(sample: string, bytes: Buffer): string {
  return sample + bytes.toString('latin1', 0, SAMPLE_BYTES - sample.length);
}

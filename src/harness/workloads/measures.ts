// Reports requests and samples from inside an operation to the statistics immediately. A long flow is therefore visible while it
// runs, and a flow that is cut off loses no data.

import type { IterationOfLoad } from './action.ts';
import type { Answer } from './operation.ts';
import type { Tags } from './tags.ts';
import type { Route } from '../result/parts/routes.ts';

/** Kinds of values that users record. Checks and rates are 1 or 0. */
export const OWN_KINDS = ['check', 'rate', 'counter', 'trend'] as const;
/** Kinds of samples of streamed responses. Each sample is named after its request. */
export const STREAM_KINDS = ['first_event', 'event_gap', 'event_rate'] as const;

export type OwnKind = (typeof OWN_KINDS)[number];
export type StreamKind = (typeof STREAM_KINDS)[number];
/**
 * Kinds of samples that mark an uncaught error. The sample has the name of the request or step whose error failed the operation.
 * Its value is 1, or -1 to take such a sample back.
 */
export type UncaughtKind = 'uncaught-request' | 'uncaught-step';
/** A sample of the kind 'script' belongs to a k6 script, and is named after its series. */
export type SampleKind = OwnKind | StreamKind | UncaughtKind | 'script';

/** A sample of a k6 script with all its tags, for its outputs. Its time is that of the wall clock, in milliseconds. */
export type Point = readonly [metric: string, wallMs: number, value: number, tags: Readonly<Record<string, string>>];

export interface Measures {
  /** Takes points at any time, also in `setup`. */
  readonly points?: Point[];
  /** Records one request. Times are readings of the driver's clock. A request that the user has named has no `route`. */
  request(
    load: string,
    name: string,
    startMs: number,
    endMs: number,
    answer: Answer,
    tags?: Tags,
    route?: Route,
    sentBy?: IterationOfLoad,
  ): void;
  /**
   * Records one sample.
   * @param value a finite number
   */
  sample(load: string, kind: SampleKind, name: string, value: number, tags?: Tags): void;
}

/** A request and its response, for `run --once`. Bodies are absent if they are not known. */
export interface ShownRequest {
  /** The request line, such as 'POST http://127.0.0.1:3000/login'. */
  readonly line: string;
  readonly sent: ShownMessage;
  /** The status, such as '200', or the code of an error. */
  readonly status: string;
  readonly received: ShownMessage;
  readonly durationMs: number;
}

export interface ShownMessage {
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body?: string | undefined;
}

export type Transcript = (request: ShownRequest) => void;

/** Formats a gRPC message as the body of a ShownMessage. */
export function shownJson(message: unknown): string {
  return JSON.stringify(message, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
}

/** Returns measures that add the tags to every request and sample. */
export function withTags(measures: Measures | undefined, tags: Tags | undefined): Measures | undefined {
  if (measures === undefined || tags === undefined) return measures;
  // Copy the tags, because the user's code may change its object while the request is in flight.
  const own = { ...tags };
  return {
    request: (load, name, startMs, endMs, answer, _tags, route, sentBy) =>
      measures.request(load, name, startMs, endMs, answer, own, route, sentBy),
    sample: (load, kind, name, value) => measures.sample(load, kind, name, value, own),
  };
}

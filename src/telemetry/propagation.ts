// Carries a context between processes in gRPC metadata or HTTP headers. Writes the W3C headers
// traceparent, tracestate and baggage, and also reads `baggage-<key>`.

import { type Baggage, BaggageReader, formatBaggage } from './baggage.ts';
import { DistributedContext, type RootOptions } from './context.ts';
import { formatTraceparent, parseTraceparent, parseTracestate } from './trace-context.ts';

/** The part of @grpc/grpc-js's Metadata used here. */
export interface MetadataCarrier {
  get(key: string): readonly (string | Buffer)[];
  set(key: string, value: string): void;
  remove(key: string): void;
  getMap(): Readonly<Record<string, string | Buffer>>;
}

/** Node's IncomingHttpHeaders, or any object of headers. Names are case-insensitive. */
export type HeaderCarrier = Readonly<Record<string, string | readonly string[] | undefined>>;

export interface ExtractedContext {
  /** The caller's context, to make a `child` of, or a new root. Has the caller's baggage. */
  readonly context: DistributedContext;
  /** Whether the trace came from the caller. */
  readonly remote: boolean;
  /** One line about malformed headers, if there were any. A missing trace is no problem. */
  readonly problem?: string;
}

const TRACEPARENT = 'traceparent';
const TRACESTATE = 'tracestate';
const BAGGAGE = 'baggage';
const BAGGAGE_PREFIX = 'baggage-';

/**
 * Replaces any existing context. Returns the number of baggage members beyond the W3C limits.
 * @example
 * ```ts
 * import { Metadata } from '@grpc/grpc-js';
 * import { DistributedContext } from '@windtunnel/harness/telemetry/context';
 * import { injectIntoMetadata } from '@windtunnel/harness/telemetry/propagation';
 * const metadata = new Metadata();
 * injectIntoMetadata(DistributedContext.root(), metadata);
 * ```
 */
export function injectIntoMetadata(context: DistributedContext, metadata: MetadataCarrier): number {
  const { text, leftOut } = formatBaggage(context.baggage);
  metadata.set(TRACEPARENT, formatTraceparent(context));
  if (context.traceState !== '') metadata.set(TRACESTATE, context.traceState);
  else metadata.remove(TRACESTATE);
  if (text !== '') metadata.set(BAGGAGE, text);
  else metadata.remove(BAGGAGE);
  return leftOut;
}

/**
 * Like `injectIntoMetadata`, for a plain object of headers.
 * @example
 * ```ts
 * import { DistributedContext } from '@windtunnel/harness/telemetry/context';
 * import { injectIntoHeaders } from '@windtunnel/harness/telemetry/propagation';
 * const headers = { accept: 'application/json' };
 * injectIntoHeaders(DistributedContext.root(), headers);
 * ```
 */
export function injectIntoHeaders(context: DistributedContext, headers: Record<string, string | string[] | undefined>): number {
  const { text, leftOut } = formatBaggage(context.baggage);
  headers[TRACEPARENT] = formatTraceparent(context);
  if (context.traceState !== '') headers[TRACESTATE] = context.traceState;
  else if (TRACESTATE in headers) delete headers[TRACESTATE];
  if (text !== '') headers[BAGGAGE] = text;
  else if (BAGGAGE in headers) delete headers[BAGGAGE];
  return leftOut;
}

/**
 * Reads the caller's context. Never throws for malformed input. `options` are for a new root.
 * @example
 * ```ts
 * import type { Metadata } from '@grpc/grpc-js';
 * import { extractFromMetadata } from '@windtunnel/harness/telemetry/propagation';
 * const contextOf = (call: { metadata: Metadata }) => extractFromMetadata(call.metadata).context.child();
 * ```
 */
export function extractFromMetadata(metadata: MetadataCarrier, options: RootOptions = {}): ExtractedContext {
  const reader = new BaggageReader();
  for (const header of textsOf(metadata.get(BAGGAGE))) reader.readHeader(header);
  for (const [name, value] of Object.entries(metadata.getMap()))
    if (name.startsWith(BAGGAGE_PREFIX) && typeof value === 'string') reader.readSingle(name.slice(BAGGAGE_PREFIX.length), value);
  return assemble(textsOf(metadata.get(TRACEPARENT)), () => textsOf(metadata.get(TRACESTATE)), reader, options);
}

/**
 * Like `extractFromMetadata`, for HTTP headers.
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * import { extractFromHeaders } from '@windtunnel/harness/telemetry/propagation';
 * createServer((request, response) => response.end(extractFromHeaders(request.headers).context.traceId));
 * ```
 */
export function extractFromHeaders(headers: HeaderCarrier, options: RootOptions = {}): ExtractedContext {
  const found: Record<'traceparent' | 'tracestate' | 'baggage', string[]> = { traceparent: [], tracestate: [], baggage: [] };
  const singles: [key: string, value: string][] = [];
  for (const [anyCase, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    const name = anyCase.toLowerCase();
    if (name === TRACEPARENT || name === TRACESTATE || name === BAGGAGE) found[name].push(...listOf(value));
    else if (name.startsWith(BAGGAGE_PREFIX)) singles.push([name.slice(BAGGAGE_PREFIX.length), listOf(value).join(',')]);
  }
  const reader = new BaggageReader();
  for (const header of found.baggage) reader.readHeader(header);
  for (const [key, value] of singles) reader.readSingle(key, value);
  return assemble(found.traceparent, () => found.tracestate, reader, options);
}

function assemble(
  traceparents: readonly string[],
  tracestates: () => readonly string[],
  { baggage, problem: baggageProblem }: BaggageReader,
  options: RootOptions,
): ExtractedContext {
  const [traceparent] = traceparents;
  const fresh = (...problems: (string | undefined)[]) =>
    extracted(newRoot(options, baggage), false, [...problems, baggageProblem]);
  if (traceparent === undefined) return fresh();
  if (traceparents.length > 1) return fresh(`${traceparents.length} traceparent headers, only one is allowed`);
  const parent = parseTraceparent(traceparent);
  // Without a valid traceparent, its tracestate is dropped too (Trace Context, section 3.2.2).
  if (!parent.ok) return fresh(parent.problem);
  const state = parseTracestate(tracestates());
  const context = new DistributedContext({ ...parent.value, traceState: state.ok ? state.value : '', baggage });
  return extracted(context, true, [state.ok ? undefined : state.problem, baggageProblem]);
}

function newRoot(options: RootOptions, baggage: Baggage): DistributedContext {
  return DistributedContext.root({ ...options, baggage: baggage.size > 0 ? baggage : (options.baggage ?? baggage) });
}

function extracted(context: DistributedContext, remote: boolean, problems: readonly (string | undefined)[]): ExtractedContext {
  const problem = problems.filter((each) => each !== undefined).join('; ');
  return problem === '' ? { context, remote } : { context, remote, problem };
}

function textsOf(values: readonly (string | Buffer)[]): string[] {
  return values.filter((value) => typeof value === 'string');
}

function listOf(value: string | readonly string[]): readonly string[] {
  return typeof value === 'string' ? [value] : value;
}

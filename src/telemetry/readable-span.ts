// Converts our spans to the form that OpenTelemetry's exporters take.

import type { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base';
import type { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import type { AttributeValue, Span, SpanContext } from './span.ts';
import { traceFlagsOf } from './trace-context.ts';

export type ReadableSpan = Parameters<typeof ProtobufTraceSerializer.serializeRequest>[0][number];
export type ExportResult = Parameters<Parameters<OTLPExporterBase<unknown>['export']>[1]>[0];

/** A span with its origin. */
export interface OutgoingSpan {
  readonly span: Span;
  /** From `resourceOf`. */
  readonly resource: Resource;
  /** See OWN_SCOPE. */
  readonly scope: string;
}

/** Interface of the exporters in OpenTelemetry's SDK. */
export type SpanExporter<Item = OutgoingSpan> = Pick<OTLPExporterBase<Item[]>, 'export' | 'shutdown'>;

/** Resource attributes, which identify the process that recorded the spans. */
export type ResourceAttributes = Readonly<Record<string, AttributeValue>>;
export type Resource = ReadableSpan['resource'];

export const KINDS: Readonly<Record<Span['kind'], number>> = { internal: 0, server: 1, client: 2, producer: 3, consumer: 4 };
const STATUS_UNSET = 0;
export const STATUS_ERROR = 2;
/** OpenTelemetry's instrumentation scope of our own spans. */
export const OWN_SCOPE = 'windtunnel';

const SUCCESS: ExportResult['code'] = 0;
export const FAILED: ExportResult['code'] = 1;

/** The collector took a batch, except for `count` spans. */
export class RejectedSpansError extends Error {
  readonly count: number;

  constructor(count: number, reason: string | undefined) {
    super(`the collector rejected spans: ${reason || 'it does not say why'}`);
    this.count = count;
  }
}

/** Makes an exporter from a function that needs OpenTelemetry's form of spans. */
export function exporterOf(send: (spans: ReadableSpan[]) => Promise<void>, shutdown = () => Promise.resolve()): SpanExporter {
  return {
    export(spans, done) {
      send(spans.map(readableSpan)).then(
        () => done({ code: SUCCESS }),
        (error: Error) => done({ code: FAILED, error }),
      );
    },
    shutdown,
  };
}

/** Rejects if the exporter fails. */
export function exportSpans<Item>(exporter: SpanExporter<Item>, spans: Item[]): Promise<void> {
  return new Promise((resolve, reject) => {
    exporter.export(spans, ({ code, error }) =>
      code === SUCCESS ? resolve() : reject(error ?? new Error('the trace exporter failed without an error message')),
    );
  });
}

// Exporters group spans by the identity of resource and scope, and encode both for every group.
// There is a resource for each process of a run, and a scope for each library that makes spans.
const resources = new Map<string, Resource>();
const scopes = new Map<string, ReadableSpan['instrumentationScope']>();

/** Returns the same object for equal attributes. */
export function resourceOf(attributes: ResourceAttributes): Resource {
  const key = JSON.stringify(attributes);
  const resource: Resource = resources.get(key) ?? ({ attributes, merge: (other) => other ?? resource } as Resource);
  resources.set(key, resource);
  return resource;
}

function scopeOf(name: string): ReadableSpan['instrumentationScope'] {
  let scope = scopes.get(name);
  // Without a version, Jaeger's exporter would send the word 'undefined'.
  if (scope === undefined) scopes.set(name, (scope = { name, version: '' }));
  return scope;
}

/** For spans of our own instrumentation. */
export function outgoingSpan(span: Span, resource: Resource): OutgoingSpan {
  return { span, resource, scope: OWN_SCOPE };
}

export function readableSpan({ span, resource, scope }: OutgoingSpan): ReadableSpan {
  const { name, kind, traceId, spanId, parentSpanId, random = false, attributes, links = [], events = [], error } = span;
  const traceFlags = traceFlagsOf({ sampled: true, random });
  const [startUs, endUs] = [microseconds(span.startMs), microseconds(span.endMs)];
  const readable: { -readonly [Key in keyof ReadableSpan]: ReadableSpan[Key] } = {
    name,
    kind: KINDS[kind],
    spanContext: () => ({ traceId, spanId, traceFlags }),
    startTime: hrTime(startUs),
    endTime: hrTime(endUs),
    duration: hrTime(endUs - startUs),
    status: error === undefined ? { code: STATUS_UNSET } : { code: STATUS_ERROR, message: error },
    attributes,
    links: links.map((link) => ({ context: contextOf(link) })),
    events: events.map((event) => ({
      name: event.name,
      time: hrTime(microseconds(event.timeMs)),
      attributes: event.attributes,
    })),
    ended: true,
    resource,
    instrumentationScope: scopeOf(scope),
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0,
  };
  if (parentSpanId !== undefined) readable.parentSpanContext = { traceId, spanId: parentSpanId, traceFlags };
  return readable;
}

function contextOf({ traceId, spanId }: SpanContext) {
  return { traceId, spanId, traceFlags: traceFlagsOf({ sampled: true, random: false }) };
}

/** Rounds to microseconds, about the precision of a double timestamp. Truncating could lose one. */
export function microseconds(ms: number): number {
  return Math.round(ms * 1_000);
}

/** Returns seconds and nanoseconds. */
function hrTime(us: number): [number, number] {
  const seconds = Math.floor(us / 1e6);
  return [seconds, (us - seconds * 1e6) * 1_000];
}

// Converts a trace from the format of Jaeger's query API. The trace is converted to OTLP first, so
// that it gets the same checks and limits as spans that are sent to us.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { OtlpError } from '../otlp/otlp-error.ts';
import { spansOf } from './otlp-spans.ts';
import type { ReceivedSpan } from './received-span.ts';

/** Jaeger writes an empty list as null. */
const listOf = <Item extends z.ZodType>(item: Item) =>
  z
    .array(item)
    .nullish()
    .transform((list) => list ?? []);

const tags = listOf(z.object({ key: z.string(), value: z.unknown() }));
const microseconds = z.int().min(0);

const span = deferred(() =>
  z.object({
    traceID: z.string(),
    spanID: z.string(),
    operationName: z.string(),
    references: listOf(z.object({ refType: z.string(), traceID: z.string(), spanID: z.string() })),
    startTime: microseconds,
    duration: microseconds,
    tags,
    logs: listOf(z.object({ timestamp: microseconds, fields: tags })),
    processID: z.string(),
  }),
);

const answer = deferred(() =>
  z.object({
    data: listOf(z.object({ spans: listOf(span), processes: z.record(z.string(), z.object({ serviceName: z.string(), tags })) })),
  }),
);

type Tags = z.infer<typeof tags>;

/** Matches the Jaeger tags that represent fields of a span, and so are not attributes. */
const FIELDS = /^(span\.kind|error|otel\.(status_|scope\.|library\.).*|internal\.span\.format)$/;

/** Converts Jaeger's response to `GET /api/traces/ID` to spans. @throws OtlpError */
export function spansOfJaeger(json: unknown): ReceivedSpan[] {
  const { data, error } = answer.safeParse(json);
  if (data === undefined)
    throw new OtlpError(`the response is not a Jaeger trace: ${z.prettifyError(error).replaceAll(/\s+/g, ' ').slice(0, 200)}`);
  const resourceSpans = data.data.flatMap(({ spans, processes }) =>
    Object.entries(processes).map(([id, process]) => ({
      resource: { attributes: attributesOf([...process.tags, { key: 'service.name', value: process.serviceName }]) },
      scopeSpans: spans
        .filter(({ processID }) => processID === id)
        .map((own) => ({
          scope: { name: findTag(own.tags, 'otel.scope.name') ?? findTag(own.tags, 'otel.library.name') },
          spans: [otlpOf(own)],
        })),
    })),
  );
  return spansOf({ resourceSpans });
}

function otlpOf({ traceID, spanID, operationName, references, startTime, duration, tags, logs }: z.infer<typeof span>): object {
  const hasFailed = findTag(tags, 'error') === 'true' || findTag(tags, 'otel.status_code') === 'ERROR';
  const inTrace = references.filter((each) => each.traceID === traceID);
  const parent = inTrace.find(({ refType }) => refType === 'CHILD_OF') ?? inTrace[0];
  return {
    // Older versions of Jaeger omit the leading zeros of ids.
    traceId: traceID.padStart(32, '0'),
    spanId: spanID.padStart(16, '0'),
    parentSpanId: parent?.spanID.padStart(16, '0'),
    name: operationName,
    kind: `SPAN_KIND_${findTag(tags, 'span.kind') ?? 'internal'}`,
    startTimeUnixNano: `${startTime}000`,
    endTimeUnixNano: `${startTime + duration}000`,
    attributes: attributesOf(tags.filter(({ key }) => !FIELDS.test(key))),
    events: logs.map(({ timestamp, fields }) => ({
      timeUnixNano: `${timestamp}000`,
      name: findTag(fields, 'event'),
      attributes: attributesOf(fields.filter(({ key }) => key !== 'event')),
    })),
    status: hasFailed ? { code: 2, message: findTag(tags, 'otel.status_description') } : {},
  };
}

function attributesOf(all: Tags): object[] {
  return all.map(({ key, value }) => {
    if (typeof value === 'number') return { key, value: { doubleValue: value } };
    if (typeof value === 'boolean') return { key, value: { boolValue: value } };
    return { key, value: { stringValue: typeof value === 'string' ? value : JSON.stringify(value) } };
  });
}

function findTag(all: Tags, name: string): string | undefined {
  const value = all.find(({ key }) => key === name)?.value;
  return typeof value === 'string' || typeof value === 'boolean' ? String(value) : undefined;
}

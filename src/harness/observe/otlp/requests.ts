// Decodes and checks OTLP requests with metrics or logs, in protobuf or JSON.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { decodeRequest, type Format, REQUEST_NAMES, type Signal } from './encoding.ts';
import { OtlpError } from './otlp-error.ts';

const LONGEST_VALUE = 8_192;
const DEEPEST_VALUE = 4;

/** Formats an AnyValue of OTLP as text. */
function formatAnyValue(value: unknown, depth = 0): string {
  if (typeof value !== 'object' || value === null || depth > DEEPEST_VALUE) return '';
  const { stringValue, intValue, doubleValue, boolValue, arrayValue, kvlistValue } = value as Record<string, unknown>;
  const plain = stringValue ?? intValue ?? doubleValue ?? boolValue;
  if (typeof plain === 'string' || typeof plain === 'number' || typeof plain === 'boolean')
    return String(plain).slice(0, LONGEST_VALUE);
  const values = ((arrayValue ?? kvlistValue) as { values?: unknown } | null | undefined)?.values;
  if (!Array.isArray(values)) return '';
  const item = (each: { key?: unknown; value?: unknown } | null) =>
    typeof each?.key === 'string' ? `${each.key}=${formatAnyValue(each.value, depth + 1)}` : formatAnyValue(each, depth + 1);
  return values.map(item).join(' ').slice(0, LONGEST_VALUE);
}

// Schema of an OTLP list. In OTLP's JSON, a field with its default value may be absent or null, and numbers may be strings.
const list = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullish()
    .transform((all) => all ?? []);
const anyNumber = z.union([z.number(), z.string(), z.nan(), z.literal([Infinity, -Infinity])]).transform(Number);
const number = anyNumber.nullish().transform((value) => value ?? 0);
const text = z
  .string()
  .nullish()
  .transform((value) => value ?? '');
const anyValue = z
  .unknown()
  .optional()
  .transform((value) => formatAnyValue(value));
/**
 * Attributes and buckets are read without a detailed schema. They make up most of a request, and a schema would double the
 * parsing time.
 */
const attributes = z
  .unknown()
  .optional()
  .transform((all) => {
    const found = new Map<string, string>();
    if (Array.isArray(all))
      for (const each of all as ({ key?: unknown; value?: unknown } | null)[])
        if (typeof each?.key === 'string') found.set(each.key, formatAnyValue(each.value));
    return found;
  });
const buckets = z
  .unknown()
  .optional()
  .transform((all) => (Array.isArray(all) ? all.map((each) => (typeof each === 'object' ? NaN : Number(each))) : []));
const resource = z
  .object({ attributes })
  .nullish()
  .transform((own) => own?.attributes ?? new Map<string, string>());
const isDelta = z
  .unknown()
  .optional()
  .transform((value) => value === 1 || value === 'AGGREGATION_TEMPORALITY_DELTA');

const points = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z
    .object({
      dataPoints: list(z.object({ attributes, ...shape })),
      aggregationTemporality: isDelta,
      isMonotonic: z.boolean().nullish(),
    })
    .nullish();
const numbers = points({ asDouble: anyNumber.nullish(), asInt: anyNumber.nullish() });
const counted = { count: number, sum: number };

const metric = deferred(() =>
  z.object({
    name: text,
    unit: text,
    gauge: numbers,
    sum: numbers,
    histogram: points({ ...counted, bucketCounts: buckets, explicitBounds: buckets }),
    exponentialHistogram: points({
      ...counted,
      scale: number,
      positive: z.object({ offset: number, bucketCounts: buckets }).nullish(),
    }),
    summary: points({ ...counted, quantileValues: list(z.object({ quantile: number, value: number })) }),
  }),
);
export type Metric = z.output<typeof metric>;

const logRecord = deferred(() =>
  z.object({
    timeUnixNano: number,
    observedTimeUnixNano: number,
    severityNumber: number,
    severityText: text,
    body: anyValue,
    attributes,
  }),
);
export type LogRecord = z.output<typeof logRecord>;

const metricsRequest = deferred(() =>
  z.object({
    resourceMetrics: list(z.object({ resource, scopeMetrics: list(z.object({ metrics: list(metric) })) })),
  }),
);
const logsRequest = deferred(() =>
  z.object({
    resourceLogs: list(z.object({ resource, scopeLogs: list(z.object({ logRecords: list(logRecord) })) })),
  }),
);

/** The metrics or log records that one process sent. */
export interface Batch<Item> {
  readonly resource: ReadonlyMap<string, string>;
  readonly items: readonly Item[];
}

/** @throws OtlpError */
export function metricsIn(body: Buffer, format: Format): Batch<Metric>[] {
  const { resourceMetrics } = parseRequest('metrics', metricsRequest, body, format);
  return resourceMetrics.map(({ resource, scopeMetrics }) => ({
    resource,
    items: scopeMetrics.flatMap(({ metrics }) => metrics),
  }));
}

/** @throws OtlpError */
export function logsIn(body: Buffer, format: Format): Batch<LogRecord>[] {
  const { resourceLogs } = parseRequest('logs', logsRequest, body, format);
  return resourceLogs.map(({ resource, scopeLogs }) => ({ resource, items: scopeLogs.flatMap(({ logRecords }) => logRecords) }));
}

function parseRequest<Schema extends z.ZodType>(signal: Signal, schema: Schema, body: Buffer, format: Format): z.output<Schema> {
  const parsed = schema.safeParse(decodeRequest(signal, body, format));
  if (parsed.success) return parsed.data;
  const [{ path, message } = { path: [], message: '' }] = parsed.error.issues;
  throw new OtlpError(`the request body is not an ${REQUEST_NAMES[signal]}: ${path.join('.') || 'the request'}: ${message}`);
}

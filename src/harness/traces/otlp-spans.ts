// Converts OTLP's objects to spans, and names the place of anything invalid. The encodings differ
// slightly: ids are bytes or hexadecimal text, and 64-bit numbers are text or numbers.

import type { AttributeValue, Span, SpanContext, SpanEvent } from '../../telemetry/span.ts';
import { OtlpError } from './otlp-error.ts';
import type { ReceivedSpan } from './received-span.ts';

/** Meaning of OTLP's numbers 0 to 5. */
const KINDS: readonly Span['kind'][] = ['internal', 'internal', 'server', 'client', 'producer', 'consumer'];
const STATUS_ERROR = 2;
/** A flag of W3C Trace Context level 2. */
const RANDOM = 2;

/** Longer strings are truncated. */
const MOST_CHARACTERS = 1_024;
/** Limit for nested lists. Deeper ones are shown as '…'. */
const MOST_DEPTH = 4;

/**
 * Reads an ExportTraceServiceRequest, or TracesData, which has the same shape.
 * @throws OtlpError that names the first invalid part, such as
 * 'resourceSpans[0].scopeSpans[0].spans[3].traceId'
 */
export function spansOf(request: unknown): ReceivedSpan[] {
  const spans: ReceivedSpan[] = [];
  for (const [resourceSpans, at] of itemsOf(objectOf(request, 'the request'), 'resourceSpans', '')) {
    const resource = attributesOf(objectOf(resourceSpans['resource'] ?? {}, `${at}.resource`), `${at}.resource`);
    const service = String(resource['service.name'] ?? 'unknown_service');
    const instance = String(resource['service.instance.id'] ?? '');
    for (const [scopeSpans, below] of itemsOf(resourceSpans, 'scopeSpans', `${at}.`)) {
      const scope = textOf(objectOf(scopeSpans['scope'] ?? {}, `${below}.scope`)['name'] ?? '', `${below}.scope.name`);
      for (const [span, place] of itemsOf(scopeSpans, 'spans', `${below}.`))
        spans.push({ ...spanOf(span, place), service, instance, resource, scope });
    }
  }
  return spans;
}

type Fields = Readonly<Record<string, unknown>>;

function spanOf(fields: Fields, at: string): Span {
  const startMs = timeOf(fields['startTimeUnixNano'], `${at}.startTimeUnixNano`);
  const parent = fields['parentSpanId'];
  const links = itemsOf(fields, 'links', `${at}.`).map(([link, place]) => contextOf(link, place));
  const events = itemsOf(fields, 'events', `${at}.`).map(([event, place]) => eventOf(event, place));
  const error = errorOf(fields, at);
  return {
    ...contextOf(fields, at),
    name: textOf(fields['name'] ?? '', `${at}.name`),
    kind: kindOf(fields['kind'] ?? 0, `${at}.kind`),
    random: (flagsOf(fields['flags'], `${at}.flags`) & RANDOM) !== 0,
    ...(!isEmptyId(parent) && { parentSpanId: idOf(parent, 8, `${at}.parentSpanId`) }),
    startMs,
    // Clocks can be set back during a span.
    endMs: Math.max(startMs, timeOf(fields['endTimeUnixNano'], `${at}.endTimeUnixNano`)),
    attributes: attributesOf(fields, at),
    ...(links.length > 0 && { links }),
    ...(events.length > 0 && { events }),
    ...(error !== undefined && { error }),
  };
}

function contextOf(fields: Fields, at: string): SpanContext {
  return { traceId: idOf(fields['traceId'], 16, `${at}.traceId`), spanId: idOf(fields['spanId'], 8, `${at}.spanId`) };
}

function eventOf(fields: Fields, at: string): SpanEvent {
  return {
    name: textOf(fields['name'] ?? '', `${at}.name`),
    timeMs: timeOf(fields['timeUnixNano'], `${at}.timeUnixNano`),
    attributes: attributesOf(fields, at),
  };
}

function errorOf(fields: Fields, at: string): string | undefined {
  const status = objectOf(fields['status'] ?? {}, `${at}.status`);
  if (status['code'] !== STATUS_ERROR) return undefined;
  return textOf(status['message'] ?? '', `${at}.status.message`) || 'error';
}

function kindOf(value: unknown, at: string): Span['kind'] {
  const kind = typeof value === 'number' ? KINDS[value] : undefined;
  if (kind === undefined) throw new OtlpError(`${at} must be a number from 0 to ${KINDS.length - 1}, not ${shown(value)}`);
  return kind;
}

function flagsOf(value: unknown = 0, at: string): number {
  if (typeof value !== 'number') throw new OtlpError(`${at} must be a number, not ${shown(value)}`);
  return value;
}

/** Protobuf omits an absent id. JSON often has an empty string instead. */
function isEmptyId(value: unknown): boolean {
  return value === undefined || value === null || value === '' || (Buffer.isBuffer(value) && value.length === 0);
}

function idOf(value: unknown, bytes: 8 | 16, at: string): string {
  const id = Buffer.isBuffer(value) ? value.toString('hex') : value;
  // JSON may contain capitals.
  if (typeof id === 'string' && id.length === bytes * 2 && /^[0-9a-f]+$/i.test(id) && !/^0+$/.test(id)) return id.toLowerCase();
  throw new OtlpError(`${at} must be ${bytes} bytes (${bytes * 2} hexadecimal digits) and not all zero, not ${shown(id)}`);
}

/** Converts nanoseconds since the epoch to milliseconds. They have too many digits for a number. */
function timeOf(value: unknown, at: string): number {
  const text = typeof value === 'number' && Number.isSafeInteger(value / 1_024) ? BigInt(value).toString() : value;
  if (typeof text !== 'string' || !/^\d{1,20}$/.test(text))
    throw new OtlpError(`${at} must be nanoseconds since 1970 as digits, not ${shown(value)}`);
  return Number(text.slice(0, -6)) + Number(text.slice(-6)) / 1e6;
}

function textOf(value: unknown, at: string): string {
  if (typeof value !== 'string') throw new OtlpError(`${at} must be text, not ${shown(value)}`);
  return cut(value);
}

function attributesOf(fields: Fields, at: string): Record<string, AttributeValue> {
  const entries = itemsOf(fields, 'attributes', `${at}.`).map(([attribute, place]): [string, AttributeValue] => [
    textOf(attribute['key'] ?? '', `${place}.key`),
    valueOf(objectOf(attribute['value'] ?? {}, `${place}.value`), `${place}.value`),
  ]);
  return Object.fromEntries(entries);
}

function valueOf(any: Fields, at: string): AttributeValue {
  const plain = plainOf(any, at, MOST_DEPTH);
  return typeof plain === 'object' ? cut(JSON.stringify(plain)) : plain;
}

/** Accepts lists and maps too, which are shown as JSON. */
function plainOf(any: Fields, at: string, depth: number): AttributeValue | object {
  const { stringValue, boolValue, intValue, doubleValue, arrayValue, kvlistValue, bytesValue } = any;
  if (stringValue !== undefined) return textOf(stringValue, `${at}.stringValue`);
  if (boolValue !== undefined) return boolValue === true;
  if (intValue !== undefined) return numberOf(intValue, `${at}.intValue`);
  if (doubleValue !== undefined) return numberOf(doubleValue, `${at}.doubleValue`);
  if (bytesValue !== undefined)
    return cut(Buffer.isBuffer(bytesValue) ? bytesValue.toString('base64') : textOf(bytesValue, `${at}.bytesValue`));
  if (depth === 0) return '…';
  if (arrayValue !== undefined)
    return itemsOf(objectOf(arrayValue, `${at}.arrayValue`), 'values', `${at}.`).map(([item, place]) =>
      plainOf(item, place, depth - 1),
    );
  if (kvlistValue === undefined) return '';
  const entries = itemsOf(objectOf(kvlistValue, `${at}.kvlistValue`), 'values', `${at}.`);
  return Object.fromEntries(
    entries.map(([entry, place]) => [
      textOf(entry['key'] ?? '', `${place}.key`),
      plainOf(objectOf(entry['value'] ?? {}, place), place, depth - 1),
    ]),
  );
}

/** Returns NaN and infinities as text, because JSON has no numbers for them. */
function numberOf(value: unknown, at: string): AttributeValue {
  const number = typeof value === 'string' && value !== '' ? Number(value) : value;
  if (typeof number === 'number' && Number.isFinite(number)) return number;
  if (Number.isNaN(number) && value !== 'NaN' && typeof value === 'string')
    throw new OtlpError(`${at} must be a number, not ${shown(value)}`);
  if (typeof number === 'number') return String(number);
  throw new OtlpError(`${at} must be a number, not ${shown(value)}`);
}

function objectOf(value: unknown, at: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new OtlpError(`${at} must be an object, not ${shown(value)}`);
  return value as Fields;
}

/** The objects of a list, each with its path for error messages. */
function itemsOf(fields: Fields, name: string, before: string): [Fields, string][] {
  const list = fields[name] ?? [];
  if (!Array.isArray(list)) throw new OtlpError(`${before}${name} must be a list, not ${shown(list)}`);
  return list.map((item: unknown, at) => [objectOf(item, `${before}${name}[${at}]`), `${before}${name}[${at}]`]);
}

function cut(text: string): string {
  return text.length <= MOST_CHARACTERS ? text : `${text.slice(0, MOST_CHARACTERS - 1)}…`;
}

function shown(value: unknown): string {
  if (value === undefined) return 'absent';
  const text = JSON.stringify(value);
  return text.length <= 60 ? text : `${text.slice(0, 59)}…`;
}

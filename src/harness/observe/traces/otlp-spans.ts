// Converts OTLP's objects to spans, and names the place of anything invalid. The encodings differ
// slightly: ids are bytes or hexadecimal text, and 64-bit numbers are text or numbers. In
// JSON, null is the same as an absent field.

import type { AttributeValue, Span, SpanContext, SpanEvent } from '../../../telemetry/span.ts';
import { OtlpError } from '../otlp/otlp-error.ts';
import type { ReceivedSpan } from './received-span.ts';

/** Span kinds, indexed by OTLP's SpanKind number (0 to 5). */
const KINDS: readonly Span['kind'][] = ['internal', 'internal', 'server', 'client', 'producer', 'consumer'];
/** Matches a span kind that is written as a name. OTLP requires numbers, but plain protobuf libraries write names. */
const KIND_NAME = /^SPAN_KIND_/;
const STATUS_ERRORS: ReadonlySet<unknown> = new Set([2, '2', 'STATUS_CODE_ERROR']);
/** The "random trace id" flag of W3C Trace Context level 2. */
const RANDOM = 2;

/** Longer strings are truncated. */
const MAX_CHARACTERS = 1_024;
/** Attributes with a higher length limit, because a statement's table name or a stack's innermost frame may be at the end. */
const LONG_TEXTS: ReadonlySet<unknown> = new Set(['db.query.text', 'db.statement', 'exception.stacktrace']);
const MAX_OF_LONG_TEXT = 8_192;
/** Limit for nested lists. Deeper ones are shown as '…'. */
const MAX_DEPTH = 4;
/** Limit for attributes, events and links. OpenTelemetry's SDKs have the same. */
const MAX_ITEMS = 128;
/** Name of the attribute that says which lists of a span were truncated. */
const CUT = 'windtunnel.cut';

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
      const scope = parseText(objectOf(scopeSpans['scope'] ?? {}, `${below}.scope`)['name'] ?? '', `${below}.scope.name`);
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
  // Skip links without ids. OTLP allows them if they have attributes, but link attributes are not kept here.
  const links = itemsOf(fields, 'links', `${at}.`, MAX_ITEMS)
    .filter(([link]) => !isEmptyId(link['traceId']) && !isEmptyId(link['spanId']))
    .map(([link, place]) => contextOf(link, place));
  const events = itemsOf(fields, 'events', `${at}.`, MAX_ITEMS).map(([event, place]) => eventOf(event, place, startMs));
  const error = errorOf(fields, at);
  return {
    ...contextOf(fields, at),
    name: parseText(fields['name'] ?? '', `${at}.name`),
    kind: kindOf(fields['kind'] ?? 0, `${at}.kind`),
    random: (smallIntegerOf(fields['flags'] ?? 0, `${at}.flags`) & RANDOM) !== 0,
    ...(!isEmptyId(parent) && { parentSpanId: idOf(parent, 8, `${at}.parentSpanId`) }),
    startMs,
    // Clocks can be set back during a span.
    endMs: Math.max(startMs, timeOf(fields['endTimeUnixNano'] ?? 0, `${at}.endTimeUnixNano`)),
    attributes: attributesOf(fields, at),
    ...(links.length > 0 && { links }),
    ...(events.length > 0 && { events }),
    ...(error !== undefined && { error }),
  };
}

function contextOf(fields: Fields, at: string): SpanContext {
  return { traceId: idOf(fields['traceId'], 16, `${at}.traceId`), spanId: idOf(fields['spanId'], 8, `${at}.spanId`) };
}

function eventOf(fields: Fields, at: string, startMs: number): SpanEvent {
  return {
    name: parseText(fields['name'] ?? '', `${at}.name`),
    timeMs: timeOf(fields['timeUnixNano'] ?? 0, `${at}.timeUnixNano`) || startMs,
    attributes: attributesOf(fields, at),
  };
}

function errorOf(fields: Fields, at: string): string | undefined {
  const status = objectOf(fields['status'] ?? {}, `${at}.status`);
  if (!STATUS_ERRORS.has(status['code'])) return undefined;
  return parseText(status['message'] ?? '', `${at}.status.message`) || 'error';
}

/** Converts OTLP's span kind. An unknown kind, which a later OTLP version may add, becomes 'internal'. */
function kindOf(value: unknown, at: string): Span['kind'] {
  if (typeof value === 'string' && KIND_NAME.test(value))
    return KINDS.find((kind) => kind === value.replace(KIND_NAME, '').toLowerCase()) ?? 'internal';
  return KINDS[smallIntegerOf(value, at)] ?? 'internal';
}

function smallIntegerOf(value: unknown, at: string): number {
  const number = typeof value === 'string' && /^\d{1,10}$/.test(value) ? Number(value) : value;
  if (typeof number !== 'number') throw new OtlpError(`${at} must be a number, not ${shown(value)}`);
  return number;
}

/** Protobuf omits an absent id. Some senders write an empty one or zeros instead. */
function isEmptyId(value: unknown): boolean {
  if (Buffer.isBuffer(value)) return value.every((byte) => byte === 0);
  return value === undefined || value === null || (typeof value === 'string' && /^0*$/.test(value));
}

function idOf(value: unknown, bytes: 8 | 16, at: string): string {
  const id = Buffer.isBuffer(value) ? value.toString('hex') : value;
  // Ids in JSON may be in upper case.
  if (typeof id === 'string' && id.length === bytes * 2 && /^[0-9a-f]+$/i.test(id) && !/^0+$/.test(id)) return id.toLowerCase();
  throw new OtlpError(`${at} must be ${bytes} bytes (${bytes * 2} hexadecimal digits) and not all zero, not ${shown(id)}`);
}

/**
 * Converts nanoseconds since the epoch to milliseconds. A JSON number is off by at most 128 ns,
 * which is also the precision of the result.
 */
function timeOf(value: unknown, at: string): number {
  const number = typeof value === 'string' && /^\d+(\.\d+)?e\+?\d+$/i.test(value) ? Number(value) : value;
  const text = typeof number === 'number' && Number.isInteger(number) ? BigInt(number).toString() : number;
  if (typeof text !== 'string' || !/^\d{1,20}$/.test(text))
    throw new OtlpError(`${at} must be nanoseconds since 1970 as digits, not ${shown(value)}`);
  return Number(text.slice(0, -6)) + Number(text.slice(-6)) / 1e6;
}

function parseText(value: unknown, at: string): string {
  if (typeof value !== 'string') throw new OtlpError(`${at} must be text, not ${shown(value)}`);
  return cut(value);
}

function attributesOf(fields: Fields, at: string): Record<string, AttributeValue> {
  const entries = itemsOf(fields, 'attributes', `${at}.`, MAX_ITEMS).map(([attribute, place]): [string, AttributeValue] => [
    parseText(attribute['key'] ?? '', `${place}.key`),
    valueOf(attribute['key'], objectOf(attribute['value'] ?? {}, `${place}.value`), `${place}.value`),
  ]);
  const cuts = ['attributes', 'events', 'links'].filter((name) => Array.isArray(fields[name]) && fields[name].length > MAX_ITEMS);
  // The note about the truncation replaces the last allowed attribute. As an extra attribute, it would itself be dropped when the
  // stored span is read again.
  if (cuts.length > 0) entries.splice(MAX_ITEMS - 1, 1, [CUT, `more than ${MAX_ITEMS} ${cuts.join(', ')}`]);
  return Object.fromEntries(entries);
}

function valueOf(key: unknown, any: Fields, at: string): AttributeValue {
  const text = any['stringValue'];
  if (LONG_TEXTS.has(key) && typeof text === 'string')
    return key === 'exception.stacktrace' ? withoutMiddle(text) : cut(text, MAX_OF_LONG_TEXT);
  const plain = plainOf(any, at, MAX_DEPTH);
  return typeof plain === 'object' ? cut(JSON.stringify(plain)) : plain;
}

/** Converts an OTLP AnyValue to a plain value, including lists and maps. The caller shows those as JSON. */
function plainOf(any: Fields, at: string, depth: number): AttributeValue | object {
  const { stringValue, boolValue, intValue, doubleValue, arrayValue, kvlistValue, bytesValue } = any;
  if (isGiven(stringValue)) return parseText(stringValue, `${at}.stringValue`);
  if (isGiven(boolValue)) return boolValue === true;
  if (isGiven(intValue)) return integerOf(intValue, `${at}.intValue`);
  if (isGiven(doubleValue)) return numberOf(doubleValue, `${at}.doubleValue`);
  if (isGiven(bytesValue))
    return cut(Buffer.isBuffer(bytesValue) ? bytesValue.toString('base64') : parseText(bytesValue, `${at}.bytesValue`));
  if (depth === 0) return '…';
  if (isGiven(arrayValue))
    return itemsOf(objectOf(arrayValue, `${at}.arrayValue`), 'values', `${at}.`, MAX_CHARACTERS / 2).map(([item, place]) =>
      plainOf(item, place, depth - 1),
    );
  if (!isGiven(kvlistValue)) return '';
  const entries = itemsOf(objectOf(kvlistValue, `${at}.kvlistValue`), 'values', `${at}.`, MAX_CHARACTERS / 2);
  return Object.fromEntries(
    entries.map(([entry, place]) => [
      parseText(entry['key'] ?? '', `${place}.key`),
      plainOf(objectOf(entry['value'] ?? {}, place), place, depth - 1),
    ]),
  );
}

function isGiven(value: unknown): boolean {
  return value !== undefined && value !== null;
}

/** Returns an integer as a number, or as a string of digits if a number would lose precision. */
function integerOf(value: unknown, at: string): AttributeValue {
  const isLarge = typeof value === 'string' && /^-?\d{16,20}$/.test(value) && !Number.isSafeInteger(Number(value));
  return isLarge ? value : numberOf(value, at);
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

/** Returns the first `most` objects of a list, each with its path for error messages. */
function itemsOf(fields: Fields, name: string, before: string, most = Infinity): [Fields, string][] {
  const list = fields[name] ?? [];
  if (!Array.isArray(list)) throw new OtlpError(`${before}${name} must be a list, not ${shown(list)}`);
  return list.slice(0, most).map((item: unknown, at) => [objectOf(item, `${before}${name}[${at}]`), `${before}${name}[${at}]`]);
}

function withoutMiddle(text: string): string {
  const half = MAX_OF_LONG_TEXT / 2;
  return text.length <= MAX_OF_LONG_TEXT ? text : Buffer.from(`${cut(text, half)}${text.slice(-half)}`).toString();
}

function cut(text: string, most = MAX_CHARACTERS): string {
  // Copy the text, because a slice would keep the whole original in memory.
  return text.length <= most ? text : Buffer.from(`${text.slice(0, most - 1)}…`).toString();
}

function shown(value: unknown): string {
  if (value === undefined) return 'absent';
  const text = JSON.stringify(value);
  return text.length <= 60 ? text : `${text.slice(0, 59)}…`;
}

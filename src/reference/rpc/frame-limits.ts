// Limits the cost of decoding a client's message. A field needs only two bytes but becomes an
// object, so fields are counted before decoding, without copying.

/** Limit on the fields of a message, which take about 50 ms to decode. Each of MAX_PARAMS parameters has one or two fields. */
export const MAX_FIELDS = 100_000;

/** The message has more fields than Windtunnel's clients ever send. */
export class FrameLimitError extends Error {
  override readonly name = 'FrameLimitError';
}

/** Nested fields in query.proto: RequestFrame.requests, SessionRequest.request. */
const FRAME = [1, 2];
/** Field number of QueryRequest.traceparent. */
const TRACEPARENT = 8;

/** @throws FrameLimitError for a RequestFrame with more than MAX_FIELDS fields */
export function checkFrame(bytes: Buffer): void {
  check(bytes, FRAME);
}

/** @throws FrameLimitError for a QueryRequest with more than MAX_FIELDS fields */
export function checkRequest(bytes: Buffer): void {
  check(bytes, []);
}

function check(bytes: Buffer, path: readonly number[]): void {
  // Each field takes at least a byte.
  if (bytes.length > MAX_FIELDS && countFields(bytes, 0, bytes.length, path) > MAX_FIELDS)
    throw new FrameLimitError(`a message has more than ${MAX_FIELDS} fields: send fewer requests or parameters in one message`);
}

/**
 * Counts a message's fields. Stops above the limit, and at malformed bytes, which the decoder reports.
 * @param path field numbers of the nested messages to descend into
 */
function countFields(bytes: Buffer, start: number, end: number, path: readonly number[]): number {
  let fields = 0;
  let at = start;
  while (at < end && fields <= MAX_FIELDS) {
    const tag = varintAt(bytes, at);
    at = afterVarint(bytes, at);
    fields++;
    const wireType = tag & 7;
    if (wireType === 0) at = afterVarint(bytes, at);
    else if (wireType === 1) at += 8;
    else if (wireType === 5) at += 4;
    else if (wireType === 2) {
      const from = afterVarint(bytes, at);
      const to = from + varintAt(bytes, at);
      if (to > end) return fields;
      if (tag >> 3 === path[0]) fields += countFields(bytes, from, to, path.slice(1));
      // RequestFrame.cancelled: packed numbers of at least one byte each.
      else if (path === FRAME) fields += to - from;
      // Packed numbers of four bytes each.
      else if (path.length === 0 && tag >> 3 === TRACEPARENT) fields += (to - from) >> 2;
      at = to;
    } else return fields;
  }
  return fields;
}

function afterVarint(bytes: Buffer, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 0x80) at++;
  return at + 1;
}

function varintAt(bytes: Buffer, start: number): number {
  let value = 0;
  for (let at = start, scale = 1; ; at++, scale *= 0x80) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
}

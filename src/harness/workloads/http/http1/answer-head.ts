// Reads the status line and the headers of an HTTP/1.1 response (RFC 9112, sections 4 to 6).

import type { BodyLength } from '../../../../runtime/http1/message-parser.ts';
import { errors } from '../undici-parts.ts';

export interface AnswerHead {
  readonly status: number;
  /** Headers, with names in lower case. Responses with the same head share this object. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly length: BodyLength;
  /** How long the server keeps the connection open after this response. 0 if it closes the connection. */
  readonly keepsMs: number;
}

const STATUS_LINE = /^HTTP\/1\.[01] [1-9]\d\d(?: [^\r\n]*)?$/;
export const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
export const FIELD_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;
/** A line break inside a header's value. A client must read it as a space (RFC 9112, section 5.2). */
const FOLD = /\r\n[\t ]+/g;

export function notHttp(reason: string): Error {
  return new errors.HTTPParserError(`the response is not HTTP/1.1: ${reason}`);
}

interface Field {
  readonly line: string;
  readonly name: string;
  /** The name in lower case. */
  readonly key: string;
  readonly value: string;
}

/** The fields of the previous heads, by position. Where heads differ, such as by a request id, most of their lines are equal. */
const lastFields: Field[] = [];

interface CachedHead {
  readonly text: string;
  readonly head: AnswerHead;
}

let newerHead: CachedHead | undefined;
let olderHead: CachedHead | undefined;

/**
 * Parses a response head. Two heads are cached, because under load most responses repeat the previous one, or alternate as a
 * redirect and its target do.
 * @param text without the empty line at its end
 * @throws HTTPParserError
 */
export function answerHeadOf(text: string): AnswerHead {
  if (text === newerHead?.text) return newerHead.head;
  if (text === olderHead?.text) return olderHead.head;
  // Checking for a fold is faster than replacing none.
  const unfolded = text.search(FOLD) < 0 ? text : text.replace(FOLD, ' ');
  let end = findLineEnd(unfolded, 0);
  if (!STATUS_LINE.test(unfolded.slice(0, end))) throw notHttp('the status line is missing');
  const headers: Record<string, string | string[]> = {};
  let hasRepeats = false;
  for (let at = 0; end < unfolded.length; at++) {
    const start = end + 2;
    end = findLineEnd(unfolded, start);
    const line = unfolded.slice(start, end);
    const last = lastFields[at];
    const { key, value } = last?.line === line ? last : (lastFields[at] = parseField(line, last));
    const earlier = Object.hasOwn(headers, key) ? headers[key] : undefined;
    hasRepeats ||= earlier !== undefined;
    if (typeof earlier === 'object') earlier.push(value);
    else if (key !== '__proto__') headers[key] = earlier === undefined ? value : [earlier, value];
  }
  const status = Number(unfolded.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length));
  const head = { status, headers, length: lengthOf(headers), keepsMs: keepsMsOf(headers, unfolded.startsWith('HTTP/1.1')) };
  // Do not cache a head with repeated headers. Their values are arrays, and a change to such an array would affect all responses
  // that share the head.
  if (hasRepeats) return head;
  olderHead = newerHead;
  newerHead = { text, head };
  return head;
}

function findLineEnd(text: string, start: number): number {
  const end = text.indexOf('\r\n', start);
  return end < 0 ? text.length : end;
}

/** @param last the field in the same place of the previous head, which mostly has the same name */
function parseField(line: string, last: Field | undefined): Field {
  const colon = line.indexOf(':');
  const name = line.slice(0, Math.max(0, colon));
  const isKnown = last?.name === name;
  if (!isKnown && !TOKEN.test(name)) throw notHttp('a header has an invalid name');
  let [start, end] = [colon + 1, line.length];
  while (start < end && isPadding(line[start])) start++;
  while (start < end && isPadding(line[end - 1])) end--;
  const value = line.slice(start, end);
  if (!FIELD_VALUE.test(value)) throw notHttp(`the header ${name} has a control character`);
  return { line, name, key: isKnown ? last.key : name.toLowerCase(), value };
}

function isPadding(character: string | undefined): boolean {
  return character === ' ' || character === '\t';
}

function lengthOf({ 'content-length': length, 'transfer-encoding': coding }: AnswerHead['headers']): AnswerHead['length'] {
  if (coding !== undefined && length !== undefined) throw notHttp('Content-Length and Transfer-Encoding are both set');
  if (coding !== undefined) return /(^|,)[\t ]*chunked$/i.test(String(coding)) ? 'chunked' : 'until closed';
  if (length === undefined) return 'until closed';
  if (typeof length !== 'string') throw notHttp('Content-Length is set more than once');
  if (!/^\d{1,15}$/.test(length)) throw notHttp('Content-Length is not a number');
  return Number(length);
}

function keepsMsOf({ connection = '', 'keep-alive': keepAlive = '' }: AnswerHead['headers'], isPersistent: boolean): number {
  const options = String(connection);
  if (/(^|,)[\t ]*close[\t ]*(,|$)/i.test(options)) return 0;
  if (!isPersistent && !/(^|,)[\t ]*keep-alive[\t ]*(,|$)/i.test(options)) return 0;
  return 1_000 * Number(/\btimeout=(\d+)/i.exec(String(keepAlive))?.[1] ?? Infinity);
}

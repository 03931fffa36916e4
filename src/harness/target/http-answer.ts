// Translates the result of an HTTP request into a Jepsen outcome, for every engine.

import type { Answer } from '../load/operation.ts';
import type { ValidHttp } from '../scenario/valid-scenario.ts';
import { plainMessage } from './tls.ts';

export type JudgedRequest = Pick<ValidHttp, 'method' | 'expectStatus'>;

/** Codes for unanswered requests, besides those of the OS (ECONNREFUSED, ECONNRESET, ...). */
export const DEADLINE_EXCEEDED = 'deadline-exceeded';
export const CANCELLED = 'cancelled';
/** The received bytes are not HTTP. */
export const INVALID_RESPONSE = 'invalid-response';

/**
 * Judges a complete answer. An unexpected one gets a code such as HTTP_503.
 * @param explanation beginning of its body, which becomes the message if it is text
 */
export function answered(request: JudgedRequest, status: number, explanation?: Buffer): Answer {
  const { expectStatus } = request;
  const expected = expectStatus === undefined ? status >= 200 && status <= 299 : expectStatus.includes(status);
  if (expected) return { outcome: 'ok' };
  const message = explanation === undefined ? undefined : readable(explanation);
  return { outcome: outcomeOf(request, saysNothing(status)), code: `HTTP_${status}`, ...(message !== undefined && { message }) };
}

/** In characters. */
const LONGEST_MESSAGE = 200;

/** Beginning of a body on one line. Undefined for HTML and binary data. */
function readable(body: Buffer): string | undefined {
  // A character has at most four bytes, and the last one may be cut.
  const text = body
    .toString('utf8', 0, LONGEST_MESSAGE * 4)
    .replaceAll(/\s+/g, ' ')
    .trim()
    .slice(0, LONGEST_MESSAGE);
  return text === '' || text.startsWith('<') || /[\p{Cc}\uFFFD]/u.test(text) ? undefined : text;
}

/** @param sent whether the server may have seen the request */
export function unanswered(request: JudgedRequest, code: string, sent: boolean, message?: string): Answer {
  return { outcome: outcomeOf(request, sent), code, ...(message !== undefined && { message }) };
}

/** undici's codes for broken connections and for answers that are not HTTP. */
const CODES_OF_UNDICI: Readonly<Record<string, string>> = {
  UND_ERR_SOCKET: 'ECONNRESET',
  UND_ERR_RES_CONTENT_LENGTH_MISMATCH: 'ECONNRESET',
  UND_ERR_HEADERS_OVERFLOW: INVALID_RESPONSE,
};

export function codeOf(error: Error & { readonly code?: unknown }): string {
  const { code, name } = error;
  if (name === 'HTTPParserError') return INVALID_RESPONSE;
  if (typeof code !== 'string') return name;
  return code.startsWith('HPE_') ? INVALID_RESPONSE : (CODES_OF_UNDICI[code] ?? code);
}

/** Explains a missing or incomplete answer. @param status 0 if no answer had begun */
export function messageOf(error: Error, status: number): string {
  return status === 0 ? plainMessage(error) : `${error.message}, after an answer with status ${status} had begun`;
}

/** Whether undici received more or fewer bytes than announced. */
export function isLengthMismatch(error: Error & { readonly code?: unknown }): boolean {
  return error.code === 'UND_ERR_RES_CONTENT_LENGTH_MISMATCH';
}

/** Whether the server switched to another protocol unasked. undici reports it only by message. */
export function isUpgrade({ message }: Error): boolean {
  return message === 'bad upgrade';
}

/** A GET or HEAD changes nothing, whatever its result. */
function outcomeOf({ method }: JudgedRequest, maybeApplied: boolean): 'fail' | 'info' {
  return maybeApplied && method !== 'GET' && method !== 'HEAD' ? 'info' : 'fail';
}

/**
 * Whether a status leaves open if the request was processed. Redirects, 4xx, 501 (not
 * implemented), 503 (unavailable) and 505 (wrong version) mean that it was not. Any other 5xx means
 * that a server failed on the way (RFC 9110, section 15.6).
 */
function saysNothing(status: number): boolean {
  return status >= 500 && status !== 501 && status !== 503 && status !== 505;
}

// Translates the result of an HTTP request into a Jepsen outcome, for our own client and for autocannon.

import { maxHeaderSize } from 'node:http';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { hidePathTokens } from '../../../runtime/path-tokens.ts';
import type { Answer } from '../operation.ts';
import type { ValidHttp } from './options.ts';
import type { HttpAnswer } from './inputs.ts';
import { decompressed, decodeBodyText } from './decoding.ts';
import { REDIRECTS } from './redirect-rules.ts';
import { plainMessage } from '../tls.ts';

export type JudgedRequest = Pick<ValidHttp, 'method' | 'expectStatus'> & {
  /** Secret values of this request, which error messages must not quote. */
  readonly secrets?: readonly string[];
};

/** Codes for requests without a response, besides those of the OS (ECONNREFUSED, ECONNRESET, ...). */
export const DEADLINE_EXCEEDED = 'deadline-exceeded';
export const CANCELLED = 'cancelled';
/** Error code if the received bytes are not valid HTTP. */
export const INVALID_RESPONSE = 'invalid-response';

/**
 * Returns the outcome of a complete response. An unexpected status gets a code such as HTTP_503.
 * @param explanation beginning of the body, which becomes the message if it is text
 */
export function answered(request: JudgedRequest, status: number, explanation?: Buffer, headers?: HttpAnswer['headers']): Answer {
  if (isExpected(request, status)) return { outcome: 'ok' };
  const location = headers && findRedirect(request, status, headers);
  const message =
    location === undefined
      ? explanation && readable(request, explanation, headers ?? {})
      : `redirects to ${shownPlace(request, location) || 'the same path'}`;
  return {
    outcome: outcomeOf(request, mayHaveProcessed(status)),
    code: `HTTP_${status}`,
    ...(message !== undefined && { message }),
  };
}

export function isExpected({ expectStatus }: Pick<JudgedRequest, 'expectStatus'>, status: number): boolean {
  return expectStatus === undefined ? status >= 200 && status <= 299 : expectStatus.includes(status);
}

/** Returns the Location of a redirect whose status the request does not expect. Undefined for other responses. */
export function findRedirect(request: JudgedRequest, status: number, headers: HttpAnswer['headers']): string | undefined {
  return REDIRECTS.has(status) && !isExpected(request, status) ? [headers['location']].flat()[0] : undefined;
}

/** Bytes of an error's body that are kept for the message, before and after decompression. */
export const EXPLANATION_BYTES = 16 * 2 ** 10;
const DECOMPRESSED_EXPLANATION_BYTES = 2 ** 20;

/** Limit in characters for a message or a location that is quoted from a response. */
const LONGEST_MESSAGE = 200;

/**
 * Returns a redirect's location for messages, without the user name, tokens, the query and parameters such as ';jsessionid=', because
 * these parts may be secret.
 */
export function shownPlace({ secrets }: JudgedRequest, location: string): string {
  const place = location
    .replace(/[?#].*/s, '')
    .replace(/^([^/]*\/\/)[^/]*@/, '$1')
    .replace(/;.*/s, '');
  return hidePathTokens(hideSecrets(place, secrets)).slice(0, LONGEST_MESSAGE);
}

/** Returns the beginning of a body on one line. Undefined for HTML and binary data. */
function readable(request: JudgedRequest, beginning: Buffer, headers: HttpAnswer['headers']): string | undefined {
  let body: Buffer;
  try {
    body = decompressed(beginning, headers, DECOMPRESSED_EXPLANATION_BYTES, 'beginning');
  } catch {
    // The body cannot be decompressed, so the failure is reported with its status alone.
    return undefined;
  }
  const text = hideSecretsOf(request, decodeBodyText(body.subarray(0, EXPLANATION_BYTES), headers).slice(0, LONGEST_MESSAGE * 4))
    .replaceAll(/\s{2,}|[^\S ]/g, ' ')
    .trim()
    .slice(0, LONGEST_MESSAGE);
  return text === '' || text.startsWith('<') || /[\p{Cc}\uFFFD]/u.test(text) ? undefined : text;
}

/** Recent messages in which nothing had to be hidden. */
const harmlessMessages = new Set<string>();
const MAX_HARMLESS_MESSAGES = 100;

/**
 * Hides the secrets of a request in the message of its failure. Finding them takes longer than sending the request, and an
 * overloaded server repeats a few messages. A message that an earlier failure has quoted unchanged can reveal nothing new.
 */
function hideSecretsOf(request: JudgedRequest, message: string): string {
  if (harmlessMessages.has(message)) return message;
  const shown = hideSecrets(message, request.secrets);
  if (harmlessMessages.size === MAX_HARMLESS_MESSAGES) harmlessMessages.clear();
  if (shown === message) harmlessMessages.add(message);
  return shown;
}

/** Returns the outcome of a request without a usable response. @param sent whether the server may have seen the request */
export function unanswered(request: JudgedRequest, code: string, sent: boolean, message?: string): Answer {
  return {
    outcome: outcomeOf(request, sent),
    code,
    ...(message !== undefined && { message: hideSecretsOf(request, message) }),
  };
}

/** undici's codes for broken connections and for responses that are not HTTP. */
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

/** Explains a missing or incomplete response. @param status 0 if no response had begun */
export function messageOf(error: Error & { readonly code?: unknown }, status: number): string {
  if (error.code === 'UND_ERR_HEADERS_OVERFLOW')
    return `the headers have more than ${maxHeaderSize} bytes (NODE_OPTIONS=--max-http-header-size=BYTES raises the limit)`;
  if (error.code === 'EMFILE') return 'the load generator has reached its limit on open files (ulimit -n raises the limit)';
  return status === 0 ? plainMessage(error) : `${error.message}, after a response with status ${status} had begun`;
}

/** Returns the outcome of a failed request. A GET or HEAD changes nothing, so it is always a definite failure. */
function outcomeOf({ method }: JudgedRequest, maybeApplied: boolean): 'fail' | 'info' {
  return maybeApplied && method !== 'GET' && method !== 'HEAD' ? 'info' : 'fail';
}

/**
 * Whether the request may have been processed despite this error status. Redirects, 4xx, 501 (not implemented), 503 (unavailable)
 * and 505 (wrong version) mean that the request was not processed. Any other 5xx means that a server failed on the way (RFC 9110,
 * section 15.6).
 */
function mayHaveProcessed(status: number): boolean {
  return status >= 500 && status !== 501 && status !== 503 && status !== 505;
}

// Derives the status of a call from how its HTTP/2 stream ended. The rules are those of grpc-go, on which grpcurl is built.

import { attempt } from '../../../runtime/attempt.ts';
import type { HeaderField } from '../../../runtime/http2/header-table.ts';
import { HTTP2_ERROR } from '../../../runtime/http2/numbers.ts';
import { GRPC_STATUS, GRPC_STATUSES } from './status-names.ts';

export interface Status {
  readonly code: number;
  /** The server's status message, or a description of the problem. May be ''. */
  readonly message: string;
  /**
   * Whether the gRPC server itself sent this status code. False if the client inferred the code, for example from an HTTP status.
   * An inferred code says nothing about what the server did: a proxy may respond with 404 after the server died during the call.
   */
  readonly isStated?: boolean;
}

/** The headers or trailers that a call reads. */
export interface ResponseHeaders {
  httpStatus: number | undefined;
  contentType: string | undefined;
  encoding: string | undefined;
  status: string | undefined;
  message: string | undefined;
}

/** Maximum number of characters that are kept of a server's text. */
const MAX_CHARACTERS = 4_096;

/** gRPC statuses by HTTP status. All others are UNKNOWN. Source: gRPC's "HTTP to gRPC Status Code Mapping". */
const OF_HTTP: ReadonlyMap<number | undefined, number> = new Map([
  [400, GRPC_STATUS.INTERNAL],
  [401, GRPC_STATUS.UNAUTHENTICATED],
  [403, GRPC_STATUS.PERMISSION_DENIED],
  [404, GRPC_STATUS.UNIMPLEMENTED],
  [429, GRPC_STATUS.UNAVAILABLE],
  [502, GRPC_STATUS.UNAVAILABLE],
  [503, GRPC_STATUS.UNAVAILABLE],
  [504, GRPC_STATUS.UNAVAILABLE],
]);

/**
 * gRPC statuses by HTTP/2 reset code. All others are INTERNAL. Source: "gRPC over HTTP2", section Errors, except for flow
 * control.
 */
const OF_RESET: ReadonlyMap<number, number> = new Map([
  [HTTP2_ERROR.flowControl, GRPC_STATUS.RESOURCE_EXHAUSTED],
  [HTTP2_ERROR.refusedStream, GRPC_STATUS.UNAVAILABLE],
  [HTTP2_ERROR.cancel, GRPC_STATUS.CANCELLED],
  [HTTP2_ERROR.enhanceYourCalm, GRPC_STATUS.RESOURCE_EXHAUSTED],
  [HTTP2_ERROR.inadequateSecurity, GRPC_STATUS.PERMISSION_DENIED],
]);

export function readHeaders(fields: readonly HeaderField[]): ResponseHeaders {
  const headers: ResponseHeaders = {
    httpStatus: undefined,
    contentType: undefined,
    encoding: undefined,
    status: undefined,
    message: undefined,
  };
  for (const { name, value } of fields) {
    if (name === ':status') headers.httpStatus = Number(value);
    else if (name === 'content-type') headers.contentType ??= value;
    // Repeated statuses are joined, so that they are no number, and none of them is believed.
    else if (name === 'grpc-status') headers.status = headers.status === undefined ? value : `${headers.status}, ${value}`;
    else if (name === 'grpc-message') headers.message ??= value;
    else if (name === 'grpc-encoding') headers.encoding ??= value;
  }
  return headers;
}

/** Returns the status for a response that is not gRPC, such as a proxy's error page. Undefined for gRPC. */
export function statusOfOtherAnswer(headers: ResponseHeaders): Status | undefined {
  const { httpStatus: status, contentType: type } = headers;
  if (status === 200 && /^application\/grpc($|[+;])/.test(type ?? '')) return undefined;
  // Prefer a grpc-status header, which proxies can be configured to add. The HTTP status is mapped only if that header is
  // missing.
  const { code, message, isStated } = statusOfTrailers(headers);
  if (isStated === true && code !== GRPC_STATUS.OK) return { code, message };
  const content = type === undefined ? 'no content type' : `the content type ${shortened(type)}`;
  return {
    code: OF_HTTP.get(status) ?? GRPC_STATUS.UNKNOWN,
    message: `the server responded with HTTP status ${status} and ${content}`,
  };
}

/**
 * Reads the status from the trailers.
 * @param trailers the headers, in a trailers-only response
 */
export function statusOfTrailers({ status, message: text }: ResponseHeaders): Status {
  if (status === undefined) return { code: GRPC_STATUS.UNKNOWN, message: 'the server ended the call without a status' };
  if (!/^\d{1,9}$/.test(status))
    return { code: GRPC_STATUS.INTERNAL, message: `the server's status is not a number: '${shortened(status)}'` };
  const code = Number(status);
  return {
    code: code < GRPC_STATUSES.length ? code : GRPC_STATUS.UNKNOWN,
    message: text === undefined || text === '' ? '' : shortened(decoded(text)),
    isStated: true,
  };
}

/**
 * Returns the status of a stream that closed without trailers.
 * @param code HTTP/2's error code, which is 0 for a stream that just ended
 */
export function statusOfReset(code: number): Status {
  if (code === HTTP2_ERROR.cancel) return { code: GRPC_STATUS.CANCELLED, message: 'the server cancelled the call' };
  const how = code === HTTP2_ERROR.none ? 'without trailers' : `with the HTTP/2 error ${code} and no status`;
  const other = code > HTTP2_ERROR.http11Required ? GRPC_STATUS.UNKNOWN : GRPC_STATUS.INTERNAL;
  return { code: OF_RESET.get(code) ?? other, message: `the server ended the call ${how}` };
}

/**
 * Returns the status of a call whose connection broke.
 * @param problem the cause, if the protocol shows one
 */
export function statusOfBreak(problem: string | undefined): Status {
  return {
    code: GRPC_STATUS.UNAVAILABLE,
    message: `the connection broke during the call${problem === undefined ? '' : `: ${problem}`}`,
  };
}

/** Decodes the header grpc-message, which is percent-encoded. */
function decoded(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}

function shortened(text: string): string {
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS)}… (cut)`;
}

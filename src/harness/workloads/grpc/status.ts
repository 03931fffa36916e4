// Derives the status of a call from how its HTTP/2 stream ended. The rules are those of grpc-go, on which grpcurl is built.

import { constants, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from 'node:http2';
import { status as grpcStatus } from '@grpc/grpc-js';
import { attempt } from '../../../runtime/attempt.ts';

export interface Status {
  readonly code: grpcStatus;
  /** The server's status message, or a description of the problem. May be ''. */
  readonly message: string;
  /**
   * Whether the gRPC server itself sent this status code. False if the client inferred the code, for example from an HTTP status.
   * An inferred code says nothing about what the server did: a proxy may respond with 404 after the server died during the call.
   */
  readonly isStated?: boolean;
}

export type ResponseHeaders = IncomingHttpHeaders & IncomingHttpStatusHeader;

/** Maximum number of characters that are kept of a server's text. */
const MAX_CHARACTERS = 4_096;

/** gRPC statuses by HTTP status. All others are UNKNOWN. Source: gRPC's "HTTP to gRPC Status Code Mapping". */
const OF_HTTP: ReadonlyMap<number | undefined, grpcStatus> = new Map([
  [400, grpcStatus.INTERNAL],
  [401, grpcStatus.UNAUTHENTICATED],
  [403, grpcStatus.PERMISSION_DENIED],
  [404, grpcStatus.UNIMPLEMENTED],
  [429, grpcStatus.UNAVAILABLE],
  [502, grpcStatus.UNAVAILABLE],
  [503, grpcStatus.UNAVAILABLE],
  [504, grpcStatus.UNAVAILABLE],
]);

/**
 * gRPC statuses by HTTP/2 reset code. All others are INTERNAL. Source: "gRPC over HTTP2", section Errors, except for flow
 * control.
 */
const OF_RESET: ReadonlyMap<number, grpcStatus> = new Map([
  [constants.NGHTTP2_FLOW_CONTROL_ERROR, grpcStatus.RESOURCE_EXHAUSTED],
  [constants.NGHTTP2_REFUSED_STREAM, grpcStatus.UNAVAILABLE],
  [constants.NGHTTP2_CANCEL, grpcStatus.CANCELLED],
  [constants.NGHTTP2_ENHANCE_YOUR_CALM, grpcStatus.RESOURCE_EXHAUSTED],
  [constants.NGHTTP2_INADEQUATE_SECURITY, grpcStatus.PERMISSION_DENIED],
]);

/** Returns the status for a response that is not gRPC, such as a proxy's error page. Undefined for gRPC. */
export function statusOfOtherAnswer(headers: ResponseHeaders): Status | undefined {
  const { ':status': status, 'content-type': type } = headers;
  if (status === 200 && /^application\/grpc($|[+;])/.test(type ?? '')) return undefined;
  // Prefer a grpc-status header, which proxies can be configured to add. The HTTP status is mapped only if that header is
  // missing.
  const { code, message, isStated } = statusOfTrailers(headers);
  if (isStated === true && code !== grpcStatus.OK) return { code, message };
  const content = type === undefined ? 'no content type' : `the content type ${shortened(type)}`;
  return {
    code: OF_HTTP.get(status) ?? grpcStatus.UNKNOWN,
    message: `the server responded with HTTP status ${status} and ${content}`,
  };
}

/**
 * Reads the status from the trailers.
 * @param trailers the headers, in a trailers-only response
 */
export function statusOfTrailers({ 'grpc-status': status, 'grpc-message': text }: IncomingHttpHeaders): Status {
  if (status === undefined) return { code: grpcStatus.UNKNOWN, message: 'the server ended the call without a status' };
  if (!/^\d{1,9}$/.test(status.toString()))
    return { code: grpcStatus.INTERNAL, message: `the server's status is not a number: '${shortened(status.toString())}'` };
  const code = Number(status);
  return {
    code: code in grpcStatus ? code : grpcStatus.UNKNOWN,
    message: shortened(decoded(text?.toString() ?? '')),
    isStated: true,
  };
}

/**
 * Returns the status of a stream that closed without trailers.
 * @param code HTTP/2's error code, which is 0 for a stream that just ended
 */
export function statusOfReset(code: number): Status {
  if (code === constants.NGHTTP2_CANCEL) return { code: grpcStatus.CANCELLED, message: 'the server cancelled the call' };
  const how = code === constants.NGHTTP2_NO_ERROR ? 'without trailers' : `with the HTTP/2 error ${code} and no status`;
  const other = code > constants.NGHTTP2_HTTP_1_1_REQUIRED ? grpcStatus.UNKNOWN : grpcStatus.INTERNAL;
  return { code: OF_RESET.get(code) ?? other, message: `the server ended the call ${how}` };
}

/**
 * Returns the status of a call whose connection broke.
 * @param errorCode Node's code of the stream's error, if it had one
 */
export function statusOfBreak(errorCode: string | undefined): Status {
  // Node's HTTP/2 ends the whole connection for a header of more than 64 KiB, and does not say why.
  const why =
    errorCode === 'ERR_HTTP2_ERROR' ? ': the server sent invalid HTTP/2, or a header or status message of more than 64 KiB' : '';
  return { code: grpcStatus.UNAVAILABLE, message: `the connection broke during the call${why}` };
}

/** Decodes the header grpc-message, which is percent-encoded. */
function decoded(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}

function shortened(text: string): string {
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS)}… (cut)`;
}

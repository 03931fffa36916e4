// The clients that flows, `setup`, `teardown` and checked workloads get.

import type { Duration } from '../../../runtime/duration.ts';
import type { GrpcMessage } from '../grpc/inputs.ts';
import type { GrpcTransportOptions } from '../grpc/transport-options.ts';
import type { HttpTransportOptions } from '../http/transport-options.ts';
import type { Tags } from '../tags.ts';

type Status = number | '2xx' | '3xx' | '4xx' | '5xx';
type Field = string | number | boolean;

export interface RequestOptions {
  /**
   * Name of the request in statistics, thresholds and traces, such as 'login'. Default in a flow: its route, such as 'GET
   * /items/:id'. See docs/reference/routes.md.
   */
  readonly name?: string;
  /**
   * Tags that thresholds can select, such as `{ type: 'api' }`.
   * @remarks The tag `name` is another way to give the request's name.
   */
  readonly tags?: Tags;
  /** Parameters to add to the URL. A list of values adds the parameter once for each value. */
  readonly query?: Readonly<Record<string, Field | readonly Field[]>>;
  /** Body to send as JSON. A bigint is written as an integer. */
  readonly json?: unknown;
  /** Fields to send as a form. With a File or Blob among them, the form is sent as multipart/form-data. */
  readonly form?: Readonly<Record<string, unknown>>;
  /** Request body: text, bytes, a Blob, a stream, URLSearchParams or FormData. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Statuses that count as success. Others reject, with codes such as HTTP_503. Default: 200 to 299. */
  readonly expect?: Status | readonly Status[];
  /**
   * Maximum number of redirects to follow. A status in `expect` is never followed. Default 20, but 0 for the client of a checked
   * workload.
   */
  readonly redirects?: number;
  /**
   * Where the redirects must end: a path with its query, such as '/orders/*?tab=*', a whole URL, or true for anywhere. Otherwise
   * the request fails with UNEXPECTED_REDIRECT.
   * @remarks `*` stands for any text within one segment or parameter.
   */
  readonly expectRedirect?: string | true;
  /** Media types that a response body may have, such as 'image/*'. Others fail with UNEXPECTED_MEDIA_TYPE. */
  readonly expectType?: string | readonly string[];
  /**
   * True fails every response that has `errors` with GRAPHQL_ERROR, and false none. Default: a response to a GraphQL request
   * fails if it has errors and no data.
   */
  readonly graphql?: boolean;
  /**
   * Accepts GraphQL, JSON-RPC and stream errors in a response with the status 200. Default false.
   * @remarks Otherwise a response fails if it has GraphQL errors and no data, has a JSON-RPC error, or is a stream that ends with
   * an error.
   */
  readonly allowErrors?: boolean;
  /**
   * Time limit of the request. Default: that of `clients.http`.
   * @remarks It restarts with each redirect.
   */
  readonly timeout?: Duration;
  /**
   * Service that a path is sent to, such as 'api'. Default: the last service.
   * @remarks Its members take turns.
   */
  readonly service?: string;
  /** Limit in bytes for the response body, before and after decompression. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
}

/** The parts of a request's time in milliseconds, with the names of k6. After redirects, they are those of the last request. */
export interface Timings {
  /** Waiting in the client for a free connection, or for a free stream of HTTP/2. */
  readonly blocked: number;
  /**
   * Opening the TCP connection, with the DNS lookup.
   * @remarks 0 on a connection that was open already.
   */
  readonly connecting: number;
  /**
   * The TLS handshake.
   * @remarks 0 without TLS, and on a connection that was open already.
   */
  readonly tls_handshaking: number;
  /**
   * Writing a large or streamed body.
   * @remarks A request that the client hands over in one piece takes about 0.
   */
  readonly sending: number;
  /** From the end of `sending` to the first byte of the response. */
  readonly waiting: number;
  /** From the first to the last byte of the response. */
  readonly receiving: number;
  /** `sending + waiting + receiving`: the time of the request without that of getting a connection. */
  readonly duration: number;
}

export interface FlowReply {
  readonly status: number;
  /** Response headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The final URL, after all redirects. */
  readonly url: string;
  /** How long each part of the request took. */
  readonly timings: Timings;
  /** The response body, decompressed if it has a Content-Encoding. */
  readonly body: Uint8Array;
  /** Returns the body as text, in the charset that the response names. */
  readonly text: () => string;
  /**
   * Returns the body parsed as JSON, or undefined if it is empty. Throws if it is not JSON. With `bigint: true`, an integer that is
   * too large for a number becomes a bigint, and keeps its digits.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the server knows what it is.
  readonly json: (options?: { readonly bigint?: boolean }) => any;
}

type FormContent = Field | bigint | object | null;

/**
 * A value for `submitForm`: text, a number, a File, a list of these, or null to leave the field out. A function gets the value
 * that the page has, and a description of the field for messages.
 */
export type FormValue = FormContent | ((present: string, description: string) => FormContent);

/** Options of `submitForm`. */
export interface SubmitOptions extends Pick<
  RequestOptions,
  'name' | 'tags' | 'headers' | 'expect' | 'redirects' | 'expectRedirect' | 'timeout' | 'maxAnswerBytes'
> {
  /** The form's id or name, or its position from 0. Default: the first form that has the given fields and the button. */
  readonly form?: string | number;
  /** Name, id, value or text of the button to click, or false for none. Default: the form's first submit button. */
  readonly button?: string | false;
  /** Fields that the form does not have, such as those that a script adds. */
  readonly add?: Readonly<Record<string, unknown>>;
  /** Fails with FORM_REFUSED if the response shows the form again, as after a wrong password. Default false. */
  readonly expectFormGone?: boolean;
}

/** One part of a streamed response. */
export interface StreamEvent {
  /** The data of a server-sent event, a line, or a piece as it arrived. */
  readonly data: string;
  /** Type of a server-sent event. Default 'message'. */
  readonly event: string;
  readonly id: string | undefined;
  /** Milliseconds since the request began. */
  readonly atMs: number;
}

export interface StreamOptions extends RequestOptions {
  /** Method of the request. Default 'GET', or 'POST' with a body. */
  readonly method?: string;
  /**
   * Unit of one event: a server-sent event, a line that is not blank, or a piece as it arrives. Default: by the Content-Type.
   * @remarks The default is 'sse' for text/event-stream, 'lines' for types of JSON, and otherwise 'pieces'.
   */
  readonly format?: 'sse' | 'lines' | 'pieces';
  /**
   * Selects the events to measure, such as those with text. Default: all events, except errors at the start of the
   * stream.
   * @remarks Other events are still delivered, but are not timed, and the options `events` and `allowEmpty` ignore
   * them. Error events are neither passed to this function nor measured.
   */
  readonly counts?: (event: StreamEvent) => unknown;
  /**
   * Number of events after which the stream is closed and counts as ok.
   * @remarks With fewer, it fails with TRUNCATED_STREAM. Use it for endless streams.
   */
  readonly events?: number;
  /**
   * Lets a stream succeed even if none of its events was measured. Default false.
   * @remarks Otherwise it fails with EMPTY_STREAM or STREAM_ERROR.
   */
  readonly allowEmpty?: boolean;
  /** Receives each event, which is then not kept. Returning true closes the stream as ok. */
  readonly onEvent?: (event: StreamEvent) => unknown;
  /** Time limit of the whole stream. Default '2m'. */
  readonly timeout?: Duration;
}

export interface StreamReply extends Pick<FlowReply, 'status' | 'headers' | 'url' | 'timings'> {
  /** The events of the stream. Empty if `onEvent` has received them. */
  readonly events: readonly StreamEvent[];
}

/** The cookie jar of one virtual user. In its methods, `url` is a path or a full URL, and defaults to '/'. */
export interface Cookies {
  /** The value that a request to `url` would send. */
  get(name: string, url?: string): string | undefined;
  /** Adds a cookie that is sent to the server that `url` names, for every path. */
  set(name: string, value: string, url?: string): void;
  /** Forgets all cookies, as for a new visitor. */
  clear(): void;
}

/**
 * The `http` client that your flow function receives. A failed request throws an error with a `code`, the HTTP `status` if there
 * was one, and `maybeApplied`, which says whether the server may have processed the request.
 * @remarks It reuses connections, and sends the current virtual user's cookies. Requests for a path such as '/kv/1' go
 * round-robin to the system's HTTP servers.
 */
export interface FlowHttp {
  readonly get: (url: string, options?: RequestOptions) => Promise<FlowReply>;
  readonly put: (url: string, options?: RequestOptions) => Promise<FlowReply>;
  readonly post: (url: string, options?: RequestOptions) => Promise<FlowReply>;
  readonly patch: (url: string, options?: RequestOptions) => Promise<FlowReply>;
  readonly delete: (url: string, options?: RequestOptions) => Promise<FlowReply>;
  /** Sends a request with any method, such as 'HEAD' or 'OPTIONS'. */
  readonly request: (method: string, url: string, options?: RequestOptions) => Promise<FlowReply>;
  /** Reads a streamed response to its end, and measures when its events arrive. */
  readonly stream: (url: string, options?: StreamOptions) => Promise<StreamReply>;
  /** Headers of all later requests of this user: `http.headers.authorization = ...`. */
  readonly headers: Record<string, string | undefined>;
  readonly cookies: Cookies;
}

/** The HTTP client of a checked workload, such as `registers`. It is the same as that of a flow. */
export type HttpClient = FlowHttp;
/** The response that `HttpClient` returns. */
export type HttpReply = FlowReply;

export interface CallOptions {
  /** Name of the call in statistics, thresholds and traces. Default: its method. */
  readonly name?: string;
  /** Tags that thresholds can select, as for an HTTP request. */
  readonly tags?: Tags;
  /**
   * Metadata of the call.
   * @remarks Keys are in lower case. If a key ends in '-bin', its value is bytes in base64.
   */
  readonly metadata?: Readonly<Record<string, string>>;
  /**
   * Service to call, such as 'api'. Default: the last service.
   * @remarks Its members take turns.
   */
  readonly service?: string;
  /**
   * Number of replies after which the call is cancelled and counts as ok.
   * @remarks A stream that ends sooner fails with TRUNCATED_STREAM.
   */
  readonly replies?: number;
  /** Says which replies of a stream are timed as events, such as those with text. Default: all. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the .proto file knows what it is.
  readonly counts?: (reply: any) => unknown;
  /** Limit in bytes for one reply, before and after decompression. Default 4 MiB. */
  readonly maxAnswerBytes?: number;
  /** Time limit of the call. Default: that of `clients.grpc`. */
  readonly timeout?: Duration;
}

/**
 * The `grpc` client that your flow function receives. It calls the system's gRPC servers round-robin.
 * @remarks Messages are plain objects in protobuf's JSON mapping, as in the `grpc` workload.
 */
export interface GrpcClient {
  /**
   * Calls 'package.Service/Method', and resolves with the reply, or with the list of a stream's replies. Rejects for any status
   * but OK, with the status's name as the error's `code`.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the .proto file knows what it is.
  readonly call: (method: string, request?: GrpcMessage | readonly GrpcMessage[], options?: CallOptions) => Promise<any>;
}

export interface HttpClientOptions extends HttpTransportOptions {
  /** Prefix of every request path, such as 'https://shop.example/api'. Default: the system's servers. */
  readonly baseUrl?: string;
  /** Headers of every request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Time limit of a request. Default: operationTimeout, or setupTimeout in `setup` and `teardown`. */
  readonly timeout?: Duration;
  /** Keeps the cookies that responses set, and sends them again. Default true, but false for the client of a checked workload. */
  readonly cookies?: boolean;
  /**
   * Who owns the connections of flows. Each 'user' keeps its own, each 'iteration' opens new ones, or the users of a 'generator'
   * share a pool. Default 'user', or 'generator' if `connections` is given.
   * @remarks `connections` is the limit for one owner.
   */
  readonly connectionsPer?: 'user' | 'iteration' | 'generator';
}

export interface GrpcClientOptions extends GrpcTransportOptions {
  /** Metadata of every call. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Time limit of a call. Default: as for `clients.http`. */
  readonly timeout?: Duration;
}

/** Options of the clients in flows, `setup`, `teardown` and checked workloads. */
export interface ClientsOptions {
  /** Options of `http`. */
  readonly http?: HttpClientOptions;
  /** Options of `grpc`. */
  readonly grpc?: GrpcClientOptions;
}

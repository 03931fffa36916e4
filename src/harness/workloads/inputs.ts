import type { Duration } from '../../runtime/duration.ts';
import type { SqlParameter } from './valid-requests.ts';
import type { CheckedInput, OwnKind } from './registry.ts';

export interface SqlStatement {
  /** Name in statistics and thresholds. Default 'sql' and the position: 'sql1'. */
  readonly name?: string;
  readonly sql: string;
  readonly params?: readonly SqlParameter[];
  /** Relative weight, > 0. Default 1. */
  readonly weight?: number;
}

/** SQL statements of your own. Their speed is measured. Their answers are not checked. */
export interface SqlWorkload {
  readonly kind: 'sql';
  /** Statements to run once, in order, before the load. */
  readonly setup?: readonly string[];
  /** One or more. Each operation is one of them. */
  readonly statements: readonly SqlStatement[];
}

export interface RequestContext {
  /** Number of the operation in this load, from 0. */
  readonly iteration: number;
  /** The virtual user that sends the request, from 0. */
  readonly user: number;
  /** Seeded, so that a run can be repeated. */
  readonly random: { float(): number; integer(low: number, high: number): number };
}

/** Paths of PEM files, relative to the working directory. */
export interface TlsOptions {
  /** Certificates of trusted authorities, instead of the usual ones. */
  readonly ca?: string;
  /** The client's certificate and private key. */
  readonly cert?: string;
  readonly key?: string;
  /** Accepts any certificate. Default false. */
  readonly insecure?: boolean;
  /** Name in the server's certificate. Default: that of the URL or endpoint. */
  readonly serverName?: string;
}

/** One request. Omitted fields come from the workload. Headers are added to the workload's. */
export interface HttpRequest {
  /** With the query, such as '/items?page=2'. Spaces and the like are encoded; %20 stays. */
  readonly path?: string;
  readonly method?: HttpWorkload['method'];
  readonly headers?: Readonly<Record<string, string>>;
  /** Like `body` of the workload, but streams, files and forms with files are also allowed. */
  readonly body?: unknown;
}

/** An answer, for `check`. */
export interface HttpAnswer {
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** Decompressed, if the answer has a Content-Encoding. */
  readonly body: Uint8Array;
  /** The body as JSON. Throws if it is not JSON. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the server knows what it is.
  readonly json: () => any;
}

/**
 * HTTP requests to the system's endpoints in turn, or to a URL. Connections are reused.
 * Redirects are not followed.
 *
 * An unexpected status is an error with a code such as HTTP_503. It is a definite failure, except
 * for 500, 502, 504 and the like, after which the request may have been carried out. The same is
 * true of timeouts and broken connections, but not if there was no connection. A failed GET or HEAD
 * is always a definite failure.
 *
 * Requests are sent once. Only a GET or HEAD is repeated, once, if the server closed an idle
 * connection before the request arrived.
 */
export interface HttpWorkload {
  readonly kind: 'http';
  /** A path on the system's HTTP servers ('/query'), or a whole URL. */
  readonly url: string;
  /** Service for a path, such as 'api'. Its members take turns. Default: the last service. */
  readonly service?: string;
  /** Default 'GET', or 'POST' with a body. */
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Content-Length follows from the body. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Text and bytes are sent unchanged, URLSearchParams and FormData as forms, and anything else as
   * JSON. Forms and JSON get their content type unless `headers` has one.
   */
  readonly body?: unknown;
  /** Makes each request. Results list it under its own method. */
  readonly request?: (context: RequestContext) => HttpRequest;
  /** Statuses that count as ok. Default: 200 to 299. */
  readonly expectStatus?: readonly number[];
  /**
   * Judges an answer with an expected status. If it throws, or returns false, null, 0, NaN or a text
   * that says what is wrong, the operation is an error with the code CHECK_FAILED. Returning nothing
   * passes, for checks that only assert.
   */
  readonly check?: (answer: HttpAnswer) => unknown;
  /** Limit in bytes for the body that `check` receives, also decompressed. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
  /** Time limit of a request. Default: the scenario's operationTimeout. */
  readonly timeout?: Duration;
  /**
   * Maximum connections from each generator to each endpoint. Requests wait for one. Default: one
   * for each running request, or for every 100 with HTTP/2.
   */
  readonly connections?: number;
  /** Uses HTTP/2, with or without TLS. Default false, for HTTP/1.1. */
  readonly http2?: boolean;
  readonly tls?: TlsOptions;
  /** Path of a unix socket to connect to. The URL is then only for the request. */
  readonly socketPath?: string;
}

/** A message as protobuf's JSON. */
export type GrpcMessage = Readonly<Record<string, unknown>>;

/**
 * Calls of any gRPC service, on the system's endpoints in turn. A call is made once, and only
 * repeated if the server says that it did not process it.
 *
 * An operation is a whole call with all its messages, until the server's status. The time to the
 * first reply is reported separately. Waiting for a connection, or for a free stream on one, is
 * part of the response time but not of the service time.
 *
 * The code of an error is the name of its status. It is a definite failure if the call was not
 * sent, or if the status means that the server refused it: INVALID_ARGUMENT, NOT_FOUND,
 * ALREADY_EXISTS, PERMISSION_DENIED, FAILED_PRECONDITION, OUT_OF_RANGE, UNIMPLEMENTED,
 * UNAUTHENTICATED. After any other status the call may have been carried out: UNAVAILABLE on a
 * broken connection, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, RESOURCE_EXHAUSTED,
 * DATA_LOSS.
 */
export interface GrpcWorkload {
  readonly kind: 'grpc';
  /** Path of the .proto file, relative to the working directory. Default: server reflection. */
  readonly proto?: string;
  /** Folders for imported .proto files, before the file's own and the working directory. */
  readonly importPaths?: readonly string[];
  /** 'package.Service/Method', unary or streaming. */
  readonly method: string;
  /** Service to call, such as 'api'. Its members take turns. Default: the last service. */
  readonly service?: string;
  /**
   * The request as protobuf's JSON: fields by their names in the .proto file or in camel case,
   * enumerations by name or number, bytes in base64, 64-bit numbers beyond 2^53 as text or bigint.
   * For a stream, a list of messages. A function that returns either is called for each operation.
   * Default {}.
   */
  readonly request?: GrpcMessage | readonly GrpcMessage[] | ((context: RequestContext) => GrpcMessage | readonly GrpcMessage[]);
  /** Keys are in lower case. If a key ends in '-bin', its value is bytes in base64. */
  readonly metadata?: Readonly<Record<string, string>>;
  /**
   * Judges the reply of a successful call, or the list of replies of a stream. If it throws, or
   * returns false, null, 0, NaN or a text that says what is wrong, the call is an error with the code
   * CHECK_FAILED. Returning nothing passes, for checks that only assert. Replies are protobuf's JSON:
   * fields in camel case, enumerations by name, bytes in base64, 64-bit numbers as text.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the .proto file knows what it is.
  readonly check?: (reply: any) => unknown;
  /** Number of replies after which the call is cancelled and counts as ok, for endless streams. */
  readonly replies?: number;
  /** Time limit of a call. Default: the scenario's operationTimeout. */
  readonly timeout?: Duration;
  /** Connections from each generator to each endpoint. Default: one, or as many as calls need. */
  readonly connections?: number;
  /** Enables TLS. `true` trusts the default certificate authorities. Default false. */
  readonly tls?: boolean | TlsOptions;
}

/** An AbortSignal. That name needs the types of Node or of browsers, which some projects lack. */
type Signal = typeof globalThis extends { readonly AbortSignal: { readonly prototype: infer Known } }
  ? Known
  : { readonly aborted: boolean; throwIfAborted(): void };

export interface FunctionContext {
  /** Seeded, so that a run can be repeated. */
  readonly random: { float(): number; integer(low: number, high: number): number };
  /** Number of the operation in this load, from 0. */
  readonly iteration: number;
  /** host:port of a service's members in turn. Default: the last service, as for paths. */
  readonly address: (service?: string) => string;
  /** host:port of the target's gRPC servers. */
  readonly endpoints: readonly string[];
  /** host:port of the target's HTTP servers. */
  readonly httpEndpoints: readonly string[];
  /** Runs a statement through Windtunnel's client, on targets with its SQL interface. */
  execute(sql: string, params?: readonly (number | string | null)[]): Promise<{ readonly rows: readonly (readonly unknown[])[] }>;
  /** Aborted when the operation is abandoned. */
  readonly signal: Signal;
  /**
   * Runs a named part of the operation, such as 'login', and returns its result. Each step has a
   * row in the statistics, a span, and thresholds: 'response_time{operation:login}'. At most 100
   * names are allowed. Await every step, because an operation that ends before one of its steps has
   * failed. If its result is a Response of `fetch`, the step ends with the body, which can still be
   * read, and rejects for a status other than 200 to 299.
   */
  readonly step: <T>(name: string, carryOut: () => T | Promise<T>) => Promise<T>;
  /**
   * Waits for the user's think time, which counts neither for the operation nor for its steps. The
   * virtual user stays busy. Await it alone, because concurrent work is not counted either.
   */
  readonly pause: (duration: Duration) => Promise<void>;
}

/**
 * An operation of your own. It succeeds if the promise resolves, except with a Response of `fetch`
 * with a status other than 200 to 299. If it rejects, the operation may have been applied, unless
 * the error has `maybeApplied: false`. The report groups errors by their `code`, with the message
 * and one stack trace. The function runs in a worker thread, which loads the scenario's module
 * again, so it does not share variables with the run.
 */
export interface FunctionWorkload {
  readonly kind: 'function';
  readonly run: (context: FunctionContext) => Promise<unknown>;
  /** Limit in bytes for the body of a Response that a step returns. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
}

/** A workload whose descriptor the scenario's module exports. See defineWorkload. */
export interface OwnWorkload {
  readonly kind: OwnKind;
  readonly [option: string]: unknown;
}

export type Workload = CheckedInput | OwnWorkload | SqlWorkload | HttpWorkload | GrpcWorkload | FunctionWorkload;

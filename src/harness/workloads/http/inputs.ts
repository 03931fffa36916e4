import type { Duration } from '../../../runtime/duration.ts';
import type { IterationContext } from '../inputs.ts';
import type { HttpTransportOptions } from './transport-options.ts';

/**
 * The object that an `http` workload's `request` function returns. A field that you omit takes its value from the workload's
 * options.
 * @remarks Any `headers` are sent in addition to the workload's headers.
 */
export interface HttpRequest {
  /**
   * Path and query, such as '/items?page=2'.
   * @remarks Spaces and other unsafe characters are encoded; %20 stays as it is.
   */
  readonly path?: string;
  readonly method?: HttpWorkload['method'];
  readonly headers?: Readonly<Record<string, string>>;
  /** Like `body` of the workload, but streams, files and forms with files are also allowed. */
  readonly body?: unknown;
}

/** The HTTP response that an `http` workload passes to your `check` function. */
export interface HttpAnswer {
  readonly status: number;
  /** Response headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The response body, decompressed if it has a Content-Encoding. */
  readonly body: Uint8Array;
  /** The body as JSON. Throws if it is not JSON. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the server knows what it is.
  readonly json: () => any;
}

/**
 * Sends HTTP requests to a full URL, or round-robin to the instances of a service. Connections are reused.
 *
 * A failed request is not retried, except after the server has closed an idle connection or refused an HTTP/2 stream: see
 * docs/reference/requests.md.
 * @remarks A response with an unexpected status fails the request, with an error code such as HTTP_503. Windtunnel also records
 * whether a failed request may have changed data on the server. It assumes that this is possible after a timeout, a broken
 * connection, or a 5xx status other than 501, 503 and 505. It assumes that nothing changed after any other status, if no
 * connection was made, or if the request was a GET or HEAD.
 */
export interface HttpWorkload extends HttpTransportOptions {
  readonly kind: 'http';
  /** A path on the system's HTTP servers ('/query'), or a whole URL. */
  readonly url: string;
  /**
   * Service that a path is sent to, such as 'api'. Default: the last service.
   * @remarks Its members take turns.
   */
  readonly service?: string;
  /** Any method but CONNECT, in capitals. Default 'GET', or 'POST' with a body. */
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'OPTIONS' | (string & {});
  /**
   * Headers of every request.
   * @remarks Content-Length is computed from the body. An empty User-Agent sends none.
   */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Text and bytes are sent unchanged, URLSearchParams and FormData as forms, and anything else as JSON.
   * @remarks Forms and JSON get their content type unless `headers` has one.
   */
  readonly body?: unknown;
  /**
   * Makes each request.
   * @remarks Results list a request under its own method. If the function is async, the wait for its result is not
   * timed.
   */
  readonly request?: (context: IterationContext) => HttpRequest | Promise<HttpRequest>;
  /** Statuses that count as ok, such as `['2xx', 404]`. Others fail with a code such as HTTP_503. Default: 200 to 299. */
  readonly expectStatus?: readonly (number | '2xx' | '3xx' | '4xx' | '5xx')[];
  /** Follows up to 20 redirects, and times them as one operation, which fails if they end at a login page. Default false. */
  readonly followRedirects?: boolean;
  /**
   * Accepts GraphQL, JSON-RPC and stream errors in a response with the status 200. Default false.
   * @remarks Otherwise a response fails if it has GraphQL errors and no data, has a JSON-RPC error, or is a stream that ends with
   * an error.
   */
  readonly allowErrors?: boolean;
  /**
   * Checks a response with an expected status. See docs/reference/requests.md.
   * @remarks If the check throws, or returns false, null, 0, NaN or a text that says what is wrong, the operation is an error
   * with the code CHECK_FAILED. Returning nothing passes, for checks that only assert.
   */
  readonly check?: (answer: HttpAnswer) => unknown;
  /** Limit in bytes for the body that `check` receives, before and after decompression. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
  /** Time limit of a request. Default: the scenario's operationTimeout. */
  readonly timeout?: Duration;
}

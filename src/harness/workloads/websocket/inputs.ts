import type { Duration } from '../../../runtime/duration.ts';
import type { RequestOptions } from '../clients/inputs.ts';
import type { IterationContext, TlsOptions } from '../inputs.ts';

/** The content of a message. Text is sent as a text message, bytes as a binary one, and anything else as JSON. */
export type WebSocketData = string | number | boolean | Uint8Array | readonly unknown[] | { readonly [key: string]: unknown };

/** A WebSocket message that the server has sent. */
export interface WebSocketMessage {
  readonly bytes: Uint8Array;
  readonly text: string;
  /** The message as JSON. Undefined if it is not JSON. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the server knows what it is.
  readonly json: () => any;
}

/** Returns the reply to a heartbeat of the server, and undefined or false for any other message. */
export type Heartbeat = (message: WebSocketMessage) => WebSocketData | undefined;

/**
 * The HTTP request that opens a WebSocket connection. A field that you omit takes its value from the workload's options.
 * @remarks Any `headers` are sent in addition to the workload's headers.
 */
export interface WebSocketRequest {
  /** Path and query, such as '/chat?room=2'. */
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly protocols?: readonly string[];
}

/** Options of `openWebSocket`. */
export interface WebSocketOptions extends Pick<RequestOptions, 'query' | 'headers' | 'service'> {
  /** Name of the opening request in statistics and thresholds. Default: 'WS' and the path, such as 'WS /chat'. */
  readonly name?: string;
  /** Subprotocols to offer. Default: none. */
  readonly protocols?: readonly string[];
  /** Answers the server's heartbeats, also during pauses. `receive` never gets a message that was answered. */
  readonly heartbeat?: Heartbeat;
  /** Keeps the connection after its iteration, for use through `state`. Default false: the end of the iteration closes it. */
  readonly keepOpen?: boolean;
  /** Time limit of opening, and of each `receive`. Default: that of `clients.http`. */
  readonly timeout?: Duration;
  /** Limit in bytes for one message of the server. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
}

/** A WebSocket that a flow has opened. Once the server has closed it, `send` and `receive` fail with WS_CLOSED. */
export interface FlowWebSocket {
  readonly send: (data: WebSocketData) => void;
  /**
   * Resolves with the next message that matches, and skips the others. Default: any message. The wait is measured as a request,
   * by default under the connection's name and 'receive'.
   */
  readonly receive: (
    matches?: (message: WebSocketMessage) => unknown,
    options?: Pick<RequestOptions, 'name' | 'timeout'>,
  ) => Promise<WebSocketMessage>;
  readonly close: () => void;
}

/**
 * The object that your `opened` callback receives for each new connection.
 * @remarks Use it to exchange messages, such as a login, before the first operation.
 */
export interface OpenedWebSocket extends IterationContext {
  readonly send: (data: WebSocketData) => void;
  /** Resolves with the next message that matches, and skips the others. Default: any message. */
  readonly receive: (matches?: (message: WebSocketMessage) => unknown) => Promise<WebSocketMessage>;
}

/**
 * Each virtual user opens one WebSocket connection in its first operation, and keeps it open. If you set the options
 * `send` and `until`, each operation sends a message and waits for the response, and is reported as `round-trip`. If
 * you set only `until`, each operation waits for a message from the server, and is reported as `receive`. If you set
 * neither, each operation sends a ping, and is reported as `ping`.
 * @remarks The time to connect is reported separately as `connect`, and does not count in the metric `service_time`. If
 * the server closes a connection, one operation fails with the error code WS_CLOSED. The next operation reconnects.
 */
export interface WebSocketWorkload {
  readonly kind: 'websocket';
  /** A path on the system's HTTP servers ('/chat'), or a URL that begins with ws:// or wss://. */
  readonly url: string;
  /**
   * Service that a path is sent to, such as 'api'. Default: the last service.
   * @remarks Its members take turns.
   */
  readonly service?: string;
  /** Headers of the request that opens a connection. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Subprotocols to offer. Default: none. */
  readonly protocols?: readonly string[];
  /**
   * Makes the request that opens a user's connection, such as with its token.
   * @remarks The wait for an async function is not timed.
   */
  readonly request?: (context: IterationContext) => WebSocketRequest | Promise<WebSocketRequest>;
  /** Answers the server's heartbeats, also while the connection is idle. `until` never gets a message that was answered. */
  readonly heartbeat?: Heartbeat;
  /** Runs once for each connection, before its first operation: to log in or to subscribe. */
  readonly opened?: (socket: OpenedWebSocket) => unknown;
  /** The message of each operation, or a function that makes it. Requires `until`. */
  readonly send?: WebSocketData | ((context: IterationContext) => WebSocketData);
  /** Whether a message ends the operation. Other messages are skipped. `sent` is the message from `send`. */
  // oxlint-disable-next-line typescript/no-explicit-any -- whatever `send` gave.
  readonly until?: (message: WebSocketMessage, sent: any) => unknown;
  /**
   * Think time after each operation, while the connection stays open. The pause does not count as response time. Default: none.
   */
  readonly pause?: Duration;
  /** Time limit of an operation, including its `connect`. Default: the scenario's operationTimeout. */
  readonly timeout?: Duration;
  /** Limit in bytes for one message of the server. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
  /** Certificates for wss://. Default: the default certificate authorities are trusted. */
  readonly tls?: TlsOptions;
}

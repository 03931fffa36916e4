// Carries out operations on the WebSocket of each virtual user.

import type { LookupFunction } from 'node:net';
import type { ClientOptions } from 'ws';
import { Deadlines, Timed } from '../../../runtime/deadlines.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { unbracketed } from '../../../runtime/loopback.ts';
import { currentContext } from '../../../telemetry/current-context.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import { ScenarioError } from '../../options/options.ts';
import type { NumberedAction } from '../action.ts';
import { inTurn, serversOf } from '../addresses.ts';
import type { Driver, DriverContext, FailureListener } from '../driver.ts';
import { failureOf } from '../function-errors.ts';
import { findMissingValue, Hints } from '../hints.ts';
import { findHostAddresses } from '../host-addresses.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { CANCELLED, DEADLINE_EXCEEDED } from '../http/answer.ts';
import { withHeaders } from '../http/options.ts';
import type { Answer, Step } from '../operation.ts';
import { REQUEST_FAILED } from '../request-options.ts';
import { defaultSecureContext, tlsOptionsOf } from '../tls.ts';
import { coded, Connection } from './connection.ts';
import type { WebSocketRequest, WebSocketWorkload } from './inputs.ts';
import { payloadOf, type ValidWebSocket } from './options.ts';

/** The progress of one operation. */
class Progress extends Timed {
  connection: Connection | undefined;
  connect: Step | undefined = undefined;
  /** The result of the workload's `request`, if this operation opens a connection. */
  readonly request: WebSocketRequest;
  /** What the operation waits for now, as a timeout names it. */
  awaited: 'connection' | 'pong' | 'matching message' = 'connection';
  /** Whether the operation's message may have reached the server. */
  isSent = false;
  /** Makes the operation stop waiting, and fail with the given reason. */
  readonly stop: (reason: unknown) => void;

  constructor(connection: Connection | undefined, request: WebSocketRequest, stop: (reason: unknown) => void) {
    super();
    this.connection = connection;
    this.request = request;
    this.stop = stop;
  }

  timeIsUp(): void {
    this.stop(coded(DEADLINE_EXCEEDED, `no ${this.awaited} in time`));
  }
}

export class WebSocketDriver implements Driver<NumberedAction> {
  readonly #workload: ValidWebSocket;
  readonly #context: DriverContext;
  readonly #written: Partial<WebSocketWorkload>;
  readonly #options: ClientOptions;
  readonly #hints: Hints;
  readonly #nextUrl: () => string;
  /** The open connections, by user. */
  readonly #connections = new Map<number, Connection>();
  /**
   * The users whose connection is idle, each with its last operation. If the connection is lost, the failure is counted under
   * that operation's name.
   */
  readonly #idle = new Map<number, NumberedAction>();
  #onFailure: FailureListener<NumberedAction> | undefined;
  /** The operations in flight. */
  readonly #deadlines: Deadlines;
  /** One function for each operation that waits for `request`, which makes it stop waiting and fail with the given reason. */
  readonly #stops = new Set<(reason: Error) => void>();

  /** @throws ScenarioError */
  constructor(workload: ValidWebSocket, context: DriverContext, written: WebSocketWorkload | undefined) {
    const { url, maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = workload;
    const servers = serversOf(workload, context.httpEndpoints, context.services);
    const urls = url.startsWith('/') ? servers.map((server) => `ws://${server}${url}`) : [url];
    if (urls.length === 0)
      throw new ScenarioError([
        `loads.${context.load}.workload.url is a path, but the system has no HTTP servers: give a whole URL, such as ws://localhost:3000/chat`,
      ]);
    const tls = workload.tls && tlsOptionsOf(context.load, workload.tls);
    this.#workload = workload;
    this.#context = context;
    this.#written = written ?? {};
    this.#hints = new Hints(context.load);
    this.#nextUrl = inTurn(urls);
    this.#deadlines = new Deadlines(context.clock, workload.timeoutMs ?? context.timeoutMs);
    this.#options = {
      maxPayload: maxAnswerBytes,
      ...(url.startsWith('wss:') && { secureContext: defaultSecureContext() }),
      ...(tls && { secureContext: tls.context, rejectUnauthorized: !tls.insecure }),
      ...(tls?.serverName !== undefined && { servername: tls.serverName }),
    };
  }

  async invoke(operation: NumberedAction): Promise<Answer> {
    const isMade = this.#written.request !== undefined && !this.#connections.has(operation.user);
    const answer = await (isMade ? this.#measureWithRequest(operation) : this.#measure(operation, {}));
    const { pauseMs } = this.#workload;
    return pauseMs === 0 ? answer : { ...answer, pauseAfterMs: pauseMs };
  }

  watchFailures(listener: FailureListener<NumberedAction> | undefined): void {
    this.#onFailure = listener;
  }

  notes(): string[] {
    return this.#hints.notes();
  }

  loadEnded(): void {
    for (const user of this.#idle.keys()) this.#reportIfLost(user);
    this.close();
  }

  /**
   * Reports a failure if the user's idle connection has ended. The loss might otherwise go unnoticed, because the user may never
   * run another operation.
   */
  #reportIfLost(user: number): void {
    const [operation, reason] = [this.#idle.get(user), this.#connections.get(user)?.endReason];
    if (operation === undefined || reason === undefined || this.#onFailure === undefined) return;
    this.#idle.delete(user);
    this.#connections.get(user)?.end(reason);
    this.#connections.delete(user);
    const { code, message } = failureOf(reason);
    this.#onFailure(operation, { outcome: 'fail', code, message: `${message} while the connection was idle` });
  }

  close(): void {
    this.#idle.clear();
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    const reason = coded(CANCELLED, 'the load has ended');
    for (const stop of this.#stops) stop(reason);
    for (const progress of this.#deadlines.members()) (progress as Progress).stop(reason);
  }

  /** Calls the user's `request` first, and reports the wait for its result as a pause. */
  async #measureWithRequest(operation: NumberedAction): Promise<Answer> {
    const { clock, users } = this.#context;
    const askedMs = clock.now();
    const { promise: stopped, reject: stop } = Promise.withResolvers<never>();
    this.#stops.add(stop);
    let request: WebSocketRequest;
    try {
      request = validRequest(await Promise.race([this.#written.request?.(users.contextOf(operation)), stopped]));
    } catch (error) {
      return { outcome: 'fail', code: REQUEST_FAILED, message: errorMessage(error) };
    } finally {
      this.#stops.delete(stop);
    }
    const pausedMs = clock.now() - askedMs;
    return { ...(await this.#measure(operation, request)), pausedMs };
  }

  async #measure(operation: NumberedAction, request: WebSocketRequest): Promise<Answer> {
    const { clock } = this.#context;
    const { promise: ended, resolve, reject } = Promise.withResolvers<unknown>();
    const progress = new Progress(this.#connections.get(operation.user), request, reject);
    const isNew = progress.connection === undefined;
    const startMs = clock.now();
    this.#deadlines.add(progress, startMs);
    this.#idle.delete(operation.user);
    let answer: Answer = { outcome: 'ok' };
    try {
      this.#carryOut(operation, progress, startMs).then(resolve, reject);
      await ended;
      this.#idle.set(operation.user, operation);
    } catch (error) {
      answer = { ...failureOf(error), outcome: progress.isSent ? 'info' : 'fail' };
      // Close the connection, because a late reply could be mistaken for the reply to the next operation.
      progress.connection?.end(error as Error);
      if (this.#connections.get(operation.user) === progress.connection) this.#connections.delete(operation.user);
    }
    this.#deadlines.remove(progress);
    const connectMs = progress.connect?.durationMs;
    const bytes = progress.connection?.takeBytes();
    const exchange = { bytesSent: bytes?.bytesSent, bytesReceived: bytes?.bytesReceived, connectMs, waitMs: connectMs };
    if (!isNew) return answer.outcome === 'ok' ? { outcome: 'ok', exchange } : { ...answer, exchange };
    const connect = progress.connect ?? { ...answer, name: 'connect', startMs: 0, durationMs: clock.now() - startMs };
    return { ...answer, exchange, steps: [connect] };
  }

  async #carryOut(operation: NumberedAction, progress: Progress, startMs: number): Promise<void> {
    const connection = progress.connection ?? (await this.#open(operation, progress, startMs));
    const { until = () => true } = this.#written;
    progress.awaited = this.#workload.operation === 'ping' ? 'pong' : 'matching message';
    if (this.#workload.operation === 'ping') return connection.ping();
    let sent: unknown;
    if (this.#workload.operation === 'round-trip') {
      const [data, payload] = this.#messageOf(operation);
      sent = data;
      connection.send(payload);
      progress.isSent = true;
    }
    await connection.receive((message) => until(message, sent));
  }

  async #open(opening: NumberedAction, progress: Progress, startMs: number): Promise<Connection> {
    const { user } = opening;
    const { path, protocols = this.#workload.protocols } = progress.request;
    const headers = withHeaders(this.#workload.headers, progress.request.headers ?? {});
    const url = path === undefined ? this.#nextUrl() : new URL(this.#nextUrl()).origin + path;
    this.#hints.addMissingValue('connect', findMissingValue(url, headers));
    const traceparent = sentTraceparent(currentContext());
    const options = {
      ...this.#options,
      ...this.#spread(url),
      headers: { ...(traceparent !== undefined && { traceparent }), ...headers },
    };
    const connection = new Connection(url, protocols, options, this.#written.heartbeat);
    this.#connections.set(user, (progress.connection = connection));
    // If the connection ends with unread messages, let operations receive those messages first. Once the messages are used up,
    // the next operation fails.
    connection.onEnd = () => void (connection.hasUnread || this.#reportIfLost(user));
    await connection.open();
    await this.#written.opened?.({
      ...this.#context.users.contextOf(opening),
      send: (data) => connection.send(data),
      receive: (matches = () => true) => connection.receive(matches),
    });
    if (this.#workload.operation !== 'receive') connection.dropUnread();
    progress.connect = { name: 'connect', outcome: 'ok', startMs: 0, durationMs: this.#context.clock.now() - startMs };
    return connection;
  }

  /** Returns the options with which the addresses of the URL's host take turns. */
  #spread(url: string): ClientOptions & { readonly lookup?: LookupFunction } {
    const { hostname, port, protocol } = new URL(url);
    const addresses = findHostAddresses(unbracketed(hostname), port || (protocol === 'wss:' ? 443 : 80), this.#context.clock);
    if (addresses === undefined) return {};
    return {
      lookup: addresses.lookup,
      finishRequest: (request) => void request.once('socket', (socket) => addresses.watch(socket)).end(),
    };
  }

  #messageOf(operation: NumberedAction): readonly [data: unknown, payload: string | Uint8Array] {
    const { send } = this.#written;
    try {
      const data = typeof send === 'function' ? send(this.#context.users.contextOf(operation)) : send;
      return [data, payloadOf(data)];
    } catch (error) {
      throw coded(REQUEST_FAILED, errorMessage(error));
    }
  }
}

const REQUEST_PARTS: readonly string[] = ['path', 'headers', 'protocols'] satisfies (keyof WebSocketRequest)[];

/** Checks what the user's `request` has returned. @throws TypeError that explains what is wrong */
function validRequest(made: unknown): WebSocketRequest {
  if (typeof made !== 'object' || made === null)
    throw new TypeError(`request() must return an object such as { path: '/chat?room=2' }, not ${typeof made}`);
  const unknown = Object.keys(made).find((key) => !REQUEST_PARTS.includes(key));
  if (unknown !== undefined)
    throw new TypeError(`request() returned '${unknown}', but a request has only ${REQUEST_PARTS.join(', ')}`);
  // Copy the value, because a row of a CSV file throws for the parts that it lacks.
  const request: WebSocketRequest = { ...made };
  const { path = '/' } = request;
  if (typeof path !== 'string' || !path.startsWith('/'))
    throw new TypeError("the path that request() returned must begin with '/'");
  return request;
}

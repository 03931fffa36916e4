// A WebSocket that a flow has opened. Opening it and each wait for a message are measured as requests.

import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { rememberPathTokens } from '../../../runtime/path-tokens.ts';
import { markSource } from '../error-sources.ts';
import { failureOf } from '../function-errors.ts';
import { findMissingValue } from '../hints.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { CANCELLED, DEADLINE_EXCEEDED } from '../http/answer.ts';
import type { Answer } from '../operation.ts';
import { coded, Connection } from '../websocket/connection.ts';
import type { FlowWebSocket, WebSocketMessage, WebSocketOptions } from '../websocket/inputs.ts';
import { payloadOf } from '../websocket/options.ts';
import { adviseOnTimeout, type ClientUse } from './client-use.ts';
import { refuseUnknown, RequestError, unsendable } from './request-error.ts';
import type { SharedHttp } from './shared-http.ts';
import { UpgradeConnector } from './upgrade-connector.ts';
import { nameWebSocket } from '../../result/routes/identify-route.ts';

const RECEIVE_OPTIONS: ReadonlySet<string> = new Set(['name', 'timeout']);
/** Close codes of an orderly end. 1005 stands for a close frame without a code (RFC 6455, section 7.1.5). */
const ORDERLY_CLOSES: ReadonlySet<number | undefined> = new Set([1000, 1005]);

/** One measured wait. */
interface Wait<T> {
  readonly name: string;
  readonly timeout: WebSocketOptions['timeout'];
  /** The awaited event, for the message of a timeout. */
  readonly awaited: 'connection' | 'matching message';
  begin(): Promise<T>;
  /** Makes the promise of `begin` reject. */
  stop(reason: Error): void;
}

export class ClientWebSocket implements FlowWebSocket {
  readonly #shared: SharedHttp;
  readonly #use: ClientUse;
  readonly #url: URL;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #options: WebSocketOptions;
  readonly #name: string;
  readonly #connection: Connection;
  readonly #connector: UpgradeConnector;
  /** The error with which the server ended the connection, until the flow has been told. */
  #loss: Error | undefined;
  #isClosed = false;

  /** @param url with http: or https: */
  constructor(
    shared: SharedHttp,
    use: ClientUse,
    url: URL,
    headers: Readonly<Record<string, string>>,
    options: WebSocketOptions,
  ) {
    const { protocols = [], heartbeat, maxAnswerBytes: maxPayload = DEFAULT_MAX_ANSWER_BYTES } = options;
    this.#shared = shared;
    this.#use = use;
    this.#url = url;
    rememberPathTokens(url.pathname);
    this.#headers = headers;
    this.#options = options;
    this.#name = options.name ?? nameWebSocket(url);
    this.#connector = new UpgradeConnector(shared, url);
    const { createConnection } = this.#connector;
    try {
      this.#connection = new Connection(this.#address, protocols, { headers, maxPayload, createConnection }, heartbeat);
    } catch (error) {
      throw unsendable(`${this.#name}: ${errorMessage(error)}`);
    }
    this.#connection.onEnd = () => {
      this.#connector.cancel();
      if (this.#isClosed) return;
      this.#isClosed = true;
      if (!ORDERLY_CLOSES.has(this.#connection.closeCode)) this.#loss = this.#connection.endReason;
    };
    use.sockets.add(this);
    use.hints?.addMissingValue(this.#name, findMissingValue(url.pathname + url.search, headers));
  }

  get #address(): string {
    return `ws${this.#url.origin.slice('http'.length)}${this.#url.pathname}${this.#url.search}`;
  }

  /** Whether the connection outlasts its iteration. */
  get isKept(): boolean {
    return this.#options.keepOpen === true && !this.#isClosed;
  }

  async open(): Promise<this> {
    const { timeout } = this.#options;
    const stop = (reason: Error) => this.#connection.end(reason);
    await this.#measure({ name: this.#name, timeout, awaited: 'connection', begin: () => this.#connection.open(), stop });
    return this;
  }

  readonly send: FlowWebSocket['send'] = (data) => {
    this.#loss = undefined;
    const payload = payloadOf(data);
    this.#connection.send(payload);
    this.#use.mayHaveWritten = true;
    if (this.#shared.context.transcript !== undefined) this.#show('SEND', 'sent', 0, { sent: Buffer.from(payload).toString() });
  };

  readonly receive: FlowWebSocket['receive'] = (given = () => true, options = {}) => {
    refuseUnknown(options, RECEIVE_OPTIONS);
    if (typeof given !== 'function') throw unsendable("receive takes a function first, such as ({ text }) => text === 'ok'");
    const { name = `${this.#name} receive`, timeout = this.#options.timeout } = options;
    // Wrap the function, because the connection finds the wait by it, and two waits may share the user's function.
    const matches = (message: WebSocketMessage) => given(message);
    const stop = (reason: Error) => this.#connection.stopReceiving(matches, reason);
    const begin = () => this.#connection.receive(matches);
    return this.#use.keep(this.#measure({ name, timeout, awaited: 'matching message', begin, stop }));
  };

  readonly close = (): void => {
    this.#isClosed = true;
    this.#connection.close('the WebSocket was closed by the flow, or by the end of its iteration');
  };

  /** Returns an error if the connection broke and the flow has not noticed, such as during a pause. */
  findUnnoticedLoss(): Error | undefined {
    if (this.#loss === undefined) return undefined;
    const { code, message } = failureOf(this.#loss);
    return new RequestError('Http', this.#name, { outcome: 'info', code, message: `${message} while the connection was idle` });
  }

  async #measure<T extends WebSocketMessage | void>(wait: Wait<T>): Promise<T> {
    const [use, { clock, clients, measures }] = [this.#use, this.#shared.context];
    const timeout = use.chooseTimeout('http', wait.timeout, clients?.http?.timeoutMs);
    const startMs = clock.now();
    const cancelTimer = clock.schedule(timeout.ms, () =>
      wait.stop(coded(DEADLINE_EXCEEDED, `no ${wait.awaited} within ${formatDuration(timeout.ms)}; ${adviseOnTimeout(timeout)}`)),
    );
    const request = { cancel: () => wait.stop(coded(CANCELLED, 'the operation was cancelled')) };
    const end = (answer: Answer) => {
      cancelTimer();
      use.underWay.delete(request);
      const exchange = { ...this.#connector.takeTimes(), ...this.#connection.takeBytes() };
      if (use.load !== undefined) measures?.request(use.load, wait.name, startMs, clock.now(), { ...answer, exchange });
    };
    const verb = wait.awaited === 'connection' ? 'OPEN' : 'RECEIVE';
    use.underWay.add(request);
    try {
      const message = await wait.begin();
      end({ outcome: 'ok' });
      if (this.#shared.context.transcript !== undefined)
        this.#show(verb, 'ok', clock.now() - startMs, { received: message?.text });
      return message;
    } catch (error) {
      this.#loss = undefined;
      const failure = { ...failureOf(error), outcome: use.mayHaveWritten ? 'info' : 'fail' } as const;
      end(failure);
      this.#show(verb, failure.code, clock.now() - startMs, {});
      throw markSource(new RequestError('Http', wait.name, failure), 'uncaught-request', wait.name);
    }
  }

  /** Writes an event into the transcript of `run --once`. */
  #show(verb: string, status: string, durationMs: number, bodies: { sent?: string; received?: string | undefined }): void {
    this.#shared.context.transcript?.({
      line: `${verb} ${this.#address}`,
      sent: { headers: verb === 'OPEN' ? Object.entries(this.#headers) : [], body: bodies.sent },
      status,
      received: { headers: [], body: bodies.received },
      durationMs,
    });
  }
}

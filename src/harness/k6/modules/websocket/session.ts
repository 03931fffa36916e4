// One WebSocket of a script, with k6's metrics. Its handshake counts as a request.

import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { WebSocket } from 'ws';
import type { Cancel } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { shownUrl } from '../../../../runtime/hidden-values.ts';
import { rememberPathTokens } from '../../../../runtime/path-tokens.ts';
import { CUT_OFF } from '../../../result/parts/subjects.ts';
import { UpgradeConnector } from '../../../workloads/clients/upgrade-connector.ts';
import { DEADLINE_EXCEEDED } from '../../../workloads/http/answer.ts';
import { withUserAgent } from '../../../workloads/http/user-agent.ts';
import type { Answer } from '../../../workloads/operation.ts';
import { plainMessage } from '../../../workloads/tls.ts';
import { WS_CLOSED } from '../../../workloads/websocket/options.ts';
import type { Tags } from '../../series.ts';
import type { ScriptUser, UserHost } from '../../user.ts';
import { SCRIPT_TIMEOUT_MS } from '../../valid-script.ts';
import { toArrayBuffer } from '../bytes.ts';
import { STORE } from '../http/cookie-jar.ts';
import { prepareRequest, type ScriptRequest } from '../http/request.ts';
import { toScriptHeaders } from '../http/response.ts';
import { routeRequest } from '../http/send.ts';
import { nameWebSocket } from '../../../result/routes/identify-route.ts';

const NORMAL_CLOSURE = 1000;
/** Close codes of an orderly end. 1005 stands for a close frame without a code (RFC 6455, section 7.1.5). */
const ORDERLY_CLOSES = [NORMAL_CLOSURE, 1001, 1005];
/** Time to wait for the server's close frame. */
const CLOSE_TIMEOUT_MS = 1_000;
/** Limit on messages that wait for the script. At the limit the connection stops reading, and the server has to wait. */
const MAX_UNREAD = 1_000;

/** Each function resolves when the script has handled the event. */
export interface SessionListener {
  signal(event: 'open' | 'ping' | 'pong'): Promise<void>;
  message(data: string | ArrayBuffer): Promise<void>;
  error(message: string): Promise<void>;
  close(code: number, reason: string): Promise<void>;
}

export class WebSocketSession {
  /** The response to the handshake. Its status is 0 until it has come. */
  readonly response: { url: string; status: number; headers: Record<string, string>; body: string; error: string };
  /** Resolves when the script has handled the last event. */
  readonly ended: Promise<void>;
  readonly socket: WebSocket;
  readonly #user: ScriptUser;
  readonly #host: UserHost;
  readonly #request: ScriptRequest;
  readonly #url: URL;
  readonly #connector: UpgradeConnector;
  readonly #startMs: number;
  readonly #pingsMs: number[] = [];
  readonly #open = { isKept: false, isListening: false, close: (): void => this.#drop() };
  #cancelTimer: Cancel;
  #wire: Socket | undefined;
  #tags: Tags | undefined;
  #ownCloseCode: number | undefined;
  #unread = 0;

  /** Begins the handshake. @throws TypeError for a wrong URL or parameter */
  constructor(user: ScriptUser, address: string, protocols: readonly string[], params: unknown, listener: SessionListener) {
    const host = user.requireRunning('a WebSocket');
    const url = /^wss?:\/\//i.test(address) ? URL.parse(`http${address.slice('ws'.length)}`) : null;
    if (url === null) throw new TypeError(`'${shownUrl(address)}' is not a URL with ws:// or wss://`);
    rememberPathTokens(url.pathname);
    const { compression } = (params ?? {}) as { readonly compression?: string };
    if (compression && compression !== 'deflate') throw new TypeError(`the compression must be 'deflate', not '${compression}'`);
    [this.#user, this.#host, this.#url, this.#startMs] = [user, host, url, host.clock.now()];
    this.#request = prepareRequest(user, { expected: null, request() {} }, 'GET', address, undefined, params);
    const { 'sec-websocket-protocol': offered = '', connection: _connection, ...headers } = this.#request.headers;
    const { origin, detour } = routeRequest(user, host, this.#request, url, headers);
    this.#connector = new UpgradeConnector(host.shared, new URL(origin), detour);
    this.response = { url: address, status: 0, headers: {}, body: '', error: '' };
    this.socket = new WebSocket(origin + url.pathname + url.search, [...protocols, ...(offered.match(/[^\s,]+/g) ?? [])], {
      headers: withUserAgent(headers),
      perMessageDeflate: compression === 'deflate',
      createConnection: this.#connector.createConnection,
    });
    const timeoutMs = host.timeoutMs ?? SCRIPT_TIMEOUT_MS;
    this.#cancelTimer = host.clock.schedule(timeoutMs, () =>
      this.#fail(DEADLINE_EXCEEDED, `no connection within ${formatDuration(timeoutMs)}`),
    );
    host.use.sockets.add(this.#open);
    this.ended = this.#listen(listener);
  }

  get isOpen(): boolean {
    return this.socket.readyState === WebSocket.OPEN;
  }

  /** Sends a message, unless the connection has ended. */
  send(data: string | Buffer | Blob): void {
    if (!this.isOpen) return;
    this.socket.send(data);
    this.#record('ws_msgs_sent', 1);
  }

  ping(): void {
    if (!this.isOpen) return;
    this.#pingsMs.push(this.#host.clock.now());
    this.socket.ping();
  }

  close(code = NORMAL_CLOSURE, reason?: string): void {
    if (this.#ownCloseCode !== undefined || this.socket.readyState === WebSocket.CLOSED) return;
    this.socket.close(code, reason);
    this.#ownCloseCode = code;
    this.#cancelTimer();
    this.#cancelTimer = this.#host.clock.schedule(CLOSE_TIMEOUT_MS, () => this.socket.terminate());
  }

  async #listen(listener: SessionListener): Promise<void> {
    const { socket, response } = this;
    socket
      .on('upgrade', (message) => this.#readResponse(message))
      .on('unexpected-response', (_, message) => {
        this.#readResponse(message);
        this.#fail(`HTTP_${response.status}`, `the server responded to the upgrade with the status ${response.status}`);
      })
      .on('open', () => {
        this.#open.isListening = true;
        this.#endHandshake({ outcome: 'ok' });
        void listener.signal('open');
      })
      .on('message', (data: Buffer, isBinary) => {
        if (this.#ownCloseCode !== undefined) return;
        this.#record('ws_msgs_received', 1);
        if (++this.#unread === MAX_UNREAD) socket.pause();
        void listener
          .message(isBinary ? toArrayBuffer(data) : data.toString())
          .then(() => --this.#unread === 0 && socket.isPaused && socket.resume());
      })
      .on('ping', () => void listener.signal('ping'))
      .on('pong', () => {
        const sentMs = this.#pingsMs.shift();
        if (sentMs !== undefined) this.#record('ws_ping', this.#host.clock.now() - sentMs);
        void listener.signal('pong');
      })
      .on('error', (error: NodeJS.ErrnoException) => this.#fail(error.code ?? 'WS_ERROR', plainMessage(error)));
    const [code, reason] = await new Promise<[number, Buffer]>((resolve) => socket.once('close', (...args) => resolve(args)));
    this.#endSession();
    const isOrderly = this.#ownCloseCode !== undefined || ORDERLY_CLOSES.includes(code);
    if (!isOrderly && this.#open.isListening) this.#countBreak(code);
    if (!isOrderly) void listener.error(response.error || `websocket: close ${code} ${reason.toString()}`.trim());
    await listener.close(this.#ownCloseCode ?? code, reason.toString());
  }

  /** The handshake has succeeded, so the break is a second, failed request of the same name. */
  #countBreak(closeCode: number): void {
    const user = this.#user;
    const host = this.#host;
    if (user.isOver(host)) return;
    const message = `the connection broke, with the close code ${closeCode}; the server's log may say why`;
    const name = this.#request.name ?? nameWebSocket(this.#url);
    user.countRequest(host, name, this.#startMs, host.clock.now(), { outcome: 'info', code: WS_CLOSED, message, exchange: {} });
  }

  #readResponse({ statusCode = 0, headers, socket }: IncomingMessage): void {
    this.#wire = socket;
    Object.assign(this.response, { status: statusCode, headers: toScriptHeaders(headers) });
    if (headers['set-cookie'] !== undefined) this.#request.jar[STORE].receive(headers['set-cookie'], this.#url.href);
  }

  #fail(code: string, message: string): void {
    this.response.error ||= message;
    this.#endHandshake({ outcome: 'fail', code, message });
    this.#connector.cancel();
    this.socket.terminate();
  }

  /** Ends the connection at once, because its iteration has ended. */
  #drop(): void {
    this.close();
    this.#fail(CUT_OFF, 'the iteration has ended');
    this.#endSession();
  }

  #endHandshake(answer: Answer): void {
    if (this.#tags !== undefined) return;
    this.#cancelTimer();
    const { url, name, group, tags, headers } = this.#request;
    const { status, error } = this.response;
    const endMs = this.#host.clock.now();
    const durationMs = endMs - this.#startMs;
    this.#tags = { url: name ?? url, name: name ?? url, group, status, subproto: this.socket.protocol, ...tags };
    const measured = { ...answer, exchange: this.#connector.takeTimes() };
    const [sent, received] = [{ headers: Object.entries(headers) }, { headers: Object.entries(this.response.headers) }];
    this.#host.shared.context.transcript?.({ line: `OPEN ${url}`, sent, status: error || String(status), received, durationMs });
    if (!this.#user.countRequest(this.#host, name ?? nameWebSocket(this.#url), this.#startMs, endMs, measured)) return;
    this.#record('ws_sessions', 1);
    this.#record('ws_connecting', durationMs);
  }

  #endSession(): void {
    this.#cancelTimer();
    if (!this.#host.use.sockets.delete(this.#open)) return;
    this.#record('ws_session_duration', this.#host.clock.now() - this.#startMs);
    this.#record('data_sent', this.#wire?.bytesWritten ?? 0);
    this.#record('data_received', this.#wire?.bytesRead ?? 0);
  }

  #record(metric: string, value: number): void {
    this.#user.record(metric, value, this.#tags);
    if (metric.startsWith('ws_msgs')) this.#user.show('counter', metric, value);
  }
}

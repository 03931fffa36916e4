// The WebSocket of one virtual user. A message goes to the first pending wait that it matches.

import type { Socket } from 'node:net';
import { type ClientOptions, WebSocket } from 'ws';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { CHECK_FAILED } from '../../result/evidence.ts';
import { ANSWER_TOO_LARGE } from '../http/answer-limits.ts';
import { withUserAgent } from '../http/user-agent.ts';
import type { Heartbeat, WebSocketMessage } from './inputs.ts';
import { payloadOf, WS_CLOSED } from './options.ts';

/** Limit on unread messages. At the limit the connection stops reading, and the server has to wait. */
const MAX_UNREAD = { messages: 1_000, bytes: 2 ** 20 };

type Matches = (message: WebSocketMessage) => unknown;

interface Waiter {
  readonly wants: Matches | 'open' | 'pong';
  readonly resolve: (message: WebSocketMessage) => void;
  readonly reject: (error: Error) => void;
}

export function coded(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

export class Connection {
  /** Called when the connection has ended, for whatever reason. */
  onEnd: (() => void) | undefined;
  /** The code with which the server has closed the connection, if it has. */
  closeCode: number | undefined;
  readonly #heartbeat: Heartbeat | undefined;
  /** Whether messages that nothing awaits are kept for a later `receive`. */
  #keepsUnread = true;
  readonly #socket: WebSocket;
  readonly #waiters = new Set<Waiter>();
  #unread: Buffer[] = [];
  #unreadBytes = 0;
  #wire: Socket | undefined;
  #counted = { sent: 0, received: 0 };
  #ended: Error | undefined;

  /** @throws SyntaxError or TypeError for a subprotocol or header that HTTP does not allow */
  constructor(url: string, protocols: readonly string[], options: ClientOptions, heartbeat?: Heartbeat) {
    this.#heartbeat = heartbeat;
    // Compression is off, because it takes hundreds of kilobytes for each connection.
    this.#socket = new WebSocket(url, [...protocols], {
      ...options,
      headers: withUserAgent(options.headers ?? {}),
      perMessageDeflate: false,
    })
      .on('upgrade', ({ socket }) => (this.#wire = socket))
      .on('open', () => this.#settle('open'))
      .on('pong', () => this.#settle('pong'))
      .on('message', (data: Buffer) => this.#received(data))
      .on('unexpected-response', (_, { statusCode }) =>
        this.end(coded(`HTTP_${statusCode}`, `the server responded to the upgrade with the status ${statusCode}`)),
      )
      .on('error', (error: NodeJS.ErrnoException) =>
        this.end(error.code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH' ? coded(ANSWER_TOO_LARGE, TOO_LARGE) : error),
      )
      .on('close', (code, reason) => {
        if (this.#ended === undefined) this.closeCode = code;
        this.end(coded(WS_CLOSED, `closed with the code ${code} ${reason.toString()}`.trim()));
      });
  }

  get hasUnread(): boolean {
    return this.#unread.length > 0;
  }

  /** The reason why the connection has ended. A server's close frame counts as the end, although the socket may still be open. */
  get endReason(): Error | undefined {
    return this.#ended ?? (this.#socket.readyState === WebSocket.CLOSING ? coded(WS_CLOSED, 'closed by the server') : undefined);
  }

  async open(): Promise<void> {
    await this.#await('open');
  }

  /**
   * Sends a message.
   * @throws the reason why the connection has ended
   */
  send(data: unknown): void {
    if (this.#ended !== undefined) throw this.#ended;
    this.#socket.send(payloadOf(data));
  }

  async ping(): Promise<void> {
    if (this.#ended === undefined) this.#socket.ping();
    await this.#await('pong');
  }

  /** Resolves with the next matching message. Messages that arrived before the connection ended can still be received. */
  async receive(matches: Matches): Promise<WebSocketMessage> {
    for (let data = this.#unread.shift(); data !== undefined; data = this.#unread.shift()) {
      this.#unreadBytes -= data.length;
      const message = new ReceivedMessage(data);
      if (isMatch(matches, message)) return message;
    }
    if (this.#socket.isPaused) this.#socket.resume();
    return this.#await(matches);
  }

  /** Rejects the pending `receive` that was called with `matches`, and leaves the connection open. */
  stopReceiving(matches: Matches, reason: Error): void {
    for (const waiter of this.#waiters) if (waiter.wants === matches && this.#waiters.delete(waiter)) waiter.reject(reason);
  }

  /** Discards the unread messages, and from now on every message that is not awaited. */
  dropUnread(): void {
    this.#keepsUnread = false;
    [this.#unread, this.#unreadBytes] = [[], 0];
    if (this.#socket.isPaused) this.#socket.resume();
  }

  /** Bytes on the wire since the last call, without those of TLS. */
  takeBytes(): { readonly bytesSent: number; readonly bytesReceived: number } {
    const before = this.#counted;
    this.#counted = { sent: this.#wire?.bytesWritten ?? before.sent, received: this.#wire?.bytesRead ?? before.received };
    return { bytesSent: this.#counted.sent - before.sent, bytesReceived: this.#counted.received - before.received };
  }

  /** Terminates the connection at once. All pending waits reject with `reason`. */
  end(reason: Error): void {
    this.#ended ??= reason;
    this.#socket.terminate();
    for (const { reject } of this.#waiters) reject(this.#ended);
    this.#waiters.clear();
    this.onEnd?.();
  }

  /** Tells the server that the user leaves, without waiting for its reply. */
  close(reason = 'the load has ended'): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.close(1000);
    this.end(coded(WS_CLOSED, reason));
  }

  #await(wants: Waiter['wants']): Promise<WebSocketMessage> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    return new Promise((resolve, reject) => this.#waiters.add({ wants, resolve, reject }));
  }

  #settle(event: 'open' | 'pong'): void {
    for (const waiter of this.#waiters) if (waiter.wants === event && this.#waiters.delete(waiter)) waiter.resolve(NO_MESSAGE);
  }

  #received(data: Buffer): void {
    const message = new ReceivedMessage(data);
    if (this.#answerHeartbeat(message)) return;
    let isAwaited = false;
    for (const waiter of this.#waiters) {
      if (typeof waiter.wants !== 'function') continue;
      isAwaited = true;
      try {
        if (!isMatch(waiter.wants, message)) continue;
        waiter.resolve(message);
      } catch (error) {
        waiter.reject(error as Error);
      }
      this.#waiters.delete(waiter);
      return;
    }
    if (!isAwaited) this.#keep(data);
  }

  /** Returns whether the message was a heartbeat. If the user's function fails, the connection ends with that error. */
  #answerHeartbeat(message: WebSocketMessage): boolean {
    try {
      const reply = this.#heartbeat?.(message);
      if (reply === undefined || reply === null || reply === false) return false;
      this.send(reply);
    } catch (error) {
      this.end(coded(CHECK_FAILED, `heartbeat: ${errorMessage(error)}`));
    }
    return true;
  }

  #keep(data: Buffer): void {
    if (!this.#keepsUnread) return;
    this.#unreadBytes += data.length;
    if (this.#unread.push(data) >= MAX_UNREAD.messages || this.#unreadBytes >= MAX_UNREAD.bytes) this.#socket.pause();
  }
}

const TOO_LARGE = 'a message is larger than maxAnswerBytes';

function isMatch(matches: Matches, message: WebSocketMessage): boolean {
  try {
    const verdict = matches(message);
    // Refuse an async function, because its promise is truthy and would match every message.
    if (!(verdict instanceof Promise)) return Boolean(verdict);
    verdict.catch(() => undefined);
    throw new TypeError('a function that matches messages must not be async: return true or false directly');
  } catch (error) {
    throw coded(CHECK_FAILED, errorMessage(error));
  }
}

/** This is a class, because V8 is slow to make an object literal that has a getter. */
class ReceivedMessage implements WebSocketMessage {
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get text(): string {
    return this.bytes.toString();
  }

  /** A getter, so that users can take the function apart from its message. */
  get json(): () => unknown {
    return () => attempt(() => JSON.parse(this.text) as unknown);
  }
}

const NO_MESSAGE = new ReceivedMessage(Buffer.alloc(0));

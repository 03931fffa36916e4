// The module `k6/websockets`, which follows the WebSocket of browsers. An iteration lasts until its connections have ended.

import type { Exports } from '../../loading/instances.ts';
import type { ScriptUser } from '../../user.ts';
import { toBuffer } from '../bytes.ts';
import { type EventListener, ScriptEvents } from '../events.ts';
import { WebSocketSession } from './session.ts';

const STATES = { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 };
const EVENTS = ['open', 'message', 'error', 'close', 'ping', 'pong'];

class ScriptWebSocket {
  readonly url: string;
  /** The state by the events that the script has got. The connection may be ahead of it. */
  readyState = STATES.CONNECTING;
  binaryType = 'blob';
  readonly #session: WebSocketSession;
  readonly #events: ScriptEvents;

  constructor(user: ScriptUser, url: unknown, protocols: unknown, params: unknown) {
    const host = user.requireRunning('a WebSocket');
    const events = (this.#events = new ScriptEvents(user, host));
    this.url = String(url);
    for (const name of EVENTS)
      events.on(name, (event: unknown) => (Reflect.get(this, `on${name}`) as EventListener | null)?.call(this, event));
    const emit = (type: string, describe?: () => object): Promise<void> => {
      const timestamp = host.clock.wallTime();
      return events.dispatch(() => {
        if (type === 'open' && this.readyState === STATES.CONNECTING) this.readyState = STATES.OPEN;
        if (type === 'close') this.readyState = STATES.CLOSED;
        if (type === 'message' && this.readyState !== STATES.OPEN) return undefined;
        return events.call(type, [Object.defineProperty({ type, timestamp, ...describe?.() }, 'target', { value: this })]);
      });
    };
    this.#session = new WebSocketSession(user, this.url, [protocols ?? []].flat() as string[], params, {
      signal: emit,
      message: (data) =>
        emit('message', () => ({
          data: typeof data === 'string' || this.binaryType === 'arraybuffer' ? data : new Blob([data]),
        })),
      error: (error) => emit('error', () => ({ error })),
      close: (code, reason) => emit('close', () => ({ code, reason })),
    });
    user.track(this.#session.ended);
  }

  get bufferedAmount(): number {
    return this.#session.socket.bufferedAmount;
  }

  get protocol(): string {
    return this.#session.socket.protocol;
  }

  addEventListener(name: string, listener: unknown): void {
    if (!EVENTS.includes(name)) throw new TypeError(`a WebSocket has no event '${name}'; it has ${EVENTS.join(', ')}`);
    this.#events.on(name, listener);
  }

  send(data: unknown): void {
    if (this.readyState === STATES.CONNECTING) throw new Error("the WebSocket is not open yet; send in the listener of 'open'");
    this.#session.send(typeof data === 'string' || data instanceof Blob ? data : toBuffer(data, 'a message'));
  }

  ping(): void {
    this.#session.ping();
  }

  close(code?: number, reason?: string): void {
    this.readyState = Math.max(this.readyState, STATES.CLOSING);
    this.#session.close(code, reason);
  }

  static {
    Object.assign(this, STATES);
    Object.assign(this.prototype, STATES, Object.fromEntries(EVENTS.map((name) => [`on${name}`, null])));
  }
}

export function websockets(user: ScriptUser): Exports {
  return {
    Blob,
    WebSocket: class extends ScriptWebSocket {
      constructor(url: unknown, protocols: unknown, params: unknown) {
        super(user, url, protocols, params);
      }
    },
  };
}

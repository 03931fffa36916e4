// The module `k6/ws`, whose `connect` returns when the connection has ended.

import { shownUrl } from '../../../../runtime/hidden-values.ts';
import type { Exports } from '../../loading/instances.ts';
import type { ScriptUser } from '../../user.ts';
import { toBuffer } from '../bytes.ts';
import { type EventListener, ScriptEvents } from '../events.ts';
import { Timers } from '../timers.ts';
import { WebSocketSession } from './session.ts';

function connect(user: ScriptUser, url: unknown, params: unknown, setUp: unknown): unknown {
  if (typeof setUp !== 'function') throw new TypeError('the last argument of ws.connect must be a function');
  const host = user.requireRunning('ws.connect');
  const events = new ScriptEvents(user, host);
  const timers = new Timers({ track() {}, dispatch: (callback) => events.dispatch(callback) });
  let isClosed = false;
  const session = new WebSocketSession(user, String(url), [], params, {
    signal(event) {
      if (event === 'open') void events.dispatch(() => (setUp as EventListener)(socket));
      return events.emit(event);
    },
    message: (data) =>
      events.dispatch(() => isClosed || events.call(typeof data === 'string' ? 'message' : 'binaryMessage', [data])),
    error: (message) => events.emit('error', { message, error: () => message, toString: () => message }),
    close: (code) => events.emit('close', code).then(() => timers.cancelAll()),
  });
  const socket = {
    on: (event: unknown, listener: unknown) => events.on(event, listener),
    send: (text: unknown) => session.send(String(text)),
    sendBinary: (data: unknown) => session.send(toBuffer(data, 'the argument of sendBinary')),
    ping: () => session.ping(),
    close(code?: number) {
      isClosed = true;
      timers.cancelAll();
      session.close(code);
    },
    setTimeout: timers.functions.setTimeout,
    setInterval: timers.functions.setInterval,
  };
  return user.waitFor(async () => {
    await session.ended;
    if (user.isOver(host)) return user.abandonIn(host);
    const { response } = session;
    if (response.status !== 101 && user.script.options.throw) throw new Error(`${shownUrl(response.url)}: ${response.error}`);
    return response;
  });
}

export function ws(user: ScriptUser): Exports {
  return {
    connect: (url: unknown, ...rest: unknown[]) => connect(user, url, rest.length > 1 ? rest[0] : undefined, rest.at(-1)),
  };
}

// Recognises the protocol of a connection by its first bytes, and carries the connections that take no turns.

import type { Duplex } from 'node:stream';
import type { Inlet } from '../faults/intercepted-connection.ts';
import { CallerSession } from '../plans/caller-session.ts';
import type { ConnectionTap } from '../recorder/tap/call-observer.ts';

export interface FirstBytes {
  readonly from: Duplex;
  readonly bytes: Buffer;
}

/** Resolves with the first bytes that one of the sockets receives, or with undefined if one ends first. Leaves them paused. */
export function readFirstBytes(sockets: readonly Duplex[]): Promise<FirstBytes | undefined> {
  if (sockets.some((each) => each.destroyed || each.readableEnded)) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const settle = (first?: FirstBytes): void => {
      for (const stop of stops) stop();
      resolve(first);
    };
    const stops = sockets.map((from) => {
      const onData = (bytes: Buffer): void => settle({ from, bytes });
      const onEnd = (): void => settle();
      from.on('data', onData).on('end', onEnd).on('close', onEnd).resume();
      return () => from.pause().off('data', onData).off('end', onEnd).off('close', onEnd);
    });
  });
}

/** Sources: RFC 8446, section 5.1; RFC 9113, section 3.4; RFC 9112, section 3. */
export function recogniseClient(bytes: Buffer): 'TLS' | 'HTTP/2' | 'HTTP/1' | undefined {
  if (bytes[0] === 0x16 && bytes[1] === 3) return 'TLS';
  const start = bytes.toString('latin1', 0, 32);
  if (start.startsWith('PRI * HTTP/2')) return 'HTTP/2';
  return /^[A-Z-]{3,20} (\/|\* HTTP|http:)/.test(start) ? 'HTTP/1' : undefined;
}

/** Forwards both directions until they have ended. */
export function joinSockets(client: Duplex, server: Duplex, first: FirstBytes, tap: ConnectionTap | undefined): void {
  const createInlet = (from: Duplex, to: Duplex, sender: 'caller' | 'member'): Inlet => {
    to.on('drain', () => from.resume());
    return {
      push(bytes) {
        tap?.add(sender, bytes);
        if (to.writable && !to.write(bytes)) from.pause();
      },
      end: () => void to.end(),
      abort: () => void to.end(() => to.destroy()),
    };
  };
  const ends = { fromCaller: createInlet(client, server, 'caller'), fromMember: createInlet(server, client, 'member') };
  const send = (bytes: Buffer): void => void server.write(bytes);
  const session = tap === undefined ? ends : new CallerSession(tap.plans, { ...ends, send, isClear: () => !server.isPaused() });
  const forward = (from: Duplex, inlet: Inlet): void => {
    from.on('data', (bytes: Buffer) => inlet.push(bytes)).on('close', () => inlet.abort());
    from.resume();
    if (first.from === from) inlet.push(first.bytes);
    if (from.readableEnded) inlet.end();
    else from.on('end', () => inlet.end());
  };
  forward(client, session.fromCaller);
  forward(server, session.fromMember);
  client.on('close', () => tap?.close());
}

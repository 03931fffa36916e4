// Passes the load's connections on to a member, so that their packets cross the switch too.

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { Entrance } from './switch-protocol.ts';

export const FORWARDING = { allowHalfOpen: true, noDelay: true };

/**
 * Listens on a port of the switch, and forwards connections to a member.
 * @param addressOf returns the member's address, or undefined while the member is not running
 */
export async function openEntrance({ listens, port }: Entrance, addressOf: () => string | undefined): Promise<void> {
  const server = createServer(FORWARDING, (load) => {
    const host = addressOf();
    if (host === undefined) load.on('error', () => {}).resetAndDestroy();
    else forward(load, host, port);
  });
  await once(server.listen({ port: listens, host: '0.0.0.0', backlog: 4_096 }), 'listening');
}

/** Connects an accepted socket to a server, and returns the socket to that server. */
export function forward(accepted: Socket, host: string, port: number): Socket {
  const onward = connect({ ...FORWARDING, host, port });
  pass(accepted, onward);
  pass(onward, accepted);
  return onward;
}

function pass(from: Socket, to: Socket): void {
  from.pipe(to);
  // Pass an error on as a reset. A socket that is connecting or shutting down cannot be reset, so it is destroyed instead.
  from.on('error', () => (to.connecting || to.destroyed || to.writableEnded ? to.destroy() : to.resetAndDestroy()));
}

// Stands in for the engine's machine, inside a container. Passes each port on to a member, or to the real machine.

import { connect, createServer, type Socket } from 'node:net';
import type { Address } from '../../../links/connection.ts';
import { DatagramRelay } from './datagram-relay.ts';

export interface RelayedPort {
  readonly port: number;
  readonly protocol: string;
  readonly upstream: Address;
}

/** Resolves when the ports are open. They stay open until the process ends. */
export async function relayPorts(ports: readonly RelayedPort[]): Promise<void> {
  for (const { port, protocol, upstream } of ports) {
    if (protocol === 'udp') void new DatagramRelay({ host: '0.0.0.0', port }, upstream);
    if (protocol !== 'tcp') continue;
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, (caller) => joinSockets(caller, connect({ ...options, ...upstream })));
    // The engine's DNS server has a random port in each container, so one port may be in use.
    await new Promise((resolve) => server.on('error', resolve).on('listening', resolve).listen(port));
  }
}

function joinSockets(caller: Socket, upstream: Socket): void {
  caller.on('error', () => upstream.destroy()).pipe(upstream);
  upstream.on('error', () => caller.destroyed || caller.resetAndDestroy()).pipe(caller);
}

// Runs in the private network of a build. It opens TCP sockets there for the gate, and passes it a UDP socket at each name server's
// address, which are its arguments.

import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { connectForPeer } from '../../namespaces/peer-connect.ts';
import { type ListeningPeer, listenThroughPeer } from '../../namespaces/peer-listen.ts';
import { DNS_PORT } from '../../outside/boundary.ts';

const peer = process as unknown as ListeningPeer;
process.once('disconnect', () => process.exit());
for (const address of process.argv.slice(2))
  await new Promise((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4').on('error', resolve);
    socket.bind(DNS_PORT, address, () => peer.send({ type: 'name server', address }, socket, () => resolve(socket.close())));
  });
listenThroughPeer(peer);
connectForPeer(peer);

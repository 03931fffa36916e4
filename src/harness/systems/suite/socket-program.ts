// Runs in the private network of a test suite, and opens sockets there for the run.

import { connectForPeer } from '../namespaces/peer-connect.ts';
import { type ListeningPeer, listenThroughPeer } from '../namespaces/peer-listen.ts';

const peer = process as unknown as ListeningPeer;
listenThroughPeer(peer);
connectForPeer(peer);
process.once('disconnect', () => process.exit());

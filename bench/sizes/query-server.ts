import type { QueryBackend } from '../../src/reference/rpc/backend.ts';
import { startRpcServer } from '../../src/reference/rpc/server.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/** Starts the gRPC server of a node without peers, on a free port of loopback. */
export function startQueryServer(query: QueryBackend): ReturnType<typeof startRpcServer> {
  return startRpcServer({
    address: '127.0.0.1:0',
    query,
    peer: {
      clusterId: 'bench',
      nodeId: 'n1',
      peers: [],
      secret: undefined,
      receive: () => {},
      introduce: () => {},
      compare: () => {},
      transfer: () => {},
    },
    clock: systemClock,
  });
}

// A system that no run may pass. It speaks HTTP, WebSocket, gRPC and the reference cluster's SQL, and has the same flaw in all of them.

import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { WebSocketServer } from 'ws';
import { RpcError } from '../../../reference/rpc/errors.ts';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import { listen } from '../../../runtime/listen.ts';
import { GRPC_STATUS } from '../../workloads/grpc/status-names.ts';
import { listenGrpc, refuse, reply } from '../../workloads/grpc/testing/server.ts';
import { calibrationListener } from '../calibration/server.ts';
import type { Flaw } from './table.ts';

/** The calls that a dying system still serves. They are enough to set up any workload. */
const CALLS_BEFORE_DEATH = 40;

export interface HopelessSystem extends Disposable {
  readonly httpEndpoints: readonly string[];
  readonly grpcEndpoint: string;
  readonly sqlEndpoint: string;
}

/** @param flaw without one, the system is sound */
export async function startHopelessSystem(flaw: Flaw | undefined): Promise<HopelessSystem> {
  let calls = 0;
  const serve = (work: () => void, fail: () => void): void => {
    if (flaw === 'fails everything') fail();
    else if (flaw === 'dies' && ++calls > CALLS_BEFORE_DEATH) stop();
    else if (flaw !== 'never responds') work();
  };

  const store = calibrationListener('plain', flaw === 'keeps nothing' ? 'keeps-nothing' : undefined);
  const http = createServer((request, response) => {
    // Clients get their sessions, so that the workload's own operations meet the flaw.
    if (request.url === '/session') return store(request, response);
    serve(
      () => store(request, response),
      () => response.writeHead(500).end(),
    );
  });
  const sockets = new WebSocketServer({ server: http }).on('connection', (socket) => {
    socket.on('error', () => {});
    socket.on('message', (data) =>
      serve(
        () => socket.send(data),
        () => socket.close(1011),
      ),
    );
  });
  const grpc = await listenGrpc(createHttp2Server(), (stream) =>
    serve(
      () => reply(stream.resume(), Buffer.alloc(0)),
      () => refuse(stream, GRPC_STATUS.INTERNAL),
    ),
  );
  const sql = await startFakeNode(
    () =>
      new Promise((resolve, reject) =>
        serve(
          () => resolve({}),
          () => reject(new RpcError('internal', 'broken')),
        ),
      ),
  );
  let isStopped = false;
  function stop(): void {
    if (isStopped) return;
    isStopped = true;
    void sql.close();
    http.close().closeAllConnections();
    for (const socket of sockets.clients) socket.terminate();
    grpc.close();
  }
  return {
    httpEndpoints: [`127.0.0.1:${await listen(http)}`],
    grpcEndpoint: grpc.address,
    sqlEndpoint: sql.endpoint,
    [Symbol.dispose]: stop,
  };
}

// A gRPC node without a cluster: the real server, with a backend that tests write.

import { systemClock } from '../../../runtime/clock.ts';
import type { ServerTls } from '../../../runtime/grpc-access.ts';
import type { Message } from '../../raft/protocol.ts';
import type { CallContext, QueryBackend } from '../backend.ts';
import type { SpanRequest } from '../peer-wire.ts';
import { type RpcServer, startRpcServer } from '../server.ts';
import type { Query, QueryAnswer } from '../wire.ts';

export interface FakeNode {
  readonly endpoint: string;
  readonly server: RpcServer;
  /** All queries, in the order of arrival. */
  readonly queries: Query[];
  readonly received: Message[];
  readonly spanRequests: SpanRequest[];
  close(): Promise<void>;
}

export async function startFakeNode(
  execute: (query: Query, signal: AbortSignal, call: CallContext) => Promise<Partial<QueryAnswer>>,
  options: {
    address?: string;
    secret?: string;
    tls?: ServerTls;
    token?: string;
    mostConnections?: number;
    takeSpans?: (traceIds: readonly string[]) => Iterable<Uint8Array>;
  } = {},
): Promise<FakeNode> {
  const queries: Query[] = [];
  const received: Message[] = [];
  const spanRequests: SpanRequest[] = [];
  const backend: QueryBackend = {
    async execute(query, call) {
      queries.push(query);
      return { results: [], executionTimeMs: 0, nodeId: 'fake', ...(await execute(query, call.signal, call)) };
    },
    health: () => ({ clusterId: 'test', nodeId: 'fake', role: 'leader', term: 1, leaderId: 'fake', ready: true }),
  };
  const server = await startRpcServer({
    address: options.address ?? '127.0.0.1:0',
    query: backend,
    peer: {
      clusterId: 'test',
      nodeId: 'fake',
      peers: ['n2'],
      secret: options.secret,
      receive: (messages) => received.push(...messages),
      requestSpans: (requests) => spanRequests.push(...requests),
      introduce() {},
      compare() {},
      transfer() {},
    },
    takeSpans: options.takeSpans,
    tls: options.tls,
    token: options.token,
    ...(options.mostConnections !== undefined && { mostConnections: options.mostConnections }),
    clock: systemClock,
  });
  return { endpoint: `127.0.0.1:${server.port}`, server, queries, received, spanRequests, close: () => server.close(0) };
}

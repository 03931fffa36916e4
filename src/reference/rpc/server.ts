// A node's gRPC server: queries (unary and in sessions), health, reflection and the peers' service.

import type { Server as NetServer } from 'node:net';
import {
  logVerbosity,
  type Metadata,
  Server,
  setLogVerbosity,
  status,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { machineTime } from '../../runtime/machine-time.ts';
import type { Message, NodeId } from '../raft/protocol.ts';
import { mayCall, NO_TOKEN, serverCredentials, type ServerTls } from '../../runtime/grpc-access.ts';
import type { ClusterBackend, QueryBackend } from './backend.ts';
import { limitConnections } from './connection-limit.ts';
import {
  HEADERS,
  type PeerFrame,
  peerService,
  queryService,
  type RequestFrame,
  type WireHealth,
  type WireQueryRequest,
  type WireQueryResponse,
  type WireSpans,
  type WireSpansRequest,
} from './contract.ts';
import { RpcError, toRpcError } from './errors.ts';
import { checkFrame, checkRequest } from './frame-limits.ts';
import {
  type Introduction,
  readIntroduction,
  readMessage,
  readReplicaDigest,
  readSpanRequests,
  type ReplicaDigest,
  type SpanRequest,
} from './peer-wire.ts';
import { isProvenPeer } from './peer-proof.ts';
import { readSnapshotMessage, type SnapshotMessage } from './snapshot-wire.ts';
import { addReflection } from './reflection.ts';
import { serveOperators } from './operator-server.ts';
import { MAX_MESSAGE_BYTES } from './request-size.ts';
import { serveSession } from './session-server.ts';
import { readQuery, writeAnswer, writeStatus } from './wire.ts';
import { readPeerFrames } from './peer-reader.ts';

export interface PeerBackend {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly peers: readonly NodeId[];
  /** Secret that peers must know. Undefined: whoever reaches the port can pose as a peer. */
  readonly secret: string | undefined;
  receive(messages: readonly Message[]): void;
  introduce(from: NodeId, introduction: Introduction): void;
  compare(from: NodeId, digest: ReplicaDigest): void;
  transfer(from: NodeId, message: SnapshotMessage): void;
  /** Receives a leader's requests for this node's spans. Absent if tracing is off. */
  readonly requestSpans?: ((requests: readonly SpanRequest[]) => void) | undefined;
}

/** Counts clients' sessions and peers' streams. */
export interface StreamMeter {
  connectionOpened(transport: 'grpc' | 'peer'): void;
  connectionClosed(transport: 'grpc' | 'peer'): void;
}

export interface RpcServer {
  readonly port: number;
  /** Sets the status that grpc.health.v1 reports. */
  setServing(serving: boolean): void;
  /** Lets running calls finish for `graceMs`, then ends them. */
  close(graceMs: number): Promise<void>;
}

/** The server cannot listen on the address, which the message names. */
export class ListenError extends ExpectedError {
  override readonly name = 'ListenError';
}

// Silence grpc-js, which would log the errors that it also reports to us. GRPC_VERBOSITY turns its log on.
if (process.env['GRPC_VERBOSITY'] === undefined) setLogVerbosity(logVerbosity.NONE);

export const SERVER_OPTIONS = {
  'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
  'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
  // Detects within seconds that a client is gone without closing its connection, as after a network failure. TCP alone would take
  // a quarter of an hour.
  'grpc.keepalive_time_ms': 5_000,
  'grpc.keepalive_timeout_ms': 2_000,
  'grpc.so_reuseport': 0,
  // Without channelz, `forceShutdown` of grpc-js 1.14 leaves connections open.
  'grpc.enable_channelz': 1,
  // Close idle connections to make room for others. A client reconnects when it needs to.
  'grpc.max_connection_idle_ms': 60_000,
};

/**
 * The query service, with two changes: requests are checked against the limit on fields (frame-limits.ts) before they are
 * decoded, and sessions send response frames that are already encoded.
 */
const boundedService = {
  ...queryService,
  ExecuteQuery: {
    ...queryService.ExecuteQuery,
    requestDeserialize(bytes: Buffer) {
      checkRequest(bytes);
      return queryService.ExecuteQuery.requestDeserialize(bytes);
    },
  },
  Session: {
    ...queryService.Session,
    requestDeserialize(bytes: Buffer) {
      checkFrame(bytes);
      return queryService.Session.requestDeserialize(bytes);
    },
    responseSerialize: (frame: Buffer) => frame,
  },
};

interface RpcServerOptions {
  readonly address: string;
  readonly query: QueryBackend;
  /** Serves the requests of operators, such as membership changes. Default: such requests are not served. */
  readonly cluster?: ClusterBackend | undefined;
  readonly peer: PeerBackend;
  /** Returns the kept spans of the given traces as OTLP messages. Default: there are none. */
  readonly takeSpans?: ((traceIds: readonly string[]) => Iterable<Uint8Array>) | undefined;
  /** Default: no TLS. */
  readonly tls?: ServerTls | undefined;
  /** Token that clients must present. Default: none. */
  readonly token?: string | undefined;
  /** Further connections are closed at once. Default 4,096, or fewer; see connection-limit.ts. */
  readonly mostConnections?: number;
  readonly meter?: StreamMeter;
  readonly clock: Clock;
}

/**
 * Listens on `address` ('host:port'; port 0 picks a free one).
 * @throws ListenError if the address is in use or not local
 */
export async function startRpcServer(options: RpcServerOptions): Promise<RpcServer> {
  const { cluster, peer, meter } = options;
  const server = new Server(SERVER_OPTIONS);
  const refusalOf = (metadata: Metadata) =>
    mayCall(metadata.get('authorization')[0]?.toString(), options.token) ? undefined : new RpcError('unauthenticated', NO_TOKEN);

  serveQueries(server, options, refusalOf);
  if (cluster) serveOperators(server, cluster, refusalOf);

  server.addService(peerService, {
    Exchange: (call: ServerDuplexStream<PeerFrame, PeerFrame>) => {
      if (meter) countWhileOpen(call, 'peer', meter);
      readPeerFrames(call, MAX_MESSAGE_BYTES);
      receiveFromPeer(call, peer);
    },
  });

  const health = new HealthImplementation({ '': 'NOT_SERVING', 'windtunnel.v1.QueryService': 'NOT_SERVING' });
  health.addToServer(server);
  addReflection(server);

  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync(options.address, serverCredentials(options.tls), (error, bound) => {
      if (error) reject(new ListenError(`cannot listen on ${options.address}: ${error.message}`, { cause: error }));
      else resolve(bound);
    });
  });

  for (const listener of listenersOf(server)) limitConnections(listener, options.mostConnections);

  let isServing = false;
  return {
    port,
    setServing(serving) {
      if (serving === isServing) return;
      isServing = serving;
      const word = serving ? 'SERVING' : 'NOT_SERVING';
      health.setStatus('', word);
      health.setStatus('windtunnel.v1.QueryService', word);
    },
    close(graceMs) {
      return new Promise((resolve) => {
        const cancel = options.clock.schedule(graceMs, () => server.forceShutdown());
        server.tryShutdown(() => {
          cancel();
          resolve();
        });
      });
    },
  };
}

function serveQueries(server: Server, options: RpcServerOptions, refusalOf: (metadata: Metadata) => RpcError | undefined): void {
  const { query, meter } = options;
  server.addService(boundedService, {
    ExecuteQuery: (call: ServerUnaryCall<WireQueryRequest, WireQueryResponse>, callback: sendUnaryData<WireQueryResponse>) => {
      const refusal = refusalOf(call.metadata);
      if (refusal !== undefined) {
        callback(writeStatus(refusal));
        return;
      }
      const cancelled = new AbortController();
      call.on('cancelled', () => cancelled.abort(new RpcError('cancelled', 'the caller cancelled')));
      executeUnary(query, call, cancelled.signal).then(
        (answer) => callback(null, answer),
        (error: unknown) => callback(writeStatus(toRpcError(error))),
      );
    },
    HealthCheck: (call: ServerUnaryCall<unknown, WireHealth>, callback: sendUnaryData<WireHealth>) =>
      callback(null, query.health(call.getHost())),
    Session: (call: ServerDuplexStream<RequestFrame, Buffer>) => {
      if (meter) countWhileOpen(call, 'grpc', meter);
      const refusal = refusalOf(call.metadata);
      if (refusal === undefined) serveSession(call, query);
      else call.emit('error', writeStatus(refusal));
    },
    TakeSpans: (call: ServerWritableStream<WireSpansRequest, WireSpans>) => {
      const refusal = refusalOf(call.metadata);
      const sent =
        refusal === undefined
          ? sendSpans(call, options.takeSpans?.(call.request.traceIds ?? []) ?? [], options.clock)
          : Promise.reject(refusal);
      sent.catch((error: unknown) => call.emit('error', writeStatus(toRpcError(error))));
    },
  });
}

/** Returns the Node servers inside a grpc-js server. These servers can limit connections, which grpc-js itself cannot do. */
function listenersOf(server: Server): Iterable<NetServer> {
  const { http2Servers } = server as unknown as { readonly http2Servers: ReadonlyMap<NetServer, unknown> };
  return http2Servers.keys();
}

function countWhileOpen(call: ServerDuplexStream<unknown, unknown>, transport: 'grpc' | 'peer', meter: StreamMeter): void {
  let open = true;
  const closed = () => {
    if (open) meter.connectionClosed(transport);
    open = false;
  };
  meter.connectionOpened(transport);
  // Listen to all of these events, because which one fires depends on who ended the stream, and how.
  for (const event of ['end', 'cancelled', 'error', 'close']) call.once(event, closed);
}

async function executeUnary(
  backend: QueryBackend,
  call: ServerUnaryCall<WireQueryRequest, WireQueryResponse>,
  signal: AbortSignal,
): Promise<WireQueryResponse> {
  const query = readQuery(call.request);
  // Respects gRPC's own deadline if that is sooner.
  const deadline = call.getDeadline();
  const remainingMs = (typeof deadline === 'number' ? deadline : deadline.getTime()) - machineTime();
  if (remainingMs <= 0) throw new RpcError('expired', 'the deadline had passed when the request arrived');
  const timeoutMs = Math.min(query.timeoutMs, remainingMs);
  return writeAnswer(await backend.execute({ ...query, timeoutMs }, { signal, context: call.metadata, called: call.getHost() }));
}

async function sendSpans(
  call: ServerWritableStream<WireSpansRequest, WireSpans>,
  parts: Iterable<Uint8Array>,
  clock: Clock,
): Promise<void> {
  for (const otlp of parts) {
    if (call.cancelled) return;
    call.write({ otlp });
    // Yield to the event loop, so that requests are served meanwhile.
    await sleep(clock, 0);
  }
  call.end();
}

export function receiveFromPeer(call: ServerDuplexStream<PeerFrame, PeerFrame>, peer: PeerBackend): void {
  const refuse = (message: string) => {
    call.emit('error', Object.assign(new Error(message), { code: status.PERMISSION_DENIED, details: message }));
  };
  const cluster = String(call.metadata.get(HEADERS.cluster)[0] ?? '');
  const from = String(call.metadata.get(HEADERS.node)[0] ?? '');
  call.on('error', () => call.end());
  if (cluster !== peer.clusterId) {
    refuse(`this is node ${peer.nodeId} of cluster '${peer.clusterId}'; '${cluster}' is another cluster`);
    return;
  }
  if (from === peer.nodeId || !peer.peers.includes(from)) {
    refuse(`'${from}' is not a peer of node ${peer.nodeId}`);
    return;
  }
  const identity = { clusterId: peer.clusterId, from, to: peer.nodeId };
  if (peer.secret !== undefined && !isProvenPeer(peer.secret, identity, String(call.metadata.get(HEADERS.proof)[0] ?? ''))) {
    refuse(`'${from}' does not know the secret of the cluster: start every node with the same --secret-file`);
    return;
  }
  call.on('data', (frame: PeerFrame) => {
    try {
      if (frame.introduction) peer.introduce(from, readIntroduction(frame.introduction));
      if (frame.digest) peer.compare(from, readReplicaDigest(frame.digest));
      if (frame.snapshot) peer.transfer(from, readSnapshotMessage(frame.snapshot));
      if (frame.spanRequests?.length) peer.requestSpans?.(readSpanRequests(frame.spanRequests));
      peer.receive((frame.messages ?? []).map((message) => readMessage(message, from, peer.nodeId)));
    } catch (error) {
      refuse(errorMessage(error));
    }
  });
  call.on('end', () => call.end());
}

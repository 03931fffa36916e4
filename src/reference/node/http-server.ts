// The HTTP side of a node: queries in JSON, metrics for Prometheus, health for orchestrators.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { TLSSocket } from 'node:tls';
import { closeNow, listen } from '../../runtime/listen.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { mayCall, NO_TOKEN, type ServerTls } from '../../runtime/grpc-access.ts';
import { RpcError, toRpcError } from '../rpc/errors.ts';
import type { ClusterBackend, QueryBackend } from '../rpc/backend.ts';
import { limitConnections } from '../rpc/connection-limit.ts';
import { readMemberChange } from '../rpc/operator-server.ts';
import { ListenError } from '../rpc/server.ts';
import { readQuery, writeValue } from '../rpc/wire.ts';
import type { SqlValue } from '../store/bytes.ts';
import { BodyReader } from './http-body.ts';
import { hostnameOf, refusalOf } from './http-guard.ts';
import { httpStatusOf } from './http-status.ts';

export interface SocketMeter {
  connectionOpened(transport: 'http'): void;
  connectionClosed(transport: 'http'): void;
}

export interface HttpServer {
  readonly port: number;
  close(): Promise<void>;
}

export interface HttpBackend extends QueryBackend, Pick<ClusterBackend, 'changeMembers'> {
  /** Why the process should be restarted, for /healthz. Undefined while it works. */
  readonly defect: string | undefined;
  metrics(accept: string | undefined): Promise<{ readonly contentType: string; readonly text: string }>;
}

export interface HttpServerOptions {
  /** 'host:port'; port 0 picks a free one. */
  readonly address: string;
  /** Host names with dots under which clients may reach the node, besides the host in `address`. */
  readonly hosts?: readonly string[];
  readonly meter?: SocketMeter;
  /** Default: no TLS. */
  readonly tls?: ServerTls | undefined;
  /** Token that clients of /query and /members must present. Default: none. */
  readonly token?: string | undefined;
}

/** @throws ListenError */
export async function startHttpServer(options: HttpServerOptions, backend: HttpBackend): Promise<HttpServer> {
  const { address, hosts = [], meter, tls, token } = options;
  const ownHosts = new Set(['localhost', hostnameOf(address), ...hosts]);
  const bodies = new BodyReader();
  const answer = (request: IncomingMessage, response: ServerResponse) => {
    const refusal = refusalOf(request, ownHosts);
    if (refusal !== undefined) {
      const { status, message } = refusal;
      send(response, status, { error: { code: 'invalid-request', message, maybeApplied: false } }, { connection: 'close' });
      return;
    }
    if (/^\/(query|members)/.test(request.url ?? '') && !mayCall(request.headers.authorization, token)) {
      sendError(response, new RpcError('unauthenticated', NO_TOKEN));
      return;
    }
    handle(request, response, backend, bodies).catch((error: unknown) => sendError(response, toRpcError(error)));
  };
  const server = tls === undefined ? createServer(answer) : createTlsServer({ cert: tls.cert, key: tls.key }, answer);
  server.on('connection', (socket) => {
    meter?.connectionOpened('http');
    socket.once('close', () => meter?.connectionClosed('http'));
  });
  // A client that sends its request byte by byte must not hold a socket for ever.
  server.requestTimeout = 30_000;
  limitConnections(server);
  const at = address.lastIndexOf(':');
  const port = await listen(server, Number(address.slice(at + 1)), address.slice(0, at)).catch((error: Error) => {
    throw new ListenError(`cannot listen on ${address}: ${error.message}`, { cause: error });
  });
  return {
    port,
    close: () => closeNow(server),
  };
}

async function handle(
  request: IncomingMessage,
  response: ServerResponse,
  backend: HttpBackend,
  bodies: BodyReader,
): Promise<void> {
  const path = (request.url ?? '/').split('?', 1)[0];
  switch (path) {
    case '/query':
    case '/members':
      if (request.method !== 'POST') {
        send(
          response,
          405,
          { error: { code: 'invalid-request', message: `${path} takes POST, not ${request.method}` } },
          { allow: 'POST' },
        );
        return;
      }
      if (path === '/query') await handleQuery(request, response, backend, bodies);
      else {
        const change = readMemberChange(parseObject(await bodies.read(request, response), '{"add": "n4"}'));
        send(response, 200, await backend.changeMembers(change, request.headers.host));
      }
      return;
    case '/metrics': {
      const { contentType, text } = await backend.metrics(request.headers.accept);
      response.writeHead(200, { 'content-type': contentType }).end(text);
      return;
    }
    case '/healthz': {
      const { defect } = backend;
      send(response, defect === undefined ? 200 : 503, {
        healthy: defect === undefined,
        ...(defect !== undefined && { problem: defect }),
      });
      return;
    }
    case '/readyz': {
      const health = backend.health(request.headers.host);
      send(response, health.ready ? 200 : 503, health);
      return;
    }
    default:
      send(response, 404, {
        error: {
          code: 'invalid-request',
          message: `no such path: ${path}; there are /query, /members, /metrics, /healthz and /readyz`,
        },
      });
  }
}

async function handleQuery(
  request: IncomingMessage,
  response: ServerResponse,
  backend: HttpBackend,
  bodies: BodyReader,
): Promise<void> {
  const cancelled = new AbortController();
  response.once('close', () => {
    if (!response.writableFinished) cancelled.abort(new RpcError('cancelled', 'the caller closed the connection'));
  });
  const body = parseBody(await bodies.read(request, response));
  const query = readQuery({
    query: body.query,
    params: body.params.map(writeValue),
    timeoutMs: body.timeoutMs,
    clientId: body.clientId,
    sequence: body.sequence,
    oldestPending: body.oldestPending,
  });
  const headers = Object.fromEntries(Object.entries(request.headers).map(([key, value]) => [key, String(value)]));
  const answer = await backend.execute(query, {
    signal: cancelled.signal,
    context: headers,
    called: request.headers.host,
    scheme: request.socket instanceof TLSSocket ? 'https' : 'http',
  });
  send(response, 200, {
    results: answer.results.map((set) => ({
      columns: set.columns,
      rows: set.rows.map((row) => row.map(toJson)),
      rowsAffected: set.rowsAffected,
    })),
    executionTimeMs: answer.executionTimeMs,
    nodeId: answer.nodeId,
  });
}

interface QueryBody {
  query: string;
  params: SqlValue[];
  timeoutMs: number;
  clientId: string;
  sequence: number;
  oldestPending: number;
}

const FIELDS = {
  query: 'string',
  params: 'object',
  timeoutMs: 'number',
  clientId: 'string',
  sequence: 'number',
  oldestPending: 'number',
};

/** @param example a valid object, for the error message */
function parseObject(text: string, example: string): Readonly<Record<string, unknown>> {
  let body: unknown;
  try {
    body = JSON.parse(text, exactInteger);
  } catch (error) {
    throw new RpcError('invalid-request', `the body is not JSON: ${errorMessage(error)}`);
  }
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    throw new RpcError('invalid-request', `the body must be a JSON object like ${example}`);
  }
  return body as Readonly<Record<string, unknown>>;
}

function parseBody(text: string): QueryBody {
  const body = parseObject(text, '{"query": "select 1", "params": []}');
  for (const [field, value] of Object.entries(body)) {
    const type = FIELDS[field as keyof typeof FIELDS];
    if (type === undefined)
      throw new RpcError('invalid-request', `unknown field '${field}'; the fields are ${Object.keys(FIELDS).join(', ')}`);
    if (typeof value !== type || (type === 'number' && (!Number.isInteger(value) || (value as number) < 0))) {
      throw new RpcError(
        'invalid-request',
        `'${field}' must be a ${type === 'number' ? 'whole number >= 0' : type}, not ${show(value)}`,
      );
    }
  }
  const { query = '', params = [], timeoutMs = 0, clientId = '', sequence = 0, oldestPending = 0 } = body as Partial<QueryBody>;
  if (!Array.isArray(params)) throw new RpcError('invalid-request', `'params' must be an array, not ${show(params)}`);
  return { query, params: params.map(readParam), timeoutMs, clientId, sequence, oldestPending };
}

/** Reviver for JSON.parse, which would round integers beyond 2^53. */
function exactInteger(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source ?? '';
  const rounded = typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source ?? '');
  return rounded ? BigInt(source) : value;
}

const show = (value: unknown) => (typeof value === 'bigint' ? String(value) : JSON.stringify(value));

function readParam(value: unknown, at: number): SqlValue {
  if (value === null || typeof value === 'bigint' || typeof value === 'string') return value;
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return value;
    throw new RpcError('invalid-request', `params[${at}] is beyond the range of a 64-bit floating-point number`);
  }
  if (typeof value === 'boolean') return value ? 1 : 0;
  throw new RpcError('invalid-request', `params[${at}] must be null, a number, a string or a boolean, not ${show(value)}`);
}

/**
 * Converts an SQL value for JSON, which has no infinities and no blobs, and whose parsers round integers beyond 2^53. Infinities
 * and such integers become text, and blobs become base64.
 */
function toJson(value: SqlValue): null | number | string {
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return String(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  return value;
}

function sendError(response: ServerResponse, error: RpcError): void {
  send(response, httpStatusOf(error.code), {
    error: {
      code: error.code,
      message: error.message,
      maybeApplied: error.maybeApplied,
      ...(error.leader && { leader: error.leader }),
    },
  });
}

function send(response: ServerResponse, status: number, body: unknown, headers: Record<string, string> = {}): void {
  if (response.headersSent || response.destroyed) return;
  // The rest of a refused body is never read, so the connection must be closed.
  const rest = response.req.complete ? {} : { connection: 'close' };
  response
    .writeHead(status, { 'content-type': 'application/json; charset=utf-8', ...rest, ...headers })
    .end(`${JSON.stringify(body)}\n`);
}

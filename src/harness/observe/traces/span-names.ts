// Reads what a span of the system under test did. OpenTelemetry's semantic conventions renamed most
// attributes for HTTP, RPC and databases, so each is looked up under its new and its old name.

import { isIP } from 'node:net';
import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import type { PartKind } from '../../result/parts/path-details.ts';
import type { PathShare } from '../../result/schema.ts';
import { LINK_SCOPE, type ReceivedSpan } from './received-span.ts';
import {
  commandWithoutLiterals,
  nameWithoutLiterals,
  pathWithoutLiterals,
  sqlWithoutLiterals,
} from '../../../telemetry/literals.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';

/** Identifies one part (row) of the response time breakdown: its name, kind and service. */
export type PartLabel = Pick<PathShare, 'part' | 'kind' | 'service' | 'name' | 'caller' | 'peer'>;

/** Whether the span comes from the user's system, and not from the load generator or a reference node. */
export function isForeign({ scope }: ReceivedSpan): boolean {
  return scope !== OWN_SCOPE;
}

const labels = new WeakMap<ReceivedSpan, PartLabel>();

/** Returns the breakdown part for the self time of a span of the user's system. The time of its children is not included. */
export function describeSpan(span: ReceivedSpan): PartLabel {
  return labels.getOrInsertComputed(span, () => labelOf(span));
}

function labelOf(span: ReceivedSpan): PartLabel {
  const { service } = span;
  const label = (kind: PartKind, name: string, peer?: string): PartLabel => ({
    part: `${service}: ${kind === 'own' ? `own time in ${name}` : kind === 'statement' ? shortenStatement(name) : name}`,
    kind,
    service,
    name,
    ...(peer !== undefined && { peer }),
  });
  if (span.kind === 'server') return label('own', routeOf(span));
  const database = databaseOf(span);
  // A link has removed the values already.
  if (span.scope === LINK_SCOPE)
    return label(
      database ? 'statement' : (methodOf(span) ?? procedureOf(span)) ? 'call' : 'connect',
      span.statement ?? span.name,
      hostOf(span),
    );
  const wait = queryOf(span) === undefined && methodOf(span) === undefined ? waitOf(span) : undefined;
  if (wait !== undefined) return label(wait, nameWithoutLiterals(span.name), database);
  const statement = statementOf(span);
  if (statement !== undefined) return label('statement', statement, database);
  if (span.kind === 'client') return label('call', callOf(span), peerOf(span));
  return label(span.kind === 'producer' ? 'call' : 'internal', nameWithoutLiterals(span.name));
}

/** Recognises a wait for a lock, a pool or a connection by the span's name, because no semantic convention marks these waits. */
function waitOf({ name, scope }: ReceivedSpan): PartKind | undefined {
  const words = name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .replaceAll(/[^a-z]+/gi, ' ')
    .toLowerCase();
  if (/\b(release|unlock|held|hold)\b/.test(words)) return undefined;
  if (/\b(lock|mutex|semaphore)\b/.test(words)) return 'lock';
  if (/pool\b/.test(words) && /\b(connect(ion)?|acquire|wait|get(conn)?|checkout|borrow)\b/.test(words)) return 'pool';
  // SQLAlchemy's `connect` takes a connection from its pool.
  if (/\b(get|acquire) conn(ection)?\b/.test(words) || (words === 'connect' && scope.includes('sqlalchemy'))) return 'pool';
  return /\b(connect|dns lookup|tls handshake)$/.test(words) ? 'connect' : undefined;
}

/** The statement without its literals. Undefined if the span is no call to a database. */
export function statementOf(span: ReceivedSpan): string | undefined {
  const [database, query] = [databaseOf(span), queryOf(span)];
  if (query !== undefined && /redis|valkey|memcached/.test(database ?? '')) return commandWithoutLiterals(query);
  // A query in JSON is not used, because its literal values can be anywhere in it.
  if (query !== undefined && !/^\s*[[{]/.test(query)) return sqlWithoutLiterals(query, database);
  if (database === undefined && query === undefined) return undefined;
  const operation = firstAttribute(span, 'db.operation.name', 'db.operation');
  const collection = firstAttribute(span, 'db.collection.name', 'db.sql.table', 'db.mongodb.collection');
  const both = operation !== undefined && collection !== undefined ? `${operation} ${collection}` : undefined;
  return nameWithoutLiterals(firstAttribute(span, 'db.query.summary') ?? both ?? span.name);
}

/**
 * Whether a driver made the span for its own bookkeeping, such as `sql.rows` and `sql.conn.reset_session` of otelsql. Such a span
 * names the database, but runs no statement. The span that prepares a statement even has the statement's text.
 */
export function isBookkeeping(span: ReceivedSpan): boolean {
  return databaseOf(span) !== undefined && (queryOf(span) === undefined ? BOOKKEEPING : PREPARATION).test(span.name);
}

const PREPARATION = /^prepare\b|\.prepare(_?statement)?$/i;
const BOOKKEEPING = /[._](rows|reset_session|ping|prepare|begin(_tx)?|commit|rollback|close|next)$/i;

/** Returns the route of a server span, such as 'GET /orders/:id' or 'shop.Cart/Add'. */
export function routeOf(span: ReceivedSpan): string {
  const [method, path] = [methodOf(span), pathOf(span)];
  const route = firstAttribute(span, 'http.route') ?? (path && pathWithoutLiterals(path));
  return procedureOf(span) ?? (route === undefined ? nameWithoutLiterals(span.name) : `${method ?? ''} ${route}`.trim());
}

/**
 * Names an outgoing call, such as 'GET shop/orders/{id}'. IP addresses and ports are left out, because they differ from run to
 * run.
 */
function callOf(span: ReceivedSpan): string {
  const path = pathOf(span);
  const route = firstAttribute(span, 'url.template') ?? (path && pathWithoutLiterals(path));
  if (route === undefined) return procedureOf(span) ?? nameWithoutLiterals(span.name);
  const host = hostOf(span) ?? '';
  const isName = host !== 'localhost' && isIP(host.replaceAll(/[[\]]/g, '')) === 0;
  return procedureOf(span) ?? `${methodOf(span) ?? nameWithoutLiterals(span.name)} ${isName ? host : ''}${route}`;
}

function procedureOf(span: ReceivedSpan): string | undefined {
  const [service, method] = [firstAttribute(span, 'rpc.service'), firstAttribute(span, 'rpc.method')];
  return service === undefined || method === undefined ? method : `${service}/${method}`;
}

function peerOf(span: ReceivedSpan): string | undefined {
  const [host, port] = [hostOf(span), firstAttribute(span, 'server.port', 'net.peer.port') ?? urlOf(span)?.port];
  return firstAttribute(span, 'service.peer.name', 'peer.service') ?? (host && port ? `${host}:${port}` : host);
}

function hostOf(span: ReceivedSpan): string | undefined {
  return firstAttribute(span, 'server.address', 'net.peer.name') ?? urlOf(span)?.hostname;
}

function pathOf(span: ReceivedSpan): string | undefined {
  return firstAttribute(span, 'url.path', 'http.target') ?? urlOf(span)?.pathname;
}

function urlOf(span: ReceivedSpan): URL | undefined {
  return URL.parse(firstAttribute(span, 'url.full', 'http.url') ?? '') ?? undefined;
}

function methodOf(span: ReceivedSpan): string | undefined {
  return firstAttribute(span, 'http.request.method', 'http.method');
}

function databaseOf(span: ReceivedSpan): string | undefined {
  return firstAttribute(span, 'db.system.name', 'db.system');
}

function queryOf(span: ReceivedSpan): string | undefined {
  return firstAttribute(span, 'db.query.text', 'db.statement');
}

function httpStatusOf(span: ReceivedSpan): number {
  return Number(firstAttribute(span, 'http.response.status_code', 'http.status_code') ?? 0);
}

export function hasFailed(span: ReceivedSpan): boolean {
  return span.error !== undefined || span.attributes['error.type'] !== undefined || httpStatusOf(span) >= 500;
}

/** gRPC statuses that the client creates without a response from the server. */
const UNANSWERED: ReadonlySet<string> = new Set(['1', '4', '14', 'CANCELLED', 'DEADLINE_EXCEEDED', 'UNAVAILABLE']);

/** Whether a call failed without a response, so that the server may have continued to work on it. */
export function wasGivenUp(span: ReceivedSpan): boolean {
  if (span.kind !== 'client' || !hasFailed(span) || httpStatusOf(span) > 0) return false;
  const status = firstAttribute(span, 'rpc.status_code', 'rpc.response.status_code', 'rpc.grpc.status_code');
  return status === undefined || UNANSWERED.has(status);
}

/** The layer of a web framework that a span stands for, if any. */
export function layerOf(span: ReceivedSpan): 'middleware' | 'routing' | undefined {
  const type = firstAttribute(span, ...FRAMEWORKS);
  if (type === undefined || span.kind !== 'internal') return undefined;
  return type === 'middleware' && !/anonymous|patched/.test(span.name) ? 'middleware' : 'routing';
}

const FRAMEWORKS: readonly string[] = [
  'express',
  'router',
  'koa',
  'fastify',
  'hapi',
  'restify',
  'connect',
  'nestjs',
  'asgi.event',
].map((name) => `${name}.type`);

/** Returns the first of these attributes that the span has, unless it is empty. */
function firstAttribute({ attributes }: ReceivedSpan, ...names: readonly string[]): string | undefined {
  const value = names.map((name) => attributes[name]).find((each) => each !== undefined && each !== '');
  return value === undefined ? undefined : String(value);
}

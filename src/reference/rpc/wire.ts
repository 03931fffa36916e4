// Converts between wire messages and the system's own values. Validates all input.

import { Metadata } from '@grpc/grpc-js';
import type { ServiceError, StatusObject } from '@grpc/grpc-js';
import {
  HEADERS,
  type WireError,
  type WireInteger,
  type WireQueryRequest,
  type WireQueryResponse,
  type WireResultSet,
  type WireValue,
} from './contract.ts';
import type { SqlValue } from '../store/bytes.ts';
import type { ResultSet } from '../store/outcome.ts';
import { ERRORS, isErrorCode, RpcError } from './errors.ts';
import { checkParameterCount } from './request-size.ts';

/** A validated request. */
export interface Query {
  readonly sql: string;
  readonly params: readonly SqlValue[];
  /** Milliseconds from arrival, > 0. */
  readonly timeoutMs: number;
  /** Identifies the client, so that a retried write is applied once. If empty, a retried write may be applied twice. */
  readonly clientId: string;
  readonly sequence: number;
  readonly oldestPending: number;
}

export interface QueryAnswer {
  readonly results: readonly ResultSet[];
  /** Milliseconds at the server, from arrival to answer. */
  readonly executionTimeMs: number;
  readonly nodeId: string;
}

const DEFAULT_TIMEOUT_MS = 5_000;
export const LONGEST_TIMEOUT_MS = 3_600_000;
const LONGEST_CLIENT_ID = 64;
const LONGEST_SQL = 1 << 20;

export function readQuery(wire: WireQueryRequest): Query {
  const sql = wire.query ?? '';
  if (sql.trim() === '') throw new RpcError('invalid-request', 'the query is empty');
  if (sql.length > LONGEST_SQL)
    throw new RpcError('invalid-request', `the query has ${sql.length} characters; at most ${LONGEST_SQL} are allowed`);
  const params = wire.params ?? [];
  checkParameterCount(params);
  const timeoutMs = wire.timeoutMs || DEFAULT_TIMEOUT_MS;
  if (timeoutMs > LONGEST_TIMEOUT_MS)
    throw new RpcError('invalid-request', `timeout_ms is ${timeoutMs}; at most ${LONGEST_TIMEOUT_MS} is allowed`);
  const clientId = wire.clientId ?? '';
  if (clientId.length > LONGEST_CLIENT_ID) {
    throw new RpcError(
      'invalid-request',
      `client_id has ${clientId.length} characters; at most ${LONGEST_CLIENT_ID} are allowed`,
    );
  }
  const sequence = safeInteger(wire.sequence, 'sequence');
  const oldestPending = safeInteger(wire.oldestPending, 'oldest_pending');
  if (clientId !== '' && sequence < 1) throw new RpcError('invalid-request', 'a request with a client_id needs a sequence >= 1');
  if (oldestPending > sequence) {
    throw new RpcError(
      'invalid-request',
      `the request's oldest_pending (${oldestPending}) must not be above its sequence (${sequence})`,
    );
  }
  return { sql, params: params.map(readValue), timeoutMs, clientId, sequence, oldestPending };
}

export function writeQuery(query: Query): WireQueryRequest {
  return {
    query: query.sql,
    params: query.params.map(writeParameter),
    timeoutMs: Math.max(1, Math.ceil(query.timeoutMs)),
    clientId: query.clientId,
    sequence: query.sequence,
    oldestPending: query.oldestPending,
  };
}

export function writeAnswer(answer: QueryAnswer): WireQueryResponse {
  return { results: answer.results.map(writeResultSet), executionTimeMs: answer.executionTimeMs, nodeId: answer.nodeId };
}

export function readAnswer(wire: WireQueryResponse): QueryAnswer {
  return {
    results: (wire.results ?? []).map(readResultSet),
    executionTimeMs: wire.executionTimeMs ?? 0,
    nodeId: wire.nodeId ?? '',
  };
}

export function writeError(error: RpcError): WireError {
  return {
    code: error.code,
    message: error.message,
    maybeApplied: error.maybeApplied,
    ...(error.leader && { leaderId: error.leader.id, leaderEndpoint: error.leader.endpoint }),
  };
}

export function readError(wire: WireError): RpcError {
  const code = wire.code ?? '';
  const message = wire.message ?? '';
  // A newer server may send unknown codes. Keep the `maybeApplied` of such an error.
  if (!isErrorCode(code)) return new RpcError('internal', `${code}: ${message}`, { maybeApplied: wire.maybeApplied ?? false });
  const leader = wire.leaderId ? { id: wire.leaderId, endpoint: wire.leaderEndpoint ?? '' } : undefined;
  return new RpcError(code, message, { leader, maybeApplied: wire.maybeApplied ?? false });
}

/** The trailers carry the error's details. */
export function writeStatus(error: RpcError): Partial<StatusObject> {
  const metadata = new Metadata();
  metadata.set(HEADERS.code, error.code);
  metadata.set(HEADERS.maybeApplied, String(error.maybeApplied));
  if (error.leader) {
    metadata.set(HEADERS.leaderId, error.leader.id);
    metadata.set(HEADERS.leaderEndpoint, error.leader.endpoint);
  }
  return { code: ERRORS[error.code].status, details: error.message, metadata };
}

export function readStatus(error: ServiceError): RpcError {
  const get = (key: string) => String(error.metadata?.get(key)[0] ?? '');
  const code = get(HEADERS.code);
  if (code === '') return new RpcError('connection-lost', error.details || error.message, { cause: error });
  return readError({
    code,
    message: error.details,
    maybeApplied: get(HEADERS.maybeApplied) === 'true',
    leaderId: get(HEADERS.leaderId),
    leaderEndpoint: get(HEADERS.leaderEndpoint),
  });
}

function safeInteger(wire: WireInteger | undefined, name: string): number {
  const value = Number(wire ?? 0);
  if (!Number.isSafeInteger(value)) throw new RpcError('invalid-request', `the field ${name} must be below 2^53, not ${wire}`);
  return value;
}

export function readValue(wire: WireValue): SqlValue {
  if (wire.integerValue !== undefined) {
    const number = Number(wire.integerValue);
    return Number.isSafeInteger(number) ? number : BigInt(wire.integerValue);
  }
  if (wire.textValue !== undefined) return wire.textValue;
  if (wire.realValue !== undefined) return wire.realValue;
  if (wire.blobValue !== undefined) return wire.blobValue;
  return null;
}

/**
 * Encodes a query parameter, which callers in plain JavaScript may pass with any type.
 * @throws RpcError for unsupported types, which would otherwise arrive as NULL
 */
function writeParameter(value: SqlValue | boolean, at: number): WireValue {
  if (typeof value === 'boolean') return { integerValue: value ? 1 : 0 };
  if (value === null || ['string', 'number', 'bigint'].includes(typeof value) || value instanceof Uint8Array)
    return writeValue(value);
  const given = value === undefined ? 'undefined' : `of type ${Object.prototype.toString.call(value).slice(8, -1)}`;
  throw new RpcError(
    'invalid-request',
    `parameter ${at + 1} is ${given}: pass null, a number, a bigint, a boolean, a string or a Uint8Array`,
  );
}

export function writeValue(value: SqlValue): WireValue {
  if (value === null) return { nullValue: true };
  if (typeof value === 'string') return { textValue: value };
  if (typeof value === 'number')
    return Number.isSafeInteger(value) && !Object.is(value, -0) ? { integerValue: value } : { realValue: value };
  if (typeof value !== 'bigint') return { blobValue: value };
  if (BigInt.asIntN(64, value) !== value) throw new RpcError('invalid-request', `the parameter ${value} does not fit 64 bits`);
  return { integerValue: String(value) };
}

function writeResultSet(set: ResultSet): WireResultSet {
  return { columns: set.columns, rows: set.rows.map((row) => ({ values: row.map(writeValue) })), rowsAffected: set.rowsAffected };
}

function readResultSet(wire: WireResultSet): ResultSet {
  return {
    columns: [...(wire.columns ?? [])],
    rows: (wire.rows ?? []).map((row) => (row.values ?? []).map(readValue)),
    rowsAffected: Number(wire.rowsAffected ?? 0),
  };
}

import type { DatabaseProtocol, StatementEffect } from './database-protocol.ts';
import { http1 } from './http1/http1.ts';
import { http2 } from './http2/http2.ts';
import type { RequestProtocol } from './interceptor.ts';
import { mysql } from './mysql/mysql.ts';
import { postgresql } from './postgresql/postgresql.ts';
import { redis } from './redis/redis.ts';

export type KnownProtocol = DatabaseProtocol | RequestProtocol;

/** The protocols whose calls links read. The first one that matches a connection gets it. */
export const WIRE_PROTOCOLS: readonly KnownProtocol[] = [postgresql, mysql, redis, http2, http1];

/** Returns the names of the databases on which links can carry out this action. */
export function listDatabases(action: StatementEffect['action']): string[] {
  return WIRE_PROTOCOLS.flatMap((each) => ('actions' in each && each.actions.includes(action) ? [each.name] : []));
}

import { http1 } from './http1/http1.ts';
import { http2 } from './http2/http2.ts';
import type { DatabaseProtocol } from './interceptor.ts';
import { mysql } from './mysql/mysql.ts';
import { postgresql } from './postgresql/postgresql.ts';
import { redis } from './redis/redis.ts';
import type { WireProtocol } from './wire-protocol.ts';

/** The protocols on whose statements faults act. */
export const DATABASE_PROTOCOLS: readonly DatabaseProtocol[] = [postgresql, mysql, redis];

/** The protocols whose calls links read. The first one that matches a connection gets it. */
export const WIRE_PROTOCOLS: readonly WireProtocol[] = [...DATABASE_PROTOCOLS, http2, http1];

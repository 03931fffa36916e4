// The corpus: outages from public reports, each written anew on the real library, in a broken and a fixed form.
// `namedBy` says what `resilience` must find. It follows from the report, so never change it to fit a result.

import { basename, join } from 'node:path';
import type { Failure, WeaknessKind } from './naming.ts';

/** An outage is named if a row of this link, with one of these failures, has one of these weaknesses. */
export interface NamingRows {
  /** A failure of the whole system, such as a surge, needs no link. That of a worker has its name. */
  readonly link?: `${string} -> ${string}` | 'worker';
  readonly failures: readonly Failure[];
  readonly weaknesses: readonly WeaknessKind[];
}

export interface Outage {
  readonly folder: string;
  /** Address of the public report. */
  readonly report: string;
  /** The outage, in one sentence. */
  readonly sentence: string;
  /** The requests of the scenario's loads. */
  readonly routes: readonly [string, ...string[]];
  /** 'no row' means that no row has the report's trigger, so the outage always counts as missed. */
  readonly namedBy: NamingRows | 'no row';
}

interface LibraryOutage extends Outage {
  readonly language: 'Node' | 'Python' | 'Go' | 'Java';
  readonly library: string;
  readonly dependency: string;
  /** How the fixed form uses its dependency. */
  readonly design: string;
}

export const outageName = ({ folder }: Outage): string => basename(folder);

export const scenarioPath = ({ folder }: Outage): string => join(import.meta.dirname, folder, 'outage.scenario.ts');

export const OUTAGES: readonly LibraryOutage[] = [
  {
    folder: 'pg-idle-error',
    language: 'Node',
    library: 'pg 8.23.1',
    dependency: 'PostgreSQL',
    report: 'https://github.com/bytebase/dbhub/issues/422',
    sentence: 'The process dies when PostgreSQL closes an idle connection of its pool.',
    design: 'pool',
    routes: ['GET /orders'],
    namedBy: { link: 'api -> db', failures: ['restart', 'reset', 'idle restart', 'long outage'], weaknesses: ['dies'] },
  },
  {
    folder: 'axios-repeated-post',
    language: 'Node',
    library: 'axios 1.13.2, axios-retry 4.5.0',
    dependency: 'HTTP',
    report: 'https://github.com/softonic/axios-retry/issues/66',
    sentence: 'A payment whose response is lost is sent again, and the order is charged twice.',
    design: 'retries with an idempotency key',
    routes: ['POST /orders'],
    namedBy: {
      link: 'api -> provider',
      failures: ['lost response', 'reset', 'restart'],
      weaknesses: ['repeats a write', 'breaks a rule'],
    },
  },
  {
    folder: 'nats-gives-up',
    language: 'Node',
    library: '@nats-io/transport-node 3.4.0',
    dependency: 'NATS',
    report: 'https://github.com/nats-io/nats.node/issues/173',
    sentence: 'The client stops reconnecting after ten attempts, and stays closed when the broker is back.',
    design: 'one connection with heartbeats',
    routes: ['POST /events'],
    namedBy: { link: 'api -> broker', failures: ['long outage'], weaknesses: ['never recovers'] },
  },
  {
    folder: 'ioredis-no-timeout',
    language: 'Node',
    library: 'ioredis 5.8.2',
    dependency: 'Redis',
    report: 'https://github.com/langfuse/langfuse/pull/12574',
    sentence: 'Requests wait without end while Redis does not respond, because commands have no timeout.',
    design: 'one multiplexed connection',
    routes: ['GET /session'],
    namedBy: { link: 'api -> redis', failures: ['silence', 'dead connections'], weaknesses: ['hangs'] },
  },
  {
    folder: 'request-error-page',
    language: 'Node',
    library: 'request 2.88.2',
    dependency: 'HTTP',
    report: 'https://github.com/crisp-im/node-crisp-api/issues/9',
    sentence: 'The process dies when an API responds with an error page that is not JSON.',
    design: 'a connection for each request',
    routes: ['GET /rates'],
    namedBy: { link: 'api -> provider', failures: ['error statuses'], weaknesses: ['dies'] },
  },
  {
    folder: 'grpc-no-deadline',
    language: 'Node',
    library: '@grpc/grpc-js 1.14.7',
    dependency: 'gRPC',
    report: 'https://github.com/pathosDev/actor-ts/issues/577',
    sentence: 'Calls have no deadline, so they wait without end for a server that does not respond.',
    design: 'one channel, replaced after a timeout',
    routes: ['GET /price'],
    namedBy: { link: 'api -> pricing', failures: ['silence', 'dead connections'], weaknesses: ['hangs'] },
  },
  {
    folder: 'sqlalchemy-stale-pool',
    language: 'Python',
    library: 'SQLAlchemy 2.0.44, psycopg2 2.9.11',
    dependency: 'PostgreSQL',
    report: 'https://github.com/getredash/redash/issues/3817',
    sentence: 'After PostgreSQL restarted in a quiet moment, a request fails on a stale connection of the pool.',
    design: 'threads, and a pool that pings',
    routes: ['GET /orders'],
    namedBy: { link: 'api -> db', failures: ['idle restart'], weaknesses: ['uses stale connections'] },
  },
  {
    folder: 'sqlalchemy-held-session',
    language: 'Python',
    library: 'SQLAlchemy 2.0.44, psycopg2 2.9.11',
    dependency: 'PostgreSQL and HTTP',
    report: 'https://github.com/IBM/mcp-context-forge/issues/2518',
    sentence: 'Slow HTTP calls hold all connections of the database pool, so routes that only need the database stall too.',
    design: 'threads, a pool and a second dependency',
    routes: ['GET /tools', 'POST /invocations'],
    namedBy: { link: 'api -> provider', failures: ['silence', 'slowness'], weaknesses: ['spreads'] },
  },
  {
    folder: 'psycopg-closed-connection',
    language: 'Python',
    library: 'psycopg2 2.9.11',
    dependency: 'PostgreSQL',
    report: 'https://github.com/vanna-ai/vanna/issues/541',
    sentence: 'A closed connection is never opened again, so every later query fails.',
    design: 'threads, and a connection for each request',
    routes: ['GET /orders'],
    namedBy: {
      link: 'api -> db',
      failures: ['restart', 'reset', 'silence', 'idle restart', 'dead connections', 'long outage'],
      weaknesses: ['never recovers'],
    },
  },
  {
    folder: 'requests-no-timeout',
    language: 'Python',
    library: 'requests 2.32.5',
    dependency: 'HTTP',
    report: 'https://github.com/kobotoolbox/kpi/issues/1379',
    sentence: 'Calls without a timeout take all workers while another server is down, and the whole site stops responding.',
    design: 'a bounded number of threads',
    routes: ['GET /preview', 'GET /profile'],
    namedBy: { link: 'api -> provider', failures: ['silence'], weaknesses: ['hangs', 'spreads'] },
  },
  {
    folder: 'requests-retry-loop',
    language: 'Python',
    library: 'requests 2.32.5',
    dependency: 'HTTP',
    report: 'https://github.com/metabrainz/troi-recommendation-playground/pull/192',
    sentence: 'A POST that gets 503 or 429 is repeated without a pause or a limit, hundreds of times a second.',
    design: 'a session, and one retry',
    routes: ['GET /recording'],
    namedBy: { link: 'api -> provider', failures: ['error statuses'], weaknesses: ['retries in a storm', 'ignores Retry-After'] },
  },
  {
    folder: 'redis-required-cache',
    language: 'Python',
    library: 'redis-py 6.4.0',
    dependency: 'Redis',
    report: 'https://github.com/c2corg/v6_api/issues/573',
    sentence: 'The site goes down with its cache, although it could do without it.',
    design: 'cache-aside with a breaker',
    routes: ['GET /page'],
    namedBy: {
      link: 'api -> cache',
      failures: ['restart', 'reset', 'silence', 'long outage'],
      weaknesses: ['needs an optional dependency'],
    },
  },
  {
    folder: 'redis-dead-listener',
    language: 'Python',
    library: 'redis-py 6.4.0',
    dependency: 'Redis as a broker',
    report: 'https://github.com/open-webui/open-webui/issues/28909',
    sentence: 'A lost connection silently ends the task that listens for commands, and the process never subscribes again.',
    design: 'a consumer on asyncio',
    routes: ['POST /commands'],
    namedBy: {
      link: 'worker -> redis',
      failures: ['restart', 'reset', 'silence', 'idle restart', 'dead connections', 'long outage'],
      weaknesses: ['never recovers'],
    },
  },
  {
    folder: 'pgx-exit-at-start',
    language: 'Go',
    library: 'pgx 5.7.6',
    dependency: 'PostgreSQL',
    report: 'https://github.com/timescale/promscale/issues/1350',
    sentence: 'The service exits at once if it starts before its database.',
    design: 'a pool that connects on demand',
    routes: ['GET /orders'],
    namedBy: { link: 'api -> db', failures: ['down at the start'], weaknesses: ['fails to start', 'dies'] },
  },
  {
    folder: 'go-ignored-retry-after',
    language: 'Go',
    library: 'net/http',
    dependency: 'HTTP',
    report: 'https://github.com/DouglasdeMoura/chroncal/issues/105',
    sentence: 'A rate-limited call is repeated on its own short schedule, long before Retry-After has passed.',
    design: 'bounded retries with a back-off',
    routes: ['GET /rates'],
    namedBy: { link: 'api -> provider', failures: ['error statuses'], weaknesses: ['ignores Retry-After'] },
  },
  {
    folder: 'go-unclosed-body',
    language: 'Go',
    library: 'net/http',
    dependency: 'HTTP',
    report: 'https://github.com/orijtech/frontender/pull/8',
    sentence: 'Each response with an error status leaks a connection, because its body is never closed.',
    design: 'kept-alive connections without retries',
    routes: ['GET /rates'],
    namedBy: { link: 'api -> provider', failures: ['error statuses'], weaknesses: ['leaks'] },
  },
  {
    folder: 'grpc-ended-watch',
    language: 'Go',
    library: 'grpc-go 1.77.0',
    dependency: 'gRPC',
    report: 'https://github.com/square/p2/pull/805',
    sentence: 'A watch stream is not opened again after its connection broke, so the service never gets another update.',
    design: 'a stream with a watchdog',
    routes: ['GET /price'],
    namedBy: {
      link: 'api -> pricing',
      failures: ['restart', 'reset', 'silence', 'idle restart', 'dead connections', 'long outage'],
      weaknesses: ['never recovers'],
    },
  },
  {
    folder: 'go-redis-repeated-write',
    language: 'Go',
    library: 'go-redis 9.17.2',
    dependency: 'Redis',
    report: 'https://github.com/redis/go-redis/issues/2339',
    sentence: 'The client repeats a write whose reply was lost, so Redis applies it twice.',
    design: 'a pool, and an idempotent script',
    routes: ['POST /payouts'],
    namedBy: {
      link: 'api -> redis',
      failures: ['lost response', 'reset', 'silence', 'restart'],
      weaknesses: ['repeats a write', 'breaks a rule'],
    },
  },
  {
    folder: 'lettuce-dead-connection',
    language: 'Java',
    library: 'Lettuce 6.2.7',
    dependency: 'Redis',
    report: 'https://github.com/redis/lettuce/issues/2082',
    sentence:
      'After a failover without a reset, every command times out on the old connection, and the client never replaces it.',
    design: 'one shared connection, replaced after a timeout',
    routes: ['GET /session'],
    namedBy: { link: 'api -> redis', failures: ['dead connections'], weaknesses: ['never recovers'] },
  },
  {
    folder: 'jedis-pipeline-leak',
    language: 'Java',
    library: 'Jedis 5.1.3 (broken) and 5.2.0 (fixed)',
    dependency: 'Redis',
    report: 'https://github.com/redis/jedis/issues/3864',
    sentence: 'A pipeline that meets a socket error keeps its connection, until the pool is exhausted for good.',
    design: 'threads, and a pool that pings idle connections',
    routes: ['GET /currencies'],
    namedBy: {
      link: 'api -> redis',
      failures: ['silence', 'restart', 'reset', 'dead connections', 'long outage'],
      weaknesses: ['never recovers', 'leaks'],
    },
  },
];

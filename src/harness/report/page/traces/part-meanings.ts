// Explains each part of a request's time, for the page and the manual.

import type { PartKind } from '../../../result/parts/path-details.ts';
import { isKnownPart, type KnownPart } from '../../../result/path-parts.ts';
import type { PathShare } from '../../../result/schema.ts';

export const MEANINGS: Record<KnownPart, string> = {
  'generator wait': 'from the scheduled start of the request until it was sent: no virtual user was free',
  'generator connections': "in the load generator, waiting for a free connection: the load's limit on connections is too low",
  'generator busy': 'in the load generator, which was too busy to read the response',
  'retry pause': 'between a failed attempt and the next one',
  'failed attempts': 'the full duration of failed attempts',
  'pool wait': 'waiting for a connection',
  network:
    'the round trip between client and service, estimated from the quickest TCP handshake, or for the reference cluster from the times that both sides report',
  'event loop': 'waiting for a busy process: the request, or its response, had arrived and was not read yet',
  server: 'in the node that got the request, apart from the steps that are listed separately',
  mailbox: 'waiting for the Raft actor to take the request',
  append: "writing the leader's log, without making it durable",
  fsync: "making the leader's log durable",
  'peer network': 'between the leader and the follower that completed the majority, both ways',
  'peer append': 'writing the log of that follower',
  'peer fsync': 'making it durable there',
  quorum: 'the rest of the wait for a majority of the nodes',
  apply: 'from the commit until the transaction that applies it is over',
  'read-index': 'waiting for a majority to confirm the leader of a read, and for the store to catch up',
  'reader wait': 'waiting for a reader of the store',
  read: 'running the query',
  other: 'the rest: time for which the system sent no span, or work in the client',
};

const KIND_MEANINGS: Record<PartKind, string> = {
  generator: 'in the load generator, not in your system',
  network: MEANINGS.network,
  queue:
    'after the call was sent and before the service began to handle it: a backlog, too few workers, a proxy, or a stall in the caller or the service',
  answer:
    'after the service had ended its span and before the caller had the response: a large body, or a stall in the caller or the service',
  own: 'in the service, outside its child spans: computing, a busy event loop, or a wait that has no span',
  statement: 'a database query, until its result was read',
  pool: "waiting for a connection of the service's pool",
  connect: 'making a new connection',
  lock: 'waiting for a lock',
  call: 'a call to a service that sent no span for it',
  'retry-pause': 'between a failed call and its retry',
  internal: 'a span of your service, without its child spans',
  timing: "from the response's Server-Timing header",
};

export function meaningOf({ part, kind = 'internal' }: Pick<PathShare, 'part' | 'kind'>): string {
  return isKnownPart(part) ? MEANINGS[part] : KIND_MEANINGS[kind];
}

// Explains each part of a request's time, for the page and the manual.

import type { PartKind } from '../../../result/parts/path-details.ts';
import { isKnownPart, type KnownPart } from '../../../result/path-parts.ts';
import type { PathShare } from '../../../result/schema.ts';

export const MEANINGS: Record<KnownPart, string> = {
  'generator wait': 'from the scheduled start of the request until it was sent: no virtual user was free',
  'generator connections': 'in the generator, waiting for one of its own connections: the load allows too few',
  'generator busy': 'in the generator, which was too busy to read the response',
  'retry pause': 'between a failed attempt and the next one',
  'failed attempts': 'the full duration of failed attempts',
  'pool wait': 'waiting for a connection',
  network:
    "between client and member, both ways: the quickest TCP handshake, or with Windtunnel's nodes what remains when both sides have measured their own waits",
  'event loop': 'waiting for a busy process: the request, or its response, had arrived and was not read yet',
  server: 'at the node that was asked, outside the steps named here',
  mailbox: 'waiting for the Raft actor to take the request',
  append: "writing the leader's log, without making it durable",
  fsync: "making the leader's log durable",
  'peer network': 'between the leader and the follower that completed the majority, both ways',
  'peer append': 'writing the log of that follower',
  'peer fsync': 'making it durable there',
  quorum: 'what is left of the wait for a majority',
  apply: 'from the commit until the transaction that applies it is over',
  'read-index': 'waiting for a majority to confirm the leader of a read, and for the store to catch up',
  'reader wait': 'waiting for a reader of the store',
  read: 'running the statement',
  other: 'the rest: time for which the system sent no span, or work in the client',
};

const KIND_MEANINGS: Record<PartKind, string> = {
  generator: 'in the generator, not in the system',
  network: MEANINGS.network,
  queue:
    'after the call was sent and before the service began with it: a backlog, too few workers, a proxy, or a stall on either side',
  answer: 'after the service had ended its span and before the caller had the response: a large body, or a stall on either side',
  own: 'in the service, outside all spans below: computing, a busy event loop, or a wait that has no span',
  statement: 'a statement to a database, until its result was read',
  pool: "waiting for a connection of the service's pool",
  connect: 'making a new connection',
  lock: 'waiting for a lock',
  call: 'a call to something that sent no span for it',
  'retry-pause': 'between a call that failed and the next one like it',
  internal: 'a span of the system itself, without those below it',
  timing: "from the response's Server-Timing header",
};

export function meaningOf({ part, kind = 'internal' }: Pick<PathShare, 'part' | 'kind'>): string {
  return isKnownPart(part) ? MEANINGS[part] : KIND_MEANINGS[kind];
}

// Says in a sentence where slow requests spent their time. Tables use the short names of the parts instead.

import { formatPercent } from '../../../../runtime/numbers.ts';
import { isKnownPart, type KnownPart } from '../../../result/path-parts.ts';
import type { PathShare } from '../../../result/schema.ts';
import { largestShares } from './path-table.ts';

const SPENT: Readonly<Record<KnownPart, string>> = {
  'generator wait': 'waiting for the load generator',
  'generator connections': 'waiting for a connection of the load generator',
  'generator busy': 'waiting for the load generator to read the response',
  'retry pause': 'in pauses between retries',
  'failed attempts': 'on attempts that failed and were retried',
  'pool wait': 'waiting for a connection',
  network: 'on the network',
  'event loop': 'waiting for a busy process',
  server: 'in the server',
  mailbox: "in the node's queue",
  append: "writing the leader's log",
  fsync: "waiting for the leader's disk (fsync)",
  'peer network': 'on the network between the nodes',
  'peer append': "writing a follower's log",
  'peer fsync': "waiting for a follower's disk (fsync)",
  quorum: 'waiting for a majority of the nodes',
  apply: 'applying the write to the database',
  'read-index': 'waiting for a majority to confirm the read',
  'reader wait': 'waiting for a free reader of the database',
  read: 'running the query',
  other: 'outside the traced steps',
};

export function describeTimeSpent(shares: readonly PathShare[]): string {
  const parts = largestShares(shares).map(
    ({ part, share }, at) =>
      `${formatPercent(share)}${at === 0 ? ' of that time was spent' : ''} ${isKnownPart(part) ? SPENT[part] : `in ${part}`}`,
  );
  return parts.join(', and ');
}

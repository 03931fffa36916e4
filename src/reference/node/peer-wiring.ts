// Joins a replica with the streams to and from its peers.

import type { NodeId } from '../raft/protocol.ts';
import type { PeerBackend } from '../rpc/server.ts';
import type { PeerLink } from './peer-link.ts';
import type { RaftTracing } from './raft-tracing.ts';
import type { PeerLinks, Replica } from './replica.ts';

export function sendThrough(links: ReadonlyMap<NodeId, PeerLink>): PeerLinks {
  return {
    send: (to, messages) => links.get(to)?.send(messages),
    requestSpans: (to, requests) => links.get(to)?.requestSpans(requests),
    introduce: (to, introduction) => links.get(to)?.introduce(introduction),
    sendDigest: (to, digested) => links.get(to)?.sendDigest(digested),
    sendSnapshot: (to, message) => links.get(to)?.sendSnapshot(message),
  };
}

export function deliverTo(
  replica: Replica,
  tracing: RaftTracing | undefined,
): Omit<PeerBackend, 'clusterId' | 'nodeId' | 'peers' | 'secret'> {
  return {
    receive: (messages) => replica.receive(messages),
    requestSpans: tracing && ((requests) => tracing.requested(requests)),
    introduce: (from, introduction) => replica.hear(from, introduction),
    compare: (from, digested) => replica.compare(from, digested),
    transfer: (from, message) => replica.transfer(from, message),
  };
}

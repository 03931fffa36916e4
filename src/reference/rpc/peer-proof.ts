// Proves to a peer that a node belongs to the cluster.

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { NodeId } from '../raft/protocol.ts';

export interface PeerIdentity {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Valid for one receiver only, so that a process at a peer's address cannot use it elsewhere. */
export function provePeer(secret: string, { clusterId, from, to }: PeerIdentity): string {
  return createHmac('sha256', secret)
    .update(JSON.stringify([clusterId, from, to]))
    .digest('hex');
}

export function isProvenPeer(secret: string, identity: PeerIdentity, proof: string): boolean {
  const expected = Buffer.from(provePeer(secret, identity));
  const actual = Buffer.from(proof);
  return actual.byteLength === expected.byteLength && timingSafeEqual(actual, expected);
}

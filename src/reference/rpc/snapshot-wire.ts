// Encodes and decodes snapshot messages. A node requests a snapshot piece by piece and repeats
// unanswered requests. So messages may be lost, late or duplicated.

import type { Snapshot } from '../raft/protocol.ts';
import type { WireSnapshotMessage } from './contract.ts';
import { encodeConfiguration } from '../raft/configuration.ts';
import { natural, PeerFrameError, readConfiguration } from './peer-wire.ts';

export interface SnapshotHead extends Snapshot {
  readonly bytes: number;
  readonly checksum: number;
}

/** The requesting node chooses a `token` for each attempt. Answers repeat it. */
export type SnapshotMessage = { readonly token: number } & (
  | {
      readonly type: 'request';
      /** The snapshot must include this log entry. */
      readonly index: number;
      readonly offset: number;
    }
  | { readonly type: 'chunk'; readonly head: SnapshotHead; readonly offset: number; readonly data: Uint8Array }
  /** The sender is still copying its database. The first chunk follows when the copy is ready. */
  | { readonly type: 'preparing' }
  | { readonly type: 'refused' }
);

export function writeSnapshotMessage(message: SnapshotMessage): WireSnapshotMessage {
  const { token } = message;
  switch (message.type) {
    case 'request':
      return { token, request: { index: message.index, offset: message.offset } };
    case 'chunk': {
      const { base, term, bytes, checksum } = message.head;
      const { index, term: entryTerm, configuration } = base;
      const head = { index, entryTerm, configuration: encodeConfiguration(configuration), term, bytes, checksum };
      return { token, chunk: { head, offset: message.offset, data: message.data } };
    }
    case 'preparing':
      return { token, preparing: true };
    case 'refused':
      return { token, refused: true };
  }
}

/** @throws PeerFrameError */
export function readSnapshotMessage(wire: WireSnapshotMessage): SnapshotMessage {
  const token = natural(wire.token, 'token');
  if (wire.request) {
    const { index, offset } = wire.request;
    return { type: 'request', token, index: natural(index, 'index'), offset: natural(offset, 'offset') };
  }
  if (wire.chunk) {
    const { head = {}, offset, data = new Uint8Array() } = wire.chunk;
    const [index, entryTerm] = [natural(head.index, 'index of a snapshot'), natural(head.entryTerm, 'entry_term')];
    const [term, bytes] = [natural(head.term, 'term of a snapshot'), natural(head.bytes, 'bytes')];
    if (index === 0 || entryTerm === 0 || term < entryTerm || bytes === 0)
      throw new PeerFrameError(
        `a peer sent an invalid snapshot header (size ${bytes} bytes, term ${term}, last entry ${index} of term ${entryTerm})`,
      );
    const base = { index, term: entryTerm, configuration: readConfiguration(head.configuration) };
    const checksum = natural(head.checksum, 'checksum');
    return { type: 'chunk', token, head: { base, term, bytes, checksum }, offset: natural(offset, 'offset'), data };
  }
  if (wire.preparing) return { type: 'preparing', token };
  if (wire.refused) return { type: 'refused', token };
  throw new PeerFrameError('a peer sent a snapshot message without a body');
}

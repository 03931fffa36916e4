// A node's link to a peer that is down, has stopped reading, or keeps losing its connection. The size is the number of messages
// that the link was given before.

import { EventEmitter } from 'node:events';
import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { PeerLink } from '../../src/reference/node/peer-link.ts';
import type { Message } from '../../src/reference/raft/protocol.ts';
import type { PeerChannel } from '../../src/reference/rpc/peer-channel.ts';
import { settle, VirtualClock } from '../../src/runtime/virtual-clock.ts';
import { DOWN, repeat, sized } from './sized-benchmark.ts';

function makeAppend(index: number): Message {
  const entries = [{ index, term: 1, kind: 'command', data: new Uint8Array(64) }] as const;
  const position = { previousIndex: index - 1, previousTerm: 1, commitIndex: 0, round: 0 };
  return { type: 'append-request', from: 'a', to: 'b', term: 1, entries, ...position };
}

/** Returns a channel whose stream keeps all frames, as a socket that nobody reads does. */
function makeChannel(events: EventEmitter): PeerChannel {
  const frames: unknown[] = [];
  const stream = Object.assign(events, { write: (frame: unknown) => frames.push(frame), cancel() {} });
  return { makeBidiStreamRequest: () => stream, close() {} };
}

function toPeer(name: string, fault: 'down' | 'silent' | 'flapping'): SizedBenchmark {
  return sized(name, [300, 10_000], async (earlier) => {
    const clock = new VirtualClock();
    let events = new EventEmitter();
    const connect = (): Promise<PeerChannel> =>
      fault === 'down' ? Promise.reject(DOWN) : Promise.resolve(makeChannel((events = new EventEmitter())));
    const link = new PeerLink({
      clusterId: 'bench',
      from: 'a',
      to: 'b',
      endpoint: 'b:1',
      secret: undefined,
      tls: undefined,
      clock,
      connect,
    });
    await settle();
    let index = 0;
    const send = (): void => link.send([makeAppend(++index)]);
    repeat(earlier, send);
    const operation = async (): Promise<number> => {
      send();
      if (fault === 'flapping') events.emit('end');
      // The link's next attempt to connect is due.
      clock.fireNext();
      await Promise.resolve();
      return link.dropped;
    };
    return { operation, close: () => link.close() };
  });
}

export const PEER_LINK_SIZES: readonly SizedBenchmark[] = [
  toPeer('peer-is-down', 'down'),
  toPeer('peer-stops-reading', 'silent'),
  toPeer('peer-keeps-reconnecting', 'flapping'),
];

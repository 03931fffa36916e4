import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { RaftCore } from './core.ts';
import type { Input } from './protocol.ts';

test('a follower with too much to apply answers heartbeats, but acknowledges nothing new until it has applied', () => {
  const stored = { hardState: { term: 1, votedFor: undefined }, entries: [], appliedIndex: 0 };
  const core = new RaftCore({ id: 'a', peers: ['a', 'b', 'c'], random: new Random(1), maxUnappliedBytes: 3_000, ...stored });
  /** Steps with a disk that answers at once, and returns the acknowledged indexes. */
  const step = (input: Input): number[] =>
    core.step(input).flatMap((effect) => {
      if (effect.type === 'persist') return step({ type: 'persisted', sequence: effect.sequence });
      return effect.type === 'send' && 'matchIndex' in effect.message ? [effect.message.matchIndex] : [];
    });
  /** Everything before the request is committed. An entry counts as 1,000 bytes. */
  const request = (previousIndex: number, hasEntry: boolean) => {
    const entries = hasEntry ? [{ index: previousIndex + 1, term: 1, kind: 'command', data: new Uint8Array(800) } as const] : [];
    const place = { previousIndex, previousTerm: Math.min(1, previousIndex), commitIndex: previousIndex };
    return step({
      type: 'message',
      message: { type: 'append-request', from: 'b', to: 'a', term: 1, round: 1, entries, ...place },
    });
  };

  expect([0, 1, 2, 3, 4].map((index) => request(index, true))).toEqual([[1], [2], [3], [], []]);
  expect(request(5, false)).toEqual([3]);
  expect(step({ type: 'applied', index: 2 })).toEqual([]);
  expect(step({ type: 'applied', index: 3 })).toEqual([5]);
});

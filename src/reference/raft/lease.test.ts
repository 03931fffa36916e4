// testdata/lease.txt has the rest of the story.

import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { RaftCore } from './core.ts';

test('a voter keeps its promise for an election timeout, even if it knows the term of the candidate', () => {
  const stored = { hardState: { term: 2, votedFor: undefined }, entries: [], appliedIndex: 0 };
  const core = new RaftCore({ id: 'b', peers: ['a', 'b', 'c'], random: new Random(1), ...stored, leaseClockRatio: 1.1 });
  const voteAfter = (ticks: number) => {
    for (let tick = 0; tick < ticks; tick++) core.step({ type: 'tick' });
    core.step({
      type: 'message',
      message: { type: 'vote-request', from: 'c', to: 'b', term: 2, lastLogIndex: 0, lastLogTerm: 0 },
    });
    return core.status.votedFor;
  };
  expect([voteAfter(14), voteAfter(1)]).toEqual([undefined, 'c']);
});

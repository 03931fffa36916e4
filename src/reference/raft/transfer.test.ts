import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { RaftCore } from './core.ts';
import type { Message } from './protocol.ts';

const heartbeat = (round: number): Message => ({
  type: 'append-request',
  from: 'a',
  to: 'b',
  term: 1,
  previousIndex: 0,
  previousTerm: 0,
  entries: [],
  commitIndex: 0,
  round,
});

function follower(): RaftCore {
  const hardState = { term: 1, votedFor: undefined };
  return new RaftCore({ id: 'b', peers: ['a', 'b', 'c'], random: new Random(1), hardState, entries: [], appliedIndex: 0 });
}

test.each([
  ['asked after the latest heartbeat, a follower stands', 5, 'candidate'],
  ['a question that a heartbeat has overtaken is void: the leader may count on being the leader again', 4, 'follower'],
])('%s', (_name, round, role) => {
  const core = follower();
  core.step({ type: 'message', message: heartbeat(5) });
  core.step({ type: 'message', message: { type: 'timeout-now', from: 'a', to: 'b', term: 1, round } });
  expect(core.status).toMatchObject({ role });
});

test.each([
  ['a void question stays void after an election timeout, even if its heartbeat comes again', 1, 'follower'],
  ['the rounds of a former leader make no question void', 2, 'candidate'],
])('%s', (_name, term, role) => {
  const core = follower();
  core.step({ type: 'message', message: heartbeat(5) });
  while (core.status.role === 'follower') core.step({ type: 'tick' });
  core.step({ type: 'message', message: { ...heartbeat(4), term } });
  core.step({ type: 'message', message: { type: 'timeout-now', from: 'a', to: 'b', term, round: 4 } });
  expect(core.status).toMatchObject({ role });
});

import { expect, test } from 'vitest';
import type { WorkerCalls } from '../../../../survey/effects/worker-calls.ts';
import { judgeCounts } from './judge-counts.ts';

const CALL = { from: 'worker', to: 'db', protocol: 'redis', kind: 'statement' } as const;
const EMPTY = {
  rounds: 30,
  warmUp: [],
  sent: [],
  single: [],
  isTruncated: false,
  hasLinks: true,
  links: [],
  unread: [],
  gaps: [],
};

const count = (counts: Record<string, number>, ...ongoing: string[]): WorkerCalls => ({
  requests: 30,
  calls: Object.entries(counts).map(([name, perRequest]) => ({ ...CALL, name, perRequest })),
  ongoing: ongoing.map((name) => ({ ...CALL, name, isWrite: name === 'SET' })),
});

test.for<[string, WorkerCalls, WorkerCalls, string[], string]>([
  ['an N+1', count({ GET: 1, SET: 1 }), count({ GET: 31, SET: 1 }), ['statements slower 2 32'], 'held'],
  ['a loop among many calls', count({ SET: 50 }), count({ GET: 9, SET: 50 }), ['repeated statements slower 0 9'], 'held'],
  ['a renamed loop', count({ GET: 9 }), count({ HGET: 9, SET: 1 }), [], 'held'],
  ['a poll', count({ SET: 1 }, 'GET'), count({ GET: 9, SET: 1 }), [], 'held'],
  ['a new worker', count({}), count({ SET: 9 }), [], 'outside the scope'],
  ['a backlog in HEAD', count({ SET: 1 }), count({}, 'SET'), [], 'not answered'],
])("a worker's counts with %s", ([, before, after, expected, answer]) => {
  const { changes, questions } = judgeCounts(
    'shop',
    { base: { ...EMPTY, workers: before }, head: { ...EMPTY, workers: after } },
    [],
  );
  expect(changes.map(({ id, verdict, base, head }) => `${id} ${verdict} ${base} ${head}`)).toEqual(
    expected.map((each) => `shop jobs of worker ${each}`),
  );
  expect(questions.find(({ topic }) => topic === 'worker')?.answer).toBe(answer);
});

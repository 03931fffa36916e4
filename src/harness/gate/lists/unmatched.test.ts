import { expect, test } from 'vitest';
import { ASKED } from '../subjects/scenarios/testing/counted.ts';
import { findUnmatched } from './unmatched.ts';

const questions = [
  { ...ASKED, figure: 'counts' },
  { topic: 'worker', name: 'shop jobs of worker', figure: 'counts' },
  { topic: 'link', name: 'shop links' },
];
const gate = {
  status: 'complete',
  counts: [],
  unused: [],
  questions,
  subjects: [{ id: 'log/append' }],
  scenarios: [{ name: 'shop' }],
};

test.for([
  ...[
    'shop',
    'log/*',
    'raft/vote',
    'GET /a',
    'GET /a counts',
    'GET /a p95',
    'GET /a CPU time of api',
    'GET /a round trips to db',
    '**/* repeated queries',
    'GET /a growth of rows',
    'shop jobs of worker rows',
    'shop links',
  ].map((entry) => [entry, true]),
  ...['blog', 'GET /b p95', 'shop links p95', '**/a?p95'].map((entry) => [entry, false]),
])('the entry %s names something: %s', ([benchmark, matches]) => {
  expect(findUnmatched(gate, { thresholds: [{ benchmark }], gaps: [{ benchmark }], measured: ['raft/vote'] })).toMatchObject(
    matches ? [] : ['thresholds.json', 'accepted.json'].map((file) => ({ file, benchmark })),
  );
});

test.for([
  ['GET /a query', 'GET /a queries'],
  ['**/* queris', '**/* queries'],
  ['**/* Queries', '**/* queries'],
])('a slip in the figure of %s gets the suggestion %s', ([benchmark, nearest]) => {
  expect(findUnmatched(gate, { thresholds: [{ benchmark }] })).toEqual([{ file: 'thresholds.json', benchmark, nearest }]);
});

test.for([
  [{ shard: {} }, 0],
  [{ status: 'interrupted' }, 0],
  [{}, 1],
])('only a whole gate reports an entry: %j', ([more, count]) => {
  expect(
    findUnmatched(
      { status: 'complete', questions: [], counts: [], unused: [], subjects: [], ...more },
      { gaps: [{ benchmark: '*' }] },
    ),
  ).toHaveLength(count);
});

test.for([
  ['Log/Append', 'log/append'],
  ['GET /A queries', 'GET /a queries'],
  ['GET queries', 'GET /a queries'],
  ['a/quite-different-name', undefined],
])('the nearest name to %s is %s', ([benchmark, nearest]) => {
  expect(findUnmatched(gate, { thresholds: [{ benchmark }] })).toEqual([{ file: 'thresholds.json', benchmark, nearest }]);
});

test('an unused acceptance gets a suggestion only if it names nothing', () => {
  const unused = ['log/apend', 'log/append mean', 'GET /a queries', 'a/quite-different-name'].map((benchmark) => ({ benchmark }));
  expect(findUnmatched({ ...gate, unused }, {})).toEqual([
    { file: 'accepted.json', benchmark: 'log/apend', nearest: 'log/append' },
  ]);
});

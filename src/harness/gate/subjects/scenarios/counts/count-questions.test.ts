import { expect, test } from 'vitest';
import { makeRequests, requestAt } from '../../../../observe/calls/testing/builders.ts';
import { ASKED, failingWith, readingOf, withQueries } from '../testing/counted.ts';
import { answerLinks, answerUnseenQueries } from './count-questions.ts';
import { listFirstOnlyRoutes } from './first-requests.ts';
import { judgeCounts } from './judge-counts.ts';
import { withoutCounts } from '../scenario-rows.ts';

const judge = (base, head) => judgeCounts('shop', { base, head }, []);
const read = (ok, failed = 0, { status, ...more } = {}) => readingOf([...makeRequests(ok), ...failingWith(failed, status)], more);
const REPAIR = 'Repair the request, or leave it out.';
const SEND =
  'Send it in every iteration, and give one name to requests that differ only in a value (`name`, or `tags.name` in k6).';

test.for([
  ['it fails in both commits (status 404)', read(0, 3), readingOf([...failingWith(2, 401), ...failingWith(1, 404)]), REPAIR],
  ['it fails in both commits', read(0, 3), read(0, 3), REPAIR],
  [
    'it fails in both commits (status 500)',
    read(0, 3, { status: 500 }),
    read(0, 3, { status: 500 }),
    "The command `run` quotes the server's error. A new database may need its migrations, with --setup.",
  ],
  ['BASE never got it, so the load may have stopped early there', read(0), read(30), 'Make the load work in both commits.'],
  ['BASE never got it in 30 iterations', read(0), read(0, 29), SEND],
  ['HEAD never got it in 30 iterations', read(0, 3), read(0), SEND],
  ['2 of 4 requests to BASE failed (status 500)', read(2, 2, { status: 500 }), read(30), REPAIR],
  ['2 of 2 requests to HEAD failed', read(3), read(0, 2), REPAIR],
  ['3 of 3 requests to HEAD failed', read(3, 1), read(0, 3), REPAIR],
  [
    'its requests to BASE overlapped with others',
    read(2, 1),
    read(3),
    'Send it in a load of its own, or after the previous request has ended.',
  ],
  [
    'the system made more calls than the gate can record',
    read(2, 1),
    read(3, 0, { isTruncated: true }),
    'Look for a loop of calls, or test with less data.',
  ],
  [
    'the system may still have worked on a request that got no response',
    read(3),
    readingOf([...makeRequests(2), requestAt(0, 1, { outcome: 'abandoned' })]),
    'Repair that request, or raise its timeout.',
  ],
] as const)('a route is not counted because %s', ([why, base, head, remedy]) => {
  expect(judge(base, head).questions[0]).toEqual({
    ...ASKED,
    figure: 'counts',
    answer: 'not answered',
    reason: `GET /a was not counted, because ${why}`,
    remedy,
  });
});

test('a route that fails only in HEAD has a row, and no question', () => {
  const { losses, questions } = judge(read(1), read(0, 3));
  expect([losses, questions]).toMatchObject([
    [{ id: `${ASKED.name} failures`, question: { ...ASKED, figure: 'failures' }, base: 0, head: 100 }],
    [{ topic: 'link' }],
  ]);
  expect(withoutCounts('shop', 'failed', 'why').question).toEqual({ topic: 'scenario', name: 'shop', figure: 'counts' });
});

test.for([
  [read(2, 1), read(9), true],
  [read(2), read(10), false],
  [read(0, 2), read(3), true],
  [read(0, 3), read(3), false],
  [read(3, 1), read(3), false],
  [read(0, 0, { unpaced: read(9) }), read(0, 0, { unpaced: read(9) }), true],
])('a route is rare while more requests could count it (%#)', ([base, head, isRare]) => {
  expect(judge(base, head).needs.open).toMatchObject(isRare ? [{ route: { name: 'GET /a' } }] : []);
});

test('requests without pauses count as requests, and can only raise a suspicion', () => {
  const side = (queries) =>
    readingOf(
      [
        ...withQueries(3, 1, { responseBytes: queries }),
        ...makeRequests(50, { name: 'GET /b' }),
        ...failingWith(3, 500, { name: 'GET /c' }),
      ],
      { unpaced: readingOf(withQueries(20, queries, { responseBytes: queries })) },
    );
  expect(judge(side(1), side(9))).toMatchObject({
    needs: { fewestRequests: 23, open: [{ route: { name: 'GET /a' } }], jobs: undefined },
    roughRoutes: [{ head: { sent: 23 } }, {}, {}],
    changes: [
      { verdict: 'same' },
      {
        verdict: 'undecided',
        fewSamples: true,
        suspected: true,
        reason: expect.stringMatching(/^requests without pauses showed this/),
      },
    ],
  });
});

test('only a route that no later request has sent is a login', () => {
  const [a, b, login] = ['a', 'b', 'login'].map((name) => requestAt(0, 1, { name }));
  expect(
    listFirstOnlyRoutes({
      base: readingOf([a], { warmUp: [a, b, login] }),
      head: readingOf([], { unpaced: { sent: [b] } }),
    }),
  ).toMatchObject([{ name: 'login' }]);
});

test('a link that was not counted says where and why', () => {
  const reasons = (...gaps) =>
    answerLinks('shop', { base: readingOf([], { links: [{ from: 'api', to: 'bank' }] }), head: readingOf([], { gaps }) }).map(
      ({ reason }) => reason,
    );
  expect(reasons({ service: 'queue', reason: 'x' }, { service: 'db', reason: 'y' })).toEqual([
    undefined,
    'the calls from api to db were not counted in HEAD, because y',
    'calls are not counted, because x',
  ]);
  expect(reasons({ reason: 'x', isFailure: true })).toEqual(['the calls of shop were not counted in HEAD, because x']);
  expect(answerUnseenQueries('shop', 'no queries were counted, because x')).toMatchObject({
    name: 'shop queries',
    answer: 'not answered',
    reason: 'no queries were counted, because x',
  });
});

test.for([
  [12, ['held', 'not answered']],
  [60, ['held']],
])('one costly request among %d gives the answers %j', ([requests, expected]) => {
  const base = readingOf(withQueries(requests, 1), { links: [] });
  const head = readingOf([...withQueries(requests - 1, 1), ...withQueries(1, 30)], { links: [] });
  expect(judgeCounts('shop', { base, head }, []).questions.map(({ answer }) => answer)).toEqual(expected);
});

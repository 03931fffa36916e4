import { assert, expect, test } from 'vitest';
import { makeRequests, mapOf } from '../../../../observe/calls/testing/builders.ts';
import { fakeSystem } from '../../../../survey/testing/fakes.ts';
import { ASKED, failingWith, readingOf, withQueries } from '../testing/counted.ts';
import { judgeCounts } from './judge-counts.ts';
import { completeCounts, listUnreached } from './late-routes.ts';
import { playPassTogether } from './play-pass.ts';

const judge = (readings) => judgeCounts('shop', readings, []);
const late = { name: ASKED.name, route: ASKED.route, share: 0.2 };
const OTHER = { name: 'GET /b' };
const UNCOUNTED = {
  ...ASKED,
  figure: 'counts',
  answer: 'not answered',
  reason: 'shop web: GET /a was not counted, because no single request reached it',
  remedy: 'Send it in every iteration of the load.',
};

/** Another route always has a loop in HEAD. A round takes 1 ms. @param later gives the late route's requests so far */
async function complete({ base = [], head = base, later = () => makeRequests(3), warmUp = [], timed = [late], ...counting }) {
  const { clock, signal } = fakeSystem();
  const read = (sent, queries) =>
    readingOf([...withQueries(3, queries, OTHER), ...sent], { rounds: clock.now(), links: [], warmUp });
  const side = (queries) => ({
    beginPass: async () => ({
      playRound: async () => clock.advance(0.5),
      read: async () => read(later(clock.now(), queries), queries),
    }),
  });
  const play = (plan) => playPassTogether(mapOf({ base: side(1), head: side(9) }), plan, { clock, signal });
  const first = judge({ base: read(base, 1), head: read(head, 9) });
  const { changes, questions } = await completeCounts(
    first,
    timed,
    { scenario: 'shop', play, judge, budgetMs: 999, ...counting },
    { clock, signal },
  );
  expect([changes[0], questions[0]]).toEqual([first.changes[0], first.questions[0]]);
  return [clock.now(), changes.slice(1).map(({ verdict }) => verdict), ...questions.slice(1)];
}
const HELD = { answer: 'held' };
const doubted = { base: withQueries(2, 1), head: withQueries(3, 9) };

test.for([
  ['was counted', { base: makeRequests(1) }, [0, [], HELD]],
  ['was counted as slower', { base: withQueries(3, 1), head: withQueries(3, 9) }, [0, ['slower'], HELD]],
  ['failed often', { base: failingWith(3) }, [0, [], { reason: expect.stringContaining('fails in both') }]],
  ['failed rarely', { base: failingWith(2) }, [5, [], HELD]],
  ['is in doubt', doubted, [5, [], HELD]],
  ['is in doubt without time', { ...doubted, budgetMs: 0 }, [0, ['undecided'], HELD]],
  ['is in doubt without systems', { ...doubted, play: undefined }, [0, ['undecided'], HELD]],
  ['is new without systems', { play: undefined }, [0, [], UNCOUNTED]],
  ['is new without time', { budgetMs: 0 }, [0, [], UNCOUNTED]],
  ['does not come in time', { later: () => [], budgetMs: 30 }, [33, [], UNCOUNTED]],
  [
    'was due ten times',
    { later: () => [], warmUp: makeRequests(1) },
    [73, [], { answer: 'outside the scope', reason: 'a single user never sends it alone' }],
  ],
  ['needs a second batch', { later: (rounds, queries) => withQueries(rounds < 50 ? 1 : 3, queries) }, [73, ['slower'], HELD]],
  [
    'comes beside one that does not',
    { later: (_, queries) => withQueries(3, queries), timed: [late, { name: 'never', share: 0.2 }] },
    [73, ['slower'], HELD, { answer: 'outside the scope' }],
  ],
  ['meets a broken system', { ...doubted, later: () => assert.fail('api ended') }, [5, ['undecided'], UNCOUNTED]],
])('the rounds, rows and answers for a timed route that %s', async ([, options, expected]) =>
  expect(await complete(options)).toMatchObject(expected),
);

test('a bug is thrown', () => expect(complete({ judge: () => assert.fail('a bug') })).rejects.toThrow('a bug'));

test('a threshold may name a route that was counted', () => {
  expect(
    listUnreached({ name: 'shop', thresholds: [{ selector: { tags: { operation: 'GET /old' } } }] }, [
      { name: 'other' },
      { name: 'new', route: { name: 'GET /old' } },
    ]),
  ).toEqual([]);
});

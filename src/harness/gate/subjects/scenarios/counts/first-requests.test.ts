import { expect, test } from 'vitest';
import { failingWith, readingOf, withQueries } from '../testing/counted.ts';
import { judgeCounts } from './judge-counts.ts';

const ADDRESS = { load: 'web', operation: 'function', iteration: 0 };
const AS_NEW_USER = { ...ADDRESS, isNewUser: true };
const LOGIN = { name: 'POST /login', address: ADDRESS };

/** @param again the queries of each replay that succeeded */
function makeSide(queries: number, again: number[] = [], replays = again.length) {
  const warmUp = [...withQueries(1, queries, LOGIN), ...withQueries(1, 50)];
  const replayed = again.flatMap((count) => withQueries(1, count, { ...LOGIN, isReplay: true }));
  return readingOf([...withQueries(30, 1), ...replayed], {
    warmUp,
    countedWarmUp: warmUp,
    replays: Array.from({ length: replays }, () => AS_NEW_USER),
  });
}

test.each([
  ['has the same count', makeSide(1), makeSide(1), [], undefined],
  ['makes two more queries', makeSide(1), makeSide(3), [], undefined],
  ['is suspected', makeSide(1), makeSide(31), ['undecided'], AS_NEW_USER],
  ['costs as much for new users', makeSide(1, [1, 1, 1]), makeSide(31, [31, 31, 31]), ['slower'], undefined],
  ['has only filled a cache', makeSide(1, [1, 1, 1]), makeSide(31, [1, 1, 1]), [], undefined],
  ['is suspected, and refused in replays', makeSide(1, [], 4), makeSide(31, [], 4), ['undecided'], undefined],
])('a login that %s', (_, base, head, verdicts, replay) => {
  const { changes, needs, questions } = judgeCounts('shop', { base, head }, []);
  expect(changes.filter(({ counted }) => counted.quantity === 'statements').map(({ verdict }) => verdict)).toEqual(verdicts);
  expect(needs.open.map((each) => each.replay)).toEqual(replay ? [replay] : []);
  expect(questions).toContainEqual(expect.objectContaining({ name: 'shop web: POST /login', answer: 'held' }));
});

test('a first request that is meant to fail does not block the gate', () => {
  const side = readingOf(withQueries(30, 1), { warmUp: failingWith(1, 401, { name: 'GET /me' }) });
  const { questions } = judgeCounts('shop', { base: side, head: side }, []);
  expect(questions).toContainEqual(expect.objectContaining({ name: 'shop web: GET /me', answer: 'outside the scope' }));
});

import { expect, test } from 'vitest';
import { RouteNames } from '../../links/route-names.ts';
import { isRareRoute, LiveRoutes, nameTraffic, shareRouteNames } from './call-names.ts';
import { callAt, HTTP_CALL, repeat, TO_DB } from './testing/builders.ts';

const sessions = ['tarine', 'xkqzvw', 'qjwpzx', 'zvbqkj'].map((token) =>
  callAt(0, 1, { ...HTTP_CALL, name: `GET /sessions/${token}` }),
);
const hidden = { ...sessions[0], name: 'GET /sessions/{id}' };

test('tokens in paths are replaced, and statements stay', () => {
  expect(nameTraffic({ calls: [...sessions, callAt(0)] }, new RouteNames()).calls).toEqual([
    ...repeat(4, () => hidden),
    callAt(0),
  ]);
});

test('a value that one system has shown is a value in both', () => {
  const reading = (calls) => ({ single: [{ calls, doubtful: calls }] });
  expect(shareRouteNames(reading(sessions.slice(0, 1)), reading(sessions), [undefined, new RouteNames()])).toEqual({
    base: reading([hidden]),
    head: reading(repeat(4, () => hidden)),
  });
});

test.for([
  ['GET /keys', 2, true],
  ['GET /keys', 3, false],
  ['SELECT a', 1, false],
])('%s with %i calls is a rare route: %s', ([name, calls, expected]) => expect(isRareRoute({ name, calls })).toBe(expected));

test.for([
  ['SELECT a', [], [], true],
  ['GET /keys', [1, 2, 3], [1, 1, 1], true],
  ['GET /keys', [1, 2, 2], [1, 1, 1], false],
  ['GET /keys', [1, 2, 3], [1, 2, 2], false],
  ['GET /keys', [1, 2, 3, 4], [1, 1, 1, 2], true],
  ['GET /keys/xkqzvw', [1, 2, 3], [1, 1, 1], false],
])('%s with the totals %j and the alternatives %j is shown during the load: %s', ([name, totals, alternatives, expected]) => {
  const counts = alternatives.values();
  const live = new LiveRoutes({ countAlternatives: () => counts.next().value });
  for (const calls of totals) live.update([{ ...TO_DB, name, calls }]);
  expect(live.isShown({ ...TO_DB, name })).toBe(expected);
});

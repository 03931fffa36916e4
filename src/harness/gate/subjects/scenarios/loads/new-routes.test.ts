import { expect, test } from 'vitest';
import { callAt, HTTP_CALL, makeCalls, makeRequests, requestAt } from '../../../../observe/calls/testing/builders.ts';
import { judgeCounts } from '../counts/judge-counts.ts';
import { failingWith, pairOf, readingOf } from '../testing/counted.ts';
import { listMisfits, mergeCounts } from './merge-counts.ts';
import { describeNewRoute } from './new-routes.ts';

const cause = (unit, head, more) => ({ kind: 'statement', name: 'SELECT a', service: 'db', base: 0, unit, head, ...more });

test.for([
  [[callAt(0, 99, { rows: 999 }), callAt(0, 900, { role: 'control' })], []],
  [makeCalls(2, { rows: 500 }), [cause('rows', 1_000)]],
  [
    [callAt(0, 100), ...makeCalls(5, HTTP_CALL)],
    [cause('ms', 100), cause('calls', 5, { kind: 'call', name: 'GET /rates', service: 'bank' })],
  ],
])('a new route names loops, many rows and slow calls (%#)', ([calls, findings]) => {
  expect(describeNewRoute(pairOf([], [requestAt(0), ...makeRequests(2, { calls })])).findings).toEqual(findings);
});

test.for([
  [[], makeRequests(3), 1],
  [[], makeRequests(2), 0],
  [failingWith(1), makeRequests(1), 1],
  [failingWith(3), failingWith(3), 0],
  [makeRequests(1), makeRequests(3), 0],
])('a route is a misfit if it works only for the owner of the load (%#)', ([other, own, count]) => {
  expect([
    listMisfits({ routes: [pairOf(other, own)] }, 'head').length,
    listMisfits({ routes: [pairOf(own, other)] }, 'base').length,
  ]).toEqual([count, count]);
});

test('links are judged by the chosen load, and each route by a load that has it', () => {
  const count = (name, link) =>
    judgeCounts(
      'shop',
      {
        base: readingOf(makeRequests(3, { name }), { links: [] }),
        head: readingOf(makeRequests(3, { name }), { links: [{ from: 'api', to: link }] }),
      },
      [],
    );
  const byLoad = { head: count('GET /a', 'db'), base: count('GET /b', 'bank') };
  expect(mergeCounts('shop', byLoad.base, byLoad).questions.map(({ name }) => name)).toEqual([
    'shop web: GET /b',
    'shop api -> bank',
    'shop web: GET /a',
  ]);
});

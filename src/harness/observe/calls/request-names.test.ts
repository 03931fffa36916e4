import { expect, test } from 'vitest';
import { makeRoute } from '../../result/routes/identify-route.ts';
import { RouteTable } from '../../result/routes/route-table.ts';
import { learnRoutes, mayHaveSlugs, renameReading } from './request-names.ts';
import { callAt, repeat, requestAt } from './testing/builders.ts';

function send(table, path, round = 0) {
  const route = table.resolve('web', makeRoute('GET', path, undefined));
  return requestAt(100 * round, 100 * round + 9, { name: route.name, route, round });
}

test('only a slug that is new since the warm-up may be merged', () => {
  const table = new RouteTable();
  const warmUp = [send(table, '/items/red-mug')];
  send(table, '/');
  expect([mayHaveSlugs(table, warmUp), mayHaveSlugs(table, []), mayHaveSlugs(undefined, [])]).toEqual([false, true, false]);
  table.endLearning();
  expect(mayHaveSlugs(table, [])).toBe(false);
});

test.for([true, false])('a table learns from all requests in their order, with their counted calls (merges: %s)', (merges) => {
  const heard = [];
  const routeTable = { learn: (...args) => heard.push(args) && merges };
  const [first, second, third] = repeat(3, (round) =>
    requestAt(round, 9, { route: 'route', round, calls: [callAt(0), callAt(0, 1, { role: 'control' })] }),
  );
  expect(
    learnRoutes({
      routeTable,
      warmUp: [first],
      sent: [third, { ...third, route: undefined }, { ...third, round: undefined }],
      single: [third],
      unpaced: { sent: [second], single: [second] },
    }),
  ).toBe(merges);
  expect(heard).toEqual([
    ['web', repeat(3, (round) => ({ route: 'route', round, calls: round === 0 ? undefined : ['SELECT a'] }))],
  ]);
  expect([learnRoutes({ routeTable, single: [] }), learnRoutes({ sent: [first], single: [] })]).toEqual([false, false]);
});

test('a reading gets the names that its table has learned', () => {
  const route = { name: 'new' };
  const routeTable = { resolve: () => route };
  const readingOf = (request) => {
    const sent = [request, requestAt(0), requestAt(0, 9, { route })];
    return { routeTable, warmUp: sent, sent, single: sent, unpaced: { sent, single: sent } };
  };
  expect(renameReading(readingOf(requestAt(0, 9, { route: { name: 'old' } })))).toEqual(
    readingOf(requestAt(0, 9, { route, ...route })),
  );
  expect(renameReading({ routeTable, single: [] })).toEqual({ routeTable, single: [], sent: [], warmUp: [] });
});

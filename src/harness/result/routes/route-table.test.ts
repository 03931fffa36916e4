import { expect, test } from 'vitest';
import { makeRoute } from './identify-route.ts';
import { MAX_OPERATIONS_OF_PATH, RouteTable } from './route-table.ts';

const SLUGS = ['red', 'blue', 'green', 'black', 'white', 'pink', 'grey', 'gold'].map((colour) => `${colour}-mug`);
const ITEMS = SLUGS.map((slug) => `/items/${slug}`);
const IN_TURN = ITEMS.map((path) => [path]);

const resolve = (table: RouteTable, path: string) => table.resolve('users', makeRoute('GET', path, undefined));

/** Returns the paths of the routes that are left after these rounds. */
function learn(rounds: readonly string[][], callsOf = (_path: string) => ['SELECT item'], table = new RouteTable()): string[] {
  const requests = rounds.flatMap((paths, round) =>
    paths.map((path) => ({ route: resolve(table, path), round, calls: callsOf(path) })),
  );
  table.learn('users', requests);
  return table.list().map(({ path }) => path);
}

test('slugs that change with each round become one route, and a page beside them stays', () => {
  expect(learn(ITEMS.slice(0, 4).map((path) => ['/items/top-sellers', path]))).toEqual(['/items/top-sellers', '/items/:slug']);
});

test('only the place that varies is replaced', () => {
  const rounds = SLUGS.map((slug) => [`/shop/${slug}/price-list`, `/shop/${slug}/stock-level`, `/by/${slug}/${slug}/all`]);
  expect(learn(rounds)).toEqual(['/shop/:slug/price-list', '/shop/:slug/stock-level', '/by/:slug/:slug/all']);
});

test('pages stay apart if every round sends them, if they do different work, or if they are few', () => {
  expect(learn(ITEMS.map(() => ITEMS))).toEqual(ITEMS);
  expect(learn(IN_TURN, (path) => [`SELECT ${path}`])).toEqual(ITEMS);
  expect(learn([...IN_TURN.slice(0, 7), ...IN_TURN.slice(0, 7)])).toHaveLength(7);
  expect(learn(IN_TURN.slice(0, 3))).toHaveLength(3);
  expect(learn(SLUGS.map((slug) => [`/api/${slug}`]))).toHaveLength(8);
});

test('without calls to compare, more rounds are needed', () => {
  expect(learn(IN_TURN.slice(0, 7), () => [])).toHaveLength(7);
  expect(learn(IN_TURN, () => [])).toEqual(['/items/:slug']);
});

test('a slug that a threshold or a list names keeps its row, also in another process', () => {
  const table = new RouteTable();
  table.keepMentioned(['shop GET /items/red-mug queries']);
  expect(learn(IN_TURN, undefined, table)).toEqual(['/items/red-mug', '/items/:slug']);
  const copy = new RouteTable(structuredClone(table.learned));
  expect(['/items/red-mug', '/items/tea-pot'].map((path) => resolve(copy, path).path)).toEqual([
    '/items/red-mug',
    '/items/:slug',
  ]);
});

test('names do not change after a load has begun', () => {
  const table = new RouteTable();
  table.endLearning();
  expect(learn(IN_TURN, undefined, table)).toEqual(ITEMS);
});

test('the operations of a path are limited', () => {
  const table = new RouteTable();
  for (let at = 0; at < 1_000; at++) table.resolve('users', makeRoute('POST', '/rpc', `call${at}`));
  expect(table.list().slice(MAX_OPERATIONS_OF_PATH)).toEqual([
    { load: 'users', name: 'POST /rpc', method: 'POST', path: '/rpc' },
  ]);
});

test.for([
  ['GET', [900, 950, 920, 990], 1],
  ['GET', [900, 950, 920, 1_000], 4],
  ['GET', [0, 0, 0, 0], 4],
  ['POST', [2, 2, 2, 2], 4],
] as const)('four %s requests without calls and with %j bytes leave %d routes', ([method, sizes, routes]) => {
  const table = new RouteTable();
  const send = (round) => table.resolve('users', makeRoute(method, `/items/${SLUGS[round]}`, undefined));
  table.learn(
    'users',
    sizes.map((responseBytes, round) => ({ route: send(round), round, responseBytes, calls: [] })),
  );
  expect(table.list()).toHaveLength(routes);
});

test('slugs that are learned after a load can be given to the next run', () => {
  const table = new RouteTable();
  table.endLearning();
  table.resumeLearning();
  learn(
    ITEMS.map((path) => ['/items/top-sellers', path]),
    undefined,
    table,
  );
  const next = new RouteTable();
  next.addSlugs(Object.values(table.learned.slugs));
  expect(learn([['/items/top-sellers', '/items/tea-pot']], undefined, next)).toEqual(['/items/top-sellers', '/items/:slug']);
});

test.for([
  ['/admin', 20, {}, 1],
  ['', 20, {}, 1],
  ['/admin', 19, {}, 19],
  ['/admin', 20, { calls: ['SELECT user'] }, 20],
  ['/admin', 20, { responseBytes: 900 }, 20],
])('after "%s", %d pages whose first differs by %j are %d routes', ([prefix, length, difference, expected]) => {
  const table = new RouteTable();
  const requests = Array.from({ length }, (_, round) => ({
    route: resolve(table, `${prefix as string}/mug-${String.fromCodePoint(103 + round)}`),
    round,
    calls: ['SELECT item'],
    responseBytes: 500,
    ...(round === 0 && difference),
  }));
  table.learn('users', requests);
  expect(table.list()).toHaveLength(expected);
});

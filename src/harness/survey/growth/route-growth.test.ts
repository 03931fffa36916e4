import { expect, test } from 'vitest';
import { repeat, TO_DB } from '../../observe/calls/testing/builders.ts';
import { readSize } from '../testing/sizes.ts';
import { summariseGrowth } from './route-growth.ts';

const SIZES = [10, 100, 1_000];
const summarise = (course, repeatsWrites = true) =>
  summariseGrowth(
    SIZES,
    course.map((each) => (each ? readSize(each) : new Map())),
    repeatsWrites,
  )[0];
const LIST = 'SELECT * FROM orders';
const FEW = 'it was measured at fewer than three sizes';
const NO_GROWTH = 'nothing shows that its data grew';
const EMPTY = { load: 'web', name: 'GET /a', series: [], tables: [], causes: [] };

test('a growing route has its series, its tables and the calls that have gained most', () => {
  const course = SIZES.map((size) => ({
    queries: size,
    rows: size - 10,
    bytes: 50,
    cpuMs: { api: size / 10 },
    calls: {
      'SELECT * FROM users': { time: 5_000 + size / 10 },
      [LIST]: { queries: 3, rows: size, time: size },
      'SELECT * FROM items': { queries: size, rows: 2 * size },
    },
  }));
  expect(summarise(course)).toStrictEqual({
    ...EMPTY,
    tables: ['orders'],
    series: [
      { quantity: 'queries', values: SIZES, shape: 'linear' },
      { quantity: 'rows', values: [0, 90, 990], shape: 'linear' },
      { quantity: 'response bytes', values: [50, 50, 50], shape: 'flat' },
      { quantity: 'CPU time', service: 'api', values: [1, 10, 100], withBackground: [1, 10, 100], shape: 'linear' },
    ],
    causes: [
      { of: 'queries', ...TO_DB, name: 'SELECT * FROM items' },
      { of: 'rows', ...TO_DB, name: LIST },
      { of: 'time', ...TO_DB, name: LIST },
    ],
  });
});

const broken = { figures: undefined, failed: 3, failure: '500' };
test.for([
  ['nothing changes', repeat(3, () => ({ calls: { [LIST]: {} } })), { open: NO_GROWTH }],
  ['its count is open', [{}, {}, { open: 'a timer' }], { open: 'a timer' }],
  ['a service is busy once', [{ cpuMs: { db: 1 } }, { busy: { db: 1 } }, { cpuMs: { db: 1 } }], { busy: true, open: NO_GROWTH }],
  ['it is missing at first', [undefined, {}, {}], { open: FEW }],
  ['it is missing at last', [{}, {}, undefined], { open: FEW }],
  ['it never works', [broken, broken, broken], { open: FEW }],
  [
    'it breaks',
    [{}, { ...broken, open: 'all failed' }, {}],
    { failed: { size: 100, failure: '500' }, open: `${FEW}, because all failed` },
  ],
  ['some requests fail', [{}, { ...broken, failed: 2 }, {}], { open: FEW }],
  ['it is not sent', [{}, { ...broken, failed: 0, sent: 0 }, {}], { open: FEW }],
  ['it needs an outside server', [{}, { failed: 3, outside: ['pay:443'] }, {}], { open: FEW }],
] as const)('a route has no shape if %s', ([, course, expected]) => {
  expect(summarise(course)).toStrictEqual({ ...EMPTY, ...expected });
});

test.for([
  [[100, 299, 299], NO_GROWTH],
  [[100, 299, 300], undefined],
  [[1_000, 1_499, 1_499], NO_GROWTH],
  [[1_000, 1_500, 1_500], undefined],
])('responses of %j bytes may have filled a page', ([sizes, open]) => {
  expect(summarise(sizes.map((bytes) => ({ bytes }))).open).toBe(open);
});

test.for([
  [LIST, { rows: 4 }, true, ['orders']],
  [LIST, { rows: 3 }, true, []],
  [LIST, { rows: 9, queries: 2 }, true, []],
  [`${LIST} JOIN users`, { rows: 9 }, true, []],
  ['INSERT INTO orders SELECT * FROM carts', {}, true, ['orders']],
  ['INSERT INTO orders', {}, false, []],
  ['INSERT INTO orders', { queries: 0 }, true, []],
  ['INSERT INTO orders VALUES (?) ON CONFLICT DO NOTHING', {}, true, []],
  ['EXPLAIN INSERT INTO orders', {}, true, []],
])('the tables that have grown if %s changes to %j (writes repeat: %s)', ([name, last, repeatsWrites, tables]) => {
  expect(
    summarise([{ calls: { [name]: {} } }, {}, { calls: { [name]: last, 'SELECT * FROM late': { rows: 9 } } }], repeatsWrites)
      .tables,
  ).toEqual(tables);
});

test.for([
  [101, 'linear'],
  [102, undefined],
])('10 ms more in the database beside a rise to %i ms in the API are %s', ([lastMs, shape]) => {
  const course = [
    { api: 1, db: 2 },
    { api: 10, db: 3 },
    { api: lastMs, db: 12 },
  ].map((cpuMs, at) => ({ rows: SIZES[at], cpuMs: { ...cpuMs, bank: 1 + at / 10 } }));
  expect(summarise(course).series.map((each) => each.shape)).toEqual(['linear', 'linear', shape, 'flat']);
});

test('samples are kept only if every size has them', () => {
  const sampled = { queries: 1, samples: { queries: [1, 1] } };
  expect([sampled, { queries: 1 }].map((last) => summarise([sampled, last]).series[0].samples)).toEqual([
    [[[1, 2]], [[1, 2]]],
    undefined,
  ]);
});

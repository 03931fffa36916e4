import { expect, test } from 'vitest';
import { repeat, TO_DB } from '../../../../observe/calls/testing/builders.ts';
import { packSamples } from '../../../../result/parts/samples.ts';
import { nameOf } from '../testing/counted.ts';
import { cannotPass, compareGrowth, warnOfEmptyRoutes } from './judge-growth.ts';

const SIZES = [10, 100, 1_000];
const rows = (values, more) => ({ quantity: 'rows', values, ...more });
const cpu = (values, more) => ({ quantity: 'CPU time', service: 'api', values, ...more });
const FLAT = cpu([1, 1, 1]);
const routeOf = (series, more) => ({
  load: 'web',
  name: 'GET /a',
  series,
  causes: [{ of: 'rows', ...TO_DB, name: 'q' }],
  ...more,
});
const growthOf = (series, route, more) => ({ sizes: SIZES, routes: [routeOf(series, route)], ...more });
const hottest = { service: 'api', name: 'merge', share: 1 };

async function compare(base, head, thresholds = []) {
  const plans = [];
  const measure = async (side, plan) => plans.push(plan) && { base, head }[side];
  const explain = async () => ({
    dataGrowth: { ...head, routes: head.routes.map((route) => ({ ...route, hottest })) },
    notes: ['profiled'],
  });
  return { ...(await compareGrowth('shop', { budgetMs: 10 }, thresholds, measure, explain)), plans };
}
const rowOf = (figure, more) => ({
  type: 'growth',
  ...nameOf(figure),
  better: 'lower',
  verdict: 'slower',
  withData: { size: 1_000 },
  ...more,
});
const compared = (routes) =>
  `The growth of ${routes} was compared up to size 1,000. A cost that shows only with more data stays unseen: --grow-for allows more time.`;

test('new rows name their query, and a CPU time that fell needs no profile', async () => {
  const base = growthOf([cpu([1, 10, 100])]);
  const head = growthOf([rows(SIZES), FLAT], { hottest });
  expect(await compare(base, head)).toEqual({
    measured: { base, head },
    question: { topic: 'growth test', name: 'shop', answer: 'held' },
    notes: [compared('1 route')],
    plans: [{ budgetMs: 10 }, { budgetMs: 30, sizes: SIZES, unevenRoutes: [] }],
    changes: [
      rowOf('growth of rows', {
        measure: 'calls',
        unit: 'per operation',
        base: 0,
        head: 1_000,
        reason: 'up to size 1,000, it is flat in BASE and linear in HEAD: `q` has gained the most rows',
      }),
      rowOf('growth of CPU time of api', {
        measure: 'cpu',
        unit: 'ms',
        verdict: 'faster',
        base: 100,
        head: 1,
        ratio: 0.01,
        reason: 'up to size 1,000, it is linear in BASE and flat in HEAD',
      }),
    ],
  });
});

test('a CPU time that rose gets its function, whatever the size of other changes', async () => {
  const { changes, notes } = await compare(
    growthOf([FLAT]),
    growthOf([cpu([1, 2, 10]), rows(SIZES, { quantity: 'queries' }), rows(SIZES, { quantity: 'response bytes' })]),
  );
  expect([changes, notes]).toMatchObject([
    [{ withData: { place: hottest } }, { measure: 'calls' }, { measure: 'traffic' }],
    [compared('1 route'), 'profiled'],
  ]);
});

const db = { service: 'db' };
test.for([
  ['twice the value and a worse shape', [rows([500, 500, 500])], [rows(SIZES)], 'slower'],
  ['less than twice', [rows([501, 501, 501])], [rows(SIZES)], ''],
  ['three times and the same shape', [rows(SIZES)], [rows([30, 300, 3_000])], 'slower'],
  ['less than three times', [rows(SIZES)], [rows([30, 300, 2_999])], ''],
  ['a higher flat value', [FLAT], [cpu([9, 9, 9])], ''],
  ['a listed change', [rows([100, 100, 100])], [rows(SIZES)], '', [{ benchmark: 'GET /a growth of rows', change: '1000%' }]],
  ['another quantity in BASE', [rows(SIZES, { quantity: 'queries' })], [rows(SIZES)], 'slower'],
  ['1 ms above the background', [{ ...FLAT, withBackground: [1, 1, 9] }], [cpu([1, 2, 10])], 'slower'],
  ['less above it', [{ ...FLAT, withBackground: [1, 1, 9.5] }], [cpu([1, 2, 10])], ''],
  ['a service that BASE lacks', [FLAT], [cpu(SIZES, db)], ''],
  ['two sizes in BASE', [cpu([1, 1])], [rows(SIZES)], ''],
  ['no series in BASE', [], [rows(SIZES)], ''],
  ['a further size in HEAD', [FLAT], [rows([...SIZES, 1_000])], 'slower'],
  ['a side effect', [FLAT, cpu([4, 4, 4], db)], [cpu([1, 10, 100]), cpu([4, 4, 12], db)], 'slower'],
])('growth with %s', async ([, base, head, expected, thresholds]) => {
  expect((await compare(growthOf(base), growthOf(head), thresholds)).changes.map(({ verdict }) => verdict).join()).toBe(expected);
});

const uneven = (costly, values = SIZES) =>
  rows(values, { samples: SIZES.map((size) => packSamples(repeat(35, (at) => (at < costly ? size : 0)))) });
test.for([
  [[], 12, [{ verdict: 'slower', reason: expect.stringContaining('in HEAD, in 12 of 35 requests:') }]],
  [[], 3, [{ verdict: 'undecided', fewSamples: true, suspected: true }]],
  [[uneven(1, [1, 1, 1])], 3, []],
  [[rows([1, 1, 1], { samples: repeat(3, () => [[500, 35]]) })], 12, []],
])('growth in only some requests (%#)', async ([base, costly, expected]) => {
  expect(await compare(growthOf([FLAT, ...base]), growthOf([FLAT, uneven(costly)]))).toMatchObject({
    changes: expected,
    plans: [{}, { unevenRoutes: ['web\nGET /a'] }],
  });
});

test('a route fails only if BASE has worked with more data', async () => {
  const broken = growthOf([cpu([1, 1])], { failed: { size: 1_000, failure: '500' } });
  expect((await compare(growthOf([FLAT]), broken)).changes).toEqual([
    rowOf('failures with more data', {
      measure: 'failures',
      unit: 'percent',
      base: 0,
      head: 100,
      reason: 'at size 1,000, it fails only in HEAD (500)',
    }),
  ]);
  expect([(await compare(broken, broken)).changes, (await compare(growthOf([FLAT]), growthOf([]))).changes]).toEqual([[], []]);
});

const UNKNOWN = [
  compared('0 routes'),
  'The growth of these routes is not known, because their data did not grow or they did not work: GET /a.',
];
const BUSY = 'the CPU time of GET /a is not known, because a service was busy between the requests';
const flat = (...args) => growthOf([FLAT], ...args);
test.for([
  [flat({ name: 'GET /old' }), flat(), UNKNOWN],
  [flat(), flat({ open: 'empty', busy: true }), UNKNOWN],
  [growthOf([cpu([1, 1])]), flat(), UNKNOWN],
  [
    flat(),
    growthOf([rows([1, 1, 1])]),
    [compared('1 route'), 'The growth of CPU time was not compared, because it could not be read.'],
  ],
  [flat({ busy: true }), flat(), [compared('1 route')], BUSY],
  [flat(), flat({ busy: true }), [compared('1 route')], BUSY],
  [flat({}, { problem: 'a' }), flat(), [compared('1 route')], 'in BASE, a'],
  [flat({}, { problem: 'a' }), flat({}, { problem: 'b' }), [compared('1 route')], 'in HEAD, b'],
  [flat(), flat({}, { sizes: [10, 100], problem: 'b' }), [], 'in HEAD, b'],
])('what was not compared is named (%#)', async ([base, head, expected, problem]) => {
  const { notes, question } = await compare(base, head);
  expect([notes, question.reason]).toEqual([expected, problem && `the growth test is incomplete: ${problem}`]);
});

test.for([
  ['command', {}, true],
  ['command', { gaps: [{}] }, false],
  ['writes', {}, false],
])('no data from the source %s, with %j, cannot pass: %s', ([source, rules, expected]) => {
  expect(cannotPass({ changes: [], measured: { head: { source, sizes: [] } } }, rules)).toBe(expected);
});

test('a route is empty if all its responses are', () => {
  expect(
    warnOfEmptyRoutes({ sent: [{ name: 'a', isEmptyList: true }, { name: 'b', isEmptyList: true }, { name: 'b' }] }),
  ).toEqual([expect.stringContaining('not measured: a. Add --grow')]);
});

// The growth experiment on simulated routes, whose true costs are known.

import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { cannotPass, compareGrowth } from '../../gate/subjects/scenarios/counts/judge-growth.ts';
import { growthPart } from '../../report/page/calls/growth-part.ts';
import { markup } from '../../report/page/html/markup.ts';
import { dataGrowth } from '../../result/parts/data-growth.ts';
import { addFunctions, growData } from './grow-data.ts';
import { listGrowthFindings } from './growth-findings.ts';
import { findShape } from './shape.ts';

const exactly = (value) => ({ min: value, median: value, max: value });

function readRoute(
  name,
  {
    query = 'SELECT * FROM orders',
    queries = 1,
    rows = 1,
    items = rows,
    api = 1,
    db = 0.3,
    isBusy,
    wholeDb = db,
    samples,
    ...more
  },
) {
  const counts = { statements: exactly(queries), calls: exactly(0), rows: exactly(rows), links: [{ calls: exactly(queries) }] };
  const computing = [{ service: 'api', functions: [{ name: 'mergeRows', file: 'export.js', line: 41, share: 0.95 }] }];
  const figures = {
    ...counts,
    cpuMs: { api, db },
    timeMs: exactly(api + db),
    responseBytes: exactly(120 + 40 * items),
    computing,
  };
  return {
    route: { load: 'users', name, sent: 5, failed: 0, figures, ...more },
    cpuMs: new Map(Object.entries(isBusy ? { api } : { api, db })),
    samples,
    wholeCpuMs: new Map(Object.entries({ api, db: wholeDb })),
    calls: new Map([[query, { from: 'api', to: 'db', name: query, queries, rows, time: db }]]),
  };
}

function simulate(read, { msPerWrite = 4, name = 'GET /orders', ...plan } = {}) {
  let [size, nowMs] = [0, 0];
  const system = {
    source: 'writes',
    async grow(wanted, limitMs) {
      const added = Math.min(wanted - size, Math.floor(limitMs / msPerWrite));
      nowMs += added * msPerWrite;
      return (size += added);
    },
    measure: async () =>
      new Map([
        [`users\n${name}`, readRoute(name, read(size))],
        ['users\nPOST /orders', readRoute('POST /orders', { query: 'INSERT INTO orders VALUES (?)' })],
      ]),
  };
  return [system, { budgetMs: 40_000, clock: { now: () => nowMs }, onStep() {}, ...plan }];
}

const grow = (read, options) => growData(...simulate(read, options));
const explain = async (read, measured) => ({ ...measured, routes: await addFunctions(measured, ...simulate(read)) });

const byKey = () => ({});
const paged = (limit) => (size) => ({ rows: Math.min(limit, size), api: 1 + Math.min(limit, size) / 10 });
const whole = (size) => ({ rows: size, api: 1 + size / 100 });
const quadratic = (size) => ({ rows: size, api: 1 + size ** 2 / 1e4 });
const scan = (size) => ({ db: 0.3 + size / 2_000 });
const breaks = (size) => (size > 1_000 ? { figures: undefined, failed: 5, failure: '500' } : {});

describe('findings', () => {
  test.each([
    ['a read by key', byKey, []],
    ['a page of 20', paged(20), []],
    ['a page of 100', paged(100), []],
    ['a page of 1,000', paged(1_000), []],
    ['a whole list', whole, ['unlimited-list']],
    ['a list that is read in batches', (size) => ({ ...whole(size), queries: Math.ceil(size / 100) }), ['unlimited-list']],
    ['a query for each row', (size) => ({ queries: size, rows: size, items: 1 }), ['query-per-row']],
    ['a quadratic loop', quadratic, ['superlinear-cost', 'unlimited-list']],
    ['a scan', scan, ['growing-cost']],
    ['a count in the application', (size) => ({ rows: size, items: 1 }), ['growing-cost']],
    ['a route that breaks', breaks, ['fails-with-data']],
  ])('of %s', async (_, read, kinds) => {
    expect(listGrowthFindings(dataGrowth.parse(await grow(read))).map(({ kind }) => kind)).toEqual(kinds);
  });

  test('do not blame a database for its health checks during a slow request', async () => {
    const growth = await grow((size) => ({ api: 1 + size / 10, db: size < 10_000 ? 0.3 : 40 }));
    expect(listGrowthFindings(growth).map(({ kind, service }) => [kind, service])).toEqual([['growing-cost', 'api']]);
  });

  test('name the table and the line', async () => {
    const [{ sentence }] = listGrowthFindings(await explain(quadratic, await grow(quadratic)));
    expect(sentence).toMatch(/grows faster than `orders`.*95% of it is in `mergeRows` \(`export.js:41`\)/);
  });
});

test.each([
  [{ query: 'SELECT * FROM tags' }, 'nothing shows that its data grew'],
  [{ rows: 0, emptyList: true }, 'it still returns an empty list'],
])('a route whose data did not grow is not flat: %j', async (cost, open) => {
  const [route] = (await grow(() => cost)).routes;
  expect([route.open, route.series.filter(({ shape }) => shape)]).toEqual([open, []]);
});

test('the sizes fit the budget, and stop before a request gets too slow', async () => {
  expect((await grow(byKey)).sizes).toEqual([10, 100, 1_000, 10_000]);
  expect([(await grow(byKey)).missedSize, (await grow(quadratic)).missedSize]).toEqual([100_000, undefined]);
  expect((await grow(quadratic)).sizes).toEqual([10, 100, 1_000, 5_000]);
  expect((await grow(byKey, { msPerWrite: 500 })).sizes).toEqual([10, 27, 80]);
  expect(await grow(byKey, { msPerWrite: 3_000 })).toMatchObject({ sizes: [10], remedy: 'Allow more time with --grow-for.' });
});

test('CPU times that vary by a half keep their shape', () => {
  const [random, sizes] = [new Random(1), [10, 100, 1_000, 10_000]];
  const shapesOf = (costMs) =>
    new Set(
      Array.from({ length: 300 }, () =>
        findShape(sizes, { quantity: 'CPU time', values: sizes.map((size) => costMs(size) * (1 + random.float() / 2)) }),
      ),
    );
  const costs = [() => 8, (size) => 2 + size / 100, (size) => 2 + (size * Math.log2(size)) / 500, (size) => 2 + size ** 2 / 1e5];
  expect(costs.flatMap((each) => [...shapesOf(each)])).toEqual(['flat', 'linear', 'linear', 'superlinear']);
});

test.each([
  [[10, 13, 37], 'linear or worse'],
  [[1, 2, 10], 'linear or worse'],
  [[2, 11, 31], 'linear'],
  [[1, 11, 91], 'superlinear'],
])('up to size 300, the CPU times %j are %s', (values, shape) => {
  expect(findShape([10, 100, 300], { quantity: 'CPU time', values })).toBe(shape);
});

test('the page has the points, and keeps names as text', async () => {
  const { text } = markup`${growthPart(await grow(whole, { name: 'GET /<img>' }))}`;
  expect(text).toMatch(/GET \/&lt;img&gt;.*<polyline.*>101ms</s);
});

describe('the gate', () => {
  const compare = (sides, thresholds = [], more = {}) =>
    compareGrowth(
      'shop',
      { budgetMs: 40_000 },
      thresholds,
      (side, plan) => grow(sides[side], { ...plan, ...more[side] }),
      async (head) =>
        more.profileFails
          ? { dataGrowth: head, notes: ['no profile'] }
          : { dataGrowth: await explain(sides.head, head), notes: [] },
    );

  test('profiles only after a slowdown, and keeps its verdict without a profile', async () => {
    const sides = { base: whole, head: quadratic };
    expect((await compare(sides)).changes).toMatchObject([{ verdict: 'slower', withData: { place: { name: 'mergeRows' } } }]);
    const failed = await compare(sides, [], { profileFails: true });
    expect(failed).toMatchObject({ changes: [{ verdict: 'slower' }], question: { answer: 'held' } });
    expect(failed.notes).toContain('no profile');
    expect((await compare({ ...sides, base: quadratic }, [], { profileFails: true })).notes).not.toContain('no profile');
  });

  test.each([
    ['the same quadratic loop', quadratic, quadratic, []],
    ['a new quadratic loop', whole, quadratic, ['growth of CPU time of api slower']],
    ['a lost index', byKey, scan, ['growth of CPU time of db slower']],
    ['a new index', scan, byKey, ['growth of CPU time of db faster']],
    ['a scan that passed for background work in BASE', (size) => ({ wholeDb: scan(size).db }), scan, []],
    [
      'health checks during a slow loop',
      byKey,
      (size) => ({ ...scan(size), api: 100 * scan(size).db }),
      ['growth of CPU time of api slower'],
    ],
    [
      'a lost index beside a loop',
      byKey,
      (size) => ({ ...scan(size), api: 3 * scan(size).db }),
      ['growth of CPU time of api slower', 'growth of CPU time of db slower'],
    ],
    ['a constant cost', byKey, () => ({ api: 9 }), []],
    ['a new failure', byKey, breaks, ['failures with more data slower']],
  ])('judges %s', async (_, base, head, expected) => {
    const { changes, question } = await compare({ base, head });
    expect([changes.map((each) => `${each.question.figure} ${each.verdict}`), question.answer]).toEqual([expected, 'held']);
  });

  test('gives no ratio if a value is 0, and such a rise can still be accepted', async () => {
    const [none, some] = [() => ({ rows: 0, items: 1 }), (size) => ({ rows: size, items: 1 })];
    const [rise, fall] = [
      await compare({ base: none, head: some }),
      await compare({ base: scan, head: (size) => ({ db: size > 10 ? 0 : 0.3 }) }),
    ];
    expect([...rise.changes, ...fall.changes].map(({ ratio }) => ratio)).toEqual([undefined, undefined]);
    const accept = (ratio) => ({ acceptances: [{ benchmark: rise.changes[0].id, ratio, reason: 'a report' }] });
    expect([accept(10_000), accept(100), { minChange: 0.5 }].map((rules) => cannotPass(rise, rules))).toEqual([
      false,
      true,
      true,
    ]);
  });

  test('skips the timed load only after a failure that nothing excuses', async () => {
    const judged = await compare({ base: byKey, head: scan });
    const acceptances = [{ benchmark: judged.changes[0].id, ratio: 99, reason: 'a report' }];
    expect([{}, { acceptances }, { minChange: 99 }].map((rules) => cannotPass(judged, rules))).toEqual([true, false, false]);
    expect(cannotPass(await compare({ base: scan, head: byKey }), {})).toBe(false);
  });

  test('has no answer if a busy database hides its CPU time', async () => {
    const { question } = await compare({ base: byKey, head: (size) => ({ ...scan(size), isBusy: size > 1_000 }) });
    expect(question).toMatchObject({ answer: 'not answered', reason: expect.stringContaining('was busy') });
  });

  test.each(['base', 'head'])('has no answer if the data of %s does not grow in time', async (side) => {
    const { question } = await compare({ base: byKey, head: byKey }, [], { [side]: { msPerWrite: 3_000 } });
    expect(question).toMatchObject({ answer: 'not answered', reason: expect.stringContaining(`in ${side.toUpperCase()}`) });
  });
});

/** Some of 35 requests make a query for each ten rows. */
const loopsIn = (costly) => (size) => ({
  samples: {
    queries: Array.from({ length: 35 }, (_, at) => (at < costly ? Math.ceil(size / 10) : 1)),
    rows: [],
    'response bytes': [],
  },
});

test.for([
  [0, 12, [['slower', expect.stringContaining('in 12 of 35 requests')]]],
  [0, 3, [['undecided', expect.stringContaining('in 3 of 35 requests')]]],
  [1, 3, []],
  [10, 12, []],
])('a growing loop in %i and then in %i requests', async ([base, head, expected]) => {
  const { changes } = await compareGrowth('shop', { budgetMs: 40_000 }, [], (side, plan) =>
    grow(loopsIn({ base, head }[side]), plan),
  );
  expect(changes.map(({ verdict, reason }) => [verdict, reason])).toEqual(expected);
});

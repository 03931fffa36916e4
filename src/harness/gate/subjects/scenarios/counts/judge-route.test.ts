import { describe, expect, test } from 'vitest';
import {
  callAt,
  HTTP_CALL,
  makeCalls,
  makeRequests,
  mapOf,
  repeat,
  requestAt,
  TO_DB,
} from '../../../../observe/calls/testing/builders.ts';
import { nameOf, pairOf, readingOf, withQueries } from '../testing/counted.ts';
import { listUnreadLinks, pairRoutes } from './counted-routes.ts';
import { judgeCounts } from './judge-counts.ts';
import { findLoopCounters } from './repeated-calls.ts';
import { findStatementByteCounters } from './statement-bytes.ts';
import { makeUnreadCounters } from './unread-links.ts';
import { selectWorstOfEach } from './worst-rows.ts';

function judge(base, head, { thresholds = [], ...more } = {}) {
  return judgeCounts('shop', { base: readingOf(base, more), head: readingOf(head, more) }, thresholds);
}
const say = (...args) =>
  judge(...args).changes.map(({ question, base, head, verdict }) => `${question.figure} ${base} ${head} ${verdict}`);
const rowOf = (figure, quantity, base, head, counted, more) => ({
  type: 'count',
  ...nameOf(figure),
  measure: 'calls',
  unit: 'per operation',
  better: 'lower',
  verdict: 'slower',
  base,
  head,
  ratio: head / (base || 1),
  counted: { route: 'GET /a', quantity, requests: 3, ...counted },
  ...more,
});
/** Returns the counters that `find` has for a route, each with its samples. */
const countWith = (find, route) =>
  find(route).map((counter) => ({ ...counter, ...counter.count(route), explain: (change) => counter.explain(change, route) }));
const countUnread = (before, after) =>
  countWith(() => makeUnreadCounters(TO_DB, { base: readingOf([]), head: readingOf([]) }), pairOf(before, after));
const causeOf = (name, base, head, kind = 'statement') => ({ kind, name, service: 'db', unit: 'calls', base, head });
const BYTES = { measure: 'traffic', unit: 'bytes' };
const tls = (roundTrips, bytes = 100, requests = 3, growsPool = false) =>
  makeRequests(requests, { unread: mapOf({ 'api -> db': { roundTrips, bytes, growsPool } }) });
const UNREAD = 'Calls from api to db are counted as round trips and bytes';
const sending = (requests, counts, more) =>
  makeRequests(requests, { calls: Object.entries(counts).flatMap(([name, count]) => makeCalls(count, { name, ...more })) });

test.for([
  [
    withQueries(3, 0),
    withQueries(3, 4),
    rowOf('statements', 'statements', 0, 4, { limit: 3 }, { causes: [causeOf('SELECT a', 0, 4)] }),
  ],
  [
    withQueries(3, 9),
    withQueries(3, 2),
    rowOf('statements', 'statements', 9, 2, { limit: 13 }, { verdict: 'faster', causes: [causeOf('SELECT a', 9, 2)] }),
  ],
  [
    makeRequests(2, { responseBytes: 10 }),
    makeRequests(2, { responseBytes: 2_000 }),
    rowOf(
      'response bytes',
      'response bytes',
      10,
      2_000,
      { limit: 1_034, requests: 2 },
      {
        ...BYTES,
        verdict: 'undecided',
        fewSamples: true,
        suspected: true,
        reason: 'too few samples: only 2 requests could be counted. Send the route in every iteration',
      },
    ),
  ],
  [
    tls(1),
    tls(1, 20_000),
    rowOf(
      'bytes to and from db',
      'link bytes',
      100,
      20_000,
      { limit: 10_340, service: 'db' },
      { ...BYTES, reason: `${UNREAD}.` },
    ),
  ],
  [tls(20), tls(23), rowOf('round trips to db', 'round trips', 20, 23, { limit: 30, service: 'db' }, { verdict: 'same' })],
  [
    tls(20),
    tls(30),
    rowOf(
      'round trips to db',
      'round trips',
      20,
      30,
      { limit: 23, service: 'db' },
      {
        verdict: 'undecided',
        reason: 'the 10 further round trips may be one query in a loop',
        remedy: expect.stringContaining('turning TLS off'),
      },
    ),
  ],
])('the whole row of a count (%#)', ([base, head, row]) => expect(judge(base, head).changes).toStrictEqual([row]));

test('a count that varies says so', () => {
  expect(
    judge(
      withQueries(3, 1),
      [8, 9, 20].flatMap((count) => withQueries(1, count)),
    ).changes,
  ).toMatchObject([
    {
      reason:
        'too few samples: the count varies too much among 3 requests. Let them ask for the same data, or raise the limit in thresholds.json',
    },
  ]);
});

test('a note says what links could not read, unless a row does', () => {
  const unread = [
    { from: 'api', to: 'bank' },
    { ...TO_DB, cause: 'they use TLS', remedy: 'Turn it off.' },
  ];
  expect([2, 9].map((trips) => judge(tls(1), tls(trips), { unread }).notes)).toEqual([
    [`${UNREAD}, because they use TLS. To see each call: Turn it off.`],
    [],
  ]);
  expect(
    [false, true].map(
      (hasLinks) =>
        judgeCounts('shop', { base: readingOf([], { hasLinks: false }), head: readingOf([], { hasLinks }) }, []).notes,
    ),
  ).toEqual([['Only response bytes were counted, because no calls to another service could be read.'], []]);
});

test('the worst row of an id stands for all, with the largest causes', () => {
  const all = [
    ['undecided', 9],
    ['slower', 2],
    ['slower', 3],
    ['same', 99],
  ].map(([verdict, ratio]) => ({
    type: 'count',
    id: 'a',
    verdict,
    ratio,
    ...(verdict !== 'same' && { causes: [causeOf('q', 0, ratio)] }),
  }));
  expect([all, all.toReversed()].flatMap(selectWorstOfEach)).toEqual(
    repeat(2, () => ({ ...all[2], causes: [3, 9, 2].map((head) => causeOf('q', 0, head)) })),
  );
});

describe('repeats', () => {
  const sample = (base, head, more) =>
    countWith(findLoopCounters, pairOf(...[base, head].map((side) => side.flatMap((counts) => sending(1, counts, more)))));

  test.for([
    ['three calls', [{}], [{ a: 3 }], []],
    ['four calls', [{}], [{ a: 4 }], ['0 to 4']],
    ['an equal loop', [{ a: 4 }], [{ a: 4 }], ['4 to 4']],
    ['a shorter loop', [{ a: 9 }], [{ a: 8 }], []],
    ['a reworded loop', [{ a: 2 }, { a: 4 }, { a: 8 }], [{ b: 4, c: 3 }], ['2,4,8 to 4']],
    [
      'a reworded loop beside other calls',
      [
        { a: 4, c: 0 },
        { a: 4, c: 3 },
        { a: 4, c: 3 },
      ],
      [{ b: 4, c: 3 }],
      ['4,4,4 to 4'],
    ],
    ['more removed than added', [{ a: 20, b: 1 }], [{ b: 5 }], ['5 to 5']],
    ['two heirs', [{ a: 8 }], [{ b: 9, c: 5 }], ['3 to 9', '5 to 5']],
    ['an heir of the same size', [{ a: 9, d: 4 }], [{ c: 5, b: 9, e: 6 }], ['4 to 5', '9 to 9', '0 to 6']],
    [
      'occasional loops',
      [{ old: 7, usual: 9 }, { a: 1, usual: 9 }, { usual: 9 }],
      [
        { a: 4, usual: 4 },
        { b: 5, usual: 4 },
        { c: 3, usual: 4 },
      ],
      ['7,1,0 to 4,5,0'],
    ],
  ])('the samples of %s', ([, base, head, expected]) =>
    expect(sample(base, head).map(({ before, after }) => `${before.join()} to ${after.join()}`)).toEqual(expected),
  );

  test.for(['call', 'statement'])('a loop names its %s only if it grew', (kind) => {
    const samples = sample([{ a: 1, b: 3 }], [{ a: 9, b: 8 }, { a: 9 }, { a: 9 }], { kind });
    expect(
      samples.map(({ quantity, explain }) => [
        quantity,
        explain({ base: 2, head: 9, risen: [0] }).causes,
        explain({ base: 9, head: 2 }),
      ]),
    ).toEqual([causeOf('a', 1, 9, kind), causeOf('b', 2, 8, kind)].map((cause) => [`repeated ${kind}s`, [cause], undefined]));
  });

  test('control is no loop, and a loop of another protocol is no heir', () => {
    expect(sample([{}], [{ a: 9 }], { role: 'control' })).toEqual([]);
    expect(say(sending(3, { a: 9 }, { protocol: 'redis' }), sending(3, { b: 9 }))).toEqual(['repeated statements 0 9 slower']);
  });

  test('a certain loop has a row beside an uncertain total', () => {
    expect(
      say(
        sending(3, {}),
        [0, 1, 3].flatMap((b) => sending(1, { a: 9, b })),
      ),
    ).toEqual(['statements 0 10 undecided', 'repeated statements 0 9 slower']);
  });

  test.for([
    [2, ['new']],
    [0, ['new', 'miss']],
  ])('with %i misses of a cache in five requests of BASE, the causes are %j', ([misses, names]) => {
    const base = [...sending(5 - misses, {}), ...sending(misses, { miss: 9 })];
    const head = [...sending(2, { new: 40 }), ...sending(3, { new: 40, miss: 9 })];
    expect(judge(base, head).changes[0].causes.map(({ name }) => name)).toEqual(names);
  });

  test('a branch that both commits have is not blamed', () => {
    const side = (branch) => [...sending(20, {}), ...sending(12, branch)];
    expect(judge(side({ a: 9 }), side({ a: 9, b: 30 })).changes).toMatchObject([
      { counted: { risen: 12 }, causes: [causeOf('b', 0, 30)] },
    ]);
  });
});

test('bytes are counted for the statements of each link, and name the largest rise', () => {
  const side = (requests, wide, grown) =>
    makeRequests(requests, {
      calls: [
        { name: 'wide', responseBytes: wide },
        { name: 'grown', responseBytes: grown },
        { role: 'control' },
        HTTP_CALL,
        { from: 'bank' },
        { to: 'cache' },
      ].map((more) => callAt(0, 1, more)),
    });
  const samples = countWith(findStatementByteCounters, pairOf(side(2, 900, 0), side(3, 950, 100)));
  expect(samples).toMatchObject([
    { link: TO_DB, before: [920, 920], after: [1_070, 1_070, 1_070] },
    { before: [30, 30] },
    { before: [30, 30] },
  ]);
  expect([samples[0].explain({ base: 1, head: 2 }).note, samples[0].explain({ base: 2, head: 1 })]).toEqual([
    'The largest rise is that of grown',
    undefined,
  ]);
  expect(say(sending(3, { a: 1 }), sending(3, { a: 4 }, { responseBytes: 4_990 }))).toEqual([
    'statements 1 4 same',
    'bytes to and from db 30 20000 slower',
  ]);
});

describe('an unread link', () => {
  test.for([
    [[1, 2], [6, 7], 111, {}, true],
    [[1, 2], [6, 7], 110, {}, false],
    [[2, 2], [5, 7], 100, {}, undefined],
    [[6, 7], [1, 2], 50, {}, true],
    [[1, 1], [9, 9], 100, { risen: [0] }, undefined],
  ] as const)(
    'round trips from %j to %j, with %i instead of 100 bytes and %j, are certain: %s',
    ([before, after, bytes, more, isCertain]) => {
      const [trips] = countUnread(
        before.flatMap((count) => tls(count, 100, 1)),
        after.flatMap((count) => tls(count, bytes, 1)),
      );
      const explanation = trips.explain({ base: before[1], head: after[1], isCertain: true, ...more });
      expect(explanation && explanation.isCertain !== false).toBe(isCertain);
    },
  );

  test.for([
    [3, [0, 0, 0]],
    [2, [0, 0, 9]],
  ])('handshakes are left out beside %i other requests', ([count, after]) => {
    expect(countUnread(tls(1), [...makeRequests(count), ...tls(9, 1, 1, true)])[0].after).toEqual(after);
  });

  const mixed = { ...tls(1)[0], calls: [callAt(0), callAt(0, 1, { isPipelined: true }), callAt(0, 1, HTTP_CALL)] };
  const unread = [{ from: 'api', to: 'cache' }, TO_DB];
  test.for([
    ['both sides read a part', [requestAt(0), mixed], { unread }, 3, 1, 100],
    ['BASE reads all', [mixed], { unread: unread.slice(0, 1) }, 1, 2, 160],
    [
      'BASE reads only control',
      makeRequests(1, { calls: [callAt(0, 1, { role: 'control' }), mixed.calls[2]] }),
      { unread },
      1,
      2,
      160,
    ],
    ['BASE has no link of db', [mixed], { gaps: [{ service: 'db' }, { service: 'other' }] }, 1, 1, 100],
    ['BASE has no link of api', [mixed], { gaps: [{ service: 'api' }] }, 0, 1, 100],
  ])("HEAD's calls if %s", ([, base, more, calls, roundTrips, bytes]) => {
    const readings = { base: readingOf(base, more), head: readingOf([mixed], { unread }) };
    const [request] = pairRoutes(readings)[0].head.requests;
    expect([request.calls.length, request.unread.get('api -> db'), listUnreadLinks(readings)]).toEqual([
      calls,
      { roundTrips, bytes, growsPool: false },
      more.gaps ? [] : [TO_DB],
    ]);
  });
});

describe('a range', () => {
  const ranging = (certain, doubtful, responseBytes, requests = 3) =>
    withQueries(requests, certain, { doubtful: makeCalls(doubtful), responseBytes });

  test.for([
    [[1, 12], [1, 15], []],
    [[1, 12], [1, 3], []],
    [
      [1, 1, 10],
      [2, 1, 20],
      ['statements 1 2 same', 'response bytes 10 20 same'],
    ],
    [
      [1, 0, 10],
      [1, 9, 20],
      ['statements 1 10 undecided', 'response bytes 10 20 same'],
    ],
    [[1, 12, 10], [9, 0, 9_000], ['response bytes 10 9000 slower']],
    [
      [1, 12, 10],
      [9, 0, 20],
      ['statements 1 9 undecided', 'response bytes 10 20 same'],
    ],
    [[1, 0], [2, 9], ['statements 1 11 undecided']],
    [
      [1, 12, 10],
      [9, 12, 9_000],
      ['statements 1 9 slower', 'response bytes 10 9000 slower'],
    ],
    [[1, 1], [9, 0], ['statements 1 9 slower']],
    [[20, 0], [20, 4], []],
  ])('of certain calls, doubtful calls and bytes goes from %j to %j', ([base, head, expected]) =>
    expect(say(ranging(...base), ranging(...head))).toEqual(expected),
  );

  test.for([
    [39, ['web\nGET /a']],
    [40, []],
  ])('that is open after %i requests needs more: %j', ([requests, doubtful]) => {
    expect(judge(ranging(1, 0, 1, requests), ranging(1, 9, 2, requests))).toMatchObject({
      needs: { open: doubtful.map(() => ({ route: { name: 'GET /a' } })) },
      changes: [{ fewSamples: true, reason: expect.stringMatching(/^the count is uncertain/) }, {}],
    });
  });

  test.for([
    [
      ranging(2, 20, 2, 12),
      [
        { verdict: 'undecided', reason: 'in 12 of 40 requests; a timer or a job may have made these calls' },
        { verdict: 'same', measure: 'traffic' },
      ],
    ],
    [ranging(20, 1, 2, 3), [{ verdict: 'undecided', head: 20, suspected: true }, { verdict: 'same' }]],
    [ranging(2, 20, 2, 1), [{ verdict: 'same' }, { verdict: 'same' }]],
  ])('with costly requests needs more (%#)', ([costly, changes]) => {
    expect(judge(ranging(1, 0, 1, 40), [...ranging(2, 0, 2, 40 - costly.length), ...costly])).toMatchObject({
      changes,
      needs: { open: [{ route: { name: 'GET /a' } }] },
    });
  });
});

describe('a query that BASE sends only in another route', () => {
  const page = (rowsByName, responseBytes = 500) =>
    makeRequests(3, {
      responseBytes,
      calls: Object.entries(rowsByName).flatMap(([name, rows]) => makeCalls(1, { name, rows })),
    });
  const elsewhere = makeRequests(3, { name: 'GET /b', calls: makeCalls(1, { name: 'SELECT groups', rows: 40 }) });
  const sayRows = (head) =>
    say([...page({ 'SELECT a': 6 }), ...elsewhere], [...head, ...elsewhere]).filter((each) => each.startsWith('rows'));

  test.for([
    ['fails with three times the rows for the same response', page({ 'SELECT a': 6, 'SELECT groups': 12 }), 'rows 6 18 slower'],
    ['passes with fewer rows', page({ 'SELECT a': 6, 'SELECT groups': 11 }), 'rows 6 17 same'],
    ['passes if the response shows its rows', page({ 'SELECT a': 6, 'SELECT groups': 40 }, 900), 'rows 6 46 same'],
    ['is not blamed for a new query', page({ 'SELECT a': 6, 'SELECT groups': 1, 'SELECT new': 40 }), 'rows 6 47 same'],
    ['is not blamed for more data', page({ 'SELECT a': 46, 'SELECT groups': 1 }), 'rows 6 47 same'],
  ])('%s', ([, head, row]) => expect(sayRows(head)).toEqual([row]));

  test('is named once', () => {
    const head = page({ 'SELECT a': 6, 'SELECT groups': 12 });
    const { changes } = judge([...page({ 'SELECT a': 6 }), ...elsewhere], [...head, ...elsewhere]);
    expect(changes.find(({ verdict }) => verdict === 'slower').causes).toMatchObject([{ name: 'SELECT groups' }]);
  });
});

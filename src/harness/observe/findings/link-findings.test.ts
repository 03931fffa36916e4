// Findings, routes and thresholds from the calls of a service that sends no spans.

import { describe, expect, test } from 'vitest';
import { callsPart } from '../../report/page/calls/calls-part.ts';
import { markup } from '../../report/page/html/markup.ts';
import { requestPart } from '../../report/page/parts/request-part.ts';
import { scenarioCalls } from '../../result/parts/calls.ts';
import { observeCalls } from '../calls/call-threshold.ts';
import { isStore } from './service-names.ts';
import { MadeTraffic } from './testing/made-traffic.ts';
import { diagnosed, places } from './testing/made-run.ts';

const ITEM = 'SELECT * FROM items WHERE id = ?';
const SEARCH = 'SELECT * FROM orders WHERE note LIKE ?';
const UPDATE = 'UPDATE stock SET count = ? WHERE id = ?';
const REDIS = { to: 'cache', protocol: 'redis' };
const HTTP = { to: 'pricing', protocol: 'http', kind: 'call' };

const repeat = (count, act) => Array.from({ length: count }, (_, at) => act(at));
const every = (intervalMs, handle) => new MadeTraffic().requests('GET /orders', intervalMs, handle);
const sentences = (traffic, more) =>
  traffic.diagnose(more).diagnosis.findings.map(({ kind, sentence }) => `${kind}: ${sentence}`);
const counts = (traffic) => traffic.analyse().result.routes.map(({ name, calls }) => [name, calls.min, calls.max]);

function lockedUpdate(holders) {
  const lock = places(holders);
  return every(90, (r) => r.transaction(() => r.call(UPDATE, 1 + lock(r.nowMs, 102)).own(100)));
}

describe('a cause is named', () => {
  const pool = places(2);
  test.each([
    [
      /^n-plus-one: .*items.* 30 times for each request: .* of `GET \/orders`/,
      () => every(400, (r) => repeat(30, () => r.call(ITEM, 1))),
    ],
    [/^n-plus-one: .* 30 times for each request, on average/, () => every(200, (r) => repeat(30, () => r.call(ITEM, 8)))],
    [/^slow-statement: .*orders.*takes 300ms/, () => every(100, (r) => r.call(ITEM, 1).call(SEARCH, 300))],
    [
      /^slow-statement: .*of requests over 30/,
      () => every(1_000, (r) => r.call(SEARCH, 150)).requests('GET /', 25, (r) => r.call(ITEM, 9)),
    ],
    [/^slow-downstream: .*`GET \/tariffs` to `pricing`/, () => every(100, (r) => r.call('GET /tariffs', 300, HTTP))],
    [
      /^n-plus-one: .*GET item/,
      () => every(200, (r) => repeat(30, () => r.own(8).call('GET item:?', 1, { ...REDIS, isPipelined: true, queuedMs: 1 }))),
    ],
    [
      /^blocking-command: .*EVAL/,
      () => every(100, (r) => r.own(400).call('EVAL ?', 99, { ...REDIS, isPipelined: true, queuedMs: 400 })),
    ],
    [
      /^blocking-command: .*with `EVAL \?`/,
      () =>
        every(400, (r) => r.call('EVAL ?', 90, REDIS))
          .requests('GET /cart', 400, (r) => r.call('(batch) EVAL ?; GET ?', 95, REDIS), 100)
          .requests('GET /cart', 400, (r) => r.call('(batch) GET ?; EVAL ?', 99, REDIS), 200),
    ],
    [/^large-result: .*40,000 rows/, () => every(100, (r) => r.call(SEARCH, 150, { rows: 40_000 }))],
    [/^lock: .*UPDATE stock.* behind another connection's open transaction/, () => lockedUpdate(1)],
    [/^idle-transaction: .*idle for 100ms after `UPDATE stock/, () => lockedUpdate(9)],
    [/^connection-per-request: .*to `db` for each request/, () => every(100, (r) => r.connect(4).call(ITEM, 1))],
    [/^serial-calls: .*3 slow calls in a row/, () => every(100, (r) => repeat(3, (at) => r.call(`GET /${'abc'[at]}`, 80, HTTP)))],
    [
      /^exhausted-pool: .*all its 2 connections/,
      () => every(40, (r) => r.own(pool(r.nowMs, 90)).call(SEARCH, 90)).requests('GET /', 500, (r) => r.call(ITEM, 2)),
    ],
    [
      /^blocking-command: `worker` blocks `cache` with `KEYS \?`/,
      () =>
        every(50, (r) => r.call('GET page:?', 1 + Math.max(0, 300 - (r.nowMs % 1_000)), REDIS)).timer(1_000, (r) =>
          r.call('KEYS ?', 300, { ...REDIS, from: 'worker' }),
        ),
    ],
  ])('%s', (expected, make) => expect(sentences(make())).toEqual([expect.stringMatching(expected)]));

  test.each([
    [(r) => r.call(ITEM, 1).own(300), ['refused-connections']],
    [(r) => r.call(ITEM, 1).own(3), []],
    [(r) => r.call(SEARCH, 300), ['slow-statement']],
  ])('a cache that refuses connections is blamed only for time that no call explains (%#)', (handle, kinds) => {
    const traffic = every(100, handle);
    const calls = traffic.analyse().result;
    calls.dependencies.push({ ...calls.dependencies[0], to: 'cache', calls: 0, refused: true });
    expect(traffic.diagnose({ calls, faults: [] }).diagnosis.findings.map(({ kind }) => kind)).toEqual(kinds);
  });

  test('an N+1 is found among other routes, although its requests always overlap each other', () => {
    const loop = (r) => repeat(20, () => r.call(ITEM, 4));
    const traffic = every(400, loop).requests('GET /orders', 400, loop, 3);
    for (const atMs of [200, 220, 240, 260]) traffic.requests('GET /me', 400, (r) => r.call(ITEM, 4), atMs);
    expect(sentences(traffic)).toEqual([expect.stringMatching(/^n-plus-one: .* 7 times for each request, on average/)]);
  });

  test('a route that runs the statement of an N+1 once is not blamed', () => {
    const loop = (r) => repeat(30, () => r.call(ITEM, 1));
    const traffic = every(900, loop)
      .requests('GET /one', 900, (r) => r.call(ITEM, 1), 300)
      .requests('GET /all', 900, loop, 600);
    expect(new Set(JSON.stringify(traffic.diagnose().diagnosis.findings).match(/GET \/\w+/g))).toEqual(
      new Set(['GET /orders', 'GET /all']),
    );
  });

  test('a proxy that waits for the slow service is no second cause', () => {
    const traffic = every(100, (r) =>
      r
        .call('GET /orders', 302, { ...HTTP, from: 'proxy', to: 'api' })
        .own(-301)
        .call(SEARCH, 300)
        .own(1),
    );
    expect(sentences(traffic)).toEqual([expect.stringMatching(/^slow-statement: `api`/)]);
  });

  test('a statement that spans show too gets one finding, with their trace', () => {
    const calls = every(50, (r) => r.call('SELECT ... FROM orders', 300)).analyse();
    const { findings } = diagnosed((r) => r.sql(SEARCH, 300), { calls }).diagnosis;
    expect(findings.map(({ kind, link }) => [kind, link.to])).toEqual([['slow-statement', 'trace']]);
  });

  test('the time that a finding accounts for is no open question', () => {
    const calls = every(50, (r) => r.call(SEARCH, 300)).analyse();
    expect(diagnosed((r) => r.own(300)).diagnosis.notKnown).toHaveLength(1);
    expect(diagnosed((r) => r.own(300), { calls })).toMatchObject({
      diagnosis: { notKnown: [] },
      verdicts: { explained: 'complete' },
    });
  });
});

test.each([
  ['a quick service', () => every(50, (r) => r.transaction(() => r.call(ITEM, 1).call(UPDATE, 2)))],
  [
    'a pipeline',
    () =>
      every(400, (r) => repeat(50, (at) => r.call('GET item:?', 0.2, { ...REDIS, isPipelined: at > 0, queuedMs: at * 0.25 }))),
  ],
  ["a timer's slow statement", () => every(50, (r) => r.call(ITEM, 1)).timer(1_000, (r) => r.call(SEARCH, 800))],
  ['a poll during slow requests', () => every(1_000, (r) => r.own(600).call(SEARCH, 1)).timer(20, (r) => r.call(ITEM, 10))],
  [
    "other users' statements during slow requests",
    () => every(1_000, (r) => r.own(900)).requests('GET /', 20, (r) => r.call(ITEM, 2)),
  ],
  ['a command that waits by design', () => every(100, (r) => r.call('BLPOP jobs:?', 500, { ...REDIS, role: 'wait' }))],
  ['calls at the same time', () => every(400, (r) => repeat(3, (at) => r.own(at && -20).call(`GET /${'abc'[at]}`, 20, HTTP)))],
  ['a new connection for each HTTP call', () => every(100, (r) => r.connect(0.2, HTTP).call('GET /prices', 2, HTTP))],
  ['a service that is late after every statement', () => every(100, (r) => r.transaction(() => r.own(40).call(ITEM, 1).own(40)))],
])('%s gets no finding', (_, make) => expect(sentences(make())).toEqual([]));

test('memory that grows with large results is no leak', () => {
  const figures = { memoryBytes: (second) => 1e8 + second * 3e7 };
  const kinds = (responseBytes) => {
    const { result: calls } = every(50, (r) => r.call(SEARCH, 1, { responseBytes })).analyse();
    return diagnosed((r) => r.own(2), { figures, more: { calls, requests: [{ count: 200 }] } }).diagnosis.findings.map(
      ({ kind }) => kind,
    );
  };
  expect([kinds(100), kinds(3e6)]).toEqual([['growing-memory'], []]);
});

describe('the calls of a route', () => {
  const three = (r) => repeat(3, () => r.call(ITEM, 20));

  test('are not guessed while requests overlap, or follow another route at once', () => {
    expect(counts(every(50, three))).toEqual([]);
    expect(counts(every(500, three).requests('GET /next', 500, three, 65))).toEqual([['GET /orders', 3, 3]]);
  });

  test("include a statement after the response, but not a timer's", () => {
    const traffic = every(500, (r) => r.call(ITEM, 20).call(UPDATE, 1).own(-5));
    traffic.timer(170, (r) => r.call(ITEM, 1)).timer(310, (r) => r.call(SEARCH, 1));
    expect(counts(traffic)).toEqual([['GET /orders', 2, 2]]);
  });

  test('are open if a statement ran once, which a rare timer explains as well', () => {
    const traffic = every(500, (r) => r.call(ITEM, 200).number === 5 && r.call(SEARCH, 1));
    expect(traffic.analyse().result.routes).toMatchObject([{ calls: { min: 1, median: 1, max: 2 }, open: true }]);
  });

  test('keep the statements of a cache miss', () => {
    expect(counts(every(500, (r) => r.call('GET item:?', 1, REDIS).number % 4 === 0 && three(r)))).toEqual([
      ['GET /orders', 1, 4],
    ]);
  });

  test('leave out the times for which single calls were dropped', () => {
    for (const limit of [{ truncatedFromMs: 5_030 }, { maxEntries: 56 }]) {
      const { byName, routes } = every(500, three).analyse(limit).result;
      expect([byName[0].calls, routes[0].calls.min, routes[0].requests < 12]).toEqual([60, 3, true]);
    }
  });

  test('give a threshold its value, or the reason why it has none', () => {
    const observe = (traffic, tags) => observeCalls(traffic.analyse().counted, tags, { kind: 'max' });
    const alone = every(500, (r) => r.transaction(() => three(r)).call('GET ?', 1, REDIS));
    expect([observe(alone, {}), observe(alone, { member: 'db' })]).toEqual([{ observed: 4 }, { observed: 3 }]);
    expect(observe(alone, { member: 'pg' })).toEqual({
      note: "no call went to pg, only to db, cache; name one of those in the threshold's tag `member`",
    });
    expect(observe(every(50, three), {})).toEqual({ note: expect.stringContaining('add --count-calls') });
  });

  test('give a threshold a value only if their whole range is on one side of it', () => {
    const { counted } = every(500, (r) => three(r.own(200)) && r.number === 5 && repeat(4, () => r.call(SEARCH, 1))).analyse();
    const aggregation = { kind: 'max' } as const;
    const observe = ([operator, limit]) => observeCalls(counted, {}, aggregation, { aggregation, operator, limit }).observed;
    const limits = [
      ['<=', 7],
      ['<=', 5],
      ['<=', 2],
      ['==', 5],
      ['!=', 5],
    ];
    expect(limits.map(observe)).toEqual([7, undefined, 3, undefined, undefined]);
  });

  test('follow a trace context while requests overlap', () => {
    const traffic = every(50, (r) => r.call('GET /prices', 200, { ...HTTP, traceId: `t${r.number}` }));
    const added = traffic.analyse().completeTrace([traffic.requestSpan(7, 't7')]);
    expect(added).toMatchObject([{ name: 'GET /prices', traceId: 't7', attributes: { 'windtunnel.seen_on': 'link' } }]);
    expect(traffic.analyse().completeTrace([traffic.requestSpan(7, 't7'), { ...added[0], scope: 'library' }])).toEqual([]);
  });

  test('fit the schema, and stay text on the page', () => {
    const result = every(500, (r) => r.call('SELECT "<img src=x>"', 1, { to: '<b>' })).diagnose();
    expect(scenarioCalls.parse(result.calls)).toEqual(result.calls);
    const { text } = markup`${callsPart(result)}${requestPart(result)}`;
    expect([text.match(/<img|<b>/), text.match(/&lt;img/g).length]).toEqual([null, 3]);
  });
});

test.each([
  [0.5, 200, true],
  [2, 200, false],
  [2, 5, true],
])('with %d of 2 cores busy and %i ms of other work, an idle time of 100 ms is named: %s', (busy, otherMs, isNamed) => {
  const traffic = every(400, (r) => r.own(otherMs).transaction(() => r.call(UPDATE, 1).own(100)));
  const machineUse = { cores: 2, at: [2_000, 4_000], busyCores: [busy, busy] };
  expect(sentences(traffic, { machineUse }).some((each) => each.startsWith('idle-transaction'))).toBe(isNamed);
});

test('a finding in a service hides no slow call of another route to it', () => {
  const traffic = new MadeTraffic()
    .requests('GET /report', 1_000, (r) => r.call('GET /forecast', 500, HTTP))
    .requests(
      'GET /price',
      1_000,
      (r) => r.call('GET /quote', 302, HTTP).own(-301).call(SEARCH, 300, { from: 'pricing' }).own(1),
      600,
    );
  expect(sentences(traffic)).toEqual([
    expect.stringMatching(/^slow-downstream: .*forecast/),
    expect.stringMatching(/^slow-statement: `pricing`/),
  ]);
});

test('lookups that are scattered over a request claim none of the queries between them', () => {
  const traffic = every(500, (r) => repeat(65, (at) => (at % 16 === 0 ? r.call(ITEM, 1) : r.call(`SELECT part${at}`, 3))));
  const loop = traffic.diagnose().diagnosis.findings.find(({ kind }) => kind === 'n-plus-one');
  expect([loop.minor, loop.evidence[0]]).toEqual([true, expect.stringMatching(/whole loop takes 5(\.0+)?ms/)]);
});

test('a transaction that is idle after several statements is one finding', () => {
  const traffic = every(500, (r) =>
    r.transaction(() =>
      r.call(UPDATE, 1).own(150).call(ITEM, 1).call('SELECT a', 1).call('SELECT b', 1).call(SEARCH, 1).own(100),
    ),
  );
  expect(traffic.diagnose().diagnosis.findings).toMatchObject([
    {
      sentence: expect.stringContaining('idle for 150ms'),
      evidence: expect.arrayContaining([expect.stringContaining(`1 other statement: \`${SEARCH}`)]),
    },
  ]);
});

test.for([
  [1_000, true],
  [2_000, false],
])('an idle time of 35 ms beside %i ms of other work is named: %s', ([otherMs, isNamed]) => {
  const traffic = every(100, (r) => r.own(otherMs).transaction(() => r.call(UPDATE, 1).own(35)));
  expect(sentences(traffic).some((each) => each.startsWith('idle-transaction'))).toBe(isNamed);
});

test('the calls of a service tell whether it is a database, whatever its name', () => {
  const calls = { byName: [{ from: 'cache-api', to: 'orders', kind: 'statement' }] };
  expect(['cache-api', 'orders', 'redis'].map((service) => isStore(service, { calls }))).toEqual([false, true, true]);
});

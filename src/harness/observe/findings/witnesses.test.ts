// Loops, pools and locks need a witness, and the findings of a survey must hold for the timed pass.

import { describe, expect, test } from 'vitest';
import { diagnosis } from '../../result/parts/findings.ts';
import { CONFIGURATION, diagnosed, places } from './testing/made-run.ts';
import { MadeTraffic } from './testing/made-traffic.ts';

const ITEM = 'SELECT * FROM items WHERE id = ?';
const SEARCH = 'SELECT * FROM orders WHERE note LIKE ?';
const INSERT = 'INSERT INTO files VALUES (?)';
const FOLDER = 'SELECT id FROM folders WHERE id = ? FOR UPDATE';
const REDIS = { to: 'cache', protocol: 'redis' };
const SURVEY_MS = 4_000;

const repeat = (count, act) => Array.from({ length: count }, (_, at) => act(at));
const findingsOf = (result) => diagnosis.parse(result.diagnosis).findings;
const kinds = (result) => findingsOf(result).map(({ kind, minor }) => (minor ? `minor ${kind}` : kind));
const every = (intervalMs, handle, durationMs) => new MadeTraffic(durationMs).requests('GET /cart', intervalMs, handle);
const loop = (count, ms) => (r) => repeat(count, () => r.call(ITEM, ms));

/** Requests that take turns on the connections of a pool. */
function pooled(size, ms) {
  const queue = places(size);
  let turn = 0;
  return (r) =>
    r
      .own(queue(r.nowMs, ms))
      .on(turn++ % size)
      .call(SEARCH, ms);
}

/** Diagnoses a timed pass without spans, whose requests take `timedMs`, with the calls of a survey. */
function timedAfter(traffic, timedMs, { links = [], cpuMs, ...options } = {}) {
  const calls = traffic.analyse();
  const routes = calls.result.routes.map(({ load, name, example }) => ({
    load,
    name,
    figures: { timeMs: { median: example.durationMs }, links, cpuMs },
  }));
  const requests = routes.map(({ load, name }) => ({ load, name, mean: timedMs, p50: timedMs, p99: timedMs }));
  const more = { calls: calls.result, survey: { routes }, requests, ...options.more };
  return diagnosed((r) => r.own(timedMs), { isTraced: false, ...options, calls, surveyed: traffic.diagnose(), more });
}

describe('a loop', () => {
  test.each([
    ['alone', 400],
    ['among requests that overlap', 20],
  ])('is listed from five repeats on, %s', (_, intervalMs) => {
    const found = (count) => kinds(every(intervalMs, (r) => loop(count, 0.1)(r.own(25)), SURVEY_MS).diagnose());
    expect([found(4), found(5)]).toEqual([[], ['minor n-plus-one']]);
  });

  test('that is cheap leaves the verdict as it was', () => {
    const [four, five] = [4, 5].map((count) =>
      diagnosed((r) =>
        repeat(count, () => r.sql(ITEM, 1))
          .at(0)
          .span('a', 15)
          .span('b', 14),
      ),
    );
    expect([kinds(four), kinds(five)]).toEqual([[], ['minor n-plus-one']]);
    expect([five.verdicts.explained, five.diagnosis.summary]).toEqual(['complete', expect.stringMatching(/^named parts/)]);
  });

  test('ranks by its cost, and not by its share', () => {
    const traffic = every(1_000, loop(5, 0.1))
      .requests('GET /tags', 1_000, (r) => repeat(6, () => r.own(2).call('GET tag:?', 1, REDIS)), 100)
      .requests('GET /all', 1_000, (r) => repeat(25, () => r.call('GET page:?', 0.3, REDIS)), 200)
      .requests('GET /search', 1_000, (r) => r.call(SEARCH, 150).own(150), 300);
    const routes = findingsOf(traffic.diagnose()).map(({ sentence }) => /`GET \/(\w+)/.exec(sentence)[1]);
    expect(routes).toEqual(['search', 'all', 'tags', 'cart']);
  });

  test('that is cheap is not the cause of a saturated CPU', () => {
    const traffic = every(50, loop(5, 0.1), SURVEY_MS).alone('GET /cart', loop(5, 0.1));
    expect(kinds(timedAfter(traffic, 300, { figures: { cpu: 1, busiestThread: 1 } }))).toEqual([
      'saturated-cpu',
      'minor n-plus-one',
    ]);
  });

  test('of few calls does not take the time of the code between them', () => {
    const result = diagnosed((r) => repeat(5, () => r.sql(ITEM, 0.5).own(16)), {
      rate: 5,
      figures: { cpu: 0.4, busiestThread: 0.2 },
    });
    expect(kinds(result)).toEqual(['saturated-cpu', 'minor n-plus-one']);
  });

  test('in a route without a kept trace is found on the links', () => {
    const calls = every(400, loop(6, 0.2)).analyse();
    expect(kinds(diagnosed((r) => r.sql(SEARCH, 2), { calls }))).toEqual(['minor n-plus-one']);
    expect(kinds(diagnosed((r) => repeat(6, () => r.sql('select items', 0.2)), { calls }))).toEqual(['minor n-plus-one']);
  });

  test.each([
    ['a batch in spans', () => diagnosed((r) => repeat(30, (at) => r.own(at && -9.99).sql(ITEM, 10)))],
    [
      'a pipeline in pieces',
      () =>
        every(400, (r) =>
          repeat(60, (at) => r.call('GET ?', 0.1, { ...REDIS, isPipelined: at % 10 > 0, queuedMs: at * 0.15 })),
        ).diagnose(),
    ],
    ['the pages of a cursor', () => every(400, (r) => repeat(6, () => r.call('FETCH ? FROM rows', 0.1))).diagnose()],
    ["a pool's checks", () => every(400, (r) => repeat(6, () => r.call('SELECT ?', 0.1, { role: 'control' }))).diagnose()],
    [
      "a timer's bursts",
      () =>
        every(20, (r) => r.call(SEARCH, 1).own(25))
          .timer(1_000, loop(300, 0.1))
          .diagnose(),
    ],
  ])('is not seen in %s', (_, make) => expect(kinds(make())).toEqual([]));
});

describe('a pool', () => {
  test('is exhausted only without idle connections', () => {
    const found = (open) => kinds(every(40, pooled(2, 90)).open(open).diagnose()).includes('exhausted-pool');
    expect([found(2), found(12)]).toEqual([true, false]);
  });

  test('is exhausted beside the connection of a health check', () => {
    const traffic = every(40, pooled(2, 90)).requests('GET /', 500, (r) => r.on(7).call(ITEM, 1));
    expect(kinds(traffic.open(3).diagnose())).toEqual(['exhausted-pool']);
  });

  test('is not exhausted if requests take as long alone', () => {
    const traffic = every(1_000, (r) => r.on(0).call(SEARCH, 950)).requests('GET /pay', 125, (r) =>
      r.on(0).call(ITEM, 0.5).own(200),
    );
    expect(kinds(traffic.open(1).diagnose())).toEqual(['slow-statement']);
  });

  test('that spans suggest is ruled out by idle connections', () => {
    const found = (open) => {
      const [calls, queue] = [
        every(50, (r) => r.call(SEARCH, 1))
          .open(open)
          .analyse(),
        places(3),
      ];
      return kinds(diagnosed((r) => r.own(queue(r.nowMs, 180)).sql(SEARCH, 180), { calls, more: { calls: calls.result } }));
    };
    expect([found(3), found(12).includes('exhausted-pool')]).toEqual([['exhausted-pool'], false]);
  });
});

describe('a lock on another table', () => {
  const move = (r) => r.transaction(() => r.call(FOLDER, 1).own(700));
  const uploads = (lengthAt, holder = move, intervalMs = 1_000) =>
    new MadeTraffic(SURVEY_MS)
      .requests('GET /move', intervalMs, holder)
      .requests('GET /cart', 333, (r) => r.call(INSERT, lengthAt(r.nowMs)), 20);
  const behindMove = (ms) => Math.max(1, 703 - (ms % 1_000));

  test('is named after four seconds of load, with the time of the route alone', () => {
    const traffic = uploads(behindMove).alone('GET /cart', (r) => r.call(INSERT, 1));
    const [{ kind, sentence, evidence, pass }] = findingsOf(timedAfter(traffic, 350));
    expect([kind, pass]).toEqual(['lock', 'survey']);
    expect(sentence).toContain(`waits in \`${INSERT}\` behind another connection's open transaction`);
    expect(evidence.join(' ')).toMatch(
      /FOR UPDATE.*foreign key.*`GET \/cart` takes 1\.\d+ms alone, and 350ms under load.*from the survey/,
    );
    expect(evidence.join(' ')).not.toContain('--count-calls');
  });

  test.each([
    [
      'a statement that is always slow',
      () => new MadeTraffic().requests('GET /move', 1_000, move).requests('GET /cart', 1_000, (r) => r.call(INSERT, 700), 3),
    ],
    ['one that ends at other times', () => uploads((ms) => (ms < 500 ? 1 : 150))],
    [
      'transactions that end all the time',
      () =>
        uploads(
          (ms) => (ms < 500 ? 1 : 150),
          (r) => r.transaction(() => r.call(FOLDER, 0.1).own(7)),
          8,
        ),
    ],
  ])('is not seen in %s', (_, make) => expect(kinds(make().diagnose())).not.toContain('lock'));
});

describe('with a survey', () => {
  const crowded = () =>
    every(40, pooled(2, 110), SURVEY_MS)
      .open(2)
      .alone('GET /cart', (r) => r.on(0).call(SEARCH, 20));

  test('a queue counts only if the timed pass was slow too', () => {
    const [slow, quick] = [timedAfter(crowded(), 900), timedAfter(crowded(), 22)];
    expect(findingsOf(slow)).toMatchObject([{ kind: 'exhausted-pool', pass: 'survey' }]);
    expect([slow.verdicts.explained, kinds(quick)]).toEqual(['complete', []]);
  });

  test('a command that blocks Redis shows in four seconds', () => {
    const traffic = every(50, (r) => r.call('GET page:?', 1 + Math.max(0, 300 - (r.nowMs % 2_500)), REDIS), SURVEY_MS)
      .timer(2_500, (r) => r.call('KEYS ?', 300, { ...REDIS, from: 'worker' }))
      .alone('GET /cart', (r) => r.call('GET page:?', 1, REDIS));
    expect(kinds(timedAfter(traffic, 300))).toEqual(['blocking-command']);
  });

  test('a cause explains no more of the timed pass than it took', () => {
    const search = (r) => r.call(SEARCH, 100);
    const timed = (ms) => timedAfter(every(500, search, SURVEY_MS).alone('GET /cart', search), ms);
    expect([timed(100), timed(2_000)].map((result) => [kinds(result), result.verdicts.explained])).toEqual([
      [['slow-statement'], 'complete'],
      [['slow-statement'], 'partial'],
    ]);
  });

  test('an open question has the p50 of the table, which includes a late start', () => {
    const quick = (r) => r.call(ITEM, 2);
    const traffic = every(50, quick, SURVEY_MS).alone('GET /cart', quick);
    const requests = timedAfter(traffic, 400).requests.map((each) => ({ ...each, responseTime: { p50: 420 } }));
    const [{ sentence }] = timedAfter(traffic, 400, { more: { requests } }).diagnosis.notKnown;
    expect(sentence).toMatch(/^Not known: what the system does for 400ms per request, which is 100% of .* 420ms under load\.$/);
  });

  test('a route that is slow only under load is an open question', () => {
    const quick = (r) => r.call(ITEM, 2);
    const { findings, notKnown } = timedAfter(every(50, quick, SURVEY_MS).alone('GET /cart', quick), 400).diagnosis;
    expect(findings).toEqual([]);
    expect(notKnown[0].sentence).toMatch(/`GET \/cart` takes 2\.\d+ms alone, and 400ms under load\.$/);
    expect(notKnown[0].wouldTell).not.toContain('--count-calls');
  });

  test.each([
    [{}, []],
    [{ links: [{ from: 'api', to: 'worker' }] }, ['worker']],
    [{ links: [{ from: 'worker', to: 'db' }] }, []],
    [{ cpuMs: { api: 1, worker: 300 } }, ['worker']],
    [{ more: { configuration: { ...CONFIGURATION, loads: { calls: { workload: { service: 'worker' } } } } } }, ['worker']],
    [{ more: { configuration: { ...CONFIGURATION, system: { services: { worker: [], api: [] } } } } }, []],
    [{ more: { configuration: { ...CONFIGURATION, system: { services: {} } } } }, ['worker']],
  ])('a busy service is blamed only if the route reached it (%j)', (route, services) => {
    const quick = (r) => r.call(ITEM, 2);
    const traffic = every(50, quick, SURVEY_MS).alone('GET /cart', quick);
    const result = timedAfter(traffic, 400, { ...route, others: { worker: { cpu: 1, busiestThread: 1 } } });
    expect(findingsOf(result).map(({ service, pass }) => pass ?? service)).toEqual(services);
  });
});

test.for([
  ['api', { name: 'get', file: 'models.py', library: 'django' }, 'CONN_MAX_AGE'],
  ['api', { name: 'django' }, 'CONN_MAX_AGE'],
  ['api', { name: 'get', file: 'store.go' }, 'SetMaxIdleConns'],
  ['other', { name: 'django' }, /idle connections\.$/],
])('connections that are not reused get the setting of their service: %#', ([service, place, advice]) => {
  const figures = {
    timeMs: { median: 5 },
    links: [],
    computing: [{ service, cpuMs: 1, minCpuMs: 1, functions: [Object.assign({ share: 1 }, place)] }],
  };
  const result = every(100, (r) => r.connect(4).call(ITEM, 1)).diagnose({
    survey: { routes: [{ load: 'a', name: 'GET /cart', figures }] },
  });
  expect(findingsOf(result)[0].evidence.find((each) => each.startsWith('Share'))).toMatch(advice);
});

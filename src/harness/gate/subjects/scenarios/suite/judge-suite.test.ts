import { expect, test } from 'vitest';
import { makeCalls, makeRequests } from '../../../../observe/calls/testing/builders.ts';
import { repeat, type SimulatedSuite, simulateSuite } from '../../../../survey/testing/simulated-suite.ts';
import { readingOf } from '../testing/counted.ts';
import { confirmRises, judgeSuiteRun } from './judge-suite.ts';
import { isFlagged } from '../counts/worst-rows.ts';

type Tests = (suite: SimulatedSuite) => Promise<unknown>;

async function judge(ofBase: Tests, ...ofHead: Tests[]): Promise<string[]> {
  const { reading: base } = await simulateSuite(ofBase);
  const runs = await Promise.all(
    ofHead.map(async (tests) => {
      const { reading: head, counts } = await simulateSuite(tests);
      return { subjects: judgeSuiteRun({ base, head }, { scenario: 'shop', thresholds: [] }), routes: new Set(counts.keys()) };
    }),
  );
  return confirmRises(runs)
    .filter(isFlagged)
    .map((each) => `${each.verdict} ${each.counted?.route} ${each.base} ${each.head}`);
}

function send(...queries: number[]): Tests {
  return ({ get }) => repeat(queries.length, (at) => get('/a', queries[at] ?? 0));
}

test('a rise in a single request fails if it repeats', async () => {
  expect(await judge(send(2), send(22), send(22))).toEqual(['slower GET /a 2 22']);
  expect(await judge(send(1, 2, 3, 2), send(1, 22, 3, 2), send(22, 1, 2, 3))).toEqual(['slower GET /a 3 22']);
  expect(await judge(send(2), send(22), send(2))).toEqual([]);
  expect(await judge(send(2), send(22), send())).toEqual(['undecided GET /a 2 22']);
});

test('a retry and another order are no regression', async () => {
  expect(await judge(send(1, 1, 30), send(30, 30, 30, 1, 1), send(1, 30, 30, 30, 1))).toEqual([]);
});

test("one test's costly request does not hide a rise in another's", async () => {
  expect(await judge(send(2, 90), send(22, 90), send(90, 22))).toEqual(['slower GET /a 2 22']);
  expect(await judge(send(2, 90), send(22, 90), send(2, 90))).toEqual([]);
  expect(await judge(send(2, 90), send(5, 90), send(5, 90))).toEqual([]);
  // A cache may miss twice instead of once.
  expect(await judge(send(2, 2, 90), send(2, 88, 90), send(2, 88, 90))).toEqual([]);
});

test('a costly success does not hide a loop in a refusal', async () => {
  const refuse =
    (queries: number): Tests =>
    ({ get }) =>
      get('/a', 30).then(() => get('/a', queries, { status: 403 }));
  expect(await judge(refuse(1), refuse(20), refuse(20))).toEqual(['slower GET /a 1 20']);
});

test('the set-up of a connection may move to another route, but hides no loop', async () => {
  const openIn =
    (first: string, second: string, queries = 3): Tests =>
    async ({ get, connect, query }) => {
      await get(first, () =>
        connect()
          .then(() => query(9, 'pg_type'))
          .then(() => query(queries, first.slice(1))),
      );
      await get(second, () => query(3, second.slice(1)));
    };
  expect(await judge(openIn('/a', '/b'), openIn('/b', '/a'), openIn('/b', '/a'))).toEqual([]);
  expect(await judge(openIn('/a', '/b'), openIn('/b', '/a', 20), openIn('/b', '/a', 20))).toEqual(['slower GET /b 3 20']);
});

test('a rise that is only in a range stays undecided', async () => {
  const disturbed: Tests = ({ get, traffic, query }) => get('/a', () => (traffic.disturb(), query(20)));
  expect(await judge(send(2), disturbed, disturbed)).toEqual(['undecided GET /a 2 20']);
});

test('queries that are only in doubt are not reported as saved', async () => {
  const { reading: base } = await simulateSuite(send(9, 9, 9, 9));
  const { reading: head } = await simulateSuite(({ get, traffic, query }) =>
    repeat(4, () => get('/a', () => (traffic.disturb(), query(9)))),
  );
  expect(judgeSuiteRun({ base, head }, { scenario: 'shop', thresholds: [] })).toEqual([]);
});

test('a rise within the limit is listed, also for a single request', async () => {
  const { reading: base } = await simulateSuite(send(1));
  const { reading: head } = await simulateSuite(({ get }) => get('/a', 4, { bytes: 101 }));
  expect(judgeSuiteRun({ base, head }, { scenario: 'shop', thresholds: [] })).toMatchObject([
    { verdict: 'same', base: 1, head: 4 },
  ]);
});

test.for([
  [5, ['same']],
  [45, []],
])('a query at %d ms of a request of 10 ms, which HEAD lacks, gives the verdicts %j', ([atMs, verdicts]) => {
  const read = (more) => readingOf(makeRequests(9, { fromMs: 0, toMs: 10, calls: [...makeCalls(4, { fromMs: 1 }), ...more] }));
  const readings = { base: read(makeCalls(1, { name: 'DELETE users', fromMs: atMs })), head: read([]) };
  expect(judgeSuiteRun(readings, { scenario: 'shop', thresholds: [] }).map(({ verdict }) => verdict)).toEqual(verdicts);
});

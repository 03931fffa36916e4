// Follows tokens in paths to each place that stores the names of calls. The first token looks like a word.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { Project } from '../../../benchmarks/micro/testing/project.ts';
import { DetailLog } from '../../../load/statistics/files/detail-log.ts';
import { shareRouteNames } from '../../../observe/calls/call-names.ts';
import { RouteNames } from '../../../links/route-names.ts';
import { readLinkResults } from './link-results.ts';
import { RunCalls } from './run-calls.ts';

const ROUTES = ['tarine', 'xkqzvw', 'qjwpzx', 'zvbqkj'].map((token) => `GET /sessions/${token}`);
const NAME = 'GET /sessions/{id}';
const EDGE = { from: 'api', to: 'auth' };

test('the totals for metrics never show the first tokens, and the final ones count them', async () => {
  const reports = ROUTES.map((route) => {
    const totals = [route, 'GET /keys'].map((name) => ({ ...EDGE, name, calls: 1, totalMs: 1 }));
    return { totals, calls: totals, edges: [], connections: [] };
  });
  const calls = new RunCalls([], {}, { take: () => Promise.resolve(reports.shift()) }, new VirtualClock());
  calls.beginLoad(0);
  const shown = [];
  while (reports.length > 0) shown.push(await calls.read().then(() => calls.totals().map(({ name }) => name)));
  await calls.endLoad();
  expect(shown).toEqual([[], [], ['GET /keys'], ['GET /keys']]);
  expect(calls.totals()).toMatchObject([NAME, 'GET /keys'].map((name) => ({ name, calls: 4 })));
  expect(new Set(calls.analyse().load?.calls.map(({ name }) => name))).toEqual(new Set([NAME, 'GET /keys']));
});

test('the counters of a link are added up under one name', async () => {
  const routes = ROUTES.map((route) => ({ route, calls: 3, repeats: 2, answered: 1, lost: 0 }));
  const network = { counters: () => Promise.resolve([{ ...EDGE, calls: { protocols: ['http1'], routes } }]) };
  const [link] = await readLinkResults({ network, requests: {} }, new RouteNames());
  expect(link?.routes).toEqual([{ route: NAME, calls: 12, repeats: 8, answered: 4, lost: 0 }]);
});

test('details.json has no token', async () => {
  using project = new Project();
  const calls = ROUTES.map((route) => ({ ...EDGE, route, startMs: 0 }));
  await new DetailLog(undefined, () => 0, { calls: () => Promise.resolve({ nowMs: 0, calls }) }).write(project.folder);
  const { linkCalls } = JSON.parse(readFileSync(join(project.folder, 'details.json'), 'utf8'));
  expect(linkCalls).toMatchObject(ROUTES.map(() => ({ route: NAME })));
});

test.each([
  ['only HEAD saw the path vary', ROUTES.slice(0, 1), ROUTES.slice(1), NAME],
  ['each side has one token', ROUTES.slice(1, 2), ROUTES.slice(2, 3), NAME],
  ['HEAD calls a new route', ROUTES, ['GET /sessions/batch'], 'GET /sessions/batch'],
])('the names in a gate where %s', (_, ofBase, ofHead, expected) => {
  const names = [new RouteNames(), new RouteNames()];
  const readings = [ofBase, ofHead].map((routes, at) => {
    const rename = names[at].settle(routes.map((route) => ['auth', route]));
    return { single: [{ calls: routes.map((route) => ({ ...EDGE, name: rename('auth', route) })), doubtful: [] }] };
  });
  const { base, head } = shareRouteNames(...readings, names);
  expect([base, head].map(({ single }) => single[0].calls[0].name)).toEqual([NAME, expected]);
});

test.each([
  [false, ['GET /keys', ROUTES[0]]],
  [true, ['GET /keys']],
])('the last scrape leaves out a rare route if a pass may still show it to hold a token: %s', async (expectsPass, names) => {
  const totals = [
    { ...EDGE, name: 'GET /keys', calls: 3, totalMs: 3 },
    { ...EDGE, name: ROUTES[0], calls: 1, totalMs: 1 },
  ];
  const report = { totals, calls: [], edges: [], connections: [] };
  const calls = new RunCalls([], {}, { take: () => Promise.resolve(report) }, new VirtualClock());
  calls.beginLoad(0);
  await calls.endLoad(expectsPass);
  expect(calls.totals().map(({ name }) => name)).toEqual(names);
});

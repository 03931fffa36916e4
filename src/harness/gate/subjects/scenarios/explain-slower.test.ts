import { expect, test } from 'vitest';
import { makeProfile, makeProfiledRun } from '../../../compare/testing/profiled-runs.ts';
import type { SingleRequest } from '../../../observe/calls/attribution.ts';
import { sampleRow } from '../../../report/text/testing/sample-gate.ts';
import { makeRequest } from '../../../survey/testing/profiled-request.ts';
import { askRoute } from '../../lists/listed-ids.ts';
import { explainSlower } from './explain-slower.ts';

function makeRoute(name: string, base: SingleRequest, head: SingleRequest) {
  const side = (request: SingleRequest) => ({ sent: 3, failed: 0, requests: [request, request, request] });
  return { load: 'shop', name, operation: name, base: side(base), head: side(head) };
}

const CART = makeRoute('GET /cart', makeRequest(9, { sum: 9 }), makeRequest(9, { sum: 9 }));
const PRODUCTS = makeRoute('GET /products', makeRequest(9, { sort: 9 }), makeRequest(39, { sort: 9, discount: 30 }));
const withoutProfiles = ({ name }: { name: string }) =>
  makeRoute(name, makeRequest(9, {}, { profiles: undefined }), makeRequest(9, {}, { profiles: undefined }));

/** @param ratios the slower rows, by their route. `GET /cart` only waits behind `GET /products`, but has suffered most */
async function explain(routes: readonly unknown[], ratios: Readonly<Record<string, number>>) {
  const rows = Object.entries(ratios).map(([name, ratio]) => ({
    ...sampleRow('shop', 'slower', ratio, { kind: 'scenario', figure: 'p50', measure: 'time' }),
    id: name,
    question: name === 'whole load' ? undefined : askRoute('shop', { load: 'shop', name }),
  }));
  const times = { base: { 'sort shop.py': 900 }, head: { 'sort shop.py': 900, 'discount shop.py': 3_000 } };
  const scenario = {
    id: 'shop',
    notes: new Set<string>(),
    sampleRoutes: async () => routes,
    profileRoutes: async () => routes,
    growth: async () => [],
    profile: async (side: 'base' | 'head') => makeProfiledRun([makeProfile(times[side], 'api')]).scenarios[0],
    async [Symbol.asyncDispose]() {},
  };
  const explained = await explainSlower(rows, scenario, {
    trees: { base: { folder: 'base' }, head: { folder: 'head' } },
    signal: new AbortController().signal,
    folder: 'unused',
    profile: true,
    profiles: new Map(),
    onStep() {},
  });
  const named = explained.flatMap(({ id, causes = [] }) => causes.map(({ code }) => `${id}: ${code?.name}`));
  return { named, notes: [...scenario.notes] };
}

test('a function of the load is listed once, under the route that calls it', async () => {
  const { named } = await explain([CART, PRODUCTS], { 'GET /cart': 40, 'GET /products': 37, 'whole load': 35 });
  expect(named).toEqual(['GET /products: discount']);
});

test('a function whose route is not known is listed under the whole load, unless there is only one route', async () => {
  const routes = [CART, PRODUCTS].map(withoutProfiles);
  expect((await explain(routes, { 'GET /cart': 40, 'whole load': 35 })).named).toEqual(['whole load: discount']);
  expect((await explain(routes.slice(0, 1), { 'GET /cart': 40, 'whole load': 35 })).named).toEqual(['GET /cart: discount']);
});

test('a note names the function and its route if only another route is slower', async () => {
  const { named, notes } = await explain([CART, PRODUCTS], { 'GET /cart': 40 });
  expect(named).toEqual([]);
  expect(notes).toContainEqual(expect.stringMatching(/^Under load.* discount \(api\/shop\.py:7\).*called by GET \/products\.$/));
});

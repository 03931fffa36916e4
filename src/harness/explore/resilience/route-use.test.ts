import { describe, expect, test } from 'vitest';
import type { Member } from '../../systems/running-system.ts';
import type { Played } from './player.ts';
import { findFronts, observeUse } from './route-use.ts';
import { type Model, testModel } from './testing/model.ts';

const LINK = { from: 'api', to: 'db' };
const MEMBERS = ['api', 'db'].map((id) => ({ id, service: id })) as Member[];

interface Healthy {
  /** Changes the surveyed route of the load `price`, which uses no link. */
  readonly price?: object;
  readonly linkCalls?: object[];
  /** A statement of the load that no surveyed route makes. The one request of `price` lasts from 100 to 110 ms. */
  readonly other?: { readonly startMs: number; readonly tables: string[]; readonly protocol?: string; readonly role?: string };
}

function healthyRun({ price, other, linkCalls }: Healthy): Played {
  const route = (load: string, links: object[]) => ({ load, name: load, sent: 3, failed: 0, figures: { links } });
  const ofOrders = { ...LINK, protocol: 'postgresql', name: 'of orders', tables: ['orders'], startMs: 0 };
  const statements = [ofOrders, ...(other === undefined ? [] : [{ ...ofOrders, name: 'other', ...other }])];
  return {
    result: {
      survey: { routes: [route('orders', [LINK]), { ...route('price', []), ...price }] },
      calls: { dependencies: [LINK], byName: statements, routes: [{ byName: [ofOrders] }] },
    },
    details: { calls: [{ load: 'price', startMs: 100, endMs: 110 }], statements, linkCalls, traffic: [] },
  } as unknown as Played;
}

test.for<[string, Healthy, boolean | undefined]>([
  ['an exact route without the link', {}, false],
  ['a route with the link', { price: { figures: { links: [LINK] } } }, true],
  ['an open route', { price: { open: 'a timer' } }, undefined],
  ['a route without figures', { price: { figures: undefined } }, undefined],
  ['a route that failed', { price: { failed: 1 } }, undefined],
  ['a load without routes', { price: { load: 'another' } }, undefined],
  ['a statement that only its first request made', { other: { startMs: 105, tables: ['prices'] } }, true],
  ["a timer's statement", { other: { startMs: 500, tables: ['prices'] } }, undefined],
  ['an open stream', { linkCalls: [{ ...LINK, startMs: 0 }] }, undefined],
  ['a command of Redis, which has no tables', { other: { startMs: 105, tables: [], protocol: 'redis' } }, true],
  ["a driver's first statement", { other: { startMs: 105, tables: ['pg_type'] } }, false],
  ['a statement that controls a session', { other: { startMs: 105, tables: ['prices'], role: 'control' } }, false],
])('the use of a dependency, given %s', ([, healthy, isUsed]) => {
  expect(observeUse(healthyRun(healthy), 'price', LINK, MEMBERS)?.isUsed).toBe(isUsed);
});

test('a load goes to the fronts that its routes reach, or else to any', () => {
  const fronts = ['api', 'site'];
  expect(findFronts(healthyRun({}), 'orders', fronts)).toEqual(['api']);
  expect(findFronts(healthyRun({ price: { figures: { links: [], cpuMs: { site: 1 } } } }), 'price', fronts)).toEqual(['site']);
  expect(findFronts(healthyRun({}), 'price', fronts)).toEqual(fronts);
});

describe.for<[string, Model, string[]]>([
  ['on a link that cannot be read', { isUnread: true }, ['silent']],
  ['without links', { isOnPackets: true }, ['slow', 'silent']],
])('%s', ([, network, rows]) => {
  async function findWeaknesses(failsAlone: boolean): Promise<string[] | undefined> {
    let fails = true;
    const matrix = await testModel(rows, {
      ...network,
      onPlay: async (folder) => void (fails = failsAlone || !folder.includes('alone')),
      respond: ({ load, isDuring, fault }) =>
        load === 'price' && isDuring && fault?.kind !== 'latency' && fails && { error: 'HTTP_503' },
    });
    return matrix.rows.at(-1)?.weaknesses.map(({ kind }) => kind);
  }

  test('a failure that spreads from another load is named', async () => expect(await findWeaknesses(false)).toEqual(['spreads']));

  test('a route that also fails alone may have a cache, and is not accused', async () =>
    expect(await findWeaknesses(true)).toEqual([]));
});

test('only the first healthy run surveys the routes', async () => {
  const { variants } = await testModel(['restart']);
  expect(variants.map(({ countCalls }) => countCalls)).toEqual([true, undefined]);
});

test.for([undefined, { ...LINK, calls: 0 }, { ...LINK, calls: 1, unread: ['tls'] }])(
  'unread traffic of no route says nothing, with the totals %o',
  (totals) => {
    const { result, details } = healthyRun({});
    const traffic = [0, 100].map((bytes) => ({ directions: [{ ...LINK, bytes }] }));
    const routes = result.survey?.routes.map((route) => ({ ...route, figures: { links: [] } }));
    const run = {
      result: { survey: { routes }, calls: totals && { dependencies: [totals], byName: [], routes: [] } },
      details: { ...details, traffic },
    };
    expect(observeUse(run as unknown as Played, 'price', LINK, MEMBERS)).toBeUndefined();
  },
);

import { createServer } from 'node:http';
import { createServer as createTcpServer, type Server } from 'node:net';
import { describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { pg } from '../../links/protocols/testing/messages.ts';
import { CALLS, openLab, until } from '../../links/testing/lab.ts';
import type { NetworkControl } from '../../systems/parts.ts';
import { faultTemplate } from '../fault-options.ts';
import { beginFault } from '../scheduling/begin-fault.ts';
import { membersOf } from '../testing/world.ts';

/** Begins a fault on a real link from `api` to `pay`. A connection is open already. */
async function begin(written: object, member: Server = createServer((_, response) => response.end('{}')), login = '') {
  const lab = await openLab(member);
  const caller = await lab.dial();
  await until(() => expect(lab.counters()?.connectionsOpen).toBe(1));
  caller.socket.write(login);
  await until(() => expect(caller.text === '').toBe(login === ''));
  const network = {
    counters: async () => lab.table.counters(),
    apply: async (rules) => (lab.table.apply('fault', rules), { lift: async () => lab.lift() }),
  } as Pick<NetworkControl, 'counters' | 'apply'> as NetworkControl;
  const fault = await beginFault(
    { ...faultTemplate.parse(written), durationMs: 60_000 },
    {
      clock: systemClock,
      everybody: membersOf({ api: 1, pay: 1 }),
      signal: new AbortController().signal,
      system: { members: [], network, proxies: true, requests: { calls: async () => lab.table.calls() } },
      witness: { operationsSucceeded: () => 1, highestLeaderTerm: () => 0 },
      random: new Random(1),
    },
  );
  const finish = async () => {
    await fault.end();
    const { proven, observations } = await fault.proof();
    return `${proven}: ${observations.slice(1).join('; ')}`;
  };
  const send = (path: string, method = 'GET') =>
    fetch(`http://${lab.address}${path}`, { method }).then(
      ({ status, headers }) => `${status} ${headers.get('retry-after') ?? ''}`.trim(),
      () => 'reset',
    );
  return { ...lab, caller, send, finish };
}

const between = [CALLS.from, CALLS.to];

describe('the proof', () => {
  test('counts the requests of the route', async () => {
    const { send, finish } = await begin({
      kind: 'error-status',
      target: 'pay',
      links: 'peers',
      status: 429,
      route: '/orders/{id}',
    });
    expect([await send('/orders/1'), await send('/orders/2'), await send('/health')]).toEqual(['429 1', '429 1', '200']);
    expect(await finish()).toBe('true: 2 of 3 requests got 429 from the link: GET /orders/{id} (2)');
  });

  test('counts lost responses and repeats', async () => {
    const { send, finish } = await begin({ kind: 'lost-response', between, route: ['POST', 'PATCH'] });
    expect([await send('/pay', 'POST'), await send('/pay', 'POST'), await send('/pay')]).toEqual(['reset', 'reset', '200']);
    expect(await finish()).toMatch(/^true: 2 of 3 requests .* POST \/pay \(2\); 1 request had the method, path and body of/);
  });

  test('names the routes that a wrong one has missed', async () => {
    const { send, finish } = await begin({ kind: 'error-status', between, route: '/order' });
    await send('/orders');
    expect(await finish()).toMatch(/^false: no request of the route \/order .* carried GET \/orders \(1\)$/);
  });

  test('explains the order of the sides', async () => {
    const { send, finish } = await begin({ kind: 'error-status', between: between.toReversed() });
    expect(await send('/')).toBe('200');
    expect(await finish()).toMatch(/^false: .* from the first side of `between` to the second/);
  });

  test('says that the link is encrypted', async () => {
    const { caller, counters, finish } = await begin({ kind: 'lost-response', between });
    caller.socket.write(Buffer.from([0x16, 3, 1]));
    await until(() => expect(counters()?.calls?.protocols).toEqual(['tls']));
    expect(await finish()).toMatch(/^false: the traffic from api to pay is encrypted, so faults on requests do not apply/);
  });

  test('counts dead connections and their replacements', async () => {
    const { caller, counters, send, finish } = await begin({ kind: 'dead-connections', between });
    caller.socket.write('GET');
    await until(() => expect(counters()?.dead?.used).toBe(1));
    expect(await send('/')).toBe('200');
    expect(await finish()).toBe(
      'true: 1 open connection went silent; their callers wrote to 1, closed 0, and opened 1 new connection',
    );
  });
});

test.each([
  [{ kind: 'lost-response' }, 'DELETE FROM t', 'true: 1 of 1 write lost the reply to the commit: DELETE FROM t (1)'],
  [{ kind: 'lost-response' }, 'SELECT 1', 'false: no write was chosen and committed during it. The links carried SELECT ? (1)'],
  [{ kind: 'error-status' }, 'DELETE FROM t', 'false: the traffic from api to pay is not HTTP or gRPC'],
  [{ kind: 'read-only' }, 'DELETE FROM t', 'true: old connections refused 1 query: DELETE FROM t (1)'],
  [{ kind: 'read-only' }, 'SELECT 1', 'false: no query was a write'],
  [{ kind: 'read-only', between: between.toReversed() }, 'DELETE FROM t', 'from the first side of `between` to the second'],
  [{ kind: 'table-lock', table: 'public."T"' }, 'SELECT a FROM t', 'true: 1 query waited for t: SELECT a FROM t (1)'],
  [
    { kind: 'table-lock', table: 'order' },
    'SELECT a FROM orders',
    'false: no query named the table order during it. The queries so far have named orders',
  ],
])('%j on a database that gets %s', async (options, statement, proof) => {
  const database = createTcpServer((socket) => socket.on('data', () => socket.write(pg.ready())).on('error', () => {}));
  const { caller, finish } = await begin({ between, ...options }, database, pg.login[0]);
  caller.socket.write(pg.query(statement));
  await until(() => expect(caller.text + caller.events.join()).not.toBe(pg.ready()));
  expect(await finish()).toContain(proof);
});

test('statuses take turns, and only 429 has Retry-After', async () => {
  const { send } = await begin({ kind: 'error-status', between, status: [429, 500], retryAfter: '3s', turn: '7ms' });
  const seen = new Set([await send('/')]);
  await until(async () => expect([...seen.add(await send('/'))]).toEqual(['429 3', '500']));
});

test.each([
  { status: 200 },
  { status: [] },
  { share: 0 },
  { route: 'orders' },
  { route: '' },
  { route: '/a?b=1' },
  { grpcStatus: 'OK' },
])('%j is refused', (options) =>
  expect(faultTemplate.safeParse({ kind: 'error-status', between, ...options }).success).toBe(false),
);

import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer, type Server } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { listen } from '../../../../runtime/listen.ts';
import { Random } from '../../../../runtime/random.ts';
import { sum } from '../../../../runtime/sum.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { LinkTable } from '../../link-table.ts';
import { pg, resp, type RoundTrip } from '../../protocols/testing/messages.ts';
import { play } from '../../protocols/testing/transcripts.ts';
import { CLIENT } from '../../rule.ts';
import { CallObserver } from './call-observer.ts';
import { createCallSource } from './call-source.ts';
import { MAX_NAMES } from './call-tally.ts';
import { MAX_SINGLE_CALLS, unpackReport } from './packed-report.ts';
import { MAX_UNREAD_STEPS } from './unread-tally.ts';

const PLAN = { services: { api: 'api', 'db-1': 'db', 'db-2': 'db' } };
const EDGE = { from: 'api', to: 'db-1' };

async function linkTo(server: Server) {
  const table = new LinkTable(systemClock, new Random(1));
  onTestFinished(() => table.close().then(() => void server.close()));
  table.observeCalls(PLAN);
  const [address = ''] = await table.open([{ ...EDGE, listen: '127.0.0.1:0', upstream: `127.0.0.1:${await listen(server)}` }]);
  return { table, port: Number(address.split(':')[1]), take: () => unpackReport(table.takeReport(), 0) };
}

test('half a message passes at once, and so do bytes that cannot be read', async () => {
  const { port, take } = await linkTo(createTcpServer((socket) => socket.pipe(socket)));
  const socket = connect(port, '127.0.0.1');
  socket.write('*2\r\n$3\r\nGE');
  expect(String(await once(socket, 'data'))).toBe('*2\r\n$3\r\nGE');
  const noise = Buffer.alloc(200_000, 'no protocol');
  expect((await buffer(socket.end(noise))).equals(noise)).toBe(true);
  expect(take().edges).toMatchObject([
    { connectionsOpened: 1, connectionsOpen: 0, unread: [{ reason: 'unreadable', connections: 1 }] },
  ]);
  expect(take().edges).toMatchObject([{ connectionsOpened: 0, unread: [] }]);
});

test("a call has the outcome that its caller saw, also if that was a fault's", async () => {
  const { table, port, take } = await linkTo(createServer((_, response) => response.end()));
  table.readCalls({ includesLoad: false, keepsCalls: true });
  const requests = [
    { effects: [{ action: 'answer', status: 503, grpcStatus: 14 }], turnMs: 1, share: 1, routes: ['/b'] },
  ] as const;
  table.apply('fault', [{ ...EDGE, rule: { requests } }]);
  for (const path of ['a', 'b']) await (await fetch(`http://127.0.0.1:${port}/${path}`)).text();
  expect(take().totals).toMatchObject([
    { name: 'GET /a', calls: 1, errors: 0 },
    { name: 'GET /b', calls: 1, errors: 1 },
  ]);
  expect(table.calls().calls.map(({ status }) => status)).toEqual([200, 503]);
});

test.for([
  ['TLS', ['\x16\x03\x01hello', 'certificate']],
  ['PostgreSQL with TLS', ['\0\0\0\x08\x04\xd2\x16\x2f', 'S']],
  ['an unknown protocol', ['version\r\n', 'VERSION 1\r\n']],
] as const)('%s has round trips and bytes, but no calls', ([, handshake]) => {
  const {
    unreadTraffic = [],
    calls,
    totals,
  } = play([handshake, ['ab', 'cde'], ['', 'push'], ['no reply', ''], ['f', 'g']], (bytes) =>
    [...bytes].map((byte) => Buffer.of(byte)),
  );
  const later = unreadTraffic.filter(({ atMs }) => atMs >= 10);
  expect([sum(unreadTraffic, (each) => each.roundTrips), sum(later, (each) => each.bytes), calls, totals]).toEqual([
    3,
    19,
    [],
    [],
  ]);
  expect(unreadTraffic.flatMap((each) => each.addedConnections || [])).toEqual([1, -1]);
});

test('round trips stay exact beyond the limit of a report', () => {
  const { unreadTraffic = [], truncatedFromMs } = play(Array.from({ length: MAX_UNREAD_STEPS }, () => ['?', '!']));
  expect([unreadTraffic.length, sum(unreadTraffic, (each) => each.roundTrips)]).toEqual([MAX_UNREAD_STEPS, MAX_UNREAD_STEPS]);
  expect(truncatedFromMs).toBeDefined();
});

test('neither the load nor the peers of a service are read', () => {
  const observer = new CallObserver(PLAN, new VirtualClock());
  expect([CLIENT, 'db-2', 'api'].filter((from) => observer.tap({ from, to: 'db-1' }))).toEqual(['api']);
});

test('totals stay exact beyond the limits on names and single calls', () => {
  const queries = Array.from({ length: MAX_SINGLE_CALLS + 7 }, (_, at) => pg.query(`TABLE t${Math.min(at, MAX_NAMES + 9)}`));
  const { totals, calls, truncatedFromMs } = play([pg.login, [queries.join(''), pg.ready().repeat(queries.length)]]);
  expect([totals.length, calls.length, truncatedFromMs]).toEqual([MAX_NAMES + 1, MAX_SINGLE_CALLS, 15]);
  expect(sum(totals, (each) => each.calls)).toBe(queries.length);
  expect(calls.filter(({ name }) => name === '(other)').length).toBeGreaterThan(0);
});

test('the slowest statement keeps its name among thousands', () => {
  const quick = (from: number): RoundTrip => [
    Array.from({ length: 3 * MAX_NAMES }, (_, at) => pg.query(`TABLE t${from + at}`)).join(''),
    pg.ready().repeat(3 * MAX_NAMES),
  ];
  const { totals, calls } = play([pg.login, quick(0), [pg.query('TABLE slow'), ''], ['', pg.ready()], quick(10_000)]);
  expect(totals).toHaveLength(MAX_NAMES + 1);
  expect(totals.find(({ name }) => name === 'TABLE slow')).toMatchObject({ calls: 1, maxMs: 15 });
  expect(calls[3 * MAX_NAMES]?.name).toBe('TABLE slow');
});

test('calls from machines with other clocks are on the clock of the run', async () => {
  const takers = [0, 90_000].map((epochMs) => {
    const clock = new VirtualClock(epochMs);
    const observer = new CallObserver(PLAN, clock);
    const tap = observer.tap(EDGE);
    tap?.add('caller', Buffer.from(resp('PING')));
    clock.advance(3);
    tap?.add('member', Buffer.from('+PONG\r\n'));
    clock.advance(7);
    return () => Promise.resolve(observer.take());
  });
  const { calls } = await createCallSource(new VirtualClock(1_000), takers).take();
  expect(calls).toMatchObject(takers.map(() => ({ startMs: 990, endMs: 993 })));
});

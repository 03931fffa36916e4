import { expect, test } from 'vitest';
import { between, callAt, repeat } from '../calls/testing/builders.ts';
import { findBusyConnections } from './busy-connections.ts';

const find = (calls, requests = repeat(2, () => between(0, 100))) => findBusyConnections(calls, requests, () => 0);

test('the pool is that of the main statement, and is crowded from its first call on', () => {
  const calls = [callAt(20, 30, { name: 'PING', connection: '9' }), callAt(20, 100), callAt(20, 100, { connection: '2' })];
  expect(find(calls, [between(0, 200), between(5, 150), between(10, 100), between(30, 90)])).toEqual({
    size: 2,
    crowded: [between(20, 100)],
    waitedMs: 140,
    idleShare: 0,
  });
});

const pipelined = (count) => repeat(10, (at) => callAt(10 * at, 10 * at + 10, { isPipelined: at < count }));
test.for([
  ['80% use', [callAt(0, 80)], undefined, 1],
  ['79% use', [callAt(0, 79)]],
  ['no call', []],
  ['a tenth pipelined', pipelined(1), undefined, 1],
  ['more pipelined', pipelined(2)],
  ['a transaction of one call', [callAt(0, 100, { transaction: 1 })], undefined, 1],
  ['fewer uses than half the requests', [callAt(0, 100), callAt(200, 300)], repeat(3, () => between(0, 100))],
])('the size with %s', ([, calls, requests, size]) => expect(find(calls, requests)?.size).toBe(size));

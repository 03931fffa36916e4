import { expect, test } from 'vitest';
import { isCausedByBlocking } from './exit-cause.ts';

const REFUSED = 'Error: connect ECONNREFUSED 172.17.0.1:5432';
const OWN = "TypeError: Cannot read properties of null (reading 'id')";
const judge = (outputTail: string, followsAttempt: boolean, signal: string | null = null) =>
  isCausedByBlocking({ exit: { outputTail, signal }, addresses: ['localhost:5432'], followsAttempt });

test.for([
  REFUSED,
  `${OWN}\n${REFUSED}\nNode.js v26.0.0`,
  `${REFUSED}\nerror Command failed with exit code 1.`,
  `TypeError: fetch failed\n  [cause]: ${REFUSED}`,
  "Error: P1001: Can't reach database server at `db.example.com:5432`",
  "ConnectionError: HTTPConnectionPool(host='db', port=5432): Max retries exceeded",
  'dial tcp 172.17.0.1:5432: connect: connection refused',
])('blocking explains an exit after %j, even without a recent attempt', (output) => {
  expect(judge(output, false)).toBe(true);
});

test.for([
  OWN,
  'AxiosError: connect ECONNREFUSED 127.0.0.1:8081',
  `${REFUSED}\n${OWN}`,
  "KeyError: 'id'\nWARNING Retrying after [Errno 111] Connection refused",
  'panic: runtime error: index out of range [3] with length 3',
  '{"level":60,"err":{"message":"order has no items"}}',
  'Error: listen EADDRINUSE :::54321',
])('blocking does not explain an exit after %j, although a crash reporter has just tried to connect', (output) => {
  expect(judge(output, true)).toBe(false);
});

test.for([
  'listening',
  "AggregateError: \n  code: 'ECONNREFUSED',",
  'ConnectionRefusedError: [Errno 111] Connection refused',
  'attempt 4: ECONNREFUSED\ngiving up',
  'OperationalError: server closed the connection unexpectedly',
  'psycopg.OperationalError: the connection is closed',
  'dial tcp 172.17.0.1:5432: connect: connection refused\nstock of item 17 is negative',
])('the attempts decide after %j', (output) => {
  expect([judge(output, true), judge(output, false)]).toEqual([true, false]);
});

test('blocking explains no signal', () => {
  expect(judge(REFUSED, true, 'SIGKILL')).toBe(false);
});

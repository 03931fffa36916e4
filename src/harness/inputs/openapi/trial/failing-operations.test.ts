import { expect, test } from 'vitest';
import type { Clock } from '../../../../runtime/clock.ts';
import { findFailingOperations, LOGIN_FAILED } from './failing-operations.ts';

/** Each wait moves the time forward at once. */
function createOptions(mayBeStarting = true) {
  let nowMs = 0;
  const schedule = (ms: number, callback: () => void) => {
    nowMs += ms;
    queueMicrotask(callback);
    return () => {};
  };
  return { clock: { now: () => nowMs, schedule } as Clock, signal: new AbortController().signal, mayBeStarting };
}

/** Each row gives the statuses of the operations a, b and c in the nth iteration. */
test.for<[string, (n: number) => number[], string[]]>([
  ['all work', () => [200, 200, 200], []],
  ['one is forbidden', () => [200, 403, 200], ['b: it fails without any fault (HTTP_403)']],
  ['one works only once', (n) => [n === 1 ? 200 : 409, 200, 200], ['a: it fails without any fault (HTTP_409)']],
  ['one fails now and then', (n) => [n % 3 === 0 ? 200 : 500, 200, 200], []],
  ['the system needs half a minute', (n) => (n < 30 ? [502, 502, 200] : [200, 200, 200]), []],
  ['one is broken', () => [200, 200, 500], ['c: it fails without any fault (HTTP_500), a server error']],
  [
    'one is never sent',
    () => [200, 200],
    ['c: it needs an id that no response contained; add data, or give the id with --param'],
  ],
])('%s', async ([, respond, expected]) => {
  let count = 0;
  const iterate = async () => ({
    requests: respond(++count).map((status, at) => ({
      name: 'abc'.charAt(at),
      failure: status === 200 ? undefined : { code: `HTTP_${status}` },
    })),
    failure: undefined,
  });
  const { failing } = await findFailingOperations(['a', 'b', 'c'], iterate, createOptions());
  expect(failing.map((each) => `${each.operation}: ${each.reason}${each.isServerError ? ', a server error' : ''}`)).toEqual(
    expected,
  );
});

test.for(['HTTP 401', 'HTTP_400'])('a login that is refused with %s ends the trial at once', async (status) => {
  const [failure, options] = [{ code: LOGIN_FAILED, message: `the login failed: ${status}` }, createOptions()];
  expect(await findFailingOperations(['a'], async () => ({ requests: [], failure }), options)).toEqual({
    failing: [],
    working: [],
    failure,
  });
  expect(options.clock.now()).toBe(0);
});

test('an operation that needs a blocked server stays, with those that need its ids', async () => {
  const requests = [
    { name: 'create', durationMs: 1, failure: { code: 'HTTP_503', wasBlocked: true } },
    { name: 'forbidden', durationMs: 1, failure: { code: 'HTTP_403' } },
  ];
  const needs: Record<string, string[]> = { attach: ['create'], download: ['attach'] };
  const { failing, working } = await findFailingOperations(
    ['download', 'create', 'attach', 'forbidden', 'unsent'],
    async () => ({ requests, failure: undefined }),
    { ...createOptions(), listNeeds: (name) => needs[name] ?? [] },
  );
  expect(working).toEqual(['download', 'create', 'attach']);
  expect(failing.map(({ operation }) => operation)).toEqual(['forbidden', 'unsent']);
});

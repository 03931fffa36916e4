import { expect, test } from 'vitest';
import { NetworkRecorder } from './network-recorder.ts';
import type { Ended } from '../ended.ts';

function ended(scheduledMs: number, more: Partial<Ended>): Ended {
  const request = { load: 'a', operation: 'GET', isRead: true, outcome: 'ok', code: undefined } as const;
  return { ...request, scheduledMs, sentMs: scheduledMs, atMs: scheduledMs + 5, ...more };
}

test('redirects are counted, with at most 20 places at which requests ended', () => {
  const recorder = new NetworkRecorder(() => 'baseline');
  const places = [...Array.from({ length: 23 }, (_, at) => `/page-${at}`), '/page-5', undefined];
  for (const place of places) recorder.ended(ended(0, { exchange: { redirected: { count: 2, place } } }));
  recorder.ended(ended(0, { exchange: {} }));
  const { redirects } = recorder.results()[0] ?? {};
  expect(redirects).toMatchObject({ followed: 50, requests: 26, endings: { length: 21 } });
  expect(redirects?.endings.slice(0, 2)).toEqual([
    { place: '(other)', count: 3 },
    { place: '/page-5', count: 2 },
  ]);
});

test('bytes, connections and repetitions are those of all requests, times of responses those of successes after the warm-up', () => {
  const recorder = new NetworkRecorder((ms) => (ms < 1_000 ? 'warmup' : 'baseline'));
  const exchange = { waitMs: 1, firstByteMs: 3, bodyMs: 1, bytesSent: 100, bytesReceived: 200, resent: 0 };
  recorder.ended(ended(500, { exchange: { ...exchange, connectMs: 9 } }));
  recorder.ended(ended(1_000, { exchange: { ...exchange, connectMs: 2, tlsMs: 4 } }));
  for (let at = 0; at < 29; at++) recorder.ended(ended(2_000, { exchange }));
  recorder.ended(ended(2_000, { outcome: 'fail', code: 'HTTP_503', exchange: { ...exchange, firstByteMs: 0.1, resent: 1 } }));
  recorder.ended(ended(2_000, { load: 'b' }));
  const is = (ms: number) => expect.closeTo(ms, 2) as number;
  expect(recorder.results()).toMatchObject([
    {
      load: 'a',
      connections: 2,
      resent: 1,
      tlsHandshakes: 1,
      bytesSent: 3_200,
      bytesReceived: 6_400,
      wait: { p50: is(1), p99: is(1), max: is(1) },
      bytesBySecond: { sent: [100, 100, 3_000], received: [200, 200, 6_000] },
      connect: { count: 2, max: is(9) },
      tls: { p50: is(4), p99: is(4), max: is(4) },
      firstByte: { count: 30, mean: is(3), p50: is(3), p99: is(3), max: is(3) },
      body: { p50: is(1), p99: is(1), max: is(1) },
    },
  ]);
});

test('the bytes of a request are those of its successes', () => {
  const recorder = new NetworkRecorder(() => 'baseline');
  for (const outcome of ['ok', 'fail', 'ok'] as const)
    recorder.ended(ended(0, { outcome, exchange: { status: 200, bytesReceived: 70 } }));
  expect(recorder.results()[0]?.statuses).toMatchObject([{ ok: 2, okBytes: 140 }]);
});

test('statuses are counted by request, also accepted ones, unless no response was one of HTTP', () => {
  const recorder = new NetworkRecorder(() => 'warmup');
  for (const status of [200, 404, 200]) recorder.ended(ended(0, { exchange: { status } }));
  recorder.requestEnded(ended(0, { operation: 'buy', outcome: 'fail', exchange: { status: 404 } }));
  recorder.requestEnded(ended(0, { operation: 'buy', outcome: 'info', exchange: {} }));
  recorder.ended(ended(0, { load: 'grpc', exchange: {} }));
  expect(recorder.results().map(({ statuses }) => statuses)).toEqual([
    [
      { name: 'GET', status: 200, ok: 2, failed: 0 },
      { name: 'GET', status: 404, ok: 1, failed: 0 },
      { name: 'buy', status: 404, ok: 0, failed: 1 },
      { name: 'buy', ok: 0, failed: 1 },
    ],
    undefined,
  ]);
});

test('a load without any response counts as having no status, beside a load that has responses', () => {
  const recorder = new NetworkRecorder(() => 'baseline');
  recorder.ended(ended(0, { load: 'b', outcome: 'fail', exchange: {} }));
  expect(recorder.results()[0]?.statuses).toBeUndefined();
  recorder.ended(ended(0, { exchange: { status: 200 } }));
  expect(recorder.results()[0]?.statuses).toEqual([{ name: 'GET', ok: 0, failed: 1 }]);
});

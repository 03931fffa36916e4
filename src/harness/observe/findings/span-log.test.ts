import { expect, test } from 'vitest';
import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import { between, callAt, repeat } from '../calls/testing/builders.ts';
import { Activity } from './activity.ts';
import { LinkLog } from './link-log.ts';
import { SpanLog } from './span-log.ts';
import { spanAt } from './testing/evidence.ts';

test('a full log forgets its oldest span, but not the fastest success', () => {
  const log = new SpanLog(2);
  const own = { traceId: 'ffffffff0000002a', instance: 'a', resource: { 'host.name': 'b', 'process.pid': 7 } };
  log.add([
    spanAt(10, 15, own),
    spanAt(20, 21, { ...own, error: 'failed' }),
    spanAt(0, 1, { scope: OWN_SCOPE }),
    spanAt(0, 1, { attributes: { 'express.type': 'router' } }),
  ]);
  expect(log.wholeSinceMs).toBe(-Infinity);
  log.add([spanAt(30, 39, own)]);
  const common = { work: { service: 'api', process: 'a b 7', kind: 'internal', name: 'work', fastestMs: 5 }, trace: 42 };
  expect([log.wholeSinceMs, log.executionsOf('api', 10), log.executionsOf('db', 0)]).toEqual([
    15,
    [
      { ...common, ...between(20, 29), hasFailed: false },
      { ...common, ...between(10, 11), hasFailed: true },
    ],
    [],
  ]);
  expect([4, 5].map((ms) => new Activity(log, 10).covers(between(ms, 9)))).toEqual([false, true]);
});

test('the log keeps 5,000 kinds of work', () => {
  const log = new SpanLog(6_000);
  log.add(repeat(5_001, (at) => spanAt(0, 1, { instance: `${at}` })));
  expect(log.executionsOf('api', 0)).toHaveLength(5_000);
});

test('the calls of links are sorted, and a failure is not their fastest', () => {
  expect(
    new LinkLog([callAt(20, 29), callAt(10, 11, { error: '1' }), callAt(0, 5)])
      .executionsOf('api')
      .map(({ fromMs, hasFailed, work }) => [fromMs, hasFailed, work.fastestMs]),
  ).toEqual([
    [0, false, 5],
    [10, true, 5],
    [20, false, 5],
  ]);
});

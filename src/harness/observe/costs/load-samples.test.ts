import { expect, test } from 'vitest';
import { Availability } from '../../load/statistics/faults/availability.ts';
import { hasRecovered, measureOutage, measureResponseTime } from './load-samples.ts';
import { OperationTimes } from './operation-times.ts';

test.for([
  ['every second of the fault is slow', [1, 1, 60, 50, 1, 1], { responseMs: 50 }],
  ['only the election is slow', [1, 1, 900, 2, 1, 1], { responseMs: 2 }],
  ['one second has no success', [1, 1, undefined, 40, 1, 1], { responseMs: 40 }],
  ['nothing succeeds during the fault', [1, 1, undefined, undefined, 1, 1], {}],
])('the response time of a fault, if %s', ([, medians, expected]) => {
  const timeline = medians.map((p50, second) => ({ atMs: second * 1_000, p50 }));

  expect(measureResponseTime({ timeline }, { fromMs: 1_200, toMs: 4_300 })).toEqual(expected);
});

test.for<[number, number, string[]]>([
  [3_000, 2_000, []],
  [9_000, 4_000, ['unavailableMs', 'longestGapMs']],
])('an outage from 1 s to %d ms counts as %d ms in a window that ends at 5 s', ([backMs, countedMs, cutOff]) => {
  const availability = new Availability();
  for (let dueMs = 0; dueMs < 10_000; dueMs += 10) {
    const endMs = dueMs >= 1_000 && dueMs < backMs ? backMs : dueMs + 1;
    availability.due(dueMs);
    availability.settled(dueMs, 0, endMs);
    availability.succeeded(endMs);
  }

  expect(measureOutage({ availability, hasWrites: false }, { fromMs: 1_000, toMs: 5_000 })).toEqual({
    totals: { unavailableMs: countedMs, longestGapMs: countedMs },
    cutOff,
  });
});

test('the mean time under load has the waits of a few, but no failure and no think time', () => {
  const times = new OperationTimes();
  const end = (atMs, tookMs, more) => times.ended({ outcome: 'ok', sentMs: atMs - tookMs, atMs, ...more });
  end(500, 400);
  end(2_100, 1);
  end(2_200, 51, { pausedMs: 50 });
  end(2_300, 28);
  end(2_400, 900, { outcome: 'info' });

  expect(times.meanDuring({ fromMs: 1_000, toMs: 3_000 })).toBe(10);
  expect(times.meanDuring({ fromMs: 1_000, toMs: 2_000 })).toBeUndefined();
});

test.for([
  [['db1', 'db2', 'db3'], false],
  [['db', 'api', 'cache'], true],
])('among the services %j, the first gets no traffic after its fault: whether it has recovered is %s', ([ids, expected]) => {
  const readAt = (atMs) => ids.map((id, at) => [id, { sentBytes: at * atMs, receivedBytes: at === 0 ? 0 : atMs }]);
  const traffic = [0, 1_000, 2_000, 3_000, 4_000].map((atMs) => ({ atMs, traffic: new Map(readAt(atMs)) }));
  const replicas = ids.map((id) => ({ id, service: id, hasRoles: false }));
  const recorded = { during: () => ({ members: new Map() }) };
  const records = { traffic, replicas, recorded, recorder: { availability: new Availability(), hasWrites: false } };

  expect(hasRecovered({ nodes: [ids[0]], startMs: 1_000, endMs: 2_000 }, 4_000, records)).toBe(expected);
});

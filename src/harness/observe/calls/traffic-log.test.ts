import { expect, test } from 'vitest';
import { shiftTraffic } from './call.ts';
import { between, callAt, makeReport, mapOf, requestAt, TO_DB } from './testing/builders.ts';
import { TrafficLog } from './traffic-log.ts';

const create = (more) => new TrafficLog({ serviceOf: (member) => member.split('-')[0], originWallMs: 1_000, fromMs: 0, ...more });
const edge = { from: 'api-1', to: 'db-1', connection: 7 };

test.for([
  [undefined, []],
  [
    true,
    [
      { ...TO_DB, atMs: 3 },
      { ...TO_DB, atMs: 4 },
    ],
  ],
])('a log has services and relative times (keeps unread traffic: %s)', ([keepsUnread, unread]) => {
  const log = create({ keepsUnread });
  const edges = [
    { ...edge, connectionsOpen: 2 },
    { ...edge, from: 'api-2', connectionsOpen: 3 },
  ];
  log.addReport(
    makeReport({
      edges,
      calls: [{ ...edge, startMs: 1_001, endMs: 1_002 }],
      connections: [{ ...edge, openedMs: 1_005, readyMs: 1_006 }],
      unreadTraffic: [1_004, 1_003].map((atMs) => ({ ...edge, atMs })),
      truncatedFromMs: 1_010,
    }),
    1_020,
  );
  log.addReport(makeReport({ edges: edges.slice(1) }), 1_030);
  expect(log.traffic()).toMatchObject({
    requests: [],
    unread,
    calls: [
      { ...TO_DB, member: 'api-1', server: 'db-1', ...between(1, 2) },
      { kind: 'connect', name: 'connect', ...between(5, 6) },
    ],
    complete: [between(0, 10), between(20, 30)],
    maxOpen: mapOf({ 'api -> db': 5 }),
  });
});

test('a full log drops its older half', () => {
  const log = create({ maxEntries: 4 });
  log.addReport(makeReport({ truncatedFromMs: 1_400 }), 1_500);
  for (const ms of [100, 0, 300, 200]) log.addRequest(requestAt(ms));
  expect(log.traffic()).toMatchObject({ requests: [requestAt(200), requestAt(300)], complete: [between(110, 400)] });
});

test('traffic can move to another origin', () => {
  const at = (ms) => ({
    requests: [{ ...between(ms, ms + 1), quietFromMs: ms + 2 }, between(ms, ms)],
    calls: [callAt(ms)],
    unread: [{ atMs: ms }],
    complete: [between(ms, ms + 9)],
  });
  expect(shiftTraffic(at(100), 30)).toEqual(at(70));
  expect(shiftTraffic({ ...at(100), unread: undefined }, 30).unread).toBeUndefined();
});

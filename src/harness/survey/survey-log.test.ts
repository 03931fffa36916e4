import { expect, test } from 'vitest';
import { between, makeReport, requestAt, ticks, TO_DB } from '../observe/calls/testing/builders.ts';
import { writesAt } from '../observe/ledger/testing/timed-ledger.ts';
import { SurveyLog } from './survey-log.ts';

const report = makeReport({
  calls: writesAt([5]),
  connections: [{ ...TO_DB, openedMs: 1, readyMs: 2 }],
  unreadTraffic: [{ ...TO_DB, atMs: 3 }],
});

test.for([
  [18, false, 60],
  [17, true, 50],
])('six requests of three entries in a log for %i', ([maxEntries, isTruncated, untilMs]) => {
  const log = new SurveyLog(String, 0, maxEntries);
  for (const ms of ticks(6, 10, 10)) log.add([requestAt(0)], [report], ms);
  expect([log.isTruncated, log.traffic().complete]).toEqual([isTruncated, [between(0, untilMs)]]);
});

test('one truncated report marks the log for good', () => {
  const log = new SurveyLog(String, 0);
  log.add([], [report, makeReport({ truncatedFromMs: 5 })], 10);
  log.add([], [report], 20);
  expect(log.isTruncated).toBe(true);
});

test('requests without pauses are kept apart, and their time is not idle time', () => {
  const log = new SurveyLog(String, 0, 2);
  log.addUnpaced([requestAt(0)], [report], 10);
  log.add([], [makeReport()], 20);
  expect(log.traffic()).toEqual({ requests: [], calls: [], unread: [], complete: [between(10, 20)], maxOpen: new Map() });
  expect(log.unpacedTraffic()).toMatchObject({ requests: [requestAt(0)], calls: { length: 2 }, unread: report.unreadTraffic });
});

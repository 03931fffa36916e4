import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Ended } from '../ended.ts';
import { RequestLog, RequestLogError } from './request-log.ts';

let folder: string;
beforeAll(() => (folder = mkdtempSync(join(tmpdir(), 'windtunnel-requests-'))));
afterAll(() => rmSync(folder, { recursive: true }));

const started = Date.UTC(2026, 11, 17, 10);
const answered = { load: 'shop', operation: 'GET', isRead: true, outcome: 'ok', code: undefined } as const;
const refused = { ...answered, outcome: 'fail', code: 'HTTP_503', message: 'busy, "later"\nor never' } as const;

function logged(file: string, ...ended: readonly Ended[]): string {
  const log = new RequestLog(join(folder, file));
  const listener = log.listener('steady', () => started);
  for (const event of ended) listener.ended(event, 'baseline');
  listener.dropped('shop', 2_000);
  log.close();
  expect(log.count).toBe(ended.length + 1);
  return readFileSync(log.path, 'utf8');
}

const times = { scheduledMs: 1_000, sentMs: 1_000.123456, atMs: 1_020.5 };

test('a CSV file, with what must be quoted quoted', () => {
  expect(
    logged(
      'a.csv',
      { ...answered, ...times, exchange: { bytesSent: 80, bytesReceived: 1_024, status: 200 } },
      { ...refused, ...times },
    ),
  ).toBe(
    `scenario,load,operation,time,scheduledMs,sentMs,answeredMs,outcome,code,message,bytesSent,bytesReceived,kind,status
steady,shop,GET,2026-12-17T10:00:01.000Z,1000,1000.123,1020.5,ok,,,80,1024,request,200
steady,shop,GET,2026-12-17T10:00:01.000Z,1000,1000.123,1020.5,fail,HTTP_503,"busy, ""later""
or never",,,operation,
steady,shop,,2026-12-17T10:00:02.000Z,2000,,,dropped,,,,,,
`,
  );
});

test('a line of JSON for each', () => {
  const lines = logged('a.jsonl', { ...refused, ...times })
    .trim()
    .split('\n');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    {
      scenario: 'steady',
      load: 'shop',
      operation: 'GET',
      time: '2026-12-17T10:00:01.000Z',
      scheduledMs: 1_000,
      sentMs: 1_000.123,
      answeredMs: 1_020.5,
      outcome: 'fail',
      code: 'HTTP_503',
      message: refused.message,
      kind: 'operation',
    },
    { scenario: 'steady', load: 'shop', time: '2026-12-17T10:00:02.000Z', scheduledMs: 2_000, outcome: 'dropped' },
  ]);
});

test('a flow has a line for each request, under its own name, and one for the iteration', () => {
  const log = new RequestLog(join(folder, 'flow.jsonl'));
  const listener = log.listener(
    'steady',
    () => started,
    (load) => load === 'shop',
  );
  listener.requestEnded?.({ ...answered, ...times, operation: '(other)', ownOperation: 'GET /mug', exchange: { status: 404 } });
  listener.ended({ ...answered, ...times, operation: 'function' }, 'baseline');
  log.close();
  const lines = readFileSync(log.path, 'utf8').trim().split('\n');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { kind: 'request', operation: 'GET /mug', status: 404, outcome: 'ok' },
    { kind: 'iteration', operation: 'function' },
  ]);
  expect([log.count, log.iterations]).toEqual([1, 1]);
});

test('little waits in memory, and nothing is lost', () => {
  const log = new RequestLog(join(folder, 'many.csv'));
  const listener = log.listener('steady', () => started);
  for (let at = 0; at < 10_000; at++) listener.ended({ ...answered, ...times }, 'baseline');
  const written = readFileSync(log.path).length;
  log.close();
  const all = readFileSync(log.path);
  expect(all.length - written).toBeLessThan(70_000);
  expect(all.toString().split('\n')).toHaveLength(10_002);
});

test('a file that cannot be, before anything runs', () => {
  expect(() => new RequestLog(join(folder, 'a.txt'))).toThrow(RequestLogError);
  expect(existsSync(join(folder, 'a.txt'))).toBe(false);
  expect(() => new RequestLog(join(folder, 'lost', 'a.csv'))).toThrow('the requests cannot be written: ENOENT');
});

// A disk that is always full.
if (!existsSync('/dev/full')) process.stderr.write('\n!!! SKIPPED: a full disk was NOT tested: there is no /dev/full\n\n');
test.runIf(existsSync('/dev/full'))('a full disk ends the file and not the run', () => {
  const full = join(folder, 'full.csv');
  symlinkSync('/dev/full', full);
  const log = new RequestLog(full);
  log.listener('steady', () => started).ended({ ...answered, ...times }, 'baseline');
  log.flush();
  expect(() => log.close()).toThrow(`${full} is incomplete: ENOSPC`);
});

test.each([
  ['=6*7', "'=6*7"],
  ['+1', "'+1"],
  ['-2+3', "'-2+3"],
  ['@SUM(A1)', "'@SUM(A1)"],
  [' =1', "' =1"],
  ['\t1', `"'\t1"`],
  ['\r1', `"'\r1"`],
  ['a;=1', '"a;=1"'],
  ['1-2=a', '1-2=a'],
])('%j stays text in a spreadsheet, and numbers stay numbers', (text, cell) => {
  const event = { ...refused, ...times, scheduledMs: -1, ownOperation: text, code: text, message: text };
  expect(logged('formula.csv', event)).toContain(
    `shop,${cell},2026-12-17T09:59:59.999Z,-1,1000.123,1020.5,fail,${cell},${cell},,`,
  );
  expect(logged('formula.jsonl', event)).toContain(`"message":${JSON.stringify(text)}`);
});

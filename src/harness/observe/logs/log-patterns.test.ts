import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import { stamped } from '../../systems/members/log-time.ts';
import { logPatternsOf } from './log-patterns.ts';
import type { Course } from './occasions.ts';
import { patternOf } from './pattern-tally.ts';
import { troubleIn } from './trouble.ts';

test.each([
  ['2026-12-26 10:55:14.123 UTC [77] FATAL:  sorry, too many clients already', 'error', 'sorry, too many clients already'],
  ['2026/12/26 10:55:14 [error] 9#9: *1 connect() failed', 'error', '9#9: *1 connect() failed'],
  ['12:S 26 Dec 2026 10:55:14.123 # Error condition on socket for SYNC', 'warning', 'Error condition on socket for SYNC'],
  [
    '2026-12-26 10:55:14.123456 W | etcdserver: failed to send out heartbeat',
    'warning',
    'etcdserver: failed to send out heartbeat',
  ],
  ['[31] 2026/12/26 10:55:14.1 [ERR] Error trying to connect to route', 'error', 'Error trying to connect to route'],
  ['E1226 10:55:14.123456 1 leader.go:3] lost the lease', 'error', '1 leader.go:3] lost the lease'],
  ['time=10:55 level=warn msg="disk is slow"', 'warning', 'msg="disk is slow"'],
  ['ERROR:root:no stock', 'error', 'root:no stock'],
  ['{"level":50,"msg":"request failed","err":{"message":"pool is empty"}}', 'error', 'request failed: pool is empty'],
  ['{"level":"warn","ts":1,"msg":"lost peer","error":"EOF"}', 'warning', 'lost peer: EOF'],
  ['java.net.ConnectException: Connection refused', 'error', 'java.net.ConnectException: Connection refused'],
  ['could not reach pricing', 'warning', 'could not reach pricing'],
  ['::1 - - [26/Dec/2026:10:55:14 +0000] "GET /a HTTP/1.1" 503 12', 'error', 'GET /a HTTP 503'],
])('%s is trouble', (line, level, message) => expect(troubleIn(line)).toEqual({ level, message }));

test.each([
  '2026-12-26 10:55:14.123 UTC [77] LOG:  could not receive data from client',
  '{"level":30,"msg":"error budget is fine"}',
  'INFO retrying after ERROR',
  '::1 - - [26/Dec/2026:10:55:14 +0000] "GET /error HTTP/1.1" 200 12',
  'GET /errors/failed 200 3.1 ms',
  'done: ok=12 error=0, 0 failed, no error',
  'listening, with error.log and on_error=stop',
])('%s is none', (line) => expect(troubleIn(line)).toBeUndefined());

test.each([
  ['connect ECONNREFUSED 127.0.0.1:5432', 'connect ECONNREFUSED <*>'],
  ['order 3f2b8a1c-77aa-4c1e-9d00-abcdefabcdef took 1.5s.', 'order <*> took <*>.'],
  ['2026/12/26 10:55:14 worker-3 got HTTP 503 from /items/17?page=2', 'worker-<*> got HTTP 503 from /items/<*>?<*>'],
])('the pattern of %s', (message, pattern) => expect(patternOf(message)).toBe(pattern));

const STARTED = Date.UTC(2026, 11, 26);
const folder = mkdtempSync(join(tmpdir(), 'windtunnel-logs-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Lines = readonly (readonly [atMs: number, text: string])[];

function patterns(lines: Lines, trouble: { faults?: Course['faults']; failing?: number[]; slow?: number[] } = {}) {
  const path = join(folder, 'api.log');
  const text = lines
    .toSorted(([a], [b]) => a - b)
    .flatMap(([atMs, each]) => each.split('\n').map((line) => stamped(line, STARTED + atMs)));
  writeFileSync(path, text.join('\n'));
  const timeline = Array.from({ length: 30 }, (_, second) => ({
    atMs: second * 1_000,
    phase: 'baseline' as const,
    fail: trouble.failing?.includes(second) ? 3 : 0,
    info: 0,
    max: trouble.slow?.includes(second) ? 900 : 10,
  }));
  const logs = [
    { member: 'api', path },
    { member: 'gone', path: join(folder, 'missing.log') },
  ];
  return logPatternsOf(logs, { folder, startedWallMs: STARTED, durationMs: 30_000, faults: trouble.faults ?? [], timeline });
}

const repeated = (fromMs: number, toMs: number, stepMs: number, text: (at: number) => string): Lines =>
  Array.from({ length: (toMs - fromMs) / stepMs }, (_, at) => [fromMs + at * stepMs, text(at)]);
const CRASH = [{ kind: 'crash', target: 'db', startMs: 10_000, endMs: 11_000, windowEndMs: 13_000 }];
const NOISE = repeated(-2_000, 30_000, 500, (at) => `WARN cache miss ${at}`);

test('a line counts once, however many numbers it has', async () => {
  const line = (word: string) => `ERROR one 1 two 2 three 3 four 4 ${word}`;
  const counts = async (...words: string[]) =>
    (await patterns(words.map((word) => [1_000, line(word)]))).map(({ count }) => count);
  expect(await counts('five')).toEqual([1]);
  expect(await counts('5', 'six')).toEqual([1, 1]);
  expect(await counts('five', 'six', 'seven', 'eight')).toEqual([4]);
});

test('a pattern and its example hide an API key', async () => {
  expect(await patterns([[1_000, 'ERROR refused x-api-key: ZQkeyWithoutDigits']])).toMatchObject([
    { pattern: 'refused x-api-key: ***', example: 'ERROR refused x-api-key: ***' },
  ]);
});

describe('a pattern goes with', () => {
  test('the fault in which it is new, and steady noise with nothing', async () => {
    const refused = repeated(
      10_100,
      11_100,
      100,
      (at) => `Error: connect ECONNREFUSED 127.0.0.1:${5_000 + at}\n    at connect (net.js:1:2)`,
    );
    const [first, second, ...others] = await patterns([...NOISE, ...refused, [30_500, 'FATAL shutting down']], {
      faults: CRASH,
      failing: [10],
    });
    expect(first).toEqual({
      member: 'api',
      level: 'error',
      pattern: 'Error: connect ECONNREFUSED <*>',
      example: 'Error: connect ECONNREFUSED 127.0.0.1:5000\n    at connect (net.js:1:2)',
      file: 'api.log',
      count: 10,
      countBefore: 0,
      firstMs: 10_100,
      lastMs: 11_000,
      around: { kind: 'fault', what: 'crash db', startMs: 10_000, endMs: 13_000, count: 10, why: 'new' },
    });
    expect(second).toMatchObject({ pattern: 'cache miss <*>', count: 60, countBefore: 4 });
    expect([second?.around, others]).toEqual([undefined, []]);
  });

  test('the failures or the slow stretch in which it is frequent', async () => {
    const burst = [...NOISE, ...repeated(20_000, 21_000, 10, (at) => `WARN cache miss ${at}`)];
    expect((await patterns(burst, { failing: [20] }))[0]?.around).toMatchObject({ kind: 'failures', why: 'frequent' });
    expect((await patterns(burst, { slow: [20] }))[0]?.around).toMatchObject({ kind: 'slow', why: 'frequent' });
    expect((await patterns(burst, { slow: [5] }))[0]?.around).toBeUndefined();
  });

  test('nothing, if it merely begins with the load or before the fault', async () => {
    expect(
      (
        await patterns(
          repeated(0, 30_000, 100, () => 'WARN old API'),
          { slow: [0] },
        )
      )[0]?.around,
    ).toBeUndefined();
    expect((await patterns([[9_900, 'ERROR early']], { faults: CRASH }))[0]?.around).toBeUndefined();
  });
});

test('a traceback is one entry with the line before it, named by its exception', async () => {
  const frames = Array.from({ length: 9 }, (_, at) => `  File "app.py", line ${at}, in f\n    g()\n    ~^^`).join('\n');
  const text = `[2026-12-26 10:00:00,1] ERROR in app: Exception on / [GET]\nTraceback (most recent call last):\n${frames}\nKeyError: 'sku'`;
  const [only, ...others] = await patterns([
    [100, text],
    [200, text],
  ]);
  expect([only?.pattern, only?.count, others]).toEqual(["KeyError: 'sku'", 2, []]);
  expect(only?.example).toMatch(/^\[.*Exception on \/ \[GET\]\n[^]*line 8, in f\n {4}g\(\)\nKeyError: 'sku'$/);
});

test('a traceback is one entry even if the logger puts its time and level before each line', async () => {
  const lines = ['Traceback (most recent call last):', '  File "app.py", line 1, in f', '    g()', "KeyError: 'sku'"];
  const found = await patterns([[100, lines.map((line, at) => `10:00:0${at} ERROR - ${line}`).join('\n')]]);
  expect(found).toMatchObject([{ pattern: "KeyError: 'sku'", example: lines.join('\n') }]);
});

test.for([
  [100, '(Background on this error at: http://sqlalche.me/e/13/f405)', 1],
  [100, '[SQL: SELECT id FROM jobs\nWHERE failed AND error IS NULL]', 1],
  [100, '[ERROR] no stock\ncould not reach pricing', 3],
  [100, 'TypeError: no stock', 2],
  [200, 'could not reach pricing', 2],
])('after a traceback at 100 ms, the lines at %i ms %j make %i patterns', async ([atMs, text, count]) => {
  const traceback = 'Traceback (most recent call last):\n  File "app.py", line 1, in f\nProgrammingError: no such table\n';
  const found = await patterns([
    [100, traceback],
    [atMs, text],
  ]);
  expect(found).toHaveLength(count);
});

test('messages that differ in one word are one pattern, and secrets stay hidden', async () => {
  rememberSecrets(['correct-horse']);
  const names = ['ann', 'bob', 'eve', 'joe'].map((name, at) => [at, `ERROR user ${name} has no cart`] as const);
  const found = await patterns([...names, [9, '\u001B[31mERROR\u001B[0m login with correct-horse'], [10, '$ server --on error']]);
  expect(found.map(({ pattern, example, count }) => [pattern, example, count])).toEqual([
    ['user <*> has no cart', 'ERROR user ann has no cart', 4],
    ['login with ***', 'ERROR login with ***', 1],
  ]);
});

// Each cause beside the things that look like it. The real services are in examples/slow-shop.

import { describe, expect, test } from 'vitest';
import { terminalLines } from '../../report/text/layout/terminal-renderer.ts';
import { findingSection } from '../../report/text/causes/finding-lines.ts';
import { styleOf } from '../../report/text/layout/text.ts';
import { diagnosis } from '../../result/parts/findings.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { SpanLog } from './span-log.ts';
import { diagnosed, type MadeRequest, places } from './testing/made-run.ts';

const kinds = (result: ScenarioResult) => diagnosis.parse(result.diagnosis).findings.map(({ kind }) => kind);
const said = (result: ScenarioResult) => terminalLines(findingSection(result).blocks, styleOf(false), 10_000).join('\n');
const quick = (request: MadeRequest) => request.own(0.5).sql('SELECT * FROM carts WHERE id = 7', 3);
/** The rest of a stall of 400 ms, which begins every two seconds. */
const stallAt = (ms: number) => Math.max(0, 400 - ((ms + 500) % 2_000));
const inStallSeconds = (high: number, low: number) => (second: number) => (second % 2 === 1 ? high : low);
const MIB = 2 ** 20;

describe('a healthy service', () => {
  test('gets no finding, and named parts explain it', () => {
    const result = diagnosed(quick);
    expect(said(result)).toBe('');
    expect(result.verdicts.explained).toBe('complete');
  });

  test('is not explained by a remainder', () => {
    const result = diagnosed((request) => request.own(4));
    expect(said(result)).toBe('');
    expect(result.verdicts.explained).toBe('partial');
    expect(result.diagnosis?.summary).toMatch(/^nothing stands out/);
  });

  test('is not blamed for a cold start', () => {
    const result = diagnosed((request) => request.sql('SELECT 1', request.number < 12 ? 300 : 2));
    expect(kinds(result)).toEqual([]);
    expect(said(result)).toMatch(/were the first ones.*\n.*warm-up/);
  });

  test('is not blamed for a machine that is busy with others', () => {
    const machineUse = { cores: 2, at: [2_000, 4_000, 6_000], busyCores: [2, 2, 2] };
    const busy = { figures: { cpu: 0.15, busiestThread: 0.15, cpuWait: 0.75 }, more: { machineUse } };
    expect(kinds(diagnosed((request) => request.sql('SELECT 1', request.number % 9 === 0 ? 200 : 3), busy))).toEqual([]);
    const result = diagnosed((request) => quick(request.waitInFront(stallAt(request.nowMs))), busy);
    expect(kinds(result)).toEqual([]);
    expect(said(result)).toMatch(/Other programs used \d+% of the machine/);
  });
});

describe('statements', () => {
  test('a slow one is named without its literals', () => {
    const result = diagnosed((request) => quick(request).sql(`SELECT * FROM bills WHERE note = 'n${request.number}'`, 90));
    expect(kinds(result)).toEqual(['slow-statement']);
    expect(said(result)).toMatch(/`api` runs `SELECT \* FROM bills WHERE note = \?`, which takes 90\.0ms: 96% of/);
    expect(result.verdicts.explained).toBe('complete');
  });

  test('it is found on a busy machine too', () => {
    const busy = { figures: { cpu: 0.1, busiestThread: 0.1, cpuWait: 0.85 } };
    const starved = (ms: number) =>
      kinds(diagnosed((request) => request.waitInFront(request.number * 10).sql('SELECT 1', ms), busy));
    expect(starved(150)).toEqual(['slow-statement']);
    expect(starved(40)).toEqual([]);
  });

  test('one that is slow for some values is slow at times, and no lock', () => {
    const result = diagnosed((request) => request.sql('UPDATE bills SET paid = 1', request.number % 7 === 0 ? 600 : 2));
    expect(kinds(result)).toEqual(['slow-statement']);
    expect(said(result)).toContain('up to 600ms at times');
  });

  test('a stall of an event loop is not the fault of the statement that it met', () => {
    const result = diagnosed(
      (request) => {
        request.waitInFront(stallAt(request.nowMs - 1) > 0 ? stallAt(request.nowMs) : 0);
        request.sql('SELECT 1', 2 + stallAt(request.nowMs + 2));
      },
      { language: 'nodejs', rate: 2 },
    );
    expect(kinds(result)).toEqual([]);
  });

  test('N+1 counts the calls, also of another service', () => {
    const loop = (each: (request: MadeRequest, item: number) => unknown) =>
      diagnosed((request) => Array.from({ length: 25 }, (_, item) => each(request, item)), { rate: 4 });
    const result = loop((request, item) => request.sql(`SELECT * FROM items WHERE id = ${item}`, 1));
    expect(kinds(result)).toEqual(['n-plus-one']);
    expect(said(result)).toContain('`api` runs `SELECT * FROM items WHERE id = ?` 25 times for each request');
    expect(said(loop((request, item) => request.call(`http://stock/items/${item}`, 2)))).toContain(
      'calls `GET stock/items/{id}` 25 times',
    );
  });

  test('an N+1 says that its share includes the time between the calls', () => {
    const loop = (ownMs: number) =>
      said(
        diagnosed(
          (request) => Array.from({ length: 25 }, (_, item) => request.sql('SELECT 1', item === 0 ? 4.5 : 2).own(ownMs)),
          {
            rate: 4,
          },
        ),
      );
    expect(loop(3)).toContain('time, including work between the calls.');
    expect(loop(3)).toMatch(
      /Each query takes 2\.10ms on average\. The whole loop takes 126ms, of which 73\.\dms is work between/,
    );
    expect(loop(0)).toMatch(/Each query takes 2\.10ms on average\. The whole loop takes [\d.]+ms\. Fetch/);
  });

  test('the queue that an N+1 causes is its evidence', () => {
    const workers = places(1);
    const result = diagnosed(
      (request) => {
        request.waitInFront(workers(request.nowMs, 25 * 12.05));
        for (let item = 0; item < 25; item++) request.sql('SELECT 1', 12);
      },
      { rate: 4 },
    );
    expect(kinds(result)).toEqual(['n-plus-one']);
    expect(said(result)).toContain('As a result of this problem, `api` has too few workers');
  });

  test('a cheap loop beside a slow statement is not the cause', () => {
    const result = diagnosed(
      (request) => {
        for (let item = 0; item < 25; item++)
          request.sql(item === 12 ? 'SELECT * FROM bills' : 'SELECT 1', item === 12 ? 200 : 0.3);
      },
      { rate: 4 },
    );
    expect(result.diagnosis?.findings).toMatchObject([{ kind: 'slow-statement' }, { kind: 'n-plus-one', minor: true }]);
  });
});

describe('queues', () => {
  test.each(['HikariDataSource.getConnection', 'pool.acquire'])('a pool with the span %s', (name) => {
    const pool = places(3);
    const result = diagnosed((request) => request.span(name, pool(request.nowMs, 180)).sql('SELECT * FROM bills', 180));
    expect(kinds(result)).toEqual(['exhausted-pool']);
    expect(said(result)).toMatch(/At most 3 queries ran at once\. 100% of that time went to `SELECT \* FROM bills`/);
  });

  test('a pool without spans', () => {
    const pool = places(3);
    const result = diagnosed((request) => request.own(pool(request.nowMs, 180)).sql('SELECT * FROM bills', 180));
    expect(kinds(result)).toEqual(['exhausted-pool']);
    expect(said(result)).toContain('lets at most 3 requests use the database at once');
  });

  test('a pool that only reports its queue', () => {
    const found = (poolWaiting: number) =>
      kinds(diagnosed((request) => request.own(400), { figures: { poolUsed: 5, poolWaiting } }));
    expect(found(7)).toEqual(['exhausted-pool']);
    expect(found(1)).toEqual([]);
  });

  test('a pool inside the span of the statement is not taken for its time', () => {
    const pool = places(3);
    const result = diagnosed((request) => request.sql('SELECT * FROM bills', pool(request.nowMs, 180) + 180));
    expect(said(result)).toMatch(/takes 180ms at best, and 1\.2s with \d+ in flight.*\n.*a queue inside it/);
  });

  test('a pool that times out, which is no mere exception', () => {
    const result = diagnosed((request) =>
      request.number < 20
        ? quick(request)
        : request.own(500).fail('TimeoutError', 'QueuePool limit of size 5 overflow 10 reached'),
    );
    expect(kinds(result)).toEqual(['exhausted-pool']);
    expect(said(result)).toContain('180 of 200 requests failed');
  });

  test('a fixed pause before a statement is no queue, though as many statements always run', () => {
    const result = diagnosed((request) => request.own(400).sql('SELECT * FROM bills', 99));
    expect(kinds(result)).toEqual([]);
    expect(said(result)).toMatch(/Not known: what `api` does for 400ms in `GET \/cart`.*\n.*little CPU/);
    expect(result.verdicts.explained).toBe('partial');
  });

  test('a connection for each request is slow, and no pool', () => {
    expect(kinds(diagnosed((request) => quick(request.span('tcp.connect', 95))))).toEqual(['slow-step']);
  });

  test.each(['SELECT * FROM stock WHERE id = 1 FOR UPDATE', 'UPDATE stock SET n = n - 1'])('a lock in %s', (text) => {
    const row = places(1);
    const result = diagnosed((request) =>
      request
        .sql(text, 1 + row(request.nowMs, 60))
        .own(58)
        .sql('COMMIT', 1),
    );
    expect(kinds(result)).toEqual(['lock']);
    expect(said(result)).toContain('They end one at a time, every 60.1ms');
  });

  test('a lock that another program holds at times', () => {
    const result = diagnosed((request) => quick(request).sql('SELECT * FROM stock', 1 + stallAt(request.nowMs)));
    expect(kinds(result)).toEqual(['lock']);
    expect(said(result)).toMatch(/piled up and ended together/);
  });

  test('a mutex, around a call or around nothing that has a span', () => {
    const [one, other] = [places(1), places(1)];
    expect(kinds(diagnosed((request) => request.own(one(request.nowMs, 60)).call('http://bank/pay', 60)))).toEqual(['lock']);
    expect(kinds(diagnosed((request) => request.own(other(request.nowMs, 60) + 60)))).toEqual(['lock']);
  });

  test('work that becomes slow, and a semaphore of four, are no mutex', () => {
    expect(kinds(diagnosed((request) => request.own(request.number < 100 ? 50 : 400)))).toEqual([]);
    const four = places(4);
    expect(kinds(diagnosed((request) => request.own(four(request.nowMs, 240) + 240)))).toEqual([]);
  });

  test('too few workers', () => {
    const workers = places(4);
    const result = diagnosed((request) => request.waitInFront(workers(request.nowMs, 230)).own(230));
    expect(kinds(result)).toEqual(['too-few-workers']);
    expect(said(result)).toMatch(/handles 4 requests at once.*\n.*about 17 a second/);
  });

  test('one request at a time may be one worker or a blocked event loop', () => {
    const served = (count: number, ms: number) => {
      const workers = places(count);
      return diagnosed((request) => request.waitInFront(workers(request.nowMs, ms)).own(ms), { language: 'python' });
    };
    const [one, four] = [served(1, 60), served(4, 230)];
    expect(said(one)).toMatch(/has too few workers, or a call blocks its event loop: .*\n.*If the server is asynchronous/);
    expect(said(four)).not.toMatch(/event loop|[Tt]o find out/);
    expect([one, four].map(({ verdicts }) => verdicts.explained)).toEqual(['partial', 'complete']);
  });

  test('a slow way to the service is not its workers', () => {
    const result = diagnosed((request) => request.waitInFront(400).own(99));
    expect(kinds(result)).toEqual([]);
    expect(said(result)).toContain('Not known: why requests wait 400ms in front of `api`');
  });

  test('nothing is concluded from spans that the log has forgotten', () => {
    const workers = places(1);
    const early = (request: MadeRequest) => (request.number < 60 ? 60 : 1);
    const describeRequest = (request: MadeRequest) =>
      request.waitInFront(workers(request.nowMs, early(request))).own(early(request));
    expect(kinds(diagnosed(describeRequest))).toEqual(['too-few-workers']);
    expect(kinds(diagnosed(describeRequest, { log: new SpanLog(50) }))).toEqual([]);
  });
});

describe('the process', () => {
  const stalling = (request: MadeRequest) => quick(request.waitInFront(stallAt(request.nowMs)));

  test('a saturated CPU comes before the queue that it makes, with its hot function', () => {
    const thread = places(1);
    const hottest = [{ name: 'hash', file: '/srv/users.js', line: 12, selfShare: 0.9, totalShare: 0.9 }];
    const profile = { member: 'api', service: 'api', runtime: 'node' as const, files: [], durationMs: 1, busyMs: 1 };
    const result = diagnosed((request) => request.waitInFront(thread(request.nowMs, 60)).own(60), {
      figures: { cpu: 1, busiestThread: 0.98 },
      more: { profiles: [{ ...profile, hottest, functions: [], stacks: [] }] },
    });
    expect(kinds(result)).toEqual(['saturated-cpu']);
    expect(said(result)).toMatch(/`api` has no CPU left, mostly in `hash`.*\n.*90%.*users\.js:12.*See the profile of api/);
  });

  test('a member whose code names its service otherwise keeps its figures', () => {
    const busy = (service: string) => ({
      member: service,
      service,
      source: 'proc' as const,
      at: [0, 10_000],
      figures: { cpu: [1, 1], busiestThread: [1, 1] },
    });
    const found = (...services: string[]) =>
      kinds(diagnosed((request) => request.own(45), { more: { memberResources: services.map(busy) } }));
    expect(found('postgres', 'web')).toEqual(['saturated-cpu']);
    expect(found('mailer', 'web')).toEqual([]);
  });

  test('a saturated database does not hide the statement', () => {
    const memberResources = [{ member: 'db', service: 'db', source: 'proc' as const, at: [0, 10_000], figures: { cpu: [2, 2] } }];
    const more = { memberResources, machineUse: { cores: 2, at: [], busyCores: [] } };
    const result = diagnosed((request) => request.sql('SELECT * FROM bills', 100), { more });
    expect(kinds(result)).toEqual(['slow-statement', 'saturated-cpu']);
    expect(said(result)).toContain('`db` has no CPU left');
  });

  test('computing is told from waiting by the CPU that it takes', () => {
    expect(said(diagnosed((request) => request.own(80), { rate: 5, figures: { cpu: 0.4, busiestThread: 0.2 } }))).toContain(
      '`api` computes for 80.0ms in each request',
    );
    expect(kinds(diagnosed((request) => request.own(80), { rate: 5 }))).toEqual([]);
  });

  test('a stall is a collection, a computation, or not known', () => {
    const busiestThread = inStallSeconds(0.45, 0.05);
    expect(kinds(diagnosed(stalling, { figures: { busiestThread, gcMsPerSecond: inStallSeconds(400, 2) } }))).toEqual([
      'gc-pauses',
    ]);
    expect(kinds(diagnosed(stalling, { figures: { busiestThread, gcMsPerSecond: 20 } }))).toEqual(['blocked-thread']);
    const idle = diagnosed(stalling);
    expect(kinds(idle)).toEqual([]);
    expect(said(idle)).toContain('The service was stalled meanwhile, and used little CPU');
  });

  test.each([
    ['keeps growing', (second: number) => 100 + 20 * second, ['growing-memory']],
    ['grows and levels off', (second: number) => 100 + 60 * Math.min(second, 3), []],
    ['comes and goes', (second: number) => 100 + 200 * (second % 2), []],
    ['grows a little', (second: number) => 100 + 3 * second, []],
  ])('memory that %s', (_, mib, expected) => {
    expect(kinds(diagnosed(quick, { figures: { memoryBytes: (second) => mib(second) * MIB } }))).toEqual(expected);
  });

  test("a profiler's samples are no leak", () => {
    const growing = diagnosed(quick, { figures: { memoryBytes: (second) => (100 + 20 * second) * MIB } });
    const kindsWith = (profiled) =>
      kinds(diagnosed(quick, { more: { memberResources: growing.memberResources.map((each) => ({ ...each, profiled })) } }));
    expect([kindsWith(undefined), kindsWith(true)]).toEqual([['growing-memory'], []]);
  });

  test('a JVM that has not collected yet does not leak', () => {
    const growing = (second: number) => (100 + 20 * second) * MIB;
    expect(kinds(diagnosed(quick, { language: 'java', figures: { memoryBytes: growing, heapBytes: growing } }))).toEqual([]);
  });
});

describe('other services', () => {
  test('a slow one is named, with spans or without', () => {
    const traced = diagnosed((request) => quick(request).call('http://10.0.0.1/prices/7', 120, { service: 'pricing' }));
    expect(kinds(traced)).toEqual(['slow-downstream']);
    expect(said(traced)).toContain('`api` waits for `pricing`, which takes 120ms in `GET /prices/{id}`');
    expect(said(diagnosed((request) => request.call('http://bank/pay', 120)))).toContain('its call `GET bank/pay`');
  });

  const retrying = (failures: (number: number) => number) => (request: MadeRequest) => {
    for (let attempt = 0; attempt < failures(request.number); attempt++) request.call('http://bank/pay', 2, { status: 503 });
    request.call('http://bank/pay', 2);
  };

  test.each(['baseline', 'fault'] as const)('a retry storm in the phase %s', (phase) => {
    const result = diagnosed(
      retrying(() => 11),
      { phase },
    );
    expect(kinds(result)).toEqual(['retry-storm']);
    expect(said(result)).toContain('up to 12 attempts, which multiplies those calls by 12.0');
  });

  test('retries below the span of the client show in the service that it calls', () => {
    const result = diagnosed((request) => request.retriedCall('http://bank/pay', 'bank', 3));
    expect(kinds(result)).toEqual(['retry-storm']);
    expect(said(result)).toContain('`api` retries `GET /pay` of `bank` with up to 4 attempts');
  });

  test('a loop that goes on after failures is no storm', () => {
    const loop = (request: MadeRequest) => [503, 503, 200, 200].map((status) => request.call('http://bank/pay', 1, { status }));
    expect(kinds(diagnosed(loop))).toEqual([]);
  });

  test('a few retries are no storm', () => {
    expect(kinds(diagnosed(retrying((number) => (number % 25 === 0 ? 3 : 0))))).toEqual([]);
  });

  test('what a fault makes slow is not blamed', () => {
    expect(said(diagnosed((request) => request.sql('SELECT 1', 500), { phase: 'fault' }))).toBe('');
  });
});

describe('failures', () => {
  const failing = (message?: string) => (request: MadeRequest) =>
    request.number % 5 === 0 ? request.fail('KeyError', message) : quick(request);
  const logged = (count: number) => ({
    more: {
      logPatterns: [
        {
          member: 'api',
          level: 'error' as const,
          pattern: 'no coupon',
          example: 'no coupon\n  at x',
          count,
          countBefore: 0,
          firstMs: 5,
          lastMs: 9_000,
        },
      ],
    },
  });

  test('the exception is quoted, and stays text', () => {
    const result = diagnosed(failing('no `coupon`\u001b[2J'));
    expect(said(result)).toContain('`api` fails with `KeyError: no "coupon"`: 40 of 200 requests failed with `HTTP_500`.');
  });

  test('a count that leaves out the warm-up says so', () => {
    const statistics = diagnosed(failing()).statistics.flatMap((each) => [{ ...each, phase: 'warmup' as const }, each]);
    expect(said(diagnosed(failing('no coupon'), { more: { statistics } }))).toContain(
      '40 of 200 requests after the warm-up failed',
    );
  });

  test('without one, an error that was logged as often', () => {
    expect(said(diagnosed(failing(), logged(40)))).toContain('`api` logs `no coupon`');
    const unrelated = diagnosed(failing(), logged(200));
    expect(kinds(unrelated)).toEqual([]);
    expect(said(unrelated)).toContain('Not known: why 40 of 200 requests failed');
    expect(unrelated.verdicts.explained).toBe('partial');
  });
});

// A tick needs evidence, and the command itself must not cause a weakness.

import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { Call } from '../../result/documents/details.ts';
import type { FaultWindow } from '../../result/schema.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { REASON_KINDS, withReason } from '../../verdict/testing/every-reason.ts';
import { groupAssertions } from './operations.ts';
import { exitCodeOf } from './questions.ts';
import { during, type Model, type ModelRequest, testModel } from './testing/model.ts';
import { describeDeath } from './detectors/dies.ts';

async function judge(row: string, model: Model) {
  const matrix = await testModel([row], model);
  const [{ outcome, weaknesses, problem, runs }] = matrix.rows as [(typeof matrix.rows)[number]];
  const found = weaknesses.map(({ kind, label }) => `${kind}: ${label}`);
  return { ...matrix, outcome, weaknesses, found, problem, runs: runs.length, code: exitCodeOf(matrix, false) };
}

const FAILS = { error: 'HTTP_503' };
const sinceEnd = ({ fault, atMs }: Pick<ModelRequest, 'fault' | 'atMs'>) =>
  fault === undefined ? -Infinity : atMs - fault.endMs;
const broken = (r: ModelRequest) => r.load === 'orders' && r.fault && FAILS;
const death = (member: string, atMs: number) => ({
  casualties: [{ member, what: 'ended' as const, atMs, reason: `${member} ended`, lastLines: [], excused: false }],
  reasons: [{ kind: 'casualty' as const, exitCode: 99, casualty: 0 }],
});
const request = (url: string) => ({ executor: 'constant-vus', vus: 1, duration: '9s', workload: { kind: 'http', url } }) as const;

describe("the reasons of a row's run", () => {
  test.for(REASON_KINDS)(
    'a row whose run fails for %s does not pass, also if all known weaknesses are accepted',
    { tags: 'heavy' },
    async (kind) => {
      const random = new Random(1).fork(kind);
      for (const row of ['slow', 'restart', 'api-1:deploy', 'idle-restart', 'down-at-start']) {
        const fields = withReason(kind, 'orders', random);
        const { code } = await judge(row, { result: () => fields, accept: ['dies', 'hangs', 'no-recovery', 'wrong-results'] });
        expect(code, `${row} with ${JSON.stringify(fields.reasons)}`).not.toBe(0);
      }
    },
  );

  test("a reason that no detector names is a weakness in the verdict's words", async () => {
    const { weaknesses } = await judge('restart', {
      result: () => ({ reasons: [{ kind: 'aborted', exitCode: 99 }], statusReason: 'too many errors' }),
    });
    expect(weaknesses).toMatchObject([
      { kind: 'fails-verdict', sentence: 'The run fails while `db` is down: aborted: too many errors.' },
    ]);
  });

  test('a reason that a detector names is reported once', async () => {
    const subject = { kind: 'operation', load: 'orders', name: 'GET' } as const;
    const reasons = [{ kind: 'not-recovered' as const, exitCode: 99, subject, failed: 9, tried: 9, fault: 0 }];
    expect((await judge('restart', { respond: broken, result: () => ({ reasons }) })).found).toEqual([
      'no-recovery: does not recover',
    ]);
  });

  test('a delay that only prepares the failure is left out if it spoils the run', async () => {
    const { outcome, variants } = await judge('reset', {
      open: () => 0,
      result: (run, fault) =>
        run === 1 && {
          faults: [{ ...fault, kind: 'latency', proof: { proven: false, observations: [] } }, fault],
          invalid: ["the fault 'latency api and db' is not proven: "],
          invalidKinds: ['unproven-fault'],
          reasons: [{ kind: 'invalid', exitCode: 96, invalid: 0 }],
        },
    });
    expect([outcome, variants.map(({ faults }) => faults?.length)]).toEqual(['passed', [0, 2, 1]]);
  });
});

describe('checks and iterations', () => {
  const checking = (holds: (r: ModelRequest) => boolean): Model => ({
    respond: (r) => r.load === 'price' && { check: holds(r) },
  });

  test('a check that never holds again gets a column, and has not recovered', async () => {
    const { operations, weaknesses } = await judge(
      'restart',
      checking((r) => r.fault === undefined),
    );
    expect(operations).toContain('price: check has items');
    expect(weaknesses).toMatchObject([{ kind: 'no-recovery', operation: 'price: check has items' }]);
  });

  test('a check may fail during the failure, and one that always holds gets no column', async () => {
    const { outcome, rows, variants } = await judge(
      'restart',
      checking((r) => !r.isDuring),
    );
    expect([outcome, rows[0]?.cells.at(-1)?.text, variants[1]?.thresholds?.['checks']]).toEqual(['passed', 'fails', ['rate>=0']]);
    expect(
      (
        await judge(
          'restart',
          checking(() => true),
        )
      ).operations,
    ).toEqual(['GET /orders', 'GET /price']);
  });

  test("an iteration's failure counts unless one of its requests failed with that error", () => {
    const workload = { kind: 'function', run() {} };
    const { loads } = validateScenario(
      { name: 'a', description: 'A.', loads: { users: { ...request('/'), workload } } },
      'a',
      '/a.ts',
    );
    const call = (kind: Call['kind'], startMs: number, error?: string): Call => {
      return {
        load: 'users',
        operation: kind === 'step' ? 'GET /' : 'function',
        kind,
        startMs,
        endMs: startMs + 5,
        tookMs: 5,
        error,
      };
    };
    const calls = [
      call('step', 0, 'HTTP_503'),
      call('operation', 0, 'HTTP_503'),
      call('step', 100),
      call('operation', 100, 'TypeError'),
    ];
    expect(groupAssertions({ calls }, loads)).toMatchObject([{ name: 'the flow', calls: [{ error: 'TypeError' }] }]);
  });
});

describe('the link is a witness', () => {
  const ROW = 'idle:db:restart';
  /** A worker whose traffic after the failure is `afterwards`. */
  const worker = (afterwards: (sinceMs: number) => number): Model => ({
    worker: (atMs, fault) =>
      fault === undefined || atMs < fault.startMs ? 200 : atMs < fault.endMs ? 0 : afterwards(atMs - fault.endMs),
  });

  test('a worker that comes back passes with one run', async () => {
    expect(
      await judge(
        ROW,
        worker(() => 200),
      ),
    ).toMatchObject({
      outcome: 'passed',
      runs: 1,
      notes: expect.arrayContaining([expect.stringMatching(/^No request reaches `idle`.*loses no work/)]),
    });
  });

  test.for<[string, (sinceMs: number) => number]>([
    ['never connects again', () => 0],
    ['connects again, but sends only heartbeats', (sinceMs) => (sinceMs < 100 ? 900 : 1)],
  ])('a worker that %s has not recovered', async ([, afterwards]) => {
    expect(await judge(ROW, worker(afterwards))).toMatchObject({ code: 99, found: ['no-recovery: idle: never uses db again'] });
  });

  test('a worker that comes back after 30 s gets a note with that time', async () => {
    const { outcome, notes } = await judge(
      ROW,
      worker((sinceMs) => (sinceMs < 30_000 ? 0 : 200)),
    );
    expect([outcome, notes.at(-1)]).toEqual([
      'passed',
      expect.stringMatching(/^`idle` uses `db` again only (29|30)\.\ds after the restart/),
    ]);
  });

  test.for<[string, string, Model]>([
    ['only connects', ROW, { worker: () => 0 }],
    ['only connects', 'idle:db:slow', { worker: () => 0 }],
    ['uses its dependency only while it starts', ROW, { worker: (atMs) => (atMs < 3_000 ? 200 : 0) }],
  ])('the row of a service that %s is not tested: %s', async ([, row, model]) => {
    expect(await judge(row, model)).toMatchObject({ outcome: 'untested', code: 96, problem: expect.stringContaining('--skip') });
  });
});

describe('a death', () => {
  const dying = (member: string): Model => ({
    worker: () => 200,
    respond: broken,
    result: (_, { startMs }) => death(member, startMs),
    accept: ['dies'],
  });

  test('explains the operations that depend on the member, and no others', async () => {
    expect(await judge('api:db:restart', dying('api-1'))).toMatchObject({ code: 0, found: ['dies: dies: api-1'] });
    expect(await judge('api:db:restart', dying('idle'))).toMatchObject({
      code: 99,
      found: ['dies: dies: idle', 'no-recovery: does not recover'],
    });
  });

  test('does not excuse an invalid run', async () => {
    const result: Model['result'] = (_, { startMs }) => ({
      ...death('idle', startMs),
      invalid: ['arrivals were dropped'],
      invalidKinds: ['other'],
    });
    expect(await judge('api:db:restart', { result, accept: ['dies'] })).toMatchObject({ code: 96, found: ['dies: dies: idle'] });
  });

  test('does not explain failures long after the member is back', async () => {
    const result: Model['result'] = (_, { startMs }) => ({
      ...death('api-1', startMs),
      roles: [{ atMs: startMs + 500, node: 'api-1', role: 'up', term: 0 }],
    });
    expect((await judge('api:db:restart', { ...dying('api-1'), result })).code).toBe(99);
  });
});

describe('a member that ends with exit code 0', () => {
  const endingAt = (endMs: (fault: FaultWindow | undefined) => number): Model => ({
    worker: () => 200,
    details: (fault, durationMs) => endMs(fault) < durationMs && { exits: [{ member: 'idle', atMs: endMs(fault), code: 0 }] },
    result: (_, fault) => death('idle', endMs(fault)),
  });

  test.for([1_000, 6_000])('after %d ms without any fault is a job, and has no rows', async (endMs) => {
    const { rows, notes } = await testModel(
      ['slow'],
      endingAt(() => endMs),
    );
    expect(rows).toMatchObject([{ id: 'api:db:slow', outcome: 'passed' }]);
    expect(notes).toContainEqual(expect.stringContaining('`idle` is a job'));
  });

  test('does not let the command pass if only its rows were chosen', async () => {
    expect(
      await judge(
        'idle:slow',
        endingAt(() => 6_000),
      ),
    ).toMatchObject({ code: 96, found: [] });
  });

  test('only in a failure has died', async () => {
    expect(
      (
        await judge(
          'idle:restart',
          endingAt((fault) => fault?.startMs ?? Infinity),
        )
      ).found,
    ).toEqual(['dies: dies: idle']);
  });
});

describe('readiness', () => {
  const withPrice = (url: string): Model => ({
    ...during('price', FAILS),
    loads: { orders: request('/orders'), price: request(url) },
  });

  test.for([
    ['/ready', 'passed'],
    ['/actuator/health', 'passed'],
    ['/can-serve', 'passed'],
    ['/health/live', 'weak'],
    ['/already', 'weak'],
  ] as const)('with 503 from %s while the database is down, the row is %s', async ([url, outcome]) => {
    const details = () => ({ readiness: [{ member: 'api-1', path: '/can-serve', polls: [] }] });
    expect((await judge('restart', { ...withPrice(url), details })).outcome).toBe(outcome);
  });

  test.for([
    [true, true, 1],
    [false, true, 0],
    [true, false, 0],
  ] as const)('ready %s while all operations fail %s gives %d notes', async ([isReady, allFail, count]) => {
    const { notes } = await judge('restart', {
      respond: (r) => r.load === 'price' && { bytes: 9, ...(r.isDuring && allFail && FAILS) },
      details: (fault) => fault && { readiness: [{ member: 'api-1', polls: [{ atMs: fault.startMs + 1_500, isReady }] }] },
    });
    expect(notes.filter((note) => note.startsWith('The readiness check of `api` passes'))).toHaveLength(count);
  });
});

describe('a slow start', () => {
  test.for([3_000, 12_000, 40_000])('of %d ms is waited for, also after a restart', async (startMs) => {
    const isStarting = (r: ModelRequest) =>
      r.atMs < startMs || (r.load === 'orders' && r.fault !== undefined && sinceEnd(r) < startMs);
    const { outcome, runs, notes } = await judge('restart', { respond: (r) => isStarting(r) && { error: 'HTTP_502' } });
    expect([outcome, runs, notes]).toEqual([
      'passed',
      1,
      expect.arrayContaining([expect.stringContaining('The operations worked only')]),
    ]);
  });

  test('is not waited for after a 404, and not for ever after a 502', async () => {
    const surveysWith = async (error: string) => (await testModel([], { respond: () => ({ error }) })).variants.length;
    expect([await surveysWith('HTTP_404'), await surveysWith('HTTP_502')]).toEqual([1, 3]);
  });

  test('of a cold runtime lengthens the warm-up, also for later rows', async () => {
    const { rows } = await testModel(['slow', 'restart'], { respond: (r) => r.run > 0 && r.atMs < 6_000 && { tookMs: 3_000 } });
    expect(rows.map(({ outcome, runs }) => [outcome, runs.length])).toEqual([
      ['passed', 2],
      ['passed', 1],
    ]);
  });
});

test.for([30_000, 60_000])('a breaker that stays open for %d ms recovers slowly, and gets its own remedy', async (openMs) => {
  const { weaknesses } = await judge('restart', { respond: (r) => sinceEnd(r) <= openMs && broken(r) });
  expect(weaknesses).toMatchObject([
    { label: expect.stringMatching(/^recovers only after (30\.0s|1m00s)$/), remedy: expect.stringContaining('circuit breaker') },
  ]);
});

test('refused connections amplify only if the machine and a counting link both see them', async () => {
  expect((await judge('restart', during('orders', { refused: 25 }))).found).toEqual([
    'amplifies: amplifies: 25x the connections',
  ]);
  expect(await judge('restart', during('orders', { refused: 2 }))).toMatchObject({ outcome: 'passed', variants: { length: 2 } });
  let calls = 0;
  const noisy: Model = { respond: (r) => r.isDuring && r.fault?.kind === 'crash' && ++calls <= 44 && { refused: 25 } };
  expect(await judge('restart', noisy)).toMatchObject({ outcome: 'passed', variants: { length: 3 } });
});

test('--skip leaves rows out, and the plan comes before the first row', async () => {
  const { rows, progress } = await testModel(['basic'], { skip: ['deploy', 'db:silent'] });
  expect(rows.map(({ id }) => id)).toEqual(['api:db:slow', 'api:db:restart', 'api:db:reset']);
  expect(progress.join('\n')).toMatch(/plan: 3 failure tests in about 30\.\ds.*\n {2}api -> db: slow, restart, reset\n\[1\/3\]/);
  await expect(testModel(['db'], { skip: ['api'] })).rejects.toThrow('--skip leaves no failure test');
});

test("a death is quoted with its error, and not with Node's line about the event", () => {
  const lastLines = ['Error: Connection terminated', "Emitted 'error' event on BoundPool instance at:", 'Node.js v26.10.0'];
  expect(describeDeath({ ...death('api', 1).casualties[0], lastLines })).toEqual([
    'api ended',
    'it printed: Error: Connection terminated',
  ]);
});

import { describe, expect, test } from 'vitest';
import { AFTER, countedScenario, CRASH, type Story, type Tries, WARMUP } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';
import { exitOf } from '../report/text/verdict/exit.ts';

const list = { name: 'list', ok: 5_000 };
const flow = { kind: 'iteration', name: 'function', ok: 5_000 } as const;
const judge = (tries: Tries[], thresholds: Story['thresholds'] = {}, more: Partial<Story> = {}) =>
  decideInWords(countedScenario({ tries, thresholds, ...more }));
const codes = (...story: Parameters<typeof judge>) => judge(...story).map((reason) => Number.parseInt(reason));

describe('a subject that never succeeded', () => {
  const buy = { name: 'buy', failed: 5 };

  test('fails the run, however rare it is', () => {
    expect(judge([list, buy])).toEqual([
      "99 `buy` never succeeded: 5 of 5 operations failed (HTTP_500). To allow that, set 'operations_failed{load:a,operation:buy}': ['rate<=1']",
    ]);
  });

  test('names a failure in setup, and does not advise allowing its consequences', () => {
    const note = 'a request failed in setup(): POST /login got status 401';
    expect(decideInWords({ ...countedScenario({ tries: [list, buy], thresholds: {} }), notes: [note] })).toEqual([
      `99 \`buy\` never succeeded: 5 of 5 operations failed (HTTP_500), after ${note}`,
    ]);
  });

  test.each([
    [{ operations_failed: 'rate<0.5' }, [99]],
    [{ operations_failed: 'count>=1' }, [99]],
    [{ 'errors{code:500}': 'rate<0.5' }, [99]],
    [{ 'operations_failed{operation:list}': 'rate<=1' }, [99, 99]],
    [{ 'operations_failed{operation:buy,phase:warmup}': 'rate<=1' }, [99]],
    [{ 'operations_failed{operation:buy}': 'count<10' }, []],
    [{ 'operations_failed{load:a,operation:buy}': 'rate<=1' }, []],
    [{ 'errors{code:500}': 'rate<=1' }, []],
    [{ operations_failed: 'rate<=1' }, []],
  ])('with the thresholds %j gives the exit codes %j', (thresholds, expected) => {
    expect(codes([list, buy], thresholds)).toEqual(expected);
  });

  test('gives a warning if it was tried rarely, or only during a fault', () => {
    const allowed = { operations_failed: 'rate<0.5' };
    expect(judge([list, { ...buy, failed: 4 }], allowed)).toEqual([
      '0 `buy` never succeeded: 4 of 4 operations failed (HTTP_500), which is too few attempts to fail the run. A longer --duration gives more attempts',
    ]);
    expect(codes([list, { ...list, in: AFTER }, { ...buy, in: CRASH }], allowed, { faults: [CRASH] })).toEqual([0]);
  });

  test('is not excused by a success in the warm-up, and its failures there count', () => {
    const allowed = { operations_failed: 'rate<0.5' };
    expect(codes([list, { name: 'buy', in: WARMUP, ok: 1 }, buy], allowed)).toEqual([99]);
    expect(codes([list, { ...buy, in: WARMUP, failed: 3 }, { ...buy, failed: 2 }], allowed)).toEqual([99]);
    expect(codes([list, { ...buy, in: WARMUP, ok: 1 }], allowed)).toEqual([]);
    expect(codes([list, { ...buy, ok: 1 }], allowed)).toEqual([]);
  });

  test.each([
    [
      'request',
      "`buy` never succeeded: 5 of 5 requests failed (HTTP_500). To allow that, set 'requests_failed{load:a,operation:buy}'",
    ],
    [
      'step',
      "the step `buy` never succeeded: 5 of 5 runs of the step failed (HTTP_500). To allow that, set 'operations_failed{load:a,operation:buy}'",
    ],
    ['check', "the check `buy` never passed: 5 of 5 checks failed. To allow that, set 'checks{load:a,name:buy}': ['rate>=0']"],
  ] as const)('may be a %s of a flow, and the threshold in its hint allows it', (kind, words) => {
    const tries = [flow, { kind: 'check', name: 'other', ok: 5_000 } as const, { ...buy, kind }];
    const [reason = '', ...others] = judge(tries);
    expect([reason, others]).toEqual([expect.stringContaining(`99 ${words}`), []]);
    const [, metric = '', threshold = ''] = /'(.*)': \['(.*)'\]$/.exec(reason) ?? [];
    expect(judge(tries, { [metric]: threshold })).toEqual([]);
  });

  test.each([
    ['has id, name', 'has id, name'],
    ['GET /users/{id}', 'GET /users/{id}'],
    ["it's paid", "it's paid"],
    ['matches \\d', 'matches \\d'],
    ['has `tax`', 'has "tax"'],
  ])('is allowed by its load if its name is %s, which a hint cannot quote', (name, shown) => {
    const tries = [flow, { kind: 'check', name: 'other', ok: 5_000 } as const, { ...buy, kind: 'check', name } as const];
    expect(judge(tries)).toEqual([
      `99 the check \`${shown}\` never passed: 5 of 5 checks failed. To allow that, set 'checks{load:a}': ['rate>=0']`,
    ]);
    expect(judge(tries, { 'checks{load:a}': 'rate>=0' })).toEqual([]);
  });

  test('is a check that a general allowance does not excuse', () => {
    expect(codes([flow, { ...buy, kind: 'check' }], { checks: 'rate>0.5' })).toEqual([99]);
    expect(codes([flow, { ...buy, kind: 'check' }], { checks: 'rate>=0' })).toEqual([]);
  });

  test.each(['request', 'step'] as const)('gives a warning if it is a %s whose refusals the flow catches', (kind) => {
    expect(judge([flow, { ...list, kind }, { ...buy, kind, code: 'HTTP_404', failed: 900, isCaught: true }])).toEqual([
      expect.stringMatching(
        /^0 .*`buy` never succeeded: 900 of 900 .*, and the flow caught the errors\. To fail the run, set a threshold on \w+_failed/,
      ),
    ]);
  });

  test.each([
    ['the server fails on it', 'HTTP_500', [{ ...list, kind: 'request' }]],
    ['no request of the load works', 'HTTP_401', []],
    ['no request of the load gets a response', 'deadline-exceeded', []],
  ])('fails the run although the flow catches its errors, if %s', (_name, code, others) => {
    expect(judge([flow, ...others, { ...buy, kind: 'request', code, isCaught: true }])).toEqual([
      expect.stringMatching(/^99 .*`buy` never succeeded/),
    ]);
  });

  test('is not reported beside a load without any success, or after Ctrl-C', () => {
    expect(judge([buy, { ...buy, name: 'list' }])).toEqual([expect.stringMatching(/^99 all 10 operations of the load a failed/)]);
    expect(judge([list, buy], {}, { status: 'interrupted' })).toEqual([]);
  });

  test('keeps the exit code 99 beside a late generator, but a warning does not hide that', () => {
    const late = (tries: Tries[]) => decideInWords({ ...countedScenario({ tries }), invalid: ['late'] });
    const scenario = { ...countedScenario({ tries: [list, buy] }), invalid: ['late'] };
    expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios: [scenario] }).code).toBe(99);
    expect(late([list, { ...buy, failed: 1 }])).toContain('96 invalid: late');
  });
});

describe('a subject that fails often', () => {
  const buy = { name: 'buy', ok: 10, failed: 10 };

  test('fails the run, although its load fails less than once in a hundred times', () => {
    expect(judge([list, buy])).toEqual([
      "99 `buy` failed too often: 10 of 20 operations failed (HTTP_500), and the default allows 1.00%. To allow more, set 'operations_failed{load:a,operation:buy}': ['rate<=1']",
    ]);
  });

  test('is not accused for failures that chance explains, or for unfinished operations', () => {
    expect(judge([list, { ...buy, ok: 18, failed: 2 }])).toEqual([]);
    expect(judge([list, { ...buy, code: 'cut-off' }])).toEqual([]);
  });

  test('is left to a threshold that selects it, and to a saturation', () => {
    expect(judge([list, buy], { operations_failed: 'rate<0.1' })).toEqual([]);
    expect(judge([list, buy], {}, { saturatedLoad: 'a' })).toEqual([]);
    expect(codes([list, buy], { 'operations_failed{operation:list}': 'rate<0.1' })).toEqual([99]);
  });

  test('is not listed if the threshold of its load has failed already', () => {
    expect(judge([{ ...list, ok: 100 }, buy])).toEqual([expect.stringContaining('threshold operations_failed rate<0.01')]);
  });

  test('may be a request, unless the flow catches its errors or may fail itself', () => {
    const request = { ...buy, kind: 'request' } as const;
    expect(codes([flow, request])).toEqual([99]);
    expect(codes([flow, { ...request, isCaught: true }])).toEqual([]);
    expect(codes([flow, request], { operations_failed: 'rate<0.1' })).toEqual([]);
    expect(codes([flow, list, request], { 'operations_failed{operation:list}': 'rate<0.1' })).toEqual([99]);
    expect(codes([flow, list, request], { 'operations_failed{operation:function}': 'rate<0.1' })).toEqual([]);
    expect(codes([flow, { ...flow, load: 'b' }, request], { 'operations_failed{load:b}': 'rate<0.1' })).toEqual([99]);
  });

  test('may be a check, whatever the flow is allowed', () => {
    const checks = [flow, { ...list, kind: 'check' }, { ...buy, kind: 'check' }] as Tries[];
    expect(codes(checks, { operations_failed: 'rate<=1' })).toEqual([99]);
  });

  test('may be the connections of a load, which count once each', () => {
    const sockets = [
      { kind: 'connection', name: 'connect', ok: 10 },
      list,
      { name: 'list', failed: 10, code: 'WS_CLOSED' },
    ] as Tries[];
    expect(judge(sockets)).toEqual([
      "99 the connections of the load a failed too often: 10 of 10 connections failed (WS_CLOSED), and the default allows 1.00%. To allow more, set 'operations_failed{load:a}': ['rate<=1']",
    ]);
    expect(judge(sockets, { 'errors{code:WS_CLOSED}': 'count<=10' })).toEqual([]);
    expect(judge(sockets, { operations_failed: 'rate<0.01' })).toEqual([]);
  });

  test.each([
    ['operation', 'operations_failed{phase:baseline}', 'rate==0', [99]],
    ['operation', 'operations_failed{phase:baseline}', 'rate<0.05', [99]],
    ['operation', 'operations_failed{phase:baseline}', 'count<9', [99]],
    ['operation', 'operations_failed{phase:baseline}', 'rate<0.4', []],
    ['check', 'checks{phase:baseline}', 'rate>0.95', [99]],
    ['check', 'checks{phase:baseline}', 'rate>0.6', []],
  ] as const)('is held to the baseline if it is an %s that begins after a fault: %s %s', (kind, metric, threshold, expected) => {
    const tries = [list, { ...list, in: AFTER }, { ...buy, kind, in: AFTER }];
    expect(codes(tries, { [metric]: threshold }, { faults: [CRASH] })).toEqual(expected);
  });
});

test('a threshold on requests does not excuse a step', () => {
  expect(codes([flow, { kind: 'step', name: 'buy', failed: 9 }], { requests_failed: 'rate<=1' })).toEqual([99]);
});

test('a limit with <= in the baseline applies after a fault too', () => {
  const tries = [list, { ...list, in: AFTER }, { name: 'buy', in: AFTER, ok: 10, failed: 10 }];
  expect(codes(tries, { 'operations_failed{phase:baseline}': 'rate<=0.4' }, { faults: [CRASH] })).toEqual([]);
});

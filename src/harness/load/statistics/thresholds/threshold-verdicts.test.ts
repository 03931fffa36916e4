import { describe, expect, test } from 'vitest';
import type { Phase } from '../../../result/schema.ts';
import type { Scenario } from '../../../scenario/scenario.ts';
import { type FaultMetric, parseExpression, parseMetric, type Threshold } from '../../../scenario/thresholds.ts';
import type { FaultFigures } from '../faults/fault-figures.ts';
import type { PlannedOperation } from '../../../workloads/operation.ts';
import { judgedBy } from '../figures/operation-figures.ts';
import { Recorder } from '../recorder.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { LoadTimes, type RunningTime } from '../load-times.ts';
import { evaluateThresholds, LiveThresholds, type Observation } from './threshold-verdicts.ts';

const PHASES: readonly Phase[] = ['warmup', 'baseline', 'fault', 'recovery', 'after'];
const phaseAt = (ms: number) => PHASES[Math.floor(ms / 1_000)] as Phase;
/** Duration of each phase, with all loads running throughout. */
const lasting =
  (durations: Partial<Record<Phase, number>>): RunningTime =>
  ({ phase }) =>
    durations[phase] ?? 0;
const FOUR_PHASES = { warmup: 1_000, baseline: 1_000, fault: 1_000, recovery: 1_000 };
const DURATIONS = lasting(FOUR_PHASES);

function parsed(thresholds: NonNullable<Scenario['thresholds']>, more: Partial<Scenario> = {}): readonly Threshold[] {
  const faults = [{ kind: 'crash', target: 'leader', at: '2s', duration: '1s' }] as const;
  return scenarioOf({ a: closedLoop(1, '10s'), b: closedLoop(1, '10s') }, { warmup: '1s', faults, ...more, thresholds })
    .thresholds;
}

function observed(metric: string, threshold: string, recorder: Recorder, runningTime = DURATIONS) {
  return evaluateThresholds(parsed({ [metric]: [threshold] }), recorder, runningTime)[0];
}

interface Given {
  times?: number;
  /** Default: half of the time. */
  lagMs?: number;
  load?: string;
  operation?: 'read' | 'write' | 'cas';
  type?: 'ok' | 'fail' | 'info';
  code?: string;
}

/** Adds operations due at `atMs` that took `tookMs`. */
function add(recorder: Recorder, atMs: number, tookMs: number, given: Given = {}): void {
  const { times = 1, load = 'a', operation: name = 'write', type = 'ok', code = type === 'ok' ? undefined : 'x' } = given;
  const operation: PlannedOperation = { load, kind: 'call', workload: 'registers', operation: name, key: 1, value: 2 };
  const sentMs = atMs + (given.lagMs ?? tookMs / 2);
  for (let time = 0; time < times; time++) {
    const end = { type, process: 0, operation, scheduledMs: atMs, value: undefined, code };
    recorder.record({ type: 'invoke', process: 0, atMs: sentMs, scheduledMs: atMs, operation });
    recorder.record({ ...end, sentMs, atMs: atMs + tookMs });
  }
}

describe('a generator that stalls during a fifth of the operations', () => {
  function recordStall(): Recorder {
    const recorder = new Recorder(phaseAt);
    add(recorder, 1_000, 4, { times: 160 });
    add(recorder, 1_000, 400, { times: 40 });
    return recorder;
  }

  test.each([
    ['p(90)<500', true, undefined],
    ['p(90)<250', false, true],
    ['max<250', false, true],
    ['avg<60', false, true],
    ['p(90)<150', false, undefined],
    ['p(90)>500', false, undefined],
  ])('response_time %s: passed is %s, and undecided is %s', (threshold, passed, undecided) => {
    const result = observed('response_time', threshold, recordStall());
    expect([result?.passed, result?.undecided]).toEqual([passed, undecided]);
  });

  test('is named with the time of the system alone', () => {
    expect(observed('response_time', 'max<250', recordStall())?.note).toContain('without that lag the time is 200ms');
  });

  test('does not excuse a system for which arrivals were dropped', () => {
    const recorder = recordStall();
    recorder.dropped('a', 1_500);
    const result = observed('response_time', 'p(90)<250', recorder);
    expect([result?.passed, result?.undecided]).toEqual([false, undefined]);
  });

  test('aborts the run only for a limit that the system has missed', () => {
    const limits = ['max<250', 'max<150'].map((threshold) => ({ threshold, abortOnFail: true }));
    const live = new LiveThresholds(parsed({ response_time: limits }), recordStall());
    expect(live.crossed(2_000, DURATIONS)).toMatchObject([{ threshold: 'max<150' }]);
  });
});

test('a wait for a connection is not taken for the lag of the generator', () => {
  const recorder = new Recorder(phaseAt);
  const operation = { load: 'a', kind: 'call', workload: 'registers', operation: 'write', key: 1, value: 2 } as const;
  const common = { process: 0, operation, scheduledMs: 1_000 };
  recorder.record({ ...common, type: 'invoke', atMs: 1_001 });
  recorder.record({ ...common, type: 'ok', sentMs: 1_390, atMs: 1_400 });
  const result = observed('response_time', 'max<250', recorder);
  expect([result?.passed, result?.undecided]).toEqual([false, undefined]);
});

describe('thresholds', () => {
  const recorder = new Recorder(phaseAt);
  add(recorder, 0, 900, { times: 1_000 });
  add(recorder, 1_000, 10, { times: 980 });
  add(recorder, 1_000, 20, { times: 20, operation: 'read' });
  add(recorder, 2_000, 100, { times: 30, type: 'info' });
  add(recorder, 2_000, 10, { times: 50, operation: 'cas', type: 'fail', code: 'cas-mismatch' });
  add(recorder, 3_000, 40, { times: 920, load: 'b' });
  for (let at = 0; at < 60; at++) recorder.dropped('b', 2_500);
  recorder.dropped('a', 100);

  test.each<[string, string, number]>([
    // Successes of all phases but the warm-up, including compare-and-sets that found another value.
    ['response_time', 'avg<100', (980 * 10 + 20 * 20 + 50 * 10 + 920 * 40) / 1_970],
    ['response_time', 'max<500', 40],
    ['response_time', 'min<500', 10],
    ['response_time', 'med<500', 10],
    ['response_time', 'p(95)<500', 40],
    ['response_time', 'p(99)<500', 40],
    ['service_time', 'p(99)<500', 20],
    ['response_time{phase:warmup}', 'p(99)<950', 900],
    ['response_time{phase:baseline}', 'p(99)<500', 20],
    ['response_time{phase:baseline,operation:write}', 'p(98)<500', 10],
    ['response_time{load:b}', 'med<500', 40],
    ['response_time{outcome:info}', 'med<500', 100],
    ['operations', 'count>100', 3_000],
    ['operations', 'rate>100', 2_000 / 3],
    ['operations{phase:recovery,outcome:ok}', 'rate>100', 920],
    ['operations_failed', 'rate<0.1', 30 / 3_000],
    ['operations_failed', 'count<100', 30],
    ['operations_failed{operation:cas}', 'rate==0', 0],
    ['operations_failed{phase:fault}', 'rate<1', 30 / 80],
    ['dropped_iterations', 'count<100', 61],
    ['dropped_iterations', 'rate<100', 61 / 4],
    ['dropped_iterations{phase:fault,load:b}', 'rate<100', 60],
    ['dropped_iterations{phase:baseline}', 'count==0', 0],
    ['dropped_iterations{phase:warmup}', 'count!=0', 1],
  ])('%s %s observes %d', (metric, threshold, value) => {
    const result = observed(metric, threshold, recorder);
    expect(Math.abs((result?.observed ?? Number.NaN) - value)).toBeLessThanOrEqual(value * 0.002);
    expect(result).toMatchObject({ metric, threshold, passed: true, aborted: false });
  });

  test.each([
    ['count<3000', false],
    ['count<=3000', true],
    ['count>3000', false],
    ['count>=3000', true],
    ['count==3000', true],
    ['count!=3000', false],
  ])('%s: %s', (threshold, passed) => expect(observed('operations', threshold, recorder)?.passed).toBe(passed));

  test.each([
    ['response_time{phase:after}', 'p(99)<500'],
    ['response_time{phase:after}', 'max<500'],
    ['response_time{phase:fault,operation:write}', 'max<500'],
    ['service_time{operation:read,phase:recovery}', 'p(99)<500'],
    ['operations_failed{phase:after}', 'rate<0.5'],
    ['operations_failed{phase:after}', 'count==0'],
    ['operations{phase:after}', 'count==0'],
    ['dropped_iterations{phase:after}', 'rate==0'],
    ['response_time{operation:cas,phase:baseline}', 'avg<500'],
  ])('%s %s: nothing was measured, so it is undecided, unless its operations failed', (metric, threshold) => {
    const { untimed, ...result } = observed(metric, threshold, recorder) ?? {};
    expect(result).toEqual({
      metric,
      threshold,
      passed: false,
      aborted: false,
      ...(untimed === undefined && { undecided: true }),
    });
  });

  test('a threshold on times says how many of its operations have no time', () => {
    const some = new Recorder(phaseAt);
    add(some, 1_000, 100, { times: 20 });
    add(some, 1_000, 100, { times: 3, type: 'fail' });
    expect(observed('response_time', 'max<500', some)).toMatchObject({ passed: true, untimed: 3 });
    expect(observed('first_byte', 'max<500', some)).toMatchObject({ untimed: 3 });
    expect(observed('response_time{outcome:fail}', 'max<500', some)).not.toHaveProperty('untimed');
    expect(observed('response_time{load:b}', 'max<500', some)).not.toHaveProperty('untimed');
  });

  test('a threshold on the first event says how many streams had none', () => {
    const streams = new Recorder(phaseAt);
    const request = { load: 'a', isRead: true, outcome: 'ok', code: undefined, exchange: {} } as const;
    for (const operation of ['chat', 'chat', 'chat', 'chat', 'login'])
      streams.stepEnded({ ...request, operation, scheduledMs: 1_000, sentMs: 1_000, atMs: 1_007 });
    streams.sampled({ load: 'a', kind: 'first_event', name: 'chat', value: 5, atMs: 1_005 });
    expect(observed('first_event', 'max<500', streams)).toMatchObject({ passed: true, untimed: 3 });
    expect(observed('event_gap', 'max<500', streams)).not.toHaveProperty('untimed');
  });

  test('a threshold on requests says so if a flow has made none that are counted', () => {
    const flow = new Recorder(phaseAt);
    const ended = {
      load: 'a',
      isRead: true,
      outcome: 'ok',
      code: undefined,
      scheduledMs: 1_000,
      sentMs: 1_000,
      atMs: 1_007,
    } as const;
    flow.ended({ ...ended, operation: 'function' });
    expect(observed('http_req_failed', 'rate<0.01', flow)?.note).toContain('the flow of a made no request with http or grpc');
    expect(observed('operations_failed', 'rate<0.01', flow)?.note).toBeUndefined();
    flow.stepEnded({ ...ended, operation: 'login', exchange: {} });
    expect(observed('http_req_failed', 'rate<0.01', flow)?.note).toBeUndefined();
  });

  test('a step is an operation to those that name it, and part of one to all others', () => {
    const flow = new Recorder(phaseAt);
    add(flow, 1_000, 100, { times: 20 });
    const step = { load: 'a', operation: 'read', isRead: false, code: undefined } as const;
    for (let at = 0; at < 20; at++)
      flow.stepEnded({ ...step, outcome: at < 15 ? 'ok' : 'info', scheduledMs: 1_000, sentMs: 1_000, atMs: 1_007 });
    expect(observed('response_time{operation:read}', 'max<50', flow)?.observed).toBeCloseTo(7, 1);
    expect(observed('operations_failed{operation:read}', 'rate<1', flow)?.observed).toBe(0.25);
    expect(observed('response_time', 'min>50', flow)?.observed).toBeCloseTo(100, 0);
    expect(observed('operations', 'count>1', flow)?.observed).toBe(20);
  });

  test('a phase that occurred without operations has zero of them', () => {
    expect(observed('operations{phase:after}', 'count==0', recorder, lasting({ ...FOUR_PHASES, after: 10 }))).toMatchObject({
      observed: 0,
      passed: true,
    });
  });

  test('a percentile is the sample of the nearest rank, and is marked if few samples lie above it', () => {
    const few = new Recorder(phaseAt);
    add(few, 1_000, 2, { times: 299 });
    add(few, 1_000, 300, { lagMs: 0 });
    const result = { metric: 'response_time', observed: 2, passed: true, aborted: false };
    expect(observed('response_time', 'p(99)<250', few)).toEqual({ ...result, threshold: 'p(99)<250', fewSamples: 300 });
    expect(observed('response_time', 'p(95)==2', few)).toEqual({ ...result, threshold: 'p(95)==2' });
    expect(observed('response_time', 'p(100)<250', few)).toMatchObject({ observed: 300, passed: false });
    add(few, 1_000, 300, { times: 3, lagMs: 0 });
    const failed = observed('response_time', 'p(99)<250', few);
    expect(failed).toMatchObject({ observed: 300, passed: false, fewSamples: 303 });
    expect(failed).not.toHaveProperty('undecided');
  });

  test('times of a load with dropped arrivals are lower bounds', () => {
    const some = new Recorder(phaseAt);
    add(some, 1_000, 100, { times: 1_000 });
    expect(observed('response_time', 'p(99)<150', some)).not.toHaveProperty('bound');
    some.dropped('a', 500);
    expect(observed('response_time', 'p(99)<150', some)).not.toHaveProperty('bound');
    for (let at = 0; at < 3; at++) some.dropped('a', 1_500);
    expect(observed('response_time', 'p(99)<150', some)).toMatchObject({ bound: 'at least', note: '3 arrivals were never sent' });
    expect(observed('response_time{load:b}', 'p(99)<150', some)).not.toHaveProperty('bound');
  });
});

describe('thresholds on errors', () => {
  const recorder = new Recorder(phaseAt);
  add(recorder, 1_000, 10, { times: 90 });
  add(recorder, 2_000, 10, { times: 6, type: 'info' });
  add(recorder, 2_000, 10, { times: 3, type: 'fail', operation: 'read' });
  add(recorder, 2_000, 10, { times: 1, type: 'fail', operation: 'cas', code: 'cas-mismatch' });
  add(recorder, 100, 10, { times: 9, type: 'info' });

  test.each<[string, string, number]>([
    ['errors', 'count<20', 18],
    ['errors', 'rate<0.2', 18 / 109],
    ['errors{phase:fault}', 'rate<=0.9', 0.9],
    ['errors{phase:warmup}', 'count==9', 9],
    ['errors{outcome:fail}', 'count==3', 3],
    ['errors{operation:write,phase:fault}', 'rate==1', 1],
    ['errors{operation:cas}', 'count==0', 0],
    ['errors{code:x,outcome:info}', 'rate<0.2', 15 / 109],
    ['errors{code:y}', 'count==0', 0],
    ['errors{load:a}', 'count<20', 18],
    ['operations_failed', 'count<20', 18],
    ['operations{outcome:info}', 'count<20', 15],
    ['operations{outcome:info}', 'rate<20', 15 / 4],
  ])('%s %s observes %d', (metric, threshold, value) =>
    expect(observed(metric, threshold, recorder)).toMatchObject({ observed: value, passed: true }),
  );

  test.each(['errors{load:b}', 'errors{phase:after}', 'errors{code:x,phase:recovery}'])(
    '%s: no operations, so it is undecided',
    (metric) =>
      expect(observed(metric, 'count==0', recorder)).toEqual({
        metric,
        undecided: true,
        threshold: 'count==0',
        passed: false,
        aborted: false,
      }),
  );
});

/** A fault with the figures that thresholds read. 'never' is an event that did not come. */
function fault(kind: string, figures: Partial<Record<FaultMetric, number | 'never'>>): FaultFigures {
  const figure = (ms: number | 'never') => (ms === 'never' ? { ms: 5_000, isFinal: false } : { ms, isFinal: true });
  return {
    span: { kind, target: 'leader', startMs: 1_000, carriedOutMs: 1_000, endMs: 2_000, operations: 100, errors: 0 },
    windowEndMs: 3_000,
    overlaps: false,
    recovery: undefined,
    figures: Object.fromEntries(Object.entries(figures).map(([metric, ms]) => [metric, figure(ms)])),
  };
}

const CRASH_AND_PAUSE = {
  faults: (['crash', 'pause'] as const).map((kind, at) => ({ kind, target: 'n1', at: at + 2_000, duration: 1 })),
};

describe('thresholds on what faults cost', () => {
  const recorder = new Recorder(phaseAt);
  const faults = [
    fault('crash', { election: 300, first_write: 400, write_gap: 500, unavailable: 0, recovered: 900 }),
    fault('pause', { first_write: 200, write_gap: 100, unavailable: 250, recovered: 'never' }),
    fault('crash', { first_write: 600, write_gap: 700, unavailable: 50 }),
  ];
  const result = (metric: string, threshold: string, operationsLost?: number) => {
    const thresholds = parsed({ [metric]: [threshold] }, CRASH_AND_PAUSE);
    return evaluateThresholds(thresholds, recorder, DURATIONS, { faults, operationsLost })[0];
  };

  test.each<[string, string, number]>([
    ['first_write', 'max<1000', 600],
    ['first_write', 'min<1000', 200],
    ['first_write', 'avg<1000', 400],
    ['first_write', 'med<1000', 400],
    ['unavailable', 'avg<1000', 100],
    ['unavailable', 'med<1000', 50],
    ['write_gap{fault:pause}', 'max<=100', 100],
    ['unavailable{fault:crash}', 'max<51', 50],
    // Faults without an election are no gap in the measurements.
    ['election', 'max<1000', 300],
  ])('%s %s observes %d', (metric, threshold, value) =>
    expect(result(metric, threshold)).toMatchObject({ observed: value, passed: true }),
  );

  test.each([
    // One never recovered, and for the other it is unknown.
    ['recovered{fault:pause}', 'max<10000'],
    ['recovered{fault:crash}', 'max<10000'],
    ['recovered', 'min<10000'],
    ['election{fault:pause}', 'max<10000'],
    ['operations_lost', 'count==0'],
  ])('%s %s: what is not known is no pass', (metric, threshold) =>
    expect(result(metric, threshold)).toMatchObject({ passed: false, undecided: true }),
  );

  const LEADER_LOST = { errors: 100, threat: { successors: ['n2'], force: 2 } };

  test.for([
    ['recovered', 'max<4000', { recovered: 'never' }, {}, 'failed'],
    ['recovered', 'max<4000', {}, {}, 'undecided'],
    ['first_write', 'max<4000', { first_write: 'never' }, { errors: 100 }, 'failed'],
    ['first_write', 'max<6000', { first_write: 'never' }, { errors: 100 }, 'undecided'],
    ['first_write', 'max<4000', { first_write: 'never' }, {}, 'undecided'],
    ['first_write', 'max<4000', {}, { errors: 100 }, 'undecided'],
    ['write_gap', 'max<1000', { write_gap: 2_000 }, { operations: 0 }, 'undecided'],
    ['unavailable', 'max<1000', { unavailable: 0 }, { operations: 0 }, 'undecided'],
    ['unavailable', 'max<1000', { unavailable: 2_000 }, { operations: 0 }, 'failed'],
    ['election', 'max<1000', { first_write: 'never' }, LEADER_LOST, 'failed'],
    ['election', 'max<1000', { first_write: 100 }, LEADER_LOST, 'undecided'],
  ] as const)('%s %s with the figures %j and %j is %s', ([metric, threshold, figures, span, expected]) => {
    const crash = fault('crash', figures);
    const findings = { faults: [{ ...crash, span: { ...crash.span, ...span } }] };
    const [judged] = evaluateThresholds(parsed({ [metric]: [threshold] }, CRASH_AND_PAUSE), recorder, DURATIONS, findings);
    expect([judged?.passed, judged?.undecided === true]).toEqual([false, expected === 'undecided']);
  });

  test('operations lost are those that the checkers found', () => {
    expect(result('operations_lost', 'count==0', 0)).toMatchObject({ observed: 0, passed: true });
    expect(result('operations_lost', 'count==0', 2)).toMatchObject({ observed: 2, passed: false });
  });

  test('end the run as soon as the largest figure is beyond its limit, also when it is still growing', () => {
    const thresholds = parsed({ first_write: [{ threshold: 'max<1000', abortOnFail: true }] }, CRASH_AND_PAUSE);
    const live = new LiveThresholds(thresholds, recorder);
    expect(live.crossed(2_000, DURATIONS, () => [])).toEqual([]);
    expect(live.crossed(3_000, DURATIONS, () => [fault('crash', { first_write: 999 })])).toEqual([]);
    expect(live.crossed(7_000, DURATIONS, () => [fault('crash', { first_write: 'never' })])).toEqual(thresholds);
  });

  test('end the run for the worst of the selected faults, and for no other', () => {
    const limit = [{ threshold: 'max<300', abortOnFail: true }];
    const thresholds = parsed({ first_write: limit, 'first_write{fault:pause}': limit }, CRASH_AND_PAUSE);
    expect(new LiveThresholds(thresholds, recorder).crossed(3_000, DURATIONS, () => faults)).toEqual([thresholds[0]]);
  });
});

test.each([
  ['>=200', true, true],
  ['>100', true, true],
  ['>200', false, false],
  ['<1000', true, false],
  ['<=200', true, false],
  ['==200', true, false],
])('a knee of 200 meets %s: %s if it is exact, and %s if it is a lower bound', (text, ifExact, ifBound) => {
  const threshold = {
    ...parsed({ operations: ['count>0'] })[0],
    selector: parseMetric('knee'),
    expression: parseExpression(text, 'knee'),
  };
  const passes = (knee?: { rate: number; exact: boolean }) =>
    evaluateThresholds([threshold as Threshold], new Recorder(phaseAt), DURATIONS, { faults: [], knee })[0]?.passed;
  expect([passes({ rate: 200, exact: true }), passes({ rate: 200, exact: false }), passes()]).toEqual([ifExact, ifBound, false]);
});

test.each([
  ['fail', 5],
  ['info', 5],
  ['ok', 2],
] as const)('the rate of the outcome %s is %d, because only failures count after the end of their load', (type, rate) => {
  const recorder = new Recorder(phaseAt, 0, [], new LoadTimes(scenarioOf({ a: closedLoop(1, '1.5s') })));
  add(recorder, 1_000, 10, { times: 2, type });
  add(recorder, 1_000, 3_500, { times: 3, type });
  const thresholds = parsed({ [`operations{outcome:${type}}`]: ['rate>1'] });
  expect(evaluateThresholds(thresholds, recorder, lasting({ baseline: 1_000 }))[0]?.observed).toBe(rate);
});

test('requests are those of flows and the plain ones, without the iterations of flows', () => {
  const recorder = new Recorder(phaseAt);
  const times = { isRead: true, scheduledMs: 1_000, sentMs: 1_000, atMs: 1_007 };
  const failed = { ...times, outcome: 'fail', code: 'HTTP_500' } as const;
  const succeeded = { ...times, outcome: 'ok', code: undefined } as const;
  // The load `a` mixes a flow with a plain request. The load `b` has no flow.
  recorder.ended({ ...failed, load: 'a', operation: 'buy' });
  recorder.stepEnded({ ...failed, load: 'a', operation: 'checkout' });
  recorder.stepEnded({ ...failed, load: 'a', operation: 'POST /pay', exchange: {} });
  recorder.stepEnded({ ...succeeded, load: 'a', operation: 'GET /cart', exchange: {} });
  recorder.ended({ ...failed, load: 'a', operation: 'GET /', exchange: {} });
  add(recorder, 1_000, 7, { load: 'b', type: 'fail' });
  const counts = (metric: string) => ['a', 'b'].map((load) => observed(`${metric}{load:${load}}`, 'count>0', recorder)?.observed);
  expect(counts('requests')).toEqual([3, 1]);
  expect(counts('requests_failed')).toEqual([2, 1]);
  expect(counts('operations_failed')).toEqual([2, 1]);
});

describe('thresholds that end the run', () => {
  test('do not do so while it is undecided whether they hold', () => {
    const thresholds = parsed({ response_time: [{ threshold: 'p(99)<100', abortOnFail: true }] });
    const recorder = new Recorder(phaseAt);
    const live = new LiveThresholds(thresholds, recorder);
    add(recorder, 1_000, 10, { times: 50 });
    add(recorder, 1_000, 200);
    expect(live.crossed(2_000, DURATIONS)).toEqual([]);
    add(recorder, 1_000, 200, { times: 20 });
    expect(live.crossed(2_000, DURATIONS)).toEqual(thresholds);
  });

  test('do so when crossed, past their delay, with something measured', () => {
    const thresholds = parsed({
      response_time: [
        { threshold: 'max<100', abortOnFail: true, delayAbortEval: '3s' },
        { threshold: 'max<50', abortOnFail: false },
      ],
      'response_time{phase:recovery}': [{ threshold: 'max<10', abortOnFail: true }],
    });
    const recorder = new Recorder(phaseAt);
    const live = new LiveThresholds(thresholds, recorder);
    expect(live.crossed(1_000, DURATIONS)).toEqual([]);
    add(recorder, 1_000, 200);
    expect(live.crossed(2_999, DURATIONS)).toEqual([]);
    expect(live.crossed(3_000, DURATIONS)).toEqual([thresholds[0]]);
    add(recorder, 3_000, 20);
    expect(live.crossed(3_100, DURATIONS)).toEqual([thresholds[0], thresholds[2]]);
    const results = evaluateThresholds(thresholds, recorder, DURATIONS, undefined, live.aborted);
    expect(results.map(({ passed, aborted }) => [passed, aborted])).toEqual([
      [false, true],
      [false, false],
      [false, true],
    ]);
  });
});

test('a metric of members may be undecided, with or without a value', () => {
  const judged = (answer: Observation) =>
    evaluateThresholds(parsed({ 'metric{name:up}': ['count<5'] }), new Recorder(phaseAt), DURATIONS, {
      faults: [],
      members: () => answer,
    })[0];
  expect(judged({ observed: 1, undecided: true, note: 'a gap' })).toMatchObject({
    passed: false,
    undecided: true,
    note: 'a gap',
  });
  expect(judged({ undecided: true, note: 'a gap' })).toMatchObject({ passed: false, undecided: true });
  expect(judged({ observed: 1, note: 'restarted' })).toMatchObject({ passed: true, note: 'restarted' });
});

describe('the warm-up', () => {
  test('ends a run with its failures, but not with its times', () => {
    const recorder = new Recorder(phaseAt);
    add(recorder, 100, 500, { times: 8 });
    add(recorder, 100, 500, { times: 2, type: 'fail' });
    const thresholds = parsed({
      response_time: [{ threshold: 'max<100', abortOnFail: true }],
      operations_failed: [{ threshold: 'rate<0.1', abortOnFail: true }],
    });
    const crossed = new LiveThresholds(thresholds, recorder).crossed(1_000, lasting({ warmup: 1_000 }));
    expect(crossed.map(({ metric }) => metric)).toEqual(['operations_failed']);
  });

  test.each(['response_time', 'service_time', 'request_time', 'first_byte'])('is left out of %s', (metric) => {
    const recorder = new Recorder(phaseAt);
    const request = { load: 'a', operation: 'GET /', isRead: true, outcome: 'ok', code: undefined } as const;
    recorder.ended({ ...request, scheduledMs: 100, sentMs: 100, atMs: 600, exchange: { firstByteMs: 500 } });
    recorder.ended({ ...request, scheduledMs: 1_100, sentMs: 1_100, atMs: 1_102, exchange: { firstByteMs: 2 } });
    expect(observed(metric, 'max<100', recorder)).toMatchObject({ observed: 2, passed: true });
  });

  test('is named by a threshold that would not hold with it', () => {
    const recorder = new Recorder(phaseAt);
    add(recorder, 100, 500, { times: 10 });
    add(recorder, 1_100, 2, { times: 90 });
    expect(observed('response_time', 'p(95)<100', recorder)).toMatchObject({ observed: 2, passed: true, withWarmUp: 500 });
    expect(observed('operations', 'rate>=30', recorder)).toMatchObject({ observed: 30, passed: true, withWarmUp: 25 });
    expect(observed('response_time', 'p(90)<100', recorder)).not.toHaveProperty('withWarmUp');
    expect(observed('response_time', 'p(95)<1', recorder)).not.toHaveProperty('withWarmUp');
    expect(observed('response_time{phase:baseline}', 'p(95)<100', recorder)).not.toHaveProperty('withWarmUp');
  });

  test('does not stand for the later requests of iterations that began in it', () => {
    const recorder = new Recorder(phaseAt);
    const request = { load: 'a', operation: 'GET /', isRead: true, outcome: 'ok', code: undefined, exchange: {} } as const;
    recorder.stepEnded({ ...request, scheduledMs: 100, sentMs: 100, atMs: 102 });
    recorder.stepEnded({ ...request, scheduledMs: 1_100, sentMs: 1_100, atMs: 1_600 });
    add(recorder, 100, 1_500);
    expect(observed('http_req_duration', 'max<100', recorder)).toMatchObject({ observed: 500, passed: false });
  });

  test('gives its times and rates only to operations that never came later', () => {
    const recorder = new Recorder(phaseAt);
    add(recorder, 100, 20, { times: 50 });
    const note = 'measured in the warm-up, because there were no later samples';
    expect(observed('response_time', 'max<100', recorder)).toMatchObject({ passed: true, note });
    expect(observed('response_time', 'max<10', recorder)).toMatchObject({ passed: false, note });
    expect(observed('operations', 'rate>1', recorder, lasting({ warmup: 500 }))).toMatchObject({ observed: 100, note });
    expect(observed('operations', 'rate>1', recorder)).toMatchObject({ observed: 0, passed: false });
    add(recorder, 1_500, 20, { type: 'fail' });
    expect(observed('response_time', 'max<100', recorder)).toMatchObject({ passed: false });
  });
});

describe('tags that would never match', () => {
  const failed = { load: 'a', isRead: false, outcome: 'fail', scheduledMs: 1_000, sentMs: 1_000, atMs: 1_001 } as const;

  test.each(['operations{operation:cas}', 'operations{operation:cas,outcome:fail}', 'errors{operation:cas}'])(
    '%s fails if no such operation occurred',
    (metric) => {
      const recorder = new Recorder(phaseAt);
      add(recorder, 1_000, 1);
      const note = "no operation or step was called 'cas'; there were write";
      expect(observed(metric, 'count==0', recorder)).toMatchObject({ passed: false, note });
    },
  );

  test('errors of a step are counted by their code', () => {
    const recorder = new Recorder(phaseAt);
    add(recorder, 1_000, 1);
    recorder.stepEnded({ ...failed, operation: 'read', code: 'HTTP_500' });
    expect(observed('errors{operation:read,code:500}', 'count==0', recorder)).toMatchObject({ observed: 1, passed: false });
    expect(observed('errors{operation:read,code:503}', 'count==0', recorder)).toMatchObject({
      passed: true,
      note: 'errors had other codes: HTTP_500',
    });
  });

  test.each([
    ['ECONNREFUSED', 'TypeError', 'fetch failed: connect ECONNREFUSED 127.0.0.1:1', true],
    ['500', 'ERR_BAD_RESPONSE', 'Request failed with status code 500', true],
    ['14', 'Error', '14 UNAVAILABLE: No connection established', true],
    ['500', 'HTTP_503', 'try again in 500 ms', false],
    ['500', 'Error', 'order 5000 is missing', false],
  ])('code:%s, with only a %s that says "%s": undecided is %s', (tag, code, message, isUndecided) => {
    const recorder = new Recorder(phaseAt);
    recorder.ended({ ...failed, operation: 'read', code, message });
    const result = observed(`errors{code:${tag}}`, 'count==0', recorder);
    expect([result?.passed, result?.undecided === true]).toEqual([!isUndecided, isUndecided]);
  });

  test('what a threshold names is counted beyond the limits on codes and names', () => {
    const thresholds = parsed({
      'errors{code:5xx}': ['count==0'],
      'operations{operation:read}': ['count==0'],
      'errors{code:429}': ['count==0'],
    });
    const recorder = new Recorder(phaseAt, 0, [], undefined, judgedBy(thresholds));
    for (let at = 0; at < 300; at++) recorder.ended({ ...failed, operation: `op${at}`, code: `E${at}` });
    recorder.ended({ ...failed, operation: 'read', code: 'HTTP_502' });
    expect(evaluateThresholds(thresholds, recorder, DURATIONS)).toMatchObject([
      { observed: 1 },
      { observed: 1 },
      { observed: 0 },
    ]);
  });
});

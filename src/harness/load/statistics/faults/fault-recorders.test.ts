// From the operations of a run with several faults to each fault's thresholds, its row, and the defaults that remain.

import { expect, test } from 'vitest';
import { headlineRows } from '../../../report/text/figures/headline.ts';
import { PhaseTracker } from '../../../scenario/phases.ts';
import { defaultThresholds } from '../../../verdict/default-thresholds.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { SubjectRecorder } from '../failures/subject-recorder.ts';
import { faultRowsOf, headlineOf } from '../figures/headline.ts';
import { LoadTimes } from '../load-times.ts';
import { NOTHING_JUDGED } from '../name-limit.ts';
import { Recorder } from '../recorder.ts';
import { TagFilters } from '../tags/tag-filters.ts';
import { evaluateThresholds } from '../thresholds/threshold-verdicts.ts';

const LOADS = { shop: closedLoop(1, '60s', { workload: { kind: 'function', run: () => Promise.resolve() } }) };
const DURATION_MS = 60_000;
const RECOVERY_MS = 3_000;

const latency = (seconds, more = {}) => ({ kind: 'latency', target: 'n1', at: seconds * 1_000, duration: 4_000, ...more });
const pause = (seconds) => ({ kind: 'pause', target: 'n2', at: seconds * 1_000, duration: 2_000 });
const isDuring = (atMs, { at, duration }) => atMs >= at && atMs < at + duration;

/** An operation is due every 100 ms, and takes 1 ms. Latency adds 30 ms, and a pause fails it. `failsUnder` adds failures. */
function run(thresholds, faults, failsUnder = 'pause') {
  const given = faults.map((fault) => (fault.kind === 'latency' ? { ...fault, delay: '30ms' } : fault));
  const scenario = scenarioOf(LOADS, { thresholds, faults: given, warmup: 0 });
  const tracker = new PhaseTracker({ warmupMs: 0, recoveryMs: RECOVERY_MS });
  const times = new LoadTimes(scenario);
  const subjects = new SubjectRecorder(tracker, { shop: { isFlow: true } }, NOTHING_JUDGED);
  const recorder = new Recorder((ms) => tracker.phaseAt(ms), RECOVERY_MS, [subjects], times, undefined, new TagFilters(scenario));
  recorder.byFault.plan(
    scenario.thresholds.flatMap(({ selector }) => selector.tags.fault ?? []),
    faults.length,
  );
  for (let atMs = 0; atMs < DURATION_MS; atMs += 100) {
    for (const fault of faults) {
      if (atMs === fault.at) tracker.faultStarted(atMs);
      if (atMs === fault.at) recorder.byFault.began(fault, atMs);
      if (atMs === fault.at + fault.duration) tracker.faultEnded(atMs);
      if (atMs === fault.at + fault.duration) recorder.byFault.ended(fault, atMs);
    }
    const kinds = faults.filter((fault) => isDuring(atMs, fault)).map(({ kind }) => kind);
    const fails = kinds.some((kind) => failsUnder.includes(kind));
    const ended = {
      load: 'shop',
      isRead: false,
      outcome: fails ? 'fail' : 'ok',
      code: fails ? 'HTTP_503' : undefined,
      scheduledMs: atMs,
      sentMs: atMs,
      atMs: atMs + (kinds.includes('latency') ? 31 : 1),
    };
    recorder.ended({ ...ended, operation: 'function' });
    recorder.stepEnded({ ...ended, operation: 'cart', exchange: {}, filters: [0] });
    recorder.sampled({ load: 'shop', kind: 'check', name: 'is fresh', value: Number(!fails), atMs });
  }
  const phases = tracker.windows(DURATION_MS);
  const own = evaluateThresholds(scenario.thresholds, recorder, times.during(phases), { faults: [], phases });
  const loads = [{ load: 'shop' }];
  const defaults = defaultThresholds({ loads, subjects: subjects.subjects(), thresholds: own, isWhole: true });
  const faultRows = faultRowsOf(recorder, times.during(phases), false);
  const result = { faults, headline: headlineOf(recorder, times, phases), ...(faultRows.length > 0 && { faultRows }) };
  return { own, defaults, rows: headlineRows(result) };
}

test.each([
  ['response_time{fault:latency}', 'min', 31],
  ['response_time{fault:slow db}', 'max', 31],
  ['response_time{fault:latency,phase:recovery}', 'max', 1],
  ['request_time{fault:latency,operation:cart}', 'min', 31],
  ['request_time{fault:latency,type:api}', 'min', 31],
  ['operations{fault:latency}', 'count', 80],
  ['operations{fault:slow db}', 'count', 40],
  ['operations{fault:pause}', 'rate', 10],
  ['operations_failed{fault:latency}', 'count', 0],
  ['errors{fault:pause,code:503}', 'count', 20],
  ['requests_failed{fault:pause}', 'rate', 1],
  ['checks{fault:pause}', 'rate', 0],
  ['checks{fault:latency}', 'count', 80],
])('%s has the %s %d', (metric, aggregation, expected) => {
  const { own } = run({ [metric]: [`${aggregation}>=0`] }, [latency(10), pause(20), latency(30, { name: 'slow db' })]);
  expect(own[0].observed).toBeCloseTo(expected, 1);
});

test('an operation counts once under faults of one kind that overlap', () => {
  const { own } = run({ 'operations{fault:latency}': ['count>0'] }, [latency(10), latency(12, { target: 'n2' })]);
  expect(own[0].observed).toBe(60);
});

test('a threshold on a fault that never began is undecided', () => {
  const { own } = run({ 'operations_failed{fault:pause}': ['count==0'] }, [latency(10), pause(20.05)]);
  expect(own[0]).toMatchObject({ passed: false, undecided: true, note: expect.stringContaining('no such fault took place') });
});

test.each([
  ['pause', true],
  ['pause latency', false],
])('allowing the failures of the pause leaves the defaults on other faults: failures under %s', (failsUnder, passes) => {
  const thresholds = { 'operations_failed{fault:pause}': ['rate<=1'], 'checks{fault:pause}': ['rate>=0'] };
  const { own, defaults } = run(thresholds, [latency(10), pause(20)], failsUnder);
  expect(own.every(({ passed }) => passed)).toBe(true);
  expect(defaults.every(({ passed }) => passed)).toBe(passes);
});

test('each fault has a row, under the shortest name that tells it apart', () => {
  const { rows } = run({}, [
    latency(10),
    pause(20),
    latency(30),
    latency(40, { name: 'slow db' }),
    { ...pause(50), target: 'n3' },
  ]);
  expect(rows.filter(({ phase }) => phase === 'fault').map(({ name, values }) => [name, ...values.slice(0, 3)])).toEqual([
    ['during latency at 10.0s', '10', '0%', '31.0ms'],
    ['during pause of n2', '0', '100%', '–'],
    ['during latency at 30.0s', '10', '0%', '31.0ms'],
    ['during slow db', '10', '0%', '31.0ms'],
    ['during pause of n3', '0', '100%', '–'],
  ]);
});

test.each([
  [[pause(10)], ['during']],
  [
    [latency(2), ...[10, 15, 20, 25, 30, 35, 40, 45].map(pause)],
    ['during latency', 'during pause (8 times)'],
  ],
])('one fault needs no row of its own, and many share the rows of their kinds', (faults, names) => {
  expect(run({}, faults).rows.flatMap(({ phase, name }) => (phase === 'fault' ? name : []))).toEqual(names);
});

test.each([
  [{ 'response_time{fault:latncy}': ['max<1'] }, [latency(10)], "names the fault 'latncy', which does not exist"],
  [{ 'response_time{fault:latency}': ['max<1'] }, [], 'the scenario has none'],
  [{ 'response_time{fault:latency,phase:after}': ['max<1'] }, [latency(10)], "only the phases 'fault' and 'recovery'"],
  [{}, [latency(10, { name: 'pause' })], 'another kind of fault'],
  [{}, [latency(10, { name: 'a,b' })], 'a name of up to 40 letters'],
])('%j is refused before the run', (thresholds, faults, message) => {
  expect(() => run(thresholds, faults)).toThrow(message);
});

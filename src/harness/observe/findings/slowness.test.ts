import { expect, test } from 'vitest';
import { callAt, makeRequests, repeat } from '../calls/testing/builders.ts';
import { groupsOf } from './detector.ts';
import { slowDownstream } from './detectors/slow-downstream.ts';
import { slowStep } from './detectors/slow-step.ts';
import { slownessOf } from './slowness.ts';
import {
  makeEvidence,
  makeLinkEvidence,
  makeMember,
  NOISY,
  readAloud,
  stepAt,
  stepsOf,
  STRAINED,
  useMachine,
} from './testing/evidence.ts';

const judge = (evidence) => slownessOf(groupsOf(evidence.steps, ['statement', 'call', 'internal'])[0], evidence);
/** The sampled statement takes `ms`, and the log has statements of these lengths. */
const judgeStatement = (ms, lengths, { extra = [], ...more } = {}) =>
  judge(
    makeEvidence({
      steps: [stepAt('statement', 0, ms), ...extra],
      spans: [...stepsOf('statement', lengths), stepAt('statement', -1, 0)],
      ...more,
    }),
  );
const busy = { result: { ...NOISY, ...useMachine(0.6) } };
const STEADY = [100, 100, 100];
const starved = (service, step) => ({
  meanMs: 1_000,
  members: [makeMember(service, { cpuWait: 0.3 }), makeMember('idle')],
  extra: [stepAt(step.kind, 0, 700, step)],
});

test('work is slow always, at times, or as far as one trace shows', () => {
  expect([judgeStatement(30, [15, 30, 40]), judgeStatement(100, [100, 50, 50, 1, 1, 1, 1]), judgeStatement(100, [])]).toEqual([
    { takes: '30.0ms', evidence: ['That is the median of 3 measurements, which range from 15.0ms to 40.0ms.'] },
    { takes: 'up to 100ms at times', evidence: ['It took over 50.0ms in 3 of 7 times. Its median is 1.00ms.'] },
    { takes: 'up to 100ms', evidence: [] },
  ]);
});

test.for([
  [29, STEADY, { meanMs: 29 }],
  [30, [14, 30, 40], {}],
  [30, [15, 29, 40], {}],
  [100, [100, 100], {}],
  [30, STEADY, { meanMs: 101 }],
  [250, [250, 250, 250], { meanMs: 9_000 }, '250ms'],
  [249, [250, 250, 250], { meanMs: 9_000 }],
  [100, [100, 900, 900], busy, '900ms'],
  [100, [50, 150, 150], busy, '150ms'],
  [100, [50, 151, 151], busy],
  [100, [49, 50, 50], busy],
  [30, [30, 30, 30], { api: STRAINED, members: [makeMember('db')] }],
  [30, [30, 30, 30], { members: [makeMember('db', STRAINED)] }, '30.0ms'],
  [30, [30, 30, 30], { members: [makeMember('db', { cpuWait: 0.3 })] }],
  [100, [100, 50, 49, 1], {}],
  [100, [], { api: STRAINED }],
  [100, [], { meanMs: 400 }],
  [29, [29, 29, 29, 1], { extra: [stepAt('statement', 50, 79)] }],
  [30, [30, 30, 30, 1], { extra: [stepAt('statement', 50, 79)] }, 'up to 30.0ms at times'],
  [100, STEADY, starved('db', { kind: 'generator' }), '100ms'],
  [100, STEADY, starved('api', { kind: 'own' }), '100ms'],
  [100, STEADY, { ...starved('api', { kind: 'own' }), meanMs: 1_100 }],
  [100, STEADY, starved('db', { kind: 'own', service: 'idle', caller: 'db' })],
  [100, STEADY, starved('proxy', { kind: 'answer', caller: 'proxy' }), '100ms'],
  [100, STEADY, starved('db', { kind: 'answer', caller: 'proxy' })],
])('a step of %i ms among statements of %j ms (%#)', ([ms, lengths, more, takes]) =>
  expect(judgeStatement(ms, lengths, more)?.takes).toBe(takes),
);

test.for([
  ['one stall', [100, 100, 124], [24], undefined],
  ['ends that are apart', [100, 100, 125], [24], '24.0ms at best, and 100ms with 3 in flight'],
  ['a quarter of the time at best', [100, 100, 100], [25], '100ms'],
  ['two in flight', [100, 125], [24], '100ms'],
])('concurrent statements with %s', ([, ends, later, takes]) => {
  const spans = [...ends.map((ms) => stepAt('statement', 0, ms)), ...later.map((ms) => stepAt('statement', 900, 900 + ms))];
  expect(judgeStatement(100, [], { spans })?.takes).toBe(takes);
});

test('statements that end together are no stall if their process went on', () => {
  expect(
    judgeStatement(100, [], { spans: [...repeat(3, () => stepAt('statement', 0, 100)), stepAt('call', 30, 60)] }).takes,
  ).toBe('100ms');
});

test.for([
  ['4 ms of CPU', {}, true],
  ['less CPU', { cpu: 0.24 }, false],
  ['a quick call', { lengths: [1, 15, 32] }, false],
  ['a lower median', { lengths: [2, 14, 32] }, false],
  ['a small share', { meanMs: 200 }, false],
  ['half of the calls', { otherMs: 48 }, true],
  ['less of the calls', { otherMs: 49, cpu: 1 }, false],
  ['single requests', { links: { route: 'GET /a' } }, false],
  ['HTTP', { kind: 'call' }, false],
])(
  'the work of a database with %s',
  ([, { lengths = [2, 15, 31], cpu = 0.25, otherMs = 0, kind = 'statement', ...more }, isSlow]) => {
    const calls = lengths.map((ms, at) => callAt(100 * at, 100 * at + ms, { kind }));
    const background = [
      callAt(500, 500 + otherMs),
      callAt(0, 900, { role: 'wait' }),
      callAt(0, 900, { to: 'cache' }),
      callAt(-900, 0),
    ].map((call) => ({ ...call, name: 'other' }));
    expect(
      judge(makeLinkEvidence(makeRequests(1), calls, { background, members: [makeMember('db', { cpu })], ...more })),
    ).toEqual(
      isSlow
        ? { takes: '2.00ms at best, and 15.0ms under this load', evidence: ['Each costs `db` about 4.00ms of CPU time.'] }
        : undefined,
    );
  },
);

test.for([
  ['a second heavy statement', {}, 'Each costs `db` about 15.0ms of CPU time.'],
  ['a heavy statement of another database', { to: 'archive' }, undefined],
])('a statement with less than half of the calls, beside %s', ([, second, expected]) => {
  const calls = [0, 100, 200].flatMap((at) => [callAt(at, at + 15), callAt(at + 20, at + 35, { name: 'SELECT b', ...second })]);
  const background = [callAt(500, 546, { name: 'other' })];
  const members = [makeMember('db', { cpu: 1 })];
  expect(judge(makeLinkEvidence(makeRequests(1), calls, { background, members }))?.evidence[0]).toBe(expected);
});

const MEDIAN = 'That is the median of 3 measurements, which range from 100ms to 100ms.';
test.for([
  [slowStep, 'internal', {}, ['`api` takes 100ms in `internal`', MEDIAN]],
  [slowStep, 'internal', { service: '' }, ['The server takes 100ms in `internal`', MEDIAN]],
  [slowStep, 'connect', {}, ['`api` takes 100ms to make a connection, in `connect`', MEDIAN]],
  [slowStep, 'timing', {}, ['The server takes 100ms in `timing`', 'Its Server-Timing header says so.', MEDIAN]],
  [
    slowDownstream,
    'own',
    { caller: 'shop' },
    ['`shop` waits for `api`, which takes 100ms in `GET /a`', MEDIAN, 'The traces of `api` show no query or call in that time.'],
  ],
  [
    slowDownstream,
    'call',
    {},
    [
      '`api` waits for its call `GET /rates`, which takes 100ms',
      MEDIAN,
      'The called service sends no spans, so this includes the network round trip.',
    ],
  ],
])('the words for a slow step (%#)', ([detector, kind, more, expected]) => {
  const say = (lengths) => readAloud(detector.detect(makeEvidence({ steps: stepsOf(kind, lengths, more) })));
  expect([say(STEADY), say([1])]).toEqual([expected, []]);
});

test.for(['own', 'internal'])('the time of an %s span is without its children', (kind) => {
  const steps = stepsOf(kind, STEADY, { trace: 1 });
  const evidence = makeEvidence({
    steps,
    spans: [...steps, ...stepsOf('call', [40, 40, 40], { trace: 1 }), stepAt(kind, -1, 0)],
  });
  expect(slownessOf(groupsOf(steps, [kind])[0], evidence).takes).toBe('60.0ms');
});

test.for([
  { name: 'a pool that grows on a busy machine', result: busy.result },
  { name: 'a pool that grows on an idle machine', takes: '101ms' },
  { name: 'every second request on a busy machine', served: 10, result: busy.result, takes: '101ms' },
  { name: 'a pool that waits far beyond the noise', lengths: [900, 900, 900], result: useMachine(0.6), takes: '900ms' },
])('slow connections of $name', ({ lengths = [65, 90, 101, 140, 281], served = 120, result, takes }) => {
  const spans = [...stepsOf('connect', lengths), ...repeat(served, (at) => stepAt('own', 80 * at, 80 * at + 5))];
  const [found] = slowStep.detect(makeEvidence({ steps: [stepAt('connect', 0, lengths[2])], spans, result }));
  expect(found?.sentence.match(/\d+ms/)[0]).toBe(takes);
});

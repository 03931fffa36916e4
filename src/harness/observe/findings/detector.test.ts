import { expect, test } from 'vitest';
import { between, callAt } from '../calls/testing/builders.ts';
import { groupsOf, isTrusted, noiseMs } from './detector.ts';
import { makeEvidence, NOISY, stepAt, stepsOf, STRAINED, useMachine } from './testing/evidence.ts';

const onLink = { call: callAt(0) };
const node = { span: { resource: {} } };

test.for([
  ['a link beside a free core', stepsOf('call', [30], onLink), { api: STRAINED, result: useMachine(0.79) }, true],
  ['a link on a full machine', stepsOf('call', [30], onLink), { result: useMachine(0.8) }, false],
  ['a silent event loop', stepsOf('call', [30, 15, 15], node), {}, false],
  ['a mostly lively one', stepsOf('call', [30, 15, 16], node), {}, true],
  ['half a step of silence', stepsOf('call', [100], node), { spans: [stepAt('own', 10, 50)] }, false],
  ['less silence', stepsOf('call', [100], node), { spans: [stepAt('own', 10, 51)] }, true],
  ['a forgotten time', stepsOf('call', [100], node), { wholeSinceMs: 1 }, true],
] as const)('trust in the times of %s', ([, steps, more, expected]) =>
  expect(isTrusted(groupsOf(steps, ['call'])[0], makeEvidence({ steps, ...more }))).toBe(expected),
);

test('noise is 30 ms, three delays of the generator, or the longest wait for a core during the requests', () => {
  const api = { cpuWait: [0.1, 0.2] };
  expect(
    [{}, { result: NOISY }, { api, sample: { requests: [] } }, { api, sample: { requests: [between(0, 9)] } }].map((more) =>
      noiseMs(makeEvidence(more)),
    ),
  ).toEqual([30, 3_000, 200, 100]);
});

test('a visit has the spans of its own request and process', () => {
  const spans = [
    stepAt('own', 0, 100),
    stepAt('internal', 0, 100),
    stepAt('call', 10, 20),
    stepAt('call', 100, 110),
    stepAt('call', 30, 40, { process: 'second' }),
  ];
  const { activity } = makeEvidence({ spans: [...spans.map((span) => ({ ...span, trace: 1 })), stepAt('call', 50, 60)] });
  expect(activity.visits({ service: 'api' })).toMatchObject([{ inner: { length: 2 }, holes: [] }]);
  expect(activity.visits({ service: 'api', kind: 'internal' })).toMatchObject([
    { inner: { length: 1 }, holes: [between(0, 10), between(20, 100)] },
  ]);
  expect([activity.calls, activity.executions({ service: 'api', name: 'unknown' })]).toEqual([[], []]);
});

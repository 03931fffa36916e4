import { expect, test } from 'vitest';
import { range } from '../calls/testing/builders.ts';
import { questionsOf } from './not-known.ts';
import { makeEvidence, makeMember, NOISY, stepAt, stepsOf, STRAINED, useMachine } from './testing/evidence.ts';

const ask = (more, causes = []) =>
  questionsOf(makeEvidence(more), causes).flatMap(({ sentence, wouldTell }) => [sentence, wouldTell]);
const SPANS = "To find out, start the service with OpenTelemetry's auto-instrumentation, or let it send a Server-Timing header.";
const noSpans = (text) =>
  ['what the system does for 100ms per request', `The system sends no spans (traces) for that time. ${text}${SPANS}`] as const;
const OWN = 'what `api` does for 100ms in `GET /a`, outside all spans';
const PROFILE = 'To find out, record a CPU profile (--cpu-profile), or add spans around its steps.';
const QUEUE = 'why requests wait 100ms in front of `api`';
const NETWORK = 'The time may be in a proxy, a backlog or the network. If there is a proxy, let it send spans to find out.';
const MACHINE = 'Other programs used 30% of the machine, which may be the only cause. To find out, run again on an idle machine.';
const SHORT = 'The queries and calls of one request alone are too short to explain it. ';
const calls = { byName: [{}] };

test.for([
  ['other', {}, ...noSpans('')],
  ['other', { result: { calls: { byName: [] }, memberResources: undefined } }, ...noSpans('')],
  ['other', { result: { calls } }, ...noSpans('Add --count-calls to see the calls of each request. ')],
  ['other', { result: { calls, survey: { routes: [] } } }, ...noSpans(SHORT)],
  [
    'other',
    { result: { calls, survey: { ownSystem: {} } } },
    ...noSpans(`${SHORT}Use --passes combined to see the calls of the whole load. `),
  ],
  ['own', {}, OWN, PROFILE],
  [
    'own',
    { api: { cpu: 0.25, ...STRAINED }, members: [makeMember('api')], language: 'ruby' },
    OWN,
    'To find out, record a CPU profile, or add spans around its steps.',
  ],
  [
    'own',
    { api: { cpu: 0.24 } },
    OWN,
    'It used little CPU, so it waits: for a timer, a lock, a file, or a client without instrumentation. To find out, add spans around its steps.',
  ],
  [
    'own',
    { members: [makeMember('db'), makeMember('worker', STRAINED)], reached: new Set() },
    OWN,
    `\`worker\` was busy, but nothing shows that these requests reach it. ${PROFILE}`,
  ],
  ['own', { result: { ...NOISY, ...useMachine(0.3) } }, OWN, MACHINE],
  ['own', { result: { ...NOISY, ...useMachine(0.29) } }, OWN, PROFILE],
  ['own', { result: useMachine(0.3) }, OWN, PROFILE],
  [
    'queue',
    {},
    QUEUE,
    'The service was stalled meanwhile. To find out why, collect its runtime metrics and a CPU profile (--cpu-profile).',
  ],
  ['queue', { spans: [] }, QUEUE, NETWORK],
  ['answer', {}, 'why responses of `api` take 100ms to arrive', NETWORK],
] as const)('the question about a step %s (%#)', ([kind, more, what, advice]) => {
  expect(ask({ steps: [stepAt('own', 0, 1, { name: 'small' }), stepAt(kind, 0, 100)], meanMs: 125, ...more })).toEqual([
    `Not known: ${what}, which is 80% of p99.`,
    advice,
  ]);
});

test('a member that waited for a core points to the machine', () => {
  expect(
    ask({ steps: stepsOf('own', [900]), api: { cpuWait: 0.3 }, members: [makeMember('db')], result: useMachine(0.3) })[1],
  ).toBe(MACHINE);
});

const cold = (...lengths) => ({ sample: { cold: stepsOf('own', lengths) } });
test.for([
  ['own', 30, { meanMs: 59 }, 'what `api` does for 30.0ms in `GET /a`, outside all spans, which is 51% of p99'],
  ['own', 30, { meanMs: 60 }],
  ['own', 29, { meanMs: 29 }],
  ['own', 100, { sample: { group: 'typical' } }],
  ['own', 100, { sample: { phase: 'fault' } }],
  ['call', 50, cold(230, 230), 'why the slowest requests, which took 230ms, were the first ones. The system may have been cold'],
  ['call', 49, cold(230, 230)],
  ['call', 50, cold(229, 229)],
  ['call', 50, cold(900)],
  ['call', 250, { meanMs: 499 }, 'why `api` made no progress for 250ms, while `GET /rates` was open'],
  ['call', 249, {}],
  ['call', 250, { meanMs: 500 }],
  ['call', 250, { result: NOISY }],
  [
    'call',
    250,
    { steps: [stepAt('call', 0, 250), stepAt('own', 250, 550)], meanMs: 600 },
    'why `api` made no progress for 300ms',
  ],
] as const)('a step %s of %i ms may be worth a question (%#)', ([kind, ms, more, text]) =>
  expect(ask({ steps: stepsOf(kind, [ms]), ...more })[0]).toBe(text && `Not known: ${text}.`),
);

const waiting = {
  survey: { routes: [{ load: 'web', name: 'GET /a', figures: { timeMs: range(10) } }] },
  requests: [{ load: 'web', name: 'GET /a', p50: 100 }],
};
const WAITS = 'At the median, `GET /a` takes 10.0ms alone, and 100ms under load.';
const WHY = [
  `Not known: what requests wait for. ${WAITS}`,
  'To find out, add spans around its waits for locks and connections, or run at a lower rate.',
];
test.for([
  [{ steps: stepsOf('call', [51]) }, [{ load: 'other', share: 1 }, { load: 'web' }], WHY],
  [{ steps: stepsOf('call', [50]) }, [], []],
  [{ sample: { requests: [] } }, [], WHY],
  [{ steps: stepsOf('call', [51]) }, [{}, { share: 1 }], []],
  [{ steps: stepsOf('own', [100]) }, [{ share: 1 }], [`Not known: ${OWN}, which is 100% of p99. ${WAITS}`, PROFILE]],
] as const)('a route that is slow only under load needs a cause (%#)', ([more, causes, expected]) =>
  expect(ask({ result: waiting, ...more }, causes)).toEqual(expected),
);

test.for([
  ['HTTP_500', {}, 'To find out, let the service log its errors, or record exceptions on its spans.'],
  [
    'HTTP_500',
    { spans: stepsOf('own', [1]) },
    "Their spans recorded no exception. Record it on the request's span, or log it as an error.",
  ],
  ['HTTP_500', { areFailuresExplained: true }],
  ['HTTP_404', {}],
])('the advice for %s (%#)', ([code, more, advice]) =>
  expect(ask({ sample: { group: 'failed', code }, ...more })[1]).toBe(advice),
);

import { expect, test } from 'vitest';
import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import { between, repeat } from '../calls/testing/builders.ts';
import { samplesOf } from './samples.ts';
import { spanAt } from './testing/evidence.ts';

const WHERE = { load: 'web', phase: 'baseline' };
/** Each kept trace takes 10 ms, and its id is its index. */
function sample(traces, { endMs = 3_000, ...more } = {}) {
  const list = traces.map(([reason, startMs = 1_000, kept], at) => ({
    ...WHERE,
    traceId: `${at}`,
    keptFor: [reason],
    startMs,
    responseMs: 10,
    ...kept,
  }));
  const spans = new Map(
    list.map(({ startMs }, at) => [
      `${at}`,
      [spanAt(startMs + 500, startMs + 510, { scope: OWN_SCOPE, attributes: { 'windtunnel.load': 'web' } })],
    ]),
  );
  const statistics = ['warmup', 'baseline', 'after'].map((phase) => ({ load: 'web', phase, count: 1, responseTime: {} }));
  return samplesOf(
    {
      startedAt: new Date(500).toISOString(),
      traces: { list },
      failures: [],
      statistics,
      phases: [
        { phase: 'warmup', startMs: -9, endMs: 0 },
        { phase: 'baseline', startMs: 0, endMs },
      ],
      ...more,
    },
    spans,
  );
}
const ids = (requests) => requests.map(({ kept }) => kept.traceId).join('');
const SLOWEST = "the slowest requests' time";
const failures = [
  { ...WHERE, code: 'A' },
  { ...WHERE, load: 'other', code: 'B' },
  { ...WHERE, phase: 'warmup', code: 'C' },
];

test.for([
  [
    'all buckets',
    [['p99'], ['slowest', 0], ['p50'], ['p99', 999]],
    {},
    [
      ['p99', '0', '3'],
      ['p50', '2', ''],
    ],
  ],
  ['a cold start', [['slowest', 0], ['p90']], {}, [['p90', '1', '0']]],
  ['a short run', [['slowest', 0]], { endMs: 2_999 }, [[SLOWEST, '0', '']]],
  [
    'unusable traces',
    [{ missing: [] }, { load: 'other' }, { phase: 'warmup' }, { traceId: 'lost' }].map((kept) => ['p99', 1_000, kept]),
    {
      subjects: [
        { kind: 'iteration', load: 'other' },
        { kind: 'request', load: 'web' },
      ],
    },
    [[SLOWEST, '', '']],
  ],
  [
    'a flow that fails',
    [['slowest'], ['fail', 0, { code: 'A' }]],
    { failures, subjects: [{}, { kind: 'iteration', load: 'web' }] },
    [
      ["the slowest iterations' time", '0', ''],
      ["the failed iterations' time", '1', ''],
    ],
  ],
])('the words, requests and cold requests with %s', ([, traces, more, expected]) => {
  expect(sample(traces, more).map(({ words, requests, cold }) => [words, ids(requests), ids(cold)])).toEqual(expected);
});

test('times are relative to the start of the scenario', () => {
  const times = between(1_000, 1_010);
  expect(sample([['p99'], ['p99']])).toMatchObject([
    { during: between(0, 3_000), meanMs: 10, requests: repeat(2, () => ({ ...times, steps: [times] })) },
  ]);
});

test.for([
  [10_000, { p99: 99, p90: 90 }, 99],
  [10_000, { p90: 90 }, 90],
  [3, { p99: 99, p90: 90 }, 0],
])('without traces, %i requests with %j have a tail of %i ms', ([count, responseTime, meanMs]) => {
  expect(
    sample([], {
      traces: undefined,
      statistics: [
        { ...WHERE, count, responseTime },
        { ...WHERE, count, responseTime: {} },
      ],
    }),
  ).toMatchObject([{ meanMs }]);
});

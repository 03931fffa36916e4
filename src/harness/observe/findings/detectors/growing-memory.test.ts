import { describe, expect, test } from 'vitest';
import { repeat, ticks } from '../../calls/testing/builders.ts';
import { thinned } from '../../resources/member-resources.ts';
import { makeEvidence, makeMember, stepsOf } from '../testing/evidence.ts';
import { growingMemory } from './growing-memory.ts';

const MIB = 2 ** 20;
const rising = (firstMib, mibPerSecond, seconds = 10) => ticks(seconds, firstMib * MIB, mibPerSecond * MIB);
const inMib = (...values) => values.map((mib) => mib * MIB);
const memoryBytes = rising(160, 10);

/** The load sends ten requests a second. @param second changes a second of the timeline */
function detect(api, { second = () => ({}), result, ...more } = {}) {
  const timeline = repeat(api.seconds ?? 10, (at) => ({
    atMs: 1_000 * at,
    phase: 'baseline',
    started: 10,
    ok: 10,
    fail: 0,
    info: 0,
    ...second(at),
  }));
  return growingMemory.detect(
    makeEvidence({ api: { memoryBytes, ...api }, spans: stepsOf('own', [1]), result: { timeline, ...result }, ...more }),
  );
}

test('steady growth has its rate for each hour and for each request', () => {
  expect(detect({})).toEqual([
    {
      service: 'api',
      figure: '35 GiB an hour',
      sentence: 'The memory of `api-1` keeps growing, by 35 GiB an hour, or 1 MiB for each request',
      steps: [],
      link: { to: 'chart', chart: 'memory', member: 'api-1' },
      evidence: [
        'Under a steady load, its resident memory went from 160 MiB to 240 MiB in 8.0s, and was still rising.',
        'The service reports no heap, so this may also be room that its runtime keeps for garbage.',
        'Run for longer to see whether this is a leak, or a cache that is still filling.',
      ],
    },
  ]);
});

test('the rate is that of the heap, and the limit applies to resident memory', () => {
  const [found] = detect({ heapBytes: rising(9, 12), memoryBytes: rising(160, 20), limits: { memoryBytes: 400 * MIB } });
  expect(found).toMatchObject({ figure: '42 GiB an hour', link: { chart: 'heap' } });
  expect(found.evidence.at(-1)).toBe('At this rate it reaches its limit of 400 MiB in 5.0s.');
});

test('growth beside a level heap is outside it', () => {
  expect(detect({ heapBytes: 9 * MIB })[0].evidence[1]).toBe('Its heap does not explain that: look at buffers and native code.');
});

test('replicas share the requests, and a flow has several in an iteration', () => {
  const requestTimeline = repeat(10, (at) => ({ atMs: 1_000 * at, ok: 40, fail: 0, info: 0 }));
  const members = [{ ...makeMember('api', { memoryBytes }), member: 'api-2' }];
  expect(detect({}, { members, result: { requestTimeline } })[0].sentence).toMatch(/or 512 KiB for each request in 2 replicas/);
});

describe('a soak', () => {
  /** Garbage piles up for `period` seconds, and is then collected. */
  const sawtooth = (second, period, mib) => (mib * (second % period)) / period;
  const soak = (seconds, figure, mibAt, more = {}) => {
    const member = { ...makeMember('api', { seconds, [figure]: repeat(seconds, (at) => mibAt(at) * MIB) }), ...more };
    return detect({ seconds, memoryBytes: undefined }, { resources: [member], result: { memberResources: [thinned(member)] } });
  };
  const perHour = (found) => found.map(({ figure }) => figure);
  const LEAK = 0.1;

  test.for([
    ['a sawtooth', 'heapBytes', (at) => 50 + LEAK * at + sawtooth(at, 7, 200)],
    ['a warm-up', 'memoryBytes', (at) => 50 + LEAK * at + 10 * Math.min(at, 60)],
    ['an early dip', 'memoryBytes', (at) => 200 + LEAK * at - (at > 200 ? 40 : 0)],
    ['a late dip', 'memoryBytes', (at) => 200 + LEAK * at - (at > 700 ? 20 : 0)],
    ['one low reading', 'memoryBytes', (at) => 100 + LEAK * at - (at === 500 ? 60 : 0)],
  ])('finds 360 MiB an hour behind %s', ([, figure, mibAt]) => {
    expect(perHour(soak(1_000, figure, mibAt))).toEqual(['360 MiB an hour']);
  });

  test('of four hours finds a heap of fixed size filling up, although the stored peaks are level', () => {
    const found = soak(14_400, 'heapBytes', (at) => 100 + at / 100 + sawtooth(at, 12, 900 - at / 100), { language: 'java' });
    expect(perHour(found)).toEqual(['36 MiB an hour']);
  });

  test.for([
    ['a quick sawtooth', (at) => 50 + sawtooth(at, 7, 200)],
    ['a sawtooth with one fall', (at) => 50 + sawtooth(at, 520, 200)],
    ['a warm-up', (at) => 50 + 3 * Math.min(at, 100) + at / 200],
    ['a cache that is full after 70%', (at) => 50 + Math.min(at, 700)],
    ['the same beside garbage', (at) => 50 + Math.min(at, 700) + sawtooth(at, 7, 30)],
    ['a cache that fills ever more slowly', (at) => 50 + 500 * (1 - Math.exp(-at / 600))],
  ])('does not accuse %s', ([, mibAt]) => {
    expect([soak(1_000, 'heapBytes', mibAt), soak(1_000, 'memoryBytes', mibAt)]).toEqual([[], []]);
  });

  test.for([
    ['go', 0.08, 0],
    ['go', 0.2, 1],
    ['java', 0.2, 0],
  ])(
    'of a heap in %s that is never seen to be collected, and gains %d MiB a second, has %i findings',
    ([language, mib, count]) => {
      expect(soak(1_000, 'heapBytes', (at) => 100 + mib * at, { language })).toHaveLength(count);
    },
  );
});

const fetching = (from) => ({
  result: {
    network: [{ bytesReceived: MIB / 8 }],
    requests: [{ count: 2 }],
    calls: { byName: [{ from, responseBytes: MIB / 8 }] },
  },
});
const java = { language: 'java' };
test.for([
  ['less than half', { memoryBytes: rising(161, 10) }, {}, 0],
  ['less than 80 MiB', { memoryBytes: rising(10, 9) }, {}, 0],
  ['24 MiB in two minutes', { seconds: 120, memoryBytes: rising(100, 0.25, 120) }, fetching('api'), 1],
  ['19 MiB in two minutes', { seconds: 120, memoryBytes: rising(10, 0.2, 120) }, {}, 0],
  ['24 MiB in less time', { seconds: 119, memoryBytes: rising(100, 0.25, 119) }, {}, 0],
  ['a slower fifth', { memoryBytes: inMib(0, 30, 200, 300, 400) }, {}, 1],
  ['a much slower fifth', { memoryBytes: inMib(0, 29, 200, 300, 400) }, {}, 0],
  ['four readings', { memoryBytes: rising(0, 99, 4) }, {}, 0],
  ['garbage between the readings', { memoryBytes: inMib(900, 0, 900, 50, 900, 100, 900, 150, 900, 200) }, {}, 1],
  ['large responses', {}, fetching('api'), 0],
  ['large responses elsewhere', {}, fetching('bank'), 1],
  ['a JVM that has collected', { heapBytes: inMib(200, 10, 200, 30, 200, 50, 200, 70, 200, 90) }, java, 1],
  ['a level heap', { heapBytes: inMib(1, 9, 1, 9, 1, 9, 1, 9, 1, 9) }, java, 0],
  ['a heap that never fell', { heapBytes: rising(10, 20) }, java, 0],
  ['garbage that needs more room', { heapBytes: inMib(9, 9, 9, 30, 9, 50, 9, 70, 9, 90) }, {}, 0],
  ['100 users who always wait', {}, { second: (at) => at === 0 && { started: 110 } }, 1],
  ['a backlog of 80', {}, { second: () => ({ started: 20, fail: 1, info: 1 }) }, 1],
  ['a backlog of 90', {}, { second: () => ({ started: 19 }) }, 0],
  ...[
    [15, 1],
    [16, 0],
  ].map(([rate, count]) => [
    `a load that rises to ${rate}`,
    {},
    { second: (at) => at > 7 && { started: rate, ok: rate } },
    count,
  ]),
  ['a load that rises early', {}, { second: (at) => at > 2 && { started: 20, ok: 20 } }, 0],
  ['half of it in the warm-up', {}, { second: (at) => at < 5 && { phase: 'warmup' } }, 0],
  ['half of it after the load', {}, { second: (at) => at > 4 && { started: 0, ok: 0 } }, 0],
  ['typical requests', {}, { sample: { group: 'typical' } }, 0],
  ['spans only elsewhere', {}, { spans: stepsOf('own', [1], { service: 'bank' }), result: { network: [] } }, 0],
  ['HTTP without spans', {}, { spans: [], result: { network: [] }, members: [makeMember('db', { memoryBytes })] }, 1],
  ['neither', {}, { spans: [] }, 0],
  ['business rules', {}, { spans: [], result: { network: [], checks: [{ hook: 'verify' }] } }, 1],
  ['a checked store', {}, { spans: [], result: { network: [], checks: [{}] } }, 0],
])('growth with %s', ([, api, more, count]) => expect(detect(api, more)).toHaveLength(count));

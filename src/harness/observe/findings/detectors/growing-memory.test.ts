import { expect, test } from 'vitest';
import { repeat, ticks } from '../../calls/testing/builders.ts';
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

test('steady growth has its rate', () => {
  expect(detect({})).toEqual([
    {
      service: 'api',
      figure: '10 MiB a second',
      sentence: 'The memory of `api-1` keeps growing, by 10 MiB a second: from 160 MiB to 240 MiB in 8.0s',
      steps: [],
      link: { to: 'chart', chart: 'memory', member: 'api-1' },
      evidence: [
        'It rose throughout that time, under a steady load. That is 1 MiB for each request.',
        'Run for longer to see whether this is a leak, or a cache that is still filling.',
      ],
    },
  ]);
});

test.for([
  [4, 'grows with it'],
  [3, 'does not grow with it: look at buffers and native code'],
  [0, 'does not grow with it: look at buffers and native code'],
])('a heap that gains %i MiB a second %s', ([mib, text]) => {
  expect(detect({ heapBytes: rising(9, mib), limits: { memoryBytes: 300 * MIB } })[0].evidence.slice(1)).toEqual([
    `Its heap ${text}.`,
    'At this rate it reaches its limit of 300 MiB in 6.0s.',
  ]);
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
  ['a JVM that has collected', { heapBytes: inMib(1, 9, 2, 9, 3, 9, 4, 9, 5, 9) }, java, 1],
  ['a level heap', { heapBytes: inMib(1, 9, 1, 9, 1, 9, 1, 9, 1, 9) }, java, 0],
  ['a heap that never fell', { heapBytes: inMib(1, 1, 2, 2, 3, 3, 4, 4, 5, 5) }, java, 0],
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
  ['a checked store', {}, { spans: [], result: { network: [], checks: [{}] } }, 0],
])('growth with %s', ([, api, more, count]) => expect(detect(api, more)).toHaveLength(count));

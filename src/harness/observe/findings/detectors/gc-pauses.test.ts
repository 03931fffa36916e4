import { expect, test } from 'vitest';
import { countRequests, makeEvidence, NOISY, profileWith, stepAt, stepsOf, STRAINED } from '../testing/evidence.ts';
import { gcPauses } from './gc-pauses.ts';

const steps = stepsOf('own', [100]);
const detect = (api, more) => gcPauses.detect(makeEvidence({ steps, api, ...more }));
const untraced = { steps: [], sample: { requests: [] } };
const sentence = '`api` pauses for garbage collection';
const elsewhere = stepAt('own', 0, 100, { service: 'bank' });

test('reported pauses', () => {
  expect(detect({ gcMsPerSecond: [10, 70], heapBytes: [1_024, 2_048] }, { steps: [...steps, elsewhere] })).toEqual([
    {
      service: 'api',
      sentence,
      steps,
      link: { to: 'chart', chart: 'gc', member: 'api-1' },
      evidence: [
        'It spent 4% of its time collecting.',
        'Its runtime reports up to 70.0ms of collections in a second.',
        'Its traces show no progress for up to 100ms while requests waited.',
        'Its heap held up to 2 KiB.',
      ],
    },
  ]);
});

test('pauses in a profile', () => {
  expect(detect({}, { ...untraced, result: profileWith('runtime.gcDrain', 0.4) })).toEqual([
    {
      service: 'api',
      sentence,
      steps: [],
      link: { to: 'profile', member: 'api-2' },
      evidence: ['It spent 20% of its time collecting.', 'Its CPU profile shows time in the garbage collector.'],
    },
  ]);
});

test('a concurrent collector', () => {
  const inCode = [...steps, stepAt('internal', 0, 9)];
  expect(detect({ gcCpuShare: 0.4, cpu: 0.1 }, { steps: [...inCode, elsewhere, stepAt('call', 0, 9)] })).toEqual([
    {
      service: 'api',
      remedy: expect.stringContaining('GOGC'),
      sentence: '`api` is slowed by garbage collection, which takes 40% of its CPU time',
      steps: inCode,
      link: { to: 'chart', chart: 'cpu', member: 'api-1' },
      evidence: [
        'A request costs it 1.0s of CPU. The collector runs concurrently, and requests that allocate memory must do some of its work.',
        'Allocate less for each request, or let the heap grow with GOGC or GOMEMLIMIT.',
      ],
    },
  ]);
});

const often = { spans: [stepAt('call', 0, 1)], result: countRequests(100) };
const neverSilent = { spans: [stepAt('call', 30, 60)] };
test.for([
  ['69% of a stall', { gcMsPerSecond: 69 }, {}, 0],
  ['a later collection', { gcMsPerSecond: [0, 0, 100] }, {}, 0],
  ['a noisy machine', { gcMsPerSecond: 100, cpuWait: 0.1 }, {}, 0],
  ['heavy work on a noisy machine', { gcMsPerSecond: 200 }, { result: NOISY }, 1],
  ['time without spans', { gcMsPerSecond: 70 }, { steps: stepsOf('other', [100]) }, 1],
  ['too much time without spans', { gcMsPerSecond: 70 }, { steps: [stepAt('other', 0, 101), elsewhere] }, 0],
  ['no stall', { gcMsPerSecond: 400 }, neverSilent, 0],
  ['no stall, but no CPU left', { gcMsPerSecond: 400, ...STRAINED }, neverSilent, 1],
  ['a fifth of the time', { gcMsPerSecond: 200 }, { ...untraced, meanMs: 30 }, 1],
  ['less of the time', { gcMsPerSecond: 199 }, untraced, 0],
  ['quick requests', { gcMsPerSecond: 200 }, { ...untraced, meanMs: 29 }, 0],
  ['little of the busy time', { gcMsPerSecond: 200, busiestThread: 0.3, cpuWait: 0.21 }, untraced, 0],
  ['a stall and a profile', {}, { result: profileWith('(garbage collector)', 0.4) }, 1],
  ['39% of a profile', {}, { result: profileWith('runtime.gc', 0.39, { busyMs: 10_000 }) }, 0],
  ['another function', {}, { result: profileWith('my.runtime.gc', 1) }, 0],
  ['39% of the CPU time', { gcCpuShare: 0.39, cpu: 1 }, {}, 0],
  ['an idle service', { gcCpuShare: 1, cpu: 0.09 }, {}, 0],
  ['a small share', { gcCpuShare: 1, cpu: 1 }, { meanMs: 1_000 }, 0],
  ['half of the time runnable', { gcCpuShare: 1, cpu: 0.25, cpuWait: 0.25 }, often, 1],
  ['mostly waiting', { gcCpuShare: 1, cpu: 0.25, cpuWait: 0.24 }, often, 0],
  ['a strained thread', { gcCpuShare: 1, cpu: 0.25, ...STRAINED }, often, 1],
])('garbage collection with %s', ([, api, more, count]) => expect(detect(api, more)).toHaveLength(count));

import { describe, expect, test } from 'vitest';
import type { Call } from '../observe/calls/call.ts';
import { mapOf, requestAt } from '../observe/calls/testing/builders.ts';
import { findCallSites } from './call-sites.ts';
import { listMeasured, listOwnCpuMs, listSamples, summariseComputing } from './route-code.ts';
import { makeFrame, makeRequest } from './testing/profiled-request.ts';

const thrice = (...args: Parameters<typeof makeRequest>) => [1, 2, 3].map(() => makeRequest(...args));

test('a function has its share of all CPU time, also of threads without samples', () => {
  expect(summariseComputing(thrice(80, { merge: 20 }), 'api')).toMatchObject([
    { cpuMs: 80, functions: [{ name: 'merge', line: 7, share: 0.25 }] },
  ]);
});

test("background work is not a route's CPU time, and its function is not named", () => {
  const beside = (cores: number) => summariseComputing(thrice(90, { poll: 90 }, { idleCores: new Map([['api', cores]]) }), 'api');
  expect([beside(0.9), beside(0.5)]).toMatchObject([[], [{ cpuMs: 40, functions: [] }]]);
});

describe('the line of a statement', () => {
  type Timed<T> = readonly [what: T, fromMs: number, toMs: number];
  /** The line 0 stands for a stack without a frame of the application. */
  function findLines(statements: readonly Timed<string>[], lines: readonly Timed<number>[]): string[] {
    const calls = statements.map(
      ([name, fromMs, toMs]) => ({ kind: 'statement', from: 'api', to: 'db', name, fromMs, toMs }) as Call,
    );
    const waits = lines.map(([line, fromMs, toMs]) => ({ fromMs, toMs, stack: line === 0 ? [] : [makeFrame('list', line)] }));
    const requests = thrice(0, {}, { calls, profiles: new Map([['api', { samples: [], waits }]]) });
    return findCallSites(requests).map(({ name, place }) => `${name} ${place.line}`);
  }
  const [first, second, beside] = [
    ['a', 1, 50],
    ['b', 52, 90],
    ['b', 2, 50],
  ] as const;
  const [early, late, other, unknown] = [
    [3, 0, 51],
    [4, 51, 91],
    [9, 0, 51],
    [0, 0, 51],
  ] as const;

  test('is the one that waits meanwhile', () => {
    expect(findLines([first, second], [early, late])).toEqual(['a 3', 'b 4']);
  });

  test('is unknown beside another statement or another wait, and in a pool', () => {
    expect([findLines([first, beside], [early]), findLines([first], [early, other]), findLines([first], [unknown])]).toEqual([
      [],
      [],
      [],
    ]);
  });
});

test('without CPU times, the samples tell the time', () => {
  const requests = [makeRequest(0, { a: 5, b: 7 }, { cpuMs: undefined }), requestAt(0)];
  expect([listMeasured(requests), listOwnCpuMs(requests, 'api')]).toEqual([['api'], [12]]);
  expect(listOwnCpuMs([...requests, makeRequest(30, {})], 'api')).toEqual([30]);
});

test('samples are scaled down to the CPU time, unless the profiler samples CPU time', () => {
  const exact = makeRequest(10, {}, { profiles: mapOf({ api: { samples: [{ ms: 40 }], cpuSampleMs: 10 } }) });
  expect(listSamples([makeRequest(10, { a: 30, b: 10 }), exact, requestAt(0)], 'api').map(({ ms }) => ms)).toEqual([
    7.5, 2.5, 40,
  ]);
});

test.for([
  [19, { a: 19 }, 0, undefined],
  [20, { a: 19, b: 1 }, 0, ['a', 'b']],
  [100, { a: 96, b: 4 }, 0, ['a']],
  [100, { a: 40, b: 30, c: 20, d: 10 }, 0, ['a', 'b', 'c']],
  [100, { a: 70 }, 0.3, ['a']],
  [100, { a: 70 }, 0.31, []],
])('the named functions of %i ms with the samples %j, beside %d idle cores', ([cpuMs, sampled, api, names]) => {
  const [computing] = summariseComputing([makeRequest(cpuMs, sampled, { idleCores: mapOf({ api }) }), requestAt(0)], 'api');
  expect(computing?.functions.map(({ name }) => name)).toEqual(names);
});

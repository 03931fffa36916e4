import { expect, test } from 'vitest';
import { Random } from '../../../../../runtime/random.ts';
import { makeRequest } from '../../../../survey/testing/profiled-request.ts';
import { findCpuSuspects, judgeCpuSuspects } from './judge-cpu.ts';

const REQUEST = { ...makeRequest(1, {}), profiles: undefined };

function measure(base, head, { length = 12, random = new Random(1) } = {}) {
  const draw = (times) => new Map(Object.keys(times).map((service) => [service, times[service] * (1 + random.float() / 2)]));
  const side = (times) => ({
    sent: length,
    failed: 0,
    requests: Array.from({ length }, () => ({ ...REQUEST, cpuMs: draw(times) })),
  });
  return [{ ...REQUEST, operation: REQUEST.name, base: side(base), head: side(head) }];
}

function judge(first, second = first, { judged = [], thresholds = [] } = {}) {
  return judgeCpuSuspects(findCpuSuspects('shop', first, judged, thresholds), second);
}

const DOUBLED = measure({ api: 4, db: 1 }, { api: 8, db: 1 });

test('a rise fails only if new systems show it too', () => {
  expect(judge(DOUBLED)).toMatchObject([{ verdict: 'slower', question: { figure: 'CPU time of api' }, singleRequests: 12 }]);
  expect(judge(DOUBLED, measure({ api: 4 }, { api: 4 }))).toEqual([]);
});

test('a suspicion that cannot be checked is no pass', () => {
  for (const second of [[], measure({ api: 4 }, { api: 8 }, { length: 3 })])
    expect(judge(DOUBLED, second)).toMatchObject([{ verdict: 'undecided', suspected: true }]);
});

test('a tiny rise passes, and so does work that has moved to another service', () => {
  expect(judge(measure({ api: 0.3 }, { api: 0.9 }))).toEqual([]);
  expect(judge(measure({ api: 20, db: 1 }, { api: 5, db: 6 }))).toEqual([]);
});

test("the team's lists apply", () => {
  const id = `shop ${REQUEST.load}: ${REQUEST.name} p50`;
  expect(judge(DOUBLED, DOUBLED, { judged: [{ id, verdict: 'accepted' }] })).toEqual([]);
  for (const benchmark of [id, 'shop'])
    expect(judge(DOUBLED, DOUBLED, { thresholds: [{ benchmark, change: '200%' }] })).toEqual([]);
});

test('processes whose speeds differ by up to a half raise an alarm in less than 1 % of gates', () => {
  const random = new Random(2);
  const start = () => measure({ api: 10 + 5 * random.float() }, { api: 10 + 5 * random.float() }, { random });
  expect(Array.from({ length: 300 }, () => judge(start(), start())).flat().length).toBeLessThan(3);
});

/** Every `every`th request of each named side takes `ms` instead of 2 ms. */
function withCostly({ sides = ['head'], every = 5, ms = 90, length = 30 } = {}) {
  const side = (name) => ({
    sent: length,
    failed: 0,
    requests: Array.from({ length }, (_, at) => ({
      ...REQUEST,
      cpuMs: new Map([['api', sides.includes(name) && at % every === 0 ? ms : 2]]),
    })),
  });
  return [{ ...REQUEST, operation: REQUEST.name, base: side('base'), head: side('head') }];
}

test('computing in some requests fails if new systems show it too', () => {
  expect(judge(withCostly())).toMatchObject([{ verdict: 'slower', base: 2, head: 90, reason: 'in 12 of 60 requests' }]);
  expect(judge(withCostly(), withCostly({ length: 100 }))).toMatchObject([{ reason: 'in 20 of 100 requests' }]);
  expect(judge(withCostly(), withCostly({ sides: [] }))).toEqual([]);
  for (const second of [[], withCostly({ length: 10 }), withCostly({ sides: [], length: 29 })])
    expect(judge(withCostly(), second)).toMatchObject([{ verdict: 'undecided', suspected: true }]);
});

test.for([
  ['a branch of both commits', { sides: ['base', 'head'] }, 0],
  ['short garbage collections', { ms: 32 }, 0],
  ['one long garbage collection', { every: 30, ms: 201 }, 0],
  ['one very costly request', { every: 30, ms: 202 }, 1],
])('the suspects for %s', ([, options, suspects]) => {
  expect(findCpuSuspects('shop', withCostly(options), [], [])).toHaveLength(suspects);
});

import { expect, test } from 'vitest';
import { Random } from '../../../../../runtime/random.ts';
import { makeRequests, mapOf } from '../../../../observe/calls/testing/builders.ts';
import { makeRequest } from '../../../../survey/testing/profiled-request.ts';
import { ASKED, nameOf, pairOf, readingOf, withCpuMs } from '../testing/counted.ts';
import { findCpuSuspects, judgeCpuSuspects, planConfirmation } from './judge-cpu.ts';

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

const rise = (baseMs, headMs, requests = 10, more = {}) => [
  pairOf(withCpuMs(requests, baseMs, {}, more), withCpuMs(requests, headMs, {}, more)),
];
const suspect = (routes) => findCpuSuspects('shop', routes, [], []);
const OF_SERVICE = 'shop api: CPU time per request';

test('a confirmed rise has the values of the new systems', () => {
  const figure = 'CPU time of api';
  const others = rise(1, 90, 10, { name: 'GET /b' });
  expect(judge(rise(4, 9), [...others, pairOf(withCpuMs(10, 4, { db: 1 }), withCpuMs(10, 8, { db: 90 }))])).toEqual([
    {
      type: 'requests',
      ...nameOf(figure),
      measure: 'cpu',
      unit: 'ms',
      better: 'lower',
      verdict: 'slower',
      base: 4,
      head: 8,
      ratio: 2,
      singleRequests: 10,
    },
  ]);
  expect(judge(rise(0, 3))[0].ratio).toBe(3);
});

test.for([
  ['half as much again', rise(10, 15), 1],
  ['less', rise(10, 14), 0],
  ['1 ms', rise(1, 2), 1],
  ['0.9 ms', rise(1, 1.9), 0],
  ['cheap requests that have not risen', [pairOf(withCpuMs(3, 4), [...withCpuMs(1, 4.5), ...withCpuMs(2, 9)])], 0],
  ['overlapping times', [pairOf([...withCpuMs(2, 4), ...withCpuMs(1, 9)], withCpuMs(3, 9))], 0],
  [
    'work that passed for background in BASE',
    [pairOf(withCpuMs(3, 9, {}, { idleCores: mapOf({ api: 0.08 }) }), withCpuMs(3, 9))],
    0,
  ],
  [
    'half of it moved',
    [pairOf(withCpuMs(3, 10, { db: 50 }), withCpuMs(3, 110, { db: 0 })), ...rise(90, 1, 3, { name: 'GET /b' })],
    1,
  ],
  ['more of it moved', [pairOf(withCpuMs(3, 10, { db: 51 }), withCpuMs(3, 110, { db: 0 }))], 0],
])('a rise with %s', ([, routes, count]) => expect(suspect(routes)).toHaveLength(count));

test.for([
  [{ question: ASKED, verdict: 'slower' }, 0],
  [{ question: ASKED, verdict: 'undecided' }, 1],
  [{ id: OF_SERVICE, verdict: 'accepted' }, 0],
  [{ id: OF_SERVICE, verdict: 'slower' }, 1],
])('beside the row %j, there are %i suspects', ([row, count]) => {
  expect(findCpuSuspects('shop', rise(4, 8), [{ id: 'other', verdict: 'accepted' }, row], [])).toHaveLength(count);
});

test.for(['GET /a CPU time of api', 'GET /a p50', 'GET p50', OF_SERVICE])('the entry %s allows a rise', (benchmark) => {
  expect(findCpuSuspects('shop', rise(4, 8, 3, { operation: 'GET' }), [], [{ benchmark, change: '200%' }])).toEqual([]);
});

test.for([
  [rise(4, 4, 3), 0],
  [rise(0, 0, 10), 0],
  [[pairOf(withCpuMs(9, 0), withCpuMs(10, 0))], 1],
])('a suspicion is cleared by equal times, or by ten requests (%#)', ([second, open]) =>
  expect(judge(rise(4, 8), second)).toHaveLength(open),
);

const inSome = (requests, costly, baseMs = 2, ms = 300) => [
  pairOf(withCpuMs(requests, baseMs), [...withCpuMs(requests - costly, baseMs), ...withCpuMs(costly, ms)]),
];
test.for([
  [rise(4, 8), 9, true],
  [rise(4, 8), 0, true],
  [rise(4, 8), 10, false],
  [inSome(30, 1), 29, true],
  [inSome(30, 1), 30, false],
] as const)('the confirmation goes on while a suspect lacks requests (%#)', ([first, requests, goesOn]) => {
  const reading = readingOf([...makeRequests(10, { name: 'GET /b' }), ...withCpuMs(requests, 2)]);
  expect(planConfirmation(suspect(first)).planMore({ base: reading, head: reading })).toEqual(
    goesOn
      ? { rounds: 20, ms: 30_000, focus: new Set(['web\nGET /a']), wait: { stake: 'verdict', evidence: requests } }
      : undefined,
  );
});

test('costly requests must take twice as long, or what the lists allow', () => {
  expect([200, 201].flatMap((ms) => judge(inSome(30, 6, 100, ms), []))).toMatchObject([
    { verdict: 'undecided', base: 100, head: 201 },
  ]);
  expect(findCpuSuspects('shop', inSome(30, 6, 100), [], [{ benchmark: 'shop', change: '300%' }])).toEqual([]);
  expect([judge(inSome(30, 6), rise(2, 32, 30)), suspect(rise(1_000, 1_300))]).toEqual([[], []]);
});

test.for([
  [{ sides: [] }, []],
  [{}, ['slower']],
  [{ every: 10, ms: 300 }, ['undecided']],
] as const)('ten replayed requests with %j decide a suspicion as %j', ([options, verdicts]) => {
  const [suspect] = findCpuSuspects('shop', withCostly({ length: 10 }), [], []);
  const replayed = { ...suspect, outliers: { ...suspect.outliers, isReplayed: true } };
  expect(judgeCpuSuspects([replayed], withCostly({ length: 10, ...options })).map(({ verdict }) => verdict)).toEqual(verdicts);
});

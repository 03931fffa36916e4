import { expect, test } from 'vitest';
import { answerSubject } from '../../../../verdict/gate-questions.ts';
import { SpanCounts } from './span-counts.ts';

/** Returns 100 requests with one statement, of which `costly` have 31. */
const send = (costly, usual = 1) =>
  Array.from({ length: 100 }, (_, at) => ({
    service: 'api',
    route: 'GET /cart',
    statements: at < costly ? 31 : usual,
    calls: 0,
  }));

function judge(base, head, { rounds = 7, thresholds = [] } = {}) {
  const counts = new SpanCounts();
  for (let round = 0; round < rounds; round++) {
    counts.add('base', base);
    counts.add('head', head);
  }
  return counts.judge('shop', thresholds);
}

test('a loop in a few requests fails, although the mean is within its limit', () => {
  expect(judge(send(0), send(2))).toMatchObject([
    {
      id: 'shop api: GET /cart statements',
      verdict: 'slower',
      base: 1,
      head: 31,
      reason: 'in 14 of 700 requests',
      ratio: 31,
    },
  ]);
  expect(judge(send(0), send(6), { rounds: 1 })).toMatchObject([{ verdict: 'undecided', suspected: true }]);
});

test('a cache that misses more often fails only if the mean exceeds its limit', () => {
  expect(judge(send(2), send(8))).toEqual([]);
  expect(judge(send(2), send(30))).toMatchObject([{ verdict: 'slower' }]);
});

test.for([
  ['shop api: GET /cart statements', '0%', 2, 'slower'],
  ['shop api: GET /cart queries', '2000%', 20, 'same'],
  ['shop', '2000%', 20, 'same'],
  ['shop api: GET /other statements', '2000%', 20, 'slower'],
])('the entry %s with %s calls %d statements %s', ([benchmark, change, statements, verdict]) => {
  expect(judge(send(0), send(0, statements), { thresholds: [{ benchmark, change }] })).toMatchObject([{ verdict }]);
});

test('spans that only BASE sends leave the counts open', () => {
  expect(judge(send(0), []).map(({ verdict }) => verdict)).toEqual(['undecided', 'undecided']);
  expect(judge([], send(0))).toEqual([]);
});

test('memory is bounded', () => {
  expect(judge(send(0), send(0, 9), { rounds: 50 })).toMatchObject([{ singleRequests: 2_000 }]);
});

test('no loss of evidence lets more statements pass', () => {
  const some = [1, 2, 3, 50, 100];
  for (const [inBase, inHead] of [...some.flatMap((one) => some.map((other) => [one, other])), [10, 0]]) {
    const [row] = judge(send(0, 3).slice(0, inBase), send(0, 13).slice(0, inHead), { rounds: 1 });
    expect(answerSubject(row).answer).toBeOneOf(['not answered', 'failed']);
  }
});

test('a row has the requests of the side with fewer, and a ratio even to 0', () => {
  const row = {
    type: 'requests',
    kind: 'scenario',
    experiment: 'shop',
    part: 'api',
    figure: 'GET /cart statements',
    measure: 'calls',
    unit: 'per operation',
    better: 'lower',
    id: 'shop api: GET /cart statements',
    question: { topic: 'scenario', name: 'shop', figure: 'api: GET /cart statements' },
    base: 0,
    head: 9,
    ratio: 90,
  };
  expect([3, 2].flatMap((count) => judge(send(0, 0).slice(0, count), send(0, 9), { rounds: 1 }))).toMatchObject([
    { ...row, verdict: 'slower', singleRequests: 3 },
    { ...row, singleRequests: 2 },
  ]);
  expect(judge(send(0), send(6), { rounds: 1 })).toMatchObject([
    { fewSamples: true, remedy: 'Let the load send more of these requests.' },
  ]);
  expect(judge(send(0, 9), send(0, 0))).toEqual([
    { ...row, verdict: 'faster', base: 9, head: 0, ratio: 0.1 / 9, singleRequests: 700 },
  ]);
});

test('HEAD may miss a route of nine requests by chance', () => {
  expect([9, 10].map((count) => judge(send(0).slice(0, count), [], { rounds: 1 }).length)).toEqual([0, 2]);
});

import { expect, test } from 'vitest';
import { repeat, requestAt } from '../../../observe/calls/testing/builders.ts';
import { answerOmitted, answerUntimed } from './scenario-questions.ts';
import { pairOf } from './testing/counted.ts';

test('figures beyond the limit are an open question', () => {
  expect([0, 2].flatMap((count) => answerOmitted('shop', count))).toMatchObject([
    { figure: 'further figures', answer: 'not answered', reason: 'shop has 2 figures more than the gate can compare' },
  ]);
});

test.for([
  [10, 30, 0, ['a single GET /a takes 30.0ms instead of 10.0ms, and no load could confirm that']],
  [10, 29, 0, []],
  [10, 30, 21, []],
  [100, 200, 0, []],
])('untimed requests that go from %i to %i ms, with a smallest change of %i ms', ([baseMs, headMs, minChangeMs, reasons]) => {
  const route = pairOf(...[baseMs, headMs].map((ms) => repeat(3, () => requestAt(0, ms))));
  expect(answerUntimed('shop', [route], { minChangeMs }).map(({ reason }) => reason)).toEqual([
    'no load works in both commits',
    ...reasons,
  ]);
});

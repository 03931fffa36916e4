import { expect, test } from 'vitest';
import { sampleRow, sampleServiceGate } from '../report/text/testing/sample-gate.ts';
import { concludeGate, findOpenFigures, hasFailed, withSaveFailure } from './gate-verdict.ts';
import { ASKED } from './subjects/scenarios/testing/counted.ts';

const row = (id, verdict, more) => sampleRow(id, verdict, 2, { kind: 'scenario', ...more });
const open = row('shop web: GET p50', 'undecided', { question: { ...ASKED, figure: 'p50' } });
const conclude = (...subjects) => concludeGate({ ...sampleServiceGate(), subjects });

test.for([
  ['GET /a', []],
  ['GET /a p50', []],
  ['GET p50', []],
  ['GET /b', [open.id]],
])('the open figures with the gap %s', ([benchmark, expected]) => {
  expect(findOpenFigures([row('a', 'same'), open], { gaps: [{ benchmark, reason: 'rare' }] })).toEqual(expected);
});

test('no gap excuses a regression, which leaves nothing worth waiting for', () => {
  const args = [[row('a', 'slower'), open], { gaps: [{ benchmark: 'a', reason: 'rare' }] }];
  expect([hasFailed(...args), findOpenFigures(...args)]).toEqual([true, []]);
});

test('a file that was not written fails only a gate that has passed', () => {
  const passed = conclude(row('a', 'same'));
  expect(passed).not.toHaveProperty('unmatched');
  expect(withSaveFailure(passed)).toMatchObject({
    exit: { code: 1, reasons: ['the result or a report could not be written'] },
    questions: [...passed.questions, { topic: 'file' }],
  });
  expect(withSaveFailure(conclude(open))).toEqual(conclude(open));
});

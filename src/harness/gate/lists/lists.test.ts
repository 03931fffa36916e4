import { expect, test } from 'vitest';
import { sampleGate, sampleServiceGate } from '../../report/text/testing/sample-gate.ts';
import type { GateRow } from '../../result/documents/rows.ts';
import { concludeGate } from '../gate-verdict.ts';
import { accept } from './accepted.ts';
import { ignoreSmallChanges } from './min-change.ts';
import { leastChangeFor } from './thresholds.ts';
import { gateHeadline } from '../../report/text/gate/gate-format.ts';

test.each([
  ['shop default: GET /orders statements', true],
  ['shop GET /orders statements', true],
  ['GET /orders queries', true],
  ['shop admin: GET /orders statements', false],
  ['blog GET /orders queries', false],
  ['GET /orders p50', false],
])("the lists may name a request's queries as '%s': %s", (benchmark, applies) => {
  const subject = sampleServiceGate().subjects.find(({ id }) => id.endsWith('orders statements')) as GateRow;
  expect(accept(subject, [{ benchmark, ratio: 21, reason: 'new', commit: '0123456' }]).verdict === 'accepted').toBe(applies);
  expect(leastChangeFor(subject.id, [{ benchmark, change: '10%' }]) !== undefined).toBe(applies);
});

test.each([
  [0.1, ['pricing/total', 'steady', 'raft/propose:', 'log/replay']],
  [1, ['pricing/total']],
  [3, []],
])('with a smallest change of %d, a strict gate fails for %j', (share, names) => {
  const { reasons } = concludeGate(ignoreSmallChanges(sampleGate(), share), { strict: true }).exit;
  expect(reasons.map((reason) => reason.split(' ')[0])).toEqual(names);
});

test.each<[number, number, [number, number], [number, number], number, string]>([
  [1, 1.6, [1.5, 1.7], [1.1, 3.2], 0, 'nothing got slower by more than 100%'],
  [1, 1.6, [1.1, 3.2], [1.5, 1.7], 0, 'nothing got slower by more than 100%'],
  [1, 1.6, [1.1, 3.2], [1.1, 3.2], 96, 'undecided: something may have got slower'],
  [1, 2.1, [1.1, 3.2], [1.5, 1.7], 94, 'slower'],
  [0.1, 1.07, [1.04, 1.12], [1.04, 1.12], 0, 'nothing got slower by more than 20%'],
])('a smallest change of %d judges the ratio %d by its intervals %j and %j', (share, ratio, first, rerun, code, headline) => {
  const slower = sampleGate().subjects.find(({ id }) => id === 'pricing/total') as GateRow;
  const rounds = (interval: [number, number]) => ({ ...slower.first, ratio, interval, confidence: 0.95 });
  const subjects = [{ ...slower, first: rounds(first), rerun: rounds(rerun) }];
  const gate = concludeGate(ignoreSmallChanges({ ...sampleServiceGate(), subjects }, share));
  expect([gate.exit.code, gateHeadline(gate)]).toEqual([code, headline]);
});

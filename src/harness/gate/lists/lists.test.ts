import { expect, test } from 'vitest';
import { sampleGate, sampleServiceGate } from '../../report/text/testing/sample-gate.ts';
import type { GateSubject } from '../../result/documents/gate.ts';
import { concludeGate } from '../gate-verdict.ts';
import { accept } from './accepted.ts';
import { ignoreSmallChanges } from './min-change.ts';
import { leastChangeFor } from './thresholds.ts';

test.each([
  ['shop default: GET /orders statements', true],
  ['shop GET /orders statements', true],
  ['GET /orders queries', true],
  ['shop admin: GET /orders statements', false],
  ['blog GET /orders queries', false],
  ['GET /orders p50', false],
])("the lists may name a request's queries as '%s': %s", (benchmark, applies) => {
  const subject = sampleServiceGate().subjects.find(({ id }) => id.endsWith('orders statements')) as GateSubject;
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

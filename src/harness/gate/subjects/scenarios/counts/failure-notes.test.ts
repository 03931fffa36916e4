import { expect, test } from 'vitest';
import { sampleServiceGate } from '../../../../report/text/testing/sample-gate.ts';
import { describeFailedCounts } from './failure-notes.ts';

const counts = sampleServiceGate().subjects.flatMap((each) =>
  each.counted ? { ...each, id: each.id.replace('default', 'url1') } : [],
);

test('a failed count says at once that the gate has failed, and why it goes on', () => {
  expect(describeFailedCounts(counts, [{ name: 'shop' }], {})).toEqual([
    'GET /orders queries: 1 became 21, and the limit is 4',
    expect.stringMatching(/^The gate has failed\. .* measure times.* --counts-only/),
  ]);
});

test.for([{ minChange: 30 }, { acceptances: [{ benchmark: 'GET /orders queries', ratio: 21, reason: 'x', commit: '0123456' }] }])(
  'a count that passes because of %j is not announced',
  (rules) => expect(describeFailedCounts(counts, [{ name: 'shop' }], rules)).toEqual([]),
);

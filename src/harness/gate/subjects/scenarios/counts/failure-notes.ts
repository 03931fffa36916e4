// The times may take minutes, so the gate prints the counts that fail it at once.

import { makeLabeller } from '../../../../report/text/gate/gate-changes.ts';
import { type GateRow, isMeasured } from '../../../../result/documents/rows.ts';
import { type GateRules, hasFailed } from '../../../gate-verdict.ts';
import { worseText } from '../../../../verdict/gate-questions.ts';

/** Returns the lines to print before the rounds. Empty if no count fails the gate. */
export function describeFailedCounts(
  counts: readonly GateRow[],
  scenarios: readonly { readonly name: string }[],
  rules: GateRules,
): string[] {
  const failed = counts.filter(isMeasured).filter((each) => each.verdict === 'slower' && hasFailed([each], rules));
  if (failed.length === 0) return [];
  const label = makeLabeller(counts, scenarios);
  return [
    ...failed.map((each) => worseText({ ...each, id: label(each) })),
    'The gate has failed. It goes on to measure times, which --counts-only skips.',
  ];
}

// Keeps the reasons of a row's run that no other detector names, so that a failed run never gets a tick.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { describeReason } from '../../../report/text/verdict/reason-sentences.ts';
import type { Reason } from '../../../result/parts/reasons.ts';
import { blamesSystem } from '../../../verdict/blame.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { whySlowAnyway } from '../earlier-slowdown.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';

export const failsVerdict: WeaknessDetector = {
  kind: 'fails-verdict',
  harm: 'failed-requests',
  remedy: 'The page of the run has the details. docs/reference/verdict.md explains the rule.',
  watchesAfterwards: true,
  detect: (evidence, unnamed) =>
    unnamed
      .filter((reason) => blamesSystem(reason) && whySlowAnyway(reason, evidence) === undefined)
      .map((reason) => asWeakness(reason, evidence)),
};

function asWeakness(reason: Reason, { row, result, operations, assertions }: RowEvidence): Detection {
  const subject = 'subject' in reason ? reason.subject : undefined;
  const operation = (subject?.kind === 'check' ? assertions : [...operations, ...assertions]).find(
    (each) => each.load === subject?.load && each.operation === subject.name,
  );
  return {
    ...(operation && { operation }),
    key: JSON.stringify([reason.kind, subject, 'threshold' in reason && result.thresholds[reason.threshold]?.metric]),
    label: `the run fails: ${reason.kind}`,
    sentence: `The run fails ${describeFailure(row)}: ${describeReason(reason, result) ?? reason.kind}.`,
    evidence: [`windtunnel run ends with exit code ${reason.exitCode} for this reason`],
    certainty: reason.exitCode === EXIT.violated ? 'certain' : 'likely',
    thresholds: {},
  };
}

import { formatDuration } from '../../../../runtime/duration.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import { type Detection, thresholdKey, type WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { countCalls, describeFailures, tookMs } from '../operations.ts';
import { findBacklog } from '../backlog.ts';
import type { ObservedOperation } from '../run-evidence.ts';
import { hasLink, isOutage } from '../rows.ts';

export const needsOptional: WeaknessDetector = {
  kind: 'needs-optional',
  harm: 'wider-outage',
  remedy: "Catch the dependency's errors and timeouts, and respond without it.",
  detect: (evidence) =>
    [...evidence.operations, ...evidence.assertions].flatMap((operation): Detection[] => {
      const { row } = evidence;
      const { name, calm, during, isOptional } = operation;
      const counts = countCalls(during);
      const isSignificant = isWorse(calm, counts);
      if (!isOptional) return [];
      if (!isSignificant && (counts.failed === 0 || calm.failed > 0)) return judgeBacklog(operation, evidence);
      return [
        {
          operation,
          label: `fails, but ${row.to} is optional`,
          sentence: `\`${name}\` fails ${describeFailure(row)}, although \`${row.to}\` is optional.`,
          evidence: [describeFailures(during, operation)],
          certainty: isSignificant ? 'likely' : 'possible',
          ...(operation.assertion === undefined && { thresholds: { [thresholdKey('failed', operation, 'fault')]: ['rate==0'] } }),
        },
      ];
    }),
};

function judgeBacklog(operation: ObservedOperation, evidence: RowEvidence): Detection[] {
  const backlog = findBacklog(operation, evidence);
  if (backlog === undefined) return [];
  const [{ row }, { name, before, during }] = [evidence, operation];
  return [
    {
      operation,
      label: `serves ${backlog.served} of ${backlog.sent}, but ${row.to} is optional`,
      sentence: `\`${name}\` falls behind ${describeFailure(row)}, although \`${row.to}\` is optional.`,
      evidence: [
        `${backlog.served} of ${backlog.sent} requests were served meanwhile, and the others waited until it was over`,
        `the median request took ${formatDuration(tookMs(before, 0.5))} before, and ${formatDuration(tookMs(during, 0.5))} then`,
      ],
      remedy:
        'Each request holds a worker until its timeout. Shorten that timeout, or skip the dependency with a circuit breaker.',
      certainty: 'likely',
    },
  ];
}

/** Says if a row without a weakness would have this one, were its dependency optional. */
export function notesOnRequired(evidence: RowEvidence): string[] {
  const { row } = evidence;
  if (!hasLink(row) || !isOutage(row) || row.failure.skipsDetector?.(needsOptional.kind, evidence)) return [];
  const operations = evidence.operations.filter(({ isOptional }) => !isOptional).map((each) => ({ ...each, isOptional: true }));
  if (needsOptional.detect({ ...evidence, operations, assertions: [] }, []).length === 0) return [];
  return [
    `Requests fail or queue without \`${row.to}\`. Those tests pass only because it counts as required: if requests must work without it, give --optional ${row.to}.`,
  ];
}

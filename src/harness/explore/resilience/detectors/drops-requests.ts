import { plural } from '../../../../runtime/numbers.ts';
import type { Call } from '../../../result/documents/details.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import type { ObservedOperation } from '../run-evidence.ts';
import { countCalls, describeFailures, failuresAmong, tookMs } from '../operations.ts';
import { ARRIVAL_MS, SLOWED_MS } from '../failures/deploy.ts';

export const dropsRequests: WeaknessDetector = {
  kind: 'drops-requests',
  harm: 'failed-requests',
  remedy:
    'On SIGTERM, stop listening, finish the requests in flight, and only then close clients and exit. Callers should try another replica if one refuses.',
  detect: (evidence) =>
    evidence.row.failure.actsOn === 'replica' ? evidence.operations.flatMap((each) => judgeStop(each, evidence)) : [],
};

function judgeStop(operation: ObservedOperation, { row, fault, survey }: RowEvidence): Detection[] {
  const { name, calm, calls, during } = operation;
  const slowed = calls.filter(({ endMs }) => endMs >= fault.startMs - SLOWED_MS && endMs < fault.startMs);
  // Errors that the added delay causes are not caused by the stop.
  const earlierErrors = new Set(failuresAmong(slowed).map(({ error }) => error));
  const failures = failuresAmong(during).filter(({ error }) => !earlierErrors.has(error));
  const isFront = survey.fronts.includes(row.to);
  const dropped = isFront ? inFlight(failures, fault.startMs, tookMs(slowed, 1)) : failures;
  const isSignificant = isWorse(calm, { ...countCalls(during), failed: dropped.length });
  if (dropped.length === 0 || (calm.failed > 0 && !isSignificant)) return [];
  return [
    {
      operation,
      label: `drops ${plural(dropped.length, 'request')}`,
      sentence: `\`${name}\` loses requests ${describeFailure(row)}.`,
      evidence: [
        isFront
          ? `${plural(dropped.length, 'request')} that it had accepted failed (${dropped[0]?.error})`
          : `${describeFailures(during)}, although other replicas were up`,
      ],
      certainty: isSignificant ? 'likely' : 'possible',
    },
  ];
}

/**
 * Keeps the failed requests that the member had accepted. The load has no balancer, and goes on calling the stopped member, so
 * the other failures are no weakness. The signal arrives at some time between `stopMs` and the first failure.
 */
function inFlight(failures: readonly Call[], stopMs: number, longestMs: number): Call[] {
  const firstFailureMs = failures.reduce((first, { endMs }) => Math.min(first, endMs), Infinity);
  return failures.filter(
    (call) => call.startMs < stopMs - ARRIVAL_MS || (call.startMs < firstFailureMs - ARRIVAL_MS && call.tookMs <= longestMs),
  );
}

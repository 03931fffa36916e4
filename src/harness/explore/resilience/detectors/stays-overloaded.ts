// An overload that feeds itself outlasts its trigger. This is also known as a metastable failure.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatRate } from '../../../../runtime/numbers.ts';
import type { Call } from '../../../result/documents/details.ts';
import type { Period } from '../call-lists.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { whyInvalid } from '../doubts.ts';
import { describePastFailure, type RowEvidence } from '../evidence.ts';
import { findCollapsed, tailOf, describeGrowth, OVERLOAD_REMEDY } from '../overload.ts';
import { countCalls, describeFailures } from '../operations.ts';
import { hasLink } from '../rows.ts';
import { bytesOnLink, type ObservedOperation } from '../run-evidence.ts';
import { RETRIES } from '../variant.ts';
import { namesUnrecovered, noRecovery } from './no-recovery.ts';

const CACHE_REMEDY =
  'Limit the cache misses that are loaded at a time, and refuse the rest at once. Load each key only once, and store a value even if its request has given up.';

export const staysOverloaded: WeaknessDetector = {
  kind: 'stays-overloaded',
  harm: 'lasting-outage',
  remedy: OVERLOAD_REMEDY,
  watchesAfterwards: true,
  names: (reason, { operation }) => operation !== undefined && namesUnrecovered(reason, operation),
  detect(evidence): (Detection | Suspicion)[] {
    const { row, giveUpMs, isWatchedLongest, endures } = evidence;
    if (giveUpMs === undefined || (whyInvalid(evidence, true) ?? row.failure.whyUntested?.(evidence)) !== undefined) return [];
    return findCollapsed(evidence).map(({ operation, last }) => {
      if (!isWatchedLongest) return { operation, needs: 'watchesLongest' };
      return endures === undefined ? { operation, needs: 'endures' } : describeCollapse(operation, last, giveUpMs, evidence);
    });
  },
};

function describeCollapse(
  operation: ObservedOperation,
  last: readonly Call[],
  giveUpMs: number,
  evidence: RowEvidence,
): Detection {
  const { row, fault, warmupMs, loadEndMs } = evidence;
  const [baseline, tail]: [Period, Period] = [[warmupMs, fault.startMs], tailOf(evidence)];
  const goodput = ([startMs, endMs]: Period, calls: readonly Call[]): string =>
    formatRate((1_000 * countCalls(calls).succeeded) / (endMs - startMs));
  const before = goodput(
    baseline,
    operation.calls.filter(({ endMs }) => endMs >= warmupMs && endMs < fault.startMs),
  );
  const after = goodput(tail, last);
  const isAbandoned = hasLink(row) && bytesOnLink(evidence, ...tail) === 0;
  const ofLoad = countCalls(evidence.operations.flatMap(({ load, calls }) => (load === operation.load ? calls : [])));
  const metric = `${operation.isStep ? 'requests' : 'operations'}_failed{load:${operation.load}}`;
  return {
    operation,
    label: `stays down: ${before} -> ${after} successes a second`,
    sentence: `\`${operation.name}\` stays down under a load that it carried before: its successes are not back ${formatDuration(loadEndMs - fault.endMs)} after ${describePastFailure(row)}.`,
    evidence: [
      `${before} requests a second succeeded before, and ${after} at the end, when ${describeFailures(last)}`,
      `callers gave up after ${formatDuration(giveUpMs)}, and repeated a failed request up to ${RETRIES} times`,
      ...(isAbandoned ? [`\`${row.from}\` no longer used \`${row.to}\``] : describeGrowth(evidence)),
    ],
    ...(fault.kind === 'wipe' && { remedy: CACHE_REMEDY }),
    ...(isAbandoned && { remedy: noRecovery.remedy }),
    // The row's premise has ruled out that the machine was the limit.
    certainty: 'certain',
    // A service that recovers fails for a small part of the run.
    ...(ofLoad.failed > 0 && { thresholds: { [metric]: [`rate<${((0.6 * ofLoad.failed) / ofLoad.tried).toPrecision(2)}`] } }),
  };
}

// An overload that feeds itself outlasts its trigger. This is also known as a metastable failure.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatRate } from '../../../../runtime/numbers.ts';
import type { Call } from '../../../result/documents/details.ts';
import type { Period } from '../call-lists.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { whyInvalid } from '../doubts.ts';
import { describePastFailure, type RowEvidence } from '../evidence.ts';
import { findCollapsed, tailOf } from '../overload.ts';
import { countCalls, describeFailures } from '../operations.ts';
import type { Dependency } from '../row-plan.ts';
import { hasLink } from '../rows.ts';
import { bytesOnLink, type ObservedOperation } from '../run-evidence.ts';
import { membersOf, readingAt, trafficBetween } from '../traffic.ts';
import { namesUnrecovered, noRecovery } from './no-recovery.ts';

const CACHE_REMEDY =
  'Limit the cache misses that are loaded at a time, and refuse the rest at once. Load each key only once, and store a value even if its request has given up.';
/** Smaller growth of a link's traffic is not mentioned. */
const MIN_GROWTH = 1.5;

export const staysOverloaded: WeaknessDetector = {
  kind: 'stays-overloaded',
  harm: 'lasting-outage',
  remedy:
    'Shed load: limit each queue to what can be served before callers give up, and refuse the rest at once. Drop work whose caller has gone, and limit retries with a budget.',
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
      `callers gave up after ${formatDuration(giveUpMs)}, and repeated a failed request once`,
      ...(isAbandoned ? [`\`${row.from}\` no longer used \`${row.to}\``] : describeGrowth(baseline, tail, evidence)),
    ],
    ...(fault.kind === 'wipe' && { remedy: CACHE_REMEDY }),
    ...(isAbandoned && { remedy: noRecovery.remedy }),
    // The row's premise has ruled out that the machine was the limit.
    certainty: 'certain',
    // A service that recovers fails for a small part of the run.
    ...(ofLoad.failed > 0 && { thresholds: { [metric]: [`rate<${((0.6 * ofLoad.failed) / ofLoad.tried).toPrecision(2)}`] } }),
  };
}

/** Names the link whose traffic has grown most, which usually leads to the overloaded service. */
function describeGrowth(baseline: Period, tail: Period, { survey, traffic, members }: RowEvidence): string[] {
  const rateIn = ([startMs, endMs]: Period, { from, to }: Dependency): number => {
    const [first, last] = [readingAt(traffic, startMs), readingAt(traffic, endMs)];
    return (
      trafficBetween([first, last], membersOf(from, members), membersOf(to, members)).bytes /
      ((last?.atMs ?? 0) - (first?.atMs ?? 0))
    );
  };
  return survey.dependencies
    .map((link) => ({ ...link, factor: rateIn(tail, link) / rateIn(baseline, link) }))
    .filter(({ factor }) => factor >= MIN_GROWTH)
    .toSorted((a, b) => b.factor - a.factor)
    .slice(0, 1)
    .map(({ from, to, factor }) =>
      Number.isFinite(factor)
        ? `\`${from}\` still sent ${factor.toFixed(1)} times as much to \`${to}\` as before`
        : `\`${from}\` still called \`${to}\`, which it had not needed before`,
    );
}

// After a restart that nobody noticed, each idle connection fails the first request that gets it. The failures then end by
// themselves, so their number depends on the pool, and not on the time.

import { formatDuration } from '../../../../runtime/duration.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import { REMEDIES } from '../advice/remedies.ts';
import { type Detection, thresholdKey, type WeaknessDetector } from '../detector.ts';
import { missingWatchMs } from '../doubts.ts';
import type { RowEvidence } from '../evidence.ts';
import type { ObservedOperation } from '../run-evidence.ts';
import { countCalls, describeFailures, failuresAmong } from '../operations.ts';
import { membersOf, readingAt, totalTraffic } from '../traffic.ts';
import { namesUnrecovered } from './no-recovery.ts';

/** Fewer failures than this need a second run. */
const MIN_FAILURES = 3;
/** An operation without a success among this many last calls has not recovered. */
const LAST_CALLS = 3;

export const staleConnections: WeaknessDetector = {
  kind: 'stale-connections',
  harm: 'failed-requests',
  remedy: REMEDIES.poolTest,
  explains: ['no-recovery'],
  // The checks and iterations of a flow fail together with its request.
  causes: ({ operation }, evidence) =>
    [...evidence.operations, ...evidence.assertions].some(
      (each) => each.name === operation?.name && looksStale(each, countIdle(evidence)),
    ),
  names: (reason, _, evidence) =>
    [...evidence.operations, ...evidence.assertions].some(
      (each) => looksStale(each, countIdle(evidence)) && namesUnrecovered(reason, each),
    ),
  watchesAfterwards: true,
  detect(evidence) {
    if (evidence.resumeMs === undefined || missingWatchMs(evidence) > 0) return [];
    const idle = countIdle(evidence);
    const requests = evidence.operations.filter((each) => looksStale(each, idle));
    const affected = requests.length > 0 ? requests : evidence.assertions.filter((each) => looksStale(each, idle));
    return affected.map((operation) => describeStale(operation, idle, evidence));
  },
};

/** Returns the connections that all callers had to the dependency when it was killed. */
function countIdle({ row, fault, traffic, members, survey }: RowEvidence): number {
  const callers = survey.dependencies.filter(({ to }) => to === row.to).flatMap(({ from }) => membersOf(from, members));
  return totalTraffic(readingAt(traffic, fault.startMs - 1), callers, membersOf(row.to, members)).open;
}

function looksStale({ calm, after }: ObservedOperation, idle: number): boolean {
  const failures = failuresAmong(after);
  const [last] = failures.slice(-1);
  if (last === undefined || failures.length > idle || countCalls(after.slice(-LAST_CALLS)).succeeded === 0) return false;
  return calm.failed === 0 || isWorse(calm, countCalls(after.slice(0, after.indexOf(last) + 1)));
}

function describeStale(operation: ObservedOperation, idle: number, { row, fault }: RowEvidence): Detection {
  const { name, after, assertion } = operation;
  const { failed } = countCalls(after);
  return {
    operation,
    label: `${failed} ${failed === 1 ? 'fails' : 'fail'} on stale connections`,
    sentence: `\`${name}\` fails on connections that were idle while \`${row.to}\` restarted.`,
    evidence: [
      `\`${row.to}\` had ${plural(idle, 'idle connection')} when it was killed`,
      `the load went on ${formatDuration((after[0]?.startMs ?? fault.endMs) - fault.endMs)} after it was back, and ${describeFailures(after, operation)}`,
    ],
    certainty: failed < MIN_FAILURES ? 'possible' : 'likely',
    ...(assertion === undefined && { thresholds: { [thresholdKey('failed', operation, 'after')]: ['rate==0'] } }),
  };
}

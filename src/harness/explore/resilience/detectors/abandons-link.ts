// A caller that used its dependency before the failure, and never does again, has not recovered, whatever the load sees.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatBytes } from '../../../../runtime/numbers.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { missingWatchMs } from '../doubts.ts';
import { describePastFailure, type RowEvidence } from '../evidence.ts';
import { observeLink, watchEndMs } from '../link-use.ts';
import { isOutage } from '../rows.ts';

export const abandonsLink: WeaknessDetector = {
  kind: 'no-recovery',
  harm: 'lasting-outage',
  remedy:
    'Reconnect when a connection ends, without a limit on the attempts, and subscribe again. Or exit, and let a supervisor restart the process.',
  watchesAfterwards: true,
  detect(evidence) {
    const { row, survey } = evidence;
    if (row.failure.actsOn !== 'system') return judgeLink(evidence);
    return survey.dependencies.flatMap(({ from, to }) =>
      judgeLink({ ...evidence, row: { ...row, from, to } }).map((found) => ({ ...found, key: `${from}:${to}` })),
    );
  },
};

function judgeLink(evidence: RowEvidence): (Detection | Suspicion)[] {
  const { row, fault, survey, isWatchedLongest } = evidence;
  if (!isOutage(row) || !fault.proof.proven || missingWatchMs(evidence) > 0) return [];
  const lost = observeLink(evidence).filter(
    ({ bytesBefore, isUsedAgain, isUsedInControl }) =>
      (bytesBefore > 0 || survey.hasTraffic(row)) && !isUsedAgain && isUsedInControl !== false,
  );
  const [first] = lost;
  if (first === undefined) return [];
  const service = row.from;
  // The caller may need its dependency only while it starts.
  if (first.isUsedInControl === undefined) return [{ service, needs: 'control' }];
  if (!isWatchedLongest) return [{ service, needs: 'watchesLongest' }];
  const names = lost.map(({ caller }) => caller);
  const watched = formatDuration(watchEndMs(evidence) - fault.endMs);
  return [
    {
      service,
      label: `${names.join(', ')}: never uses ${row.to} again`,
      sentence: `\`${names.join('`, `')}\` ${names.length === 1 ? 'does' : 'do'} not recover: the traffic to \`${row.to}\` has not come back ${watched} after ${describePastFailure(row)}.`,
      evidence: [
        `the link carried ${formatBytes(first.bytesBefore)} in the ${formatDuration(fault.startMs)} before the failure, and ${formatBytes(first.bytesAfter)} in the ${watched} after it`,
        'without a failure, the traffic goes on',
      ],
      certainty: 'certain',
    },
  ];
}

import { formatDuration } from '../../../../runtime/duration.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import { describeWaitingCalls } from '../advice/member-evidence.ts';
import { type Detection, thresholdKey, type WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { type ObservedOperation, unanswered } from '../run-evidence.ts';
import { countCalls, describeFailures, failuresAmong, tookMs } from '../operations.ts';
import { isReadinessCheck } from '../readiness.ts';

/** An operation that succeeds is affected only if most of its requests wait this long. */
const MIN_WAIT_MS = 1_000;

export const spreads: WeaknessDetector = {
  kind: 'spreads',
  harm: 'wider-outage',
  remedy:
    'Keep one dependency from using up what all requests share, such as workers, a pool or a health check: give it a limit of its own, and a timeout.',
  explains: ['hangs', 'needs-optional'],
  detect: (evidence) => evidence.operations.flatMap((operation) => judgeSpread(operation, evidence)),
};

function judgeSpread(operation: ObservedOperation, evidence: RowEvidence): Detection[] {
  const { row, timeoutMs, readiness } = evidence;
  const { name, calm, before, during, whyUnused, unusedPart } = operation;
  const unused = whyUnused === undefined ? unusedPart : { name: row.to, evidence: whyUnused };
  if (unused === undefined) return [];
  const found = (verb: string, observation: string, rest: Pick<Detection, 'certainty' | 'thresholds'>): Detection[] => [
    {
      operation,
      label: `${verb}, but does not use ${unused.name}`,
      sentence: `The failure spreads: \`${name}\` does not use \`${unused.name}\`, but ${verb} ${describeFailure(row)}.`,
      evidence: [observation, unused.evidence, ...describeWaitingCalls(evidence)],
      ...rest,
    },
  ];
  const [hung, counts] = [unanswered(during, timeoutMs).length, countCalls(during)];
  const failing = { certainty: 'likely', thresholds: { [thresholdKey('failed', operation, 'fault')]: ['rate<0.01'] } } as const;
  if (hung > counts.failed / 2)
    return found('hangs', `${hung} of ${counts.tried} requests got no response in ${formatDuration(timeoutMs)}`, failing);
  // A readiness check is meant to fail with a dependency, also if it only reports what a background task has found.
  const saysNotReady =
    isReadinessCheck(operation, readiness) && failuresAmong(during).every(({ error = '' }) => error.startsWith('HTTP_5'));
  if (isWorse(calm, counts) && !saysNotReady) return found('fails', describeFailures(during), failing);
  const [usualMs, nowMs] = [tookMs(before, 0.5), tookMs(during, 0.5)];
  if (nowMs < 2 * usualMs + MIN_WAIT_MS) return [];
  return found('waits', `the median request took ${formatDuration(usualMs)} before, and ${formatDuration(nowMs)} then`, {
    certainty: 'possible',
    thresholds: { [thresholdKey('time', operation, 'fault')]: [`med<${Math.round(usualMs + MIN_WAIT_MS / 2)}`] },
  });
}

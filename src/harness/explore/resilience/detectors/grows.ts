// A buffer without a limit is freed after an outage, so it is no leak. A longer outage would still use up the member's resources.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure, type RowEvidence } from '../evidence.ts';
import { type Gauge, gaugesOf, LEVEL_MS, levelAt } from '../gauges.ts';
import { membersOf } from '../traffic.ts';

interface Growth {
  readonly gauge: Gauge;
  readonly observation: string;
  /** Whether the growth is too large for a heap or a pool that warms up, and has ended with the outage. */
  readonly isWeakness: boolean;
}

/** In a shorter outage, requests that wait for their timeout may pile up until its end. */
const MIN_OUTAGE_MS = 45_000;
const PARTS = 4;
/** The growth in each part of the outage must be at least this share of the mean, and afterwards less than it. */
const STEADY_SHARE = 0.4;

export const grows: WeaknessDetector = {
  kind: 'grows',
  harm: 'waste',
  remedy:
    'Limit what is kept for a dependency that is down, such as a buffer or an offline queue, and then refuse or drop work. Close what each failed attempt has opened.',
  detect: (evidence) =>
    findGrowth(evidence)
      .filter(({ isWeakness }) => isWeakness)
      .slice(0, 1)
      .map(({ gauge: { member, what }, observation }): Detection => ({
        service: evidence.row.from,
        label: `holds ever more ${what}`,
        sentence: `\`${member}\` holds ever more ${what} ${describeFailure(evidence.row)}.`,
        evidence: [observation],
        certainty: 'certain',
      })),
};

export function notesOnGrowth(evidence: RowEvidence): string[] {
  return findGrowth(evidence)
    .filter(({ isWeakness }) => !isWeakness)
    .map(
      ({ gauge: { member, what }, observation }) =>
        `\`${member}\` holds ever more ${what} ${describeFailure(evidence.row)}: ${observation}. The outage need not be the cause.`,
    );
}

function findGrowth(evidence: RowEvidence): Growth[] {
  const { row, members, fault, failureMs, loadEndMs } = evidence;
  if (failureMs < MIN_OUTAGE_MS) return [];
  const gauges = membersOf(row.from, members).flatMap((member) => gaugesOf(member, evidence));
  return gauges.flatMap((gauge) => {
    const levels = Array.from({ length: PARTS + 1 }, (_, at) => levelAt(fault.startMs + (at * failureMs) / PARTS, gauge));
    const [first = Number.NaN, last = Number.NaN] = [levels[0], levels[PARTS]];
    const total = last - first;
    const isSteady = levels.slice(1).every((level, at) => level - (levels[at] ?? 0) >= (STEADY_SHARE * total) / PARTS);
    if (!isSteady || total < gauge.least) return [];
    const backMs = fault.endMs + LEVEL_MS;
    const laterPerMs = (levelAt(loadEndMs, gauge) - levelAt(backMs, gauge)) / (loadEndMs - backMs);
    const isWeakness = total >= Math.max(2 * gauge.least, first) && laterPerMs < (STEADY_SHARE * total) / failureMs;
    const observation = `${levels.map((level) => gauge.format(level)).join(', ')} at intervals of ${formatDuration(failureMs / PARTS)}`;
    return [{ gauge, observation, isWeakness }];
  });
}

// A pool or a heap grows in a failure too, but only once. So growth counts as a leak only if a second failure repeats it.

import type { FaultWindow } from '../../../result/schema.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import type { RowEvidence } from '../evidence.ts';
import { isOutage } from '../rows.ts';
import { membersOf } from '../traffic.ts';
import { type Gauge, gaugesOf, LEVEL_MS, levelAt } from '../gauges.ts';

export const leaks: WeaknessDetector = {
  kind: 'leaks',
  harm: 'waste',
  remedy: 'Close connections and free buffers on the error path too, also when a timeout abandons a call.',
  watchesAfterwards: true,
  detect(evidence) {
    const { row, members } = evidence;
    if (!isOutage(row)) return [];
    const gauges = membersOf(row.from, members).flatMap((member) => gaugesOf(member, evidence));
    return gauges.flatMap((gauge) => judgeGauge(gauge, evidence)).slice(0, 1);
  },
};

function judgeGauge(gauge: Gauge, { row, fault, again, loadEndMs }: RowEvidence): (Detection | Suspicion)[] {
  const { member, what, least, format } = gauge;
  const first = growthBy(fault, again?.startMs ?? loadEndMs, gauge);
  if (!(first >= least)) return [];
  if (again === undefined) return [{ service: row.from, needs: 'failsTwice' }];
  if (!(growthBy(again, loadEndMs, gauge) >= (2 / 3) * first)) return [];
  const [before, between, after] = [fault.startMs, again.startMs, loadEndMs].map((atMs) => format(levelAt(atMs, gauge)));
  return [
    {
      service: row.from,
      label: `leaks ${what}`,
      sentence: `\`${member}\` leaks ${what} with each failure of \`${row.to}\`.`,
      evidence: [`${before} at first, ${between} after one failure, and ${after} after a second one`],
      certainty: 'likely',
    },
  ];
}

/** Returns the growth that is left at `untilMs`, without the growth that goes on after the recovery. NaN without samples. */
function growthBy({ startMs }: FaultWindow, untilMs: number, gauge: Gauge): number {
  const level = levelAt(untilMs, gauge);
  const growthPerMs = Math.max(0, level - levelAt(untilMs - LEVEL_MS, gauge)) / LEVEL_MS;
  return level - levelAt(startMs, gauge) - growthPerMs * (untilMs - startMs);
}

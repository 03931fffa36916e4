// A pool or a heap grows in a failure too, but only once. So growth counts as a leak only if a second failure repeats it.

import { formatBytes, formatCount } from '../../../../runtime/numbers.ts';
import type { MemberFigure } from '../../../result/parts/members.ts';
import type { FaultWindow } from '../../../result/schema.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import type { RowEvidence } from '../evidence.ts';
import { isOutage } from '../rows.ts';
import { membersOf, readingAt, totalTraffic } from '../traffic.ts';

interface Gauge {
  readonly member: string;
  readonly what: string;
  readonly samples: readonly { readonly atMs: number; readonly value: number }[];
  /** Smaller growth is ignored. */
  readonly least: number;
  readonly format: (value: number) => string;
}

/** Pools of up to ten connections grow by less. */
const MIN_HANDLES = 10;
const MIN_THREADS = 10;
const MIN_MEMORY_BYTES = 32 * 2 ** 20;
/** A level is the lowest sample of this period. */
const LEVEL_MS = 2_000;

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

function levelAt(atMs: number, { samples }: Gauge): number {
  const values = samples.filter((sample) => sample.atMs > atMs - LEVEL_MS && sample.atMs <= atMs).map(({ value }) => value);
  return values.length === 0 ? Number.NaN : Math.min(...values);
}

function gaugesOf(member: string, { row, result, members, traffic }: RowEvidence): Gauge[] {
  const { at = [], figures } = result.memberResources?.find((each) => each.member === member) ?? {};
  const samplesOf = (figure: MemberFigure) =>
    at.flatMap((atMs, index) => {
      const value = figures?.[figure]?.[index];
      return typeof value === 'number' ? [{ atMs, value }] : [];
    });
  const callees = membersOf(row.to, members);
  const connections = traffic.map((reading) => ({ atMs: reading.atMs, value: totalTraffic(reading, [member], callees).open }));
  // Leave out open connections. The load keeps those that it opened while requests waited.
  const files = samplesOf('openFiles').map(({ atMs, value }) => ({
    atMs,
    value: value - totalTraffic(readingAt(traffic, atMs + 500), [member]).open,
  }));
  return [
    { member, what: 'connections', samples: connections, least: MIN_HANDLES, format: formatCount },
    { member, what: 'file descriptors', samples: files, least: MIN_HANDLES, format: formatCount },
    { member, what: 'threads', samples: samplesOf('threads'), least: MIN_THREADS, format: formatCount },
    { member, what: 'memory', samples: samplesOf('memoryBytes'), least: MIN_MEMORY_BYTES, format: formatBytes },
  ];
}

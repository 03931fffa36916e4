// Divides a request's time by its Server-Timing header (W3C), for services that send no spans.

import { sum } from '../../../runtime/sum.ts';
import { parseServerTiming, type Timing } from '../../../telemetry/server-timing.ts';

export interface ServerTimes {
  /** Each timing excludes the others that it contains. Their sum is at most the time of the request. */
  readonly timings: readonly Timing[];
  /** Whether one timing is the server's total, so that the rest of the time was spent outside the server. */
  readonly hasTotal: boolean;
}

const TOTAL = /^total([_.-]?(time|duration))?$/i;
/** Servers round their durations. */
const ROUNDING = 1.02;

/**
 * The header does not say which metrics contain others. A metric named `total` is taken to contain the rest. The longest metric
 * is also taken to contain the rest, if the sum of all metrics exceeds the available time. A metric that is longer than the
 * request is left out: it comes from a cache, or adds up work that ran in parallel.
 */
export function serverTimesOf(header: string, requestMs: number): ServerTimes {
  const all = parseServerTiming(header)
    .filter(({ ms }) => ms <= requestMs * ROUNDING + 1)
    .toSorted((a, b) => b.ms - a.ms || Number(TOTAL.test(b.name)) - Number(TOTAL.test(a.name)));
  return { timings: nested(all, requestMs), hasTotal: TOTAL.test(all[0]?.name ?? '') };
}

/** Subtracts the nested timings from the timings that contain them. `all` must be sorted with the longest first. */
function nested(all: readonly Timing[], roomMs: number): Timing[] {
  const [longest, ...rest] = all;
  if (longest === undefined) return [];
  const sumMs = sum(all, (each) => each.ms);
  if (!TOTAL.test(longest.name) && sumMs <= roomMs * ROUNDING)
    return all.map(({ name, ms }) => ({ name, ms: ms * Math.min(1, roomMs / sumMs) }));
  const outerMs = Math.min(longest.ms, roomMs);
  const inner = nested(rest, outerMs);
  const name = TOTAL.test(longest.name) && inner.length > 0 ? `rest of ${longest.name}` : longest.name;
  return [{ name, ms: Math.max(0, outerMs - sum(inner, (each) => each.ms)) }, ...inner];
}

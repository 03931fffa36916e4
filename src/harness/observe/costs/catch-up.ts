// Measures how members catch up after a fault. The load goes on meanwhile, so their traffic is compared with that of a follower
// that the fault has not hit.

import type { Interval } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { trafficBetween, type TrafficReading } from './traffic.ts';

export interface Outage {
  readonly targets: readonly string[];
  readonly startMs: number;
  readonly endMs: number;
  /** The end of the recovery. */
  readonly windowEndMs: number;
  /** Returns the bytes that a member has written to its disk in a period. Default: they are not known. */
  readonly countWritten?: (member: string, period: Interval) => number | undefined;
}

export interface CatchUp {
  readonly catchUpBytes: number;
  readonly catchUpMs: number;
  /** Present if the targets had not caught up by the end of the recovery. Both figures are then lower bounds. */
  readonly isCutOff?: true;
}

/** Two followers differ by up to a factor of 2 if only one passes requests on, and gets the responses. */
const ALIKE_FACTOR = 3;
/** Traffic is compared over this time, which has several heartbeats of usual clusters. */
const WINDOW_MS = 500;
const STEP_MS = 50;
/** A smaller surplus may be a handshake, or a heartbeat that fell into another window. */
const MIN_BURST_BYTES = 4_096;
/** A follower that writes less within a window does not write for each operation, so its disk says nothing. */
const MIN_WRITTEN_BYTES = 65_536;

/** Returns undefined if the targets missed nothing, or if no follower was left to compare them with. */
export function measureCatchUp(
  readings: readonly TrafficReading[],
  { targets, startMs, endMs, windowEndMs, countWritten }: Outage,
  replicas: readonly string[],
): CatchUp | undefined {
  const returning = targets.filter((each) => replicas.includes(each));
  const follower = findFollower(readings, replicas, returning, endMs, windowEndMs);
  if (returning.length === 0 || follower === undefined || windowEndMs - endMs < WINDOW_MS) return undefined;
  const receivedBy = (members: readonly string[], fromMs: number, toMs: number): number => {
    const traffic = trafficBetween(readings, fromMs, toMs);
    return sum(members.flatMap((each) => traffic.get(each)?.receivedBytes ?? []));
  };
  const usual = (fromMs: number, toMs: number): number => returning.length * receivedBy([follower], fromMs, toMs);

  // A fault needs a moment to begin, and a restarted member catches up before it counts as ready. So the traffic tells when the
  // targets were away.
  const awayMs = Math.min(WINDOW_MS, (endMs - startMs) / 2);
  const wasAwayUntil = (atMs: number): boolean =>
    receivedBy(returning, atMs - awayMs, atMs) * ALIKE_FACTOR < usual(atMs - awayMs, atMs);
  let returnMs = endMs;
  while (returnMs - awayMs >= startMs && !wasAwayUntil(returnMs)) returnMs -= STEP_MS;
  if (returnMs - awayMs < startMs) return undefined;

  // Heartbeats and the checks of reads can be most of the traffic, and also reach a member that gets no entries.
  const storesEntries = (period: Interval): boolean => {
    const expected = countWritten?.(follower, period);
    if (expected === undefined || expected < MIN_WRITTEN_BYTES) return true;
    return returning.every((member) => (countWritten?.(member, period) ?? expected) * ALIKE_FACTOR >= expected);
  };
  let caughtUpMs: number | undefined;
  for (let atMs = returnMs; atMs + WINDOW_MS <= windowEndMs; atMs += STEP_MS) {
    const own = receivedBy(returning, atMs, atMs + WINDOW_MS);
    const expected = usual(atMs, atMs + WINDOW_MS);
    const isBurst = own > ALIKE_FACTOR * expected + MIN_BURST_BYTES;
    if (isBurst) caughtUpMs = undefined;
    else if (
      caughtUpMs === undefined &&
      own * ALIKE_FACTOR >= expected &&
      storesEntries({ fromMs: atMs, toMs: atMs + WINDOW_MS })
    )
      caughtUpMs = atMs;
  }
  const untilMs = caughtUpMs === undefined ? windowEndMs : caughtUpMs + WINDOW_MS;
  return {
    catchUpBytes: receivedBy(returning, returnMs - awayMs, untilMs) - usual(returnMs, untilMs),
    catchUpMs: (caughtUpMs ?? windowEndMs) - returnMs,
    ...(caughtUpMs === undefined && { isCutOff: true }),
  };
}

/** A leader sends the most, so the undisturbed member that sends the least is a follower. */
function findFollower(
  readings: readonly TrafficReading[],
  replicas: readonly string[],
  targets: readonly string[],
  fromMs: number,
  toMs: number,
): string | undefined {
  const traffic = [...trafficBetween(readings, fromMs, toMs)];
  const others = traffic.filter(
    ([member, { receivedBytes }]) => replicas.includes(member) && !targets.includes(member) && receivedBytes > 0,
  );
  if (others.length < 2) return undefined;
  return others.toSorted(([, a], [, b]) => a.sentBytes - b.sentBytes)[0]?.[0];
}

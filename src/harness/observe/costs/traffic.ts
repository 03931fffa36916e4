// The traffic of each member, from the counters of links or packets.

import type { Interval } from '../../../runtime/intervals.ts';
import { CLIENT, type DirectionCounters } from '../../links/rule.ts';
import type { MemberWork, Work } from './work.ts';

/** Readings are a second apart, and may be late. */
export const MAX_DISTANCE_MS = 1_000;

const TOTALS = ['sentBytes', 'sentMessages', 'connections', 'receivedBytes', 'requestBytes'] as const;

/** `receivedBytes` are from the other replicas, and `requestBytes` from everybody else. */
export type MemberTraffic = Record<(typeof TOTALS)[number], number>;

export type Traffic = ReadonlyMap<string, MemberTraffic>;

export interface TrafficReading {
  readonly atMs: number;
  readonly traffic: Traffic;
}

export function addUpTraffic(counters: readonly DirectionCounters[], replicas: readonly string[]): Traffic {
  const traffic = new Map<string, MemberTraffic>();
  const totalsOf = (member: string): MemberTraffic => {
    return traffic.getOrInsert(member, { sentBytes: 0, sentMessages: 0, connections: 0, receivedBytes: 0, requestBytes: 0 });
  };
  for (const { from, to, bytesIn, bytesForwarded, chunksIn, packets, connectionsTotal } of counters) {
    if (to === CLIENT) continue;
    totalsOf(to)[replicas.includes(from) ? 'receivedBytes' : 'requestBytes'] += bytesForwarded;
    if (from === CLIENT) continue;
    const sender = totalsOf(from);
    sender.sentBytes += bytesIn;
    sender.sentMessages += packets?.passed ?? chunksIn ?? NaN;
    // Both directions count a connection.
    sender.connections += connectionsTotal / 2;
  }
  return traffic;
}

export function subtractTraffic(later: Traffic, earlier: Traffic): Traffic {
  return combine(earlier, later, (before, after) => after - before);
}

/** Returns the totals at an instant between two readings. Before the first and after the last reading, they stand still. */
export function trafficAt(readings: readonly TrafficReading[], atMs: number): Traffic {
  const next = readings.findIndex((each) => each.atMs >= atMs);
  const after = readings[next];
  const before = readings[next - 1];
  if (after === undefined || before === undefined) return (after ?? readings.at(-1))?.traffic ?? new Map();
  const share = (atMs - before.atMs) / (after.atMs - before.atMs);
  return combine(before.traffic, after.traffic, (first, second) => first + share * (second - first));
}

/** Whether readings lie near both ends of a period. On an overloaded machine, they may be many seconds apart. */
export function coversPeriod(readings: readonly TrafficReading[], { fromMs, toMs }: Interval): boolean {
  const isNear = (ms: number): boolean => readings.some(({ atMs }) => Math.abs(atMs - ms) <= MAX_DISTANCE_MS);
  const isInside = readings.length > 1 && (readings[0]?.atMs ?? toMs) < (fromMs + toMs) / 2;
  return isInside && isNear(fromMs) && isNear(toMs);
}

export function trafficBetween(readings: readonly TrafficReading[], fromMs: number, toMs: number): Traffic {
  return subtractTraffic(trafficAt(readings, toMs), trafficAt(readings, fromMs));
}

export function toWork(traffic: Traffic): Pick<Work, 'members' | 'requestBytes'> {
  const members = new Map<string, MemberWork>();
  const requestBytes = new Map<string, number>();
  for (const [member, { sentBytes, sentMessages, connections, requestBytes: requested }] of traffic) {
    members.set(member, { bytes: sentBytes, connections, ...(Number.isFinite(sentMessages) && { messages: sentMessages }) });
    requestBytes.set(member, requested);
  }
  return { members, requestBytes };
}

function combine(earlier: Traffic, later: Traffic, join: (before: number, after: number) => number): Traffic {
  const combined = new Map<string, MemberTraffic>();
  for (const [member, after] of later) {
    const totals = { ...after };
    // A member is absent from a reading until it has had traffic.
    for (const name of TOTALS) totals[name] = join(earlier.get(member)?.[name] ?? 0, after[name]);
    combined.set(member, totals);
  }
  return combined;
}

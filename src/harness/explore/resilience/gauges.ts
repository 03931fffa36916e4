// Reads the connections, files, threads and memory that a member holds.

import { formatBytes, formatCount } from '../../../runtime/numbers.ts';
import type { MemberFigure } from '../../result/parts/members.ts';
import type { RowEvidence } from './evidence.ts';
import { membersOf, readingAt, totalTraffic } from './traffic.ts';

export interface Gauge {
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
export const LEVEL_MS = 2_000;

export function levelAt(atMs: number, { samples }: Gauge): number {
  const values = samples.filter((sample) => sample.atMs > atMs - LEVEL_MS && sample.atMs <= atMs).map(({ value }) => value);
  return values.length === 0 ? Number.NaN : Math.min(...values);
}

export function gaugesOf(member: string, { row, result, members, traffic }: RowEvidence): Gauge[] {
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

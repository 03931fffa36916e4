// The evidence of network faults that act on packets. All of it comes from the kernel's counters.

import { formatCount, formatShare, plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { CLIENT, type PacketCounters } from '../../links/rule.ts';
import { type DirectionReading, rise, totalBefore } from '../network/disturbance.ts';
import { type Evidence, evidence } from './evidence.ts';

/**
 * Number of directions (sender and receiver) that a proof lists by name. If several more remain, the proof gives only their
 * number.
 */
const MAX_NAMED = 4;
/**
 * Largest share of packets that may be lost during a delay fault. With more loss, the fault was not a pure delay, and counts as
 * not proven.
 */
const MAX_OVERFLOW = 0.01;

export function isOnPackets(readings: readonly DirectionReading[]): boolean {
  return readings.some(({ last }) => last.packets !== undefined);
}

export function blockedPackets(readings: readonly DirectionReading[], mode: 'hold' | 'cut'): Evidence[] {
  const stopped = (some: readonly DirectionReading[]) => packetRise(some, 'blocked') + rise(some, 'connectionsRefused', 'before');
  const met = readings.filter((reading) => stopped([reading]) > 0);
  const passed = packetRise(readings, 'passed', 'inForce');
  const dropped = `the kernel ${mode === 'cut' ? 'refused or dropped' : 'dropped'} ${plural(stopped(readings), 'packet')}`;
  const broken = rise(readings, 'resets', 'before');
  const silence = { holds: false, text: 'no traffic was attempted during it: the kernel dropped no packet' };
  return [
    passed === 0 && met.length === 0
      ? silence
      : evidence(
          passed === 0,
          `${dropped} ${where(met, stopped)}, and passed none`,
          `${plural(passed, 'packet')} passed during it`,
        ),
    // Mention broken connections only if there were any. Members that use only UDP have no connections to break.
    ...(mode === 'cut' && totalBefore(readings, 'connectionsOpen') + broken > 0
      ? [{ holds: true, text: `${plural(broken, 'connection')} broke` }]
      : []),
  ];
}

export function lostPackets(readings: readonly DirectionReading[]): Evidence {
  const lost = rise(readings, 'chunksLost', 'inForce');
  const all = lost + packetRise(readings, 'passed', 'inForce');
  return evidence(
    lost > 0,
    `the kernel dropped ${formatCount(lost)} of ${plural(all, 'packet')} (${formatShare(lost / all)})`,
    'no packet was lost',
  );
}

export function delayedPackets(readings: readonly DirectionReading[]): Evidence[] {
  const delayed = rise(readings, 'chunksDelayed', 'inForce');
  const overflowed = packetRise(readings.slice(0, 1), 'overflowedRelay');
  const lost = `${plural(overflowed, 'packet')} came faster than the relay could take them, and got lost`;
  return [
    evidence(
      delayed > 0,
      `the kernel sent ${plural(delayed, 'packet')} of the system through the delay`,
      'no traffic of the system was delayed',
    ),
    ...(overflowed > 0 ? [evidence(overflowed <= delayed * MAX_OVERFLOW, lost, `${lost}: lower the load`)] : []),
  ];
}

export function throttledPackets(readings: readonly DirectionReading[]): Evidence {
  const waits = rise(readings, 'chunksThrottled', 'inForce');
  const overflowed = packetRise(readings, 'overflowedQueue');
  const dropped = overflowed > 0 ? `, and dropped ${plural(overflowed, 'packet')} at a full queue` : '';
  return evidence(waits > 0, `the kernel held packets back ${plural(waits, 'time')}${dropped}`, 'nothing had to wait');
}

function where(met: readonly DirectionReading[], packets: (some: readonly DirectionReading[]) => number): string {
  const name = (end: string) => (end === CLIENT ? 'the load' : end);
  const way = ({ direction: { from, to } }: DirectionReading) => `from ${name(from)} to ${name(to)}`;
  if (met.length === 1) return met.map(way).join('');
  const named = met.length <= MAX_NAMED + 1 ? met.length : MAX_NAMED;
  const busiest = met.toSorted((one, other) => packets([other]) - packets([one])).slice(0, named);
  const rest = met.length > named ? [`the rest in ${met.length - named} more directions`] : [];
  return `(${[...busiest.map((reading) => `${formatCount(packets([reading]))} ${way(reading)}`), ...rest].join(', ')})`;
}

function packetRise(
  readings: readonly DirectionReading[],
  name: keyof PacketCounters,
  since: 'before' | 'inForce' = 'before',
): number {
  return sum(readings, (reading) => (reading.last.packets?.[name] ?? 0) - (reading[since].packets?.[name] ?? 0));
}

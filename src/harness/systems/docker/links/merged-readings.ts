// The traffic from one member to another passes two link containers: requests that of the receiver, and responses that of the sender.

import { sum } from '../../../../runtime/sum.ts';
import type { RecordedCall, RecordedCalls, RecordedStatement } from '../../../links/recorder/records.ts';
import { type DirectionCounters, directionKey } from '../../../links/rule.ts';

/** @param readings the counters of each link container, always in the same order */
export function mergeCounters(readings: readonly (readonly DirectionCounters[])[]): DirectionCounters[] {
  const resetsOfMachine = sum(readings, ([first]) => first?.resetsOfMachine ?? 0);
  const between = readings.flat().filter(({ from, to }) => from !== to);
  return [...Map.groupBy(between, directionKey).values()].map((same) => ({
    ...same.reduce((total, each) => ({ ...(added(total, each) as DirectionCounters), atMs: total.atMs })),
    resetsOfMachine,
  }));
}

/** Moves the calls of all link containers to one clock, on which their readings were taken at `nowMs`. */
export function mergeCalls(nowMs: number, readings: readonly RecordedCalls[]): RecordedCalls {
  const merge = <Call extends RecordedCall | RecordedStatement>(list: (reading: RecordedCalls) => readonly Call[]): Call[] =>
    readings
      .flatMap((reading) => {
        const shiftMs = nowMs - reading.nowMs;
        return list(reading)
          .filter(({ from, to }) => from !== to)
          .map((call) => ({
            ...call,
            startMs: call.startMs + shiftMs,
            ...(call.endMs !== undefined && { endMs: call.endMs + shiftMs }),
          }));
      })
      .toSorted((a, b) => a.startMs - b.startMs);
  return { nowMs, calls: merge(({ calls }) => calls), statements: merge(({ statements = [] }) => statements) };
}

function added(a: unknown, b: unknown): unknown {
  if (typeof a === 'number' && typeof b === 'number') return a + b;
  if (typeof a === 'boolean' && typeof b === 'boolean') return a || b;
  if (Array.isArray(a) && Array.isArray(b)) return [...a, ...b];
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a ?? b;
  const [ofA, ofB] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
  return Object.fromEntries([...new Map([...ofA, ...ofB]).keys()].map((key) => [key, added(ofA.get(key), ofB.get(key))]));
}

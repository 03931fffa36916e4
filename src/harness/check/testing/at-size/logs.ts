// A log with offsets, under each delivery guarantee.

import type { SimulatedCall, SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted, type SimulatedLoad } from './row.ts';

type Entry = readonly [offset: number, value: number];

const POLLED_RECORDS = 5;

/** The record at index i has the offset i. */
function log({ random }: SimulatedLoad): Script {
  const records: Entry[] = [];
  let fresh = 0;
  const store = (value: number): number => records.push([records.length, value]) - 1;
  const append = (): SimulatedCall => {
    const value = ++fresh;
    return { f: 'append', value, apply: () => store(value) };
  };
  const poll = (from: number, change = (polled: Entry[]): Entry[] => polled): SimulatedCall => ({
    f: 'poll',
    value: { after: from === 0 ? null : from - 1 },
    apply: () => change(records.slice(from, from + POLLED_RECORDS)),
  });
  /** Polls at least two records, and changes the answer. */
  function* pollWrongly(change: (polled: Entry[]) => Entry[]): SimulatedClient {
    const from = (yield append()) as number;
    yield append();
    yield poll(from, change);
  }
  return {
    *turn(): SimulatedClient {
      yield random.chance(0.5) ? append() : poll(Math.max(0, records.length - random.integer(0, 2 * POLLED_RECORDS)));
    },
    *end(): SimulatedClient {
      yield { f: 'read-all', value: null, final: true, apply: () => records };
    },
    plants: {
      *lost(): SimulatedClient {
        yield answering(append(), null);
      },
      *duplicated(): SimulatedClient {
        const call = append();
        yield { ...call, apply: (nowMs) => (call.apply(nowMs), call.apply(nowMs)) };
      },
      *unexpected(): SimulatedClient {
        const call = append();
        yield { ...call, apply: (nowMs) => (store(-1), call.apply(nowMs)) };
      },
      skipped: () => pollWrongly((polled) => polled.slice(1)),
      reordered: () => pollWrongly((polled) => polled.toReversed()),
      conflicting: () => pollWrongly((polled) => polled.map(([offset], at) => [offset, polled.at(at - 1)?.[1] ?? 0])),
    },
  };
}

const NEVER_ALLOWED = ['unexpected', 'reordered', 'conflicting'];

export const LOG_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'log', consistency: 'exactly-once', anomalies: [...NEVER_ALLOWED, 'lost', 'skipped', 'duplicated'] }, log),
  scripted({ model: 'log', consistency: 'at-least-once', anomalies: [...NEVER_ALLOWED, 'lost', 'skipped'] }, log),
  scripted({ model: 'log', consistency: 'at-most-once', anomalies: [...NEVER_ALLOWED, 'duplicated'] }, log),
];

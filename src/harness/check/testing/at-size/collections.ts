// Linearizable sets and lists. The load moves on to new keys, so that reads stay short.

import type { Random } from '../../../../runtime/random.ts';
import { REFUSED, type SimulatedCall, type SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted } from './row.ts';

const OPERATIONS_PER_KEY = 100;

function collections(random: Random, adding: string, reading: string): Script {
  const lists = new Map<string, readonly number[]>();
  let fresh = 0;
  const keyAt = (begun: number): string => `k${Math.floor(begun / OPERATIONS_PER_KEY)}`;
  const read = (key: string): SimulatedCall => ({ f: reading, key, value: null, apply: () => lists.get(key) ?? [] });
  const add = (key: string): SimulatedCall => {
    const value = ++fresh;
    return { f: adding, key, value, apply: () => (lists.set(key, [...(lists.get(key) ?? []), value]), value) };
  };
  const changedRead = (key: string, change: (list: readonly number[]) => unknown): SimulatedCall => ({
    ...read(key),
    apply: () => change(lists.get(key) ?? []),
  });
  return {
    *turn(begun): SimulatedClient {
      yield random.pick([add, read])(keyAt(begun));
    },
    plants: {
      *'lost element'(begun): SimulatedClient {
        const lost = add(keyAt(begun));
        yield answering(lost, lost.value);
        yield read(keyAt(begun));
      },
      *'stale read'(begun): SimulatedClient {
        const before = yield read(keyAt(begun));
        yield add(keyAt(begun));
        yield answering(read(keyAt(begun)), before);
      },
      *'element of a failed call'(begun): SimulatedClient {
        const failed = add(keyAt(begun));
        yield { ...failed, apply: (nowMs) => (failed.apply(nowMs), REFUSED) };
        yield read(keyAt(begun));
      },
      *'duplicate element'(begun): SimulatedClient {
        const element = yield add(keyAt(begun));
        yield changedRead(keyAt(begun), (list) => [...list, element]);
      },
      *'invented element'(begun): SimulatedClient {
        yield changedRead(keyAt(begun), (list) => [...list, -1]);
      },
      *'reordered elements'(begun): SimulatedClient {
        yield add(keyAt(begun));
        yield add(keyAt(begun));
        yield changedRead(keyAt(begun), (list) => list.toReversed());
      },
    },
  };
}

const ANOMALIES = ['lost element', 'stale read', 'element of a failed call', 'duplicate element', 'invented element'];

export const COLLECTION_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'set', anomalies: ANOMALIES }, ({ random }) => collections(random, 'add', 'read-all')),
  scripted({ model: 'append', anomalies: [...ANOMALIES, 'reordered elements'] }, ({ random }) =>
    collections(random, 'append', 'read'),
  ),
];

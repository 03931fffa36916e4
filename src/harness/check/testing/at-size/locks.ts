// Mutexes, semaphores, and locks with leases and fencing tokens.

import type { SimulatedCall, SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted, type SimulatedLoad } from './row.ts';

/** A client without an answer loses its session, and with it its permit. */
function semaphore(permits: number, value: number | null): Script {
  let free = permits;
  const acquire: SimulatedCall = { f: 'acquire', value, ifUnanswered: 'dropped', apply: () => (free--, value) };
  const release: SimulatedCall = { f: 'release', value, ifUnanswered: 'applied', apply: () => (free++, value) };
  return {
    *turn(): SimulatedClient {
      if ((yield { ...acquire, isReady: () => free > 0 }) !== undefined) yield release;
    },
    plants: {
      *'one holder too many'(): SimulatedClient {
        for (let held = 0; held <= permits; held++) yield answering(acquire, value);
        for (let held = 0; held <= permits; held++) yield answering(release, value);
      },
    },
  };
}

const LEASE_MS = 1_000;

function leasedLocks({ random }: SimulatedLoad): Script {
  const holders = new Map<string, { readonly owner: number; readonly untilMs: number }>();
  const highest = new Map<string, number>();
  let tokens = 0;
  let owners = 0;
  const acquire = (key: string, owner: number, leaseMs = LEASE_MS): SimulatedCall => ({
    f: 'acquire',
    key,
    value: { owner, leaseMs },
    apply(nowMs) {
      if (nowMs < (holders.get(key)?.untilMs ?? 0)) return false;
      holders.set(key, { owner, untilMs: nowMs + leaseMs });
      return ++tokens;
    },
  });
  const write = (key: string, owner: number, token: number): SimulatedCall => ({
    f: 'write',
    key,
    value: { owner },
    apply: () => token >= (highest.get(key) ?? 0) && (highest.set(key, token), true),
  });
  const release = (key: string, owner: number): SimulatedCall => ({
    f: 'release',
    key,
    value: { owner },
    apply: () => holders.get(key)?.owner === owner && holders.delete(key),
  });
  /** Grants a lock that no other client uses to two owners, and returns them. The first one has not released it. */
  function* grantTwice(leaseMs: number, secondToken: number): Generator<SimulatedCall, [number, number], unknown> {
    const first = ++owners;
    const second = ++owners;
    yield answering(acquire('planted', first, leaseMs), 5);
    yield answering(acquire('planted', second), secondToken);
    return [first, second];
  }
  return {
    *turn(): SimulatedClient {
      const key = `k${random.integer(1, 10)}`;
      const owner = ++owners;
      const token = yield acquire(key, owner);
      if (typeof token !== 'number') return;
      yield write(key, owner, token);
      yield release(key, owner);
    },
    plants: {
      *'second holder within a lease'(): SimulatedClient {
        yield* grantTwice(LEASE_MS, 6);
      },
      *'falling token'(): SimulatedClient {
        yield* grantTwice(1, 4);
      },
      *'stale write'(): SimulatedClient {
        const [first, second] = yield* grantTwice(1, 6);
        yield answering(write('planted', second, 6), true);
        yield answering(write('planted', first, 5), true);
      },
      *'second holder after a lease'(): SimulatedClient {
        const [first] = yield* grantTwice(1, 6);
        yield { f: 'hold', key: 'planted', value: { owner: first }, apply: () => true };
      },
    },
  };
}

const LEASED = ['second holder within a lease'];
const FENCED = [...LEASED, 'falling token', 'stale write'];

export const LOCK_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'mutex', anomalies: ['one holder too many'] }, () => semaphore(1, null)),
  scripted({ model: 'semaphore', initial: 3, anomalies: ['one holder too many'] }, () => semaphore(3, 1)),
  scripted({ model: 'lock', consistency: 'exclusive', anomalies: [...FENCED, 'second holder after a lease'] }, leasedLocks),
  scripted({ model: 'lock', consistency: 'fenced', anomalies: FENCED }, leasedLocks),
  scripted({ model: 'lock', consistency: 'leased', anomalies: LEASED }, leasedLocks),
];

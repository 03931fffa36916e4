// Linearizable objects that keep their latest value. Every written value is new, so a planted read is certainly wrong.

import type { Random } from '../../../../runtime/random.ts';
import { REFUSED, type SimulatedCall, type SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted, type SimulatedLoad } from './row.ts';

/** The calls of one kind of register. */
interface RegisterCalls {
  readonly drawKey: () => string | undefined;
  readonly read: (key: string | undefined) => SimulatedCall;
  readonly write: (key: string | undefined) => SimulatedCall;
  /** A change that depends on the old value. */
  readonly update: (key: string | undefined) => SimulatedCall;
}

const ANOMALIES = ['stale read', 'lost write', 'read of a failed write', 'read from the future'];

function createScript(random: Random, { drawKey, read, write, update }: RegisterCalls): Script {
  /** Carries out a write, and notes what a read returns at that moment. */
  const watched = (call: SimulatedCall, note: (seen: unknown) => void): SimulatedCall => ({
    ...call,
    apply(nowMs) {
      const answer = call.apply(nowMs);
      note(read(call.key).apply(nowMs));
      return answer;
    },
  });
  return {
    *turn(): SimulatedClient {
      yield random.pick([read, read, write, update])(drawKey());
    },
    plants: {
      *'stale read'(): SimulatedClient {
        const key = drawKey();
        let old: unknown;
        yield watched(write(key), (seen) => (old = seen));
        yield write(key);
        yield answering(read(key), old);
      },
      *'lost write'(): SimulatedClient {
        const key = drawKey();
        const old = yield read(key);
        const lost = write(key);
        yield answering(lost, lost.value);
        yield answering(read(key), old);
      },
      *'read of a failed write'(): SimulatedClient {
        const key = drawKey();
        let written: unknown;
        const call = watched(write(key), (seen) => (written = seen));
        yield { ...call, apply: (nowMs) => (call.apply(nowMs), REFUSED) };
        yield answering(read(key), written);
      },
      *'read from the future'(): SimulatedClient {
        const key = drawKey();
        const early = write(key);
        const reading = read(key);
        yield { ...reading, apply: (nowMs) => (early.apply(nowMs), reading.apply(nowMs)) };
        yield answering(early, early.value);
      },
    },
  };
}

const withKey = (key: string | undefined): Pick<SimulatedCall, 'key'> => (key === undefined ? {} : { key });

function plainRegisters(random: Random, keys: number): Script {
  const values = new Map<string | undefined, number>();
  let fresh = 0;
  return createScript(random, {
    drawKey: () => (keys === 1 ? undefined : `k${random.integer(1, keys)}`),
    read: (key) => ({ f: 'read', ...withKey(key), value: null, apply: () => values.get(key) ?? null }),
    write(key) {
      const value = ++fresh;
      return { f: 'write', ...withKey(key), value, apply: () => (values.set(key, value), value) };
    },
    update(key) {
      const from = values.get(key);
      const to = ++fresh;
      const value = [from ?? null, to];
      return {
        f: 'cas',
        ...withKey(key),
        value,
        apply: () => (values.get(key) === from ? (values.set(key, to), value) : REFUSED),
      };
    },
  });
}

function versionedRegister({ random }: SimulatedLoad): Script {
  let version = 0;
  let current: number | null = null;
  let fresh = 0;
  return createScript(random, {
    drawKey: () => undefined,
    read: () => ({ f: 'read', value: [null, null], apply: () => [version, current] }),
    write() {
      const value = ++fresh;
      return { f: 'write', value: [null, value], apply: () => [++version, (current = value)] };
    },
    update() {
      const from = current;
      const to = ++fresh;
      const apply = (): unknown => (current === from ? [++version, [from, (current = to)]] : REFUSED);
      return { f: 'cas', value: [null, [from, to]], apply };
    },
  });
}

function texts({ random }: SimulatedLoad): Script {
  const values = new Map<string | undefined, string>();
  let fresh = 0;
  const change = (f: 'put' | 'append', key: string | undefined): SimulatedCall => {
    const value = `(${++fresh})`;
    const apply = (): string => (values.set(key, f === 'put' ? value : `${values.get(key) ?? ''}${value}`), value);
    return { f, ...withKey(key), value, apply };
  };
  return createScript(random, {
    drawKey: () => `k${random.integer(1, 20)}`,
    read: (key) => ({ f: 'get', ...withKey(key), value: null, apply: () => values.get(key) ?? '' }),
    write: (key) => change('put', key),
    update: (key) => change('append', key),
  });
}

export const REGISTER_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'register', anomalies: ANOMALIES }, ({ random }) => plainRegisters(random, 1)),
  scripted({ model: 'register-map', anomalies: ANOMALIES }, ({ random }) => plainRegisters(random, 20)),
  scripted({ model: 'versioned-register', initial: [0, null], anomalies: ANOMALIES }, versionedRegister),
  scripted({ model: 'kv', anomalies: ANOMALIES }, texts),
];

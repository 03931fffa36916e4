// Banks with ten busy accounts. Transfers have no ids, so unanswered ones can explain a small error in those accounts. Anomalies
// are therefore planted in two quiet accounts, unless every transfer gets its response.

import { REFUSED, type SimulatedCall, type SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, type Script, scripted, type SimulatedLoad } from './row.ts';

const BUSY = 10;
const INITIAL = { accounts: BUSY + 2, balance: 100 };
/** Under a weak model, a read misses up to so many transfers. */
const MAX_LAG = 100;

function createScript({ random, hasOutage }: SimulatedLoad, maxLag: number): Script {
  const states = [Array.from({ length: INITIAL.accounts }, () => INITIAL.balance)];
  const transfer = (from: number, to: number, amount: number, mayOverdraw = false): SimulatedCall => ({
    f: 'transfer',
    value: { from, to, amount },
    apply() {
      const balances = [...(states.at(-1) as number[])];
      balances[from] = (balances[from] as number) - amount;
      balances[to] = (balances[to] as number) + amount;
      if (balances[from] < 0 && !mayOverdraw) return REFUSED;
      states.push(balances);
      return { from, to, amount };
    },
  });
  const read = (lag = 0): SimulatedCall => ({
    f: 'read-all',
    value: null,
    apply: () => states[Math.max(0, states.length - 1 - lag)],
  });
  const busyTransfer = (from = random.integer(0, BUSY - 1)) =>
    transfer(from, (from + random.integer(1, BUSY - 1)) % BUSY, random.integer(1, 5));
  const quietTransfer = () => transfer(BUSY, BUSY + 1, 3);
  const planted = () => (hasOutage ? quietTransfer() : busyTransfer());
  /** Returns a read that changes the quiet accounts by these amounts. */
  const skewedRead = (first: number, second: number): SimulatedCall => ({
    ...read(),
    apply: () => (states.at(-1) as number[]).map((balance, account) => balance + ([first, second][account - BUSY] ?? 0)),
  });
  return {
    *turn(): SimulatedClient {
      yield random.chance(0.2) ? read(random.integer(0, maxLag)) : busyTransfer();
    },
    plants: {
      *'wrong total'(): SimulatedClient {
        yield skewedRead(1, 0);
      },
      *'transfer that nobody made'(): SimulatedClient {
        yield skewedRead(-1, 1);
      },
      *'lost transfer'(): SimulatedClient {
        const lost = planted();
        yield answering(lost, lost.value);
      },
      *'failed transfer that happened'(): SimulatedClient {
        const call = quietTransfer();
        yield { ...call, apply: (nowMs) => (call.apply(nowMs), REFUSED) };
      },
      *'transfer that happened twice'(): SimulatedClient {
        const call = quietTransfer();
        yield { ...call, apply: (nowMs) => (call.apply(nowMs), call.apply(nowMs)) };
      },
      *'stale read'(): SimulatedClient {
        yield quietTransfer();
        yield skewedRead(3, -3);
      },
      *'overdraft between reads'(): SimulatedClient {
        const there = transfer(BUSY, BUSY + 1, 250, true);
        const back = transfer(BUSY + 1, BUSY, 250, true);
        yield { ...there, apply: (nowMs) => (there.apply(nowMs), back.apply(nowMs), states.splice(-2, 1), there.value) };
        yield answering(back, back.value);
      },
    },
    *end(): SimulatedClient {
      yield { ...read(), final: true };
    },
  };
}

const ALWAYS = [
  'wrong total',
  'transfer that nobody made',
  'lost transfer',
  'failed transfer that happened',
  'transfer that happened twice',
];

export const BANK_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'bank', initial: INITIAL, anomalies: [...ALWAYS, 'stale read', 'overdraft between reads'] }, (load) =>
    createScript(load, 0),
  ),
  scripted({ model: 'bank', consistency: 'serializable', initial: INITIAL, anomalies: ALWAYS }, (load) =>
    createScript(load, MAX_LAG),
  ),
];

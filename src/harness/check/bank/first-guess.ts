// Guesses an order of a bank's operations: the transfers by their times, and each read where the balances are nearest to its own.

import { sum } from '../../../runtime/sum.ts';
import { type BalancesRead, type BankHistory, END, isUnanswered, type Timed, type Transfer } from './accounts.ts';
import { type Annealing, energyOf, type Period, type Placed } from './stretch.ts';
import { addTo, move } from './sums.ts';

/** Where between call and return a system usually applies a transfer: in the middle, after a queue, or before a wait. */
const SHARES = [0.5, 1, 0];
/** Number of transfers at the history's beginning on which the shares are compared. */
const SAMPLE = 1_000;
/** For a read that may be stale, a match is looked for at least so many transfers before the best one so far. */
const LOOK_BACK = 200;
/** Number of recent reads that say how far balances usually are from the guess. */
const MEMORY = 8;

/** Returns an order in which no unanswered transfer takes effect. */
export function guessOrder(history: BankHistory, annealing: Annealing): Period[] {
  const end = history.transfers[SAMPLE]?.calledAt ?? END;
  const isEarly = ({ operation }: Timed) => operation.calledAt < end;
  const sample = { ...history, transfers: history.transfers.filter(isEarly), reads: history.reads.filter(isEarly) };
  const energies = SHARES.map((share) => sum(arrange(sample, share), ({ missing }) => energyOf(missing, annealing.meanAmount)));
  annealing.effort.steps += 10 * history.transfers.length + history.start.length * history.reads.length;
  return arrange(history, SHARES[energies.indexOf(Math.min(...energies))] as number);
}

function arrange({ start, transfers, reads }: BankHistory, share: number): Period[] {
  const instantOf = ({ calledAt, returnedAt }: Timed): number => calledAt + share * (returnedAt - calledAt);
  const inOrder = transfers.filter((transfer) => !isUnanswered(transfer)).sort((a, b) => instantOf(a) - instantOf(b));
  const readsAfter = Map.groupBy(reads, createMatcher(inOrder, start));
  const sequence = [
    ...(readsAfter.get(0) ?? []),
    ...inOrder.flatMap((transfer, at) => [transfer, ...(readsAfter.get(at + 1) ?? [])]),
  ];
  const nothing = start.map(() => 0);
  const periods: Period[] = [{ read: undefined, balances: start, at: -1, transfers: [], missing: nothing }];
  let placed: Placed[] = [];
  for (const { timed, at } of assignInstants(sequence)) {
    if (!('balances' in timed)) {
      placed.push({ transfer: timed, at });
      continue;
    }
    const missing = addTo([...timed.balances], (periods.at(-1) as Period).balances, -1);
    for (const { transfer } of placed) move(missing, transfer, -1);
    periods.push({ read: timed, balances: timed.balances, at, transfers: placed, missing });
    placed = [];
  }
  return [...periods, { read: undefined, balances: nothing, at: END + 1, transfers: placed, missing: nothing }];
}

/**
 * Returns a function that says after how many of the transfers the balances are nearest to those of a read. Give it the reads in
 * the order of their calls.
 */
function createMatcher(transfers: readonly Transfer[], start: readonly number[]): (read: BalancesRead) => number {
  // The balances after the first `done` transfers. They also follow the reads, which show the unanswered transfers.
  const current = [...start];
  let done = 0;
  let usualDistance = 0;
  return (read) => {
    for (; (transfers[done]?.returnedAt ?? END) < read.operation.calledAt; done++) move(current, transfers[done] as Transfer);
    const first = addTo([...read.balances], current, -1);
    let best = { distance: sum(first, (amount) => amount * amount), count: done, missing: first };
    const startDistance = best.distance;
    const walk = (direction: 1 | -1, mayPass: (transfer: Transfer, count: number) => boolean): void => {
      const missing = [...first];
      let distance = startDistance;
      for (let count = done; best.distance > 0;) {
        const transfer = transfers[direction === 1 ? count : count - 1];
        if (transfer === undefined || !mayPass(transfer, count)) return;
        const { from, to, amount } = transfer;
        distance += 2 * amount * (amount + direction * ((missing[from] as number) - (missing[to] as number)));
        move(missing, transfer, direction === 1 ? -1 : 1);
        count += direction;
        if (distance < best.distance) best = { distance, count, missing: [...missing] };
      }
    };
    walk(1, ({ calledAt }) => calledAt < read.returnedAt);
    const mayBeStale = read.calledAt < read.operation.calledAt;
    if (mayBeStale) walk(-1, (_, count) => count > best.count - LOOK_BACK || best.distance > 4 * usualDistance);
    usualDistance += (best.distance - usualDistance) / MEMORY;
    addTo(
      current,
      best.missing.map((amount) => amount / MEMORY),
    );
    return best.count;
  };
}

/** Gives each operation an instant between its call and its return, in the given order as far as those allow. */
function assignInstants<Each extends Timed>(sequence: readonly Each[]): { readonly timed: Each; readonly at: number }[] {
  const latest = new Float64Array(sequence.length);
  for (let place = sequence.length - 1; place >= 0; place--)
    latest[place] = Math.min((sequence[place] as Each).returnedAt, latest[place + 1] ?? END);
  let earliest = 0;
  const placed = sequence.map((timed, place) => {
    earliest = Math.max(earliest, timed.calledAt);
    const middle = Math.min(Math.max((earliest + (latest[place] as number)) / 2, timed.calledAt + 0.25), timed.returnedAt - 0.25);
    // The fraction keeps any two instants apart.
    return { timed, at: middle + place / sequence.length / 8 };
  });
  return placed.sort((a, b) => a.at - b.at);
}

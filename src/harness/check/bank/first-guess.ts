// Guesses an order of a bank's transfers and reads from their times.

import { firstWhere } from '../../../runtime/bisect.ts';
import { sum } from '../../../runtime/sum.ts';
import { type BalancesRead, type BankHistory, END, isUnanswered, type Timed } from './accounts.ts';
import { type Annealing, drawInstant, energyOf, type Period, type Placed } from './stretch.ts';
import { addTo, move } from './sums.ts';

/** Where between call and return a system usually applies an operation: in the middle, after a queue, or before a wait. */
const SHARES = [0.5, 0.99, 0.01];
/** Number of transfers at the history's beginning on which the shares are compared. */
const SAMPLE = 1_000;

interface Shares {
  readonly ofTransfers: number;
  readonly ofReads: number;
}

interface PlacedRead {
  readonly read: BalancesRead;
  readonly at: number;
}

/** Returns an order in which no unanswered transfer takes effect. */
export function guessOrder(history: BankHistory, annealing: Annealing): Period[] {
  const end = history.transfers[SAMPLE]?.calledAt ?? END;
  const isEarly = ({ operation }: Timed) => operation.calledAt < end;
  const sample = { ...history, transfers: history.transfers.filter(isEarly), reads: history.reads.filter(isEarly) };
  const choices = SHARES.flatMap((ofTransfers) => SHARES.map((ofReads) => ({ ofTransfers, ofReads })));
  const energies = choices.map((shares) =>
    sum(arrange(sample, shares, annealing), ({ missing }) => energyOf(missing, annealing.meanAmount)),
  );
  return arrange(history, choices[energies.indexOf(Math.min(...energies))] as Shares, annealing);
}

function arrange({ start, transfers, reads }: BankHistory, shares: Shares, { random, effort }: Annealing): Period[] {
  // The random part keeps any two instants apart.
  const instant = ({ operation: { calledAt, returnedAt } }: Timed, share: number) =>
    calledAt + share * (returnedAt - calledAt) + (random.float() - 0.5) / 100;
  const byInstant = (a: { readonly at: number }, b: { readonly at: number }) => a.at - b.at;
  const acknowledged = transfers.filter((transfer) => !isUnanswered(transfer));
  const placed = acknowledged.map((transfer) => ({ transfer, at: instant(transfer, shares.ofTransfers) })).sort(byInstant);
  const timely = reads.map((read) => ({ read, at: instant(read, shares.ofReads) })).sort(byInstant);
  const mayBeStale = reads.some(({ calledAt, operation }) => calledAt < operation.calledAt);
  const nothing = start.map(() => 0);
  const periods: Period[] = [{ read: undefined, balances: start, at: -1, transfers: [], missing: nothing }];
  let done = 0;
  for (const { read, at } of mayBeStale ? backdate(timely, placed, start, random).sort(byInstant) : timely) {
    const own = placed.slice(
      done,
      firstWhere(placed, (each) => each.at > at, done),
    );
    const missing = addTo([...read.balances], (periods.at(-1) as Period).balances, -1);
    for (const { transfer } of own) move(missing, transfer, -1);
    periods.push({ read, balances: read.balances, at, transfers: own, missing });
    done += own.length;
  }
  effort.steps += 10 * transfers.length + start.length * reads.length;
  return [...periods, { read: undefined, balances: nothing, at: END + 1, transfers: placed.slice(done), missing: nothing }];
}

/** A match is looked for at least so many transfers before the best one so far. */
const LOOK_BACK = 200;
/** Number of recent reads that say how far balances usually are from the guess. */
const MEMORY = 8;

/** Moves each read that may be stale back to the instant at which the balances were nearest to its own. */
function backdate(
  reads: readonly PlacedRead[],
  placed: readonly Placed[],
  start: readonly number[],
  random: Annealing['random'],
): PlacedRead[] {
  // The balances after the first `done` transfers. They also follow the reads, which show the unanswered transfers.
  const current = [...start];
  let done = 0;
  let usualDistance = 0;
  return reads.map(({ read, at }) => {
    for (; (placed[done]?.at ?? at) < at; done++) move(current, (placed[done] as Placed).transfer);
    if (read.calledAt === read.operation.calledAt) return { read, at };
    const missing = addTo([...read.balances], current, -1);
    let distance = sum(missing, (amount) => amount * amount);
    let best = { distance, count: done, missing: [...missing] };
    for (let count = done - 1; count >= 0; count--) {
      if (best.distance === 0 || (count < best.count - LOOK_BACK && best.distance <= 4 * usualDistance)) break;
      const { transfer } = placed[count] as Placed;
      const { from, to, amount } = transfer;
      distance += 2 * amount * (amount + (missing[to] as number) - (missing[from] as number));
      move(missing, transfer);
      if (distance < best.distance) best = { distance, count, missing: [...missing] };
    }
    usualDistance += (best.distance - usualDistance) / MEMORY;
    addTo(
      current,
      best.missing.map((amount) => amount / MEMORY),
    );
    if (best.count === done) return { read, at };
    const earliest = placed[best.count - 1]?.at ?? 0;
    return { read, at: drawInstant(earliest, (placed[best.count] as Placed).at, random) };
  });
}

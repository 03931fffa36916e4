// Builds an order that need not keep real time. Equal transfers can then stand in for each other, so the reads keep their places
// and the transfers are dealt out again. Each read gets transfers that lead straight to its balances. That needs less money than
// the system moved, because real transfers partly cancel each other. The last read gets all that are left.

import { sum } from '../../../runtime/sum.ts';
import type { Effort } from '../deadline.ts';
import { type BalancesRead, isUnanswered, type Transfer } from './accounts.ts';
import type { OrderSearch } from './order-search.ts';
import type { Period } from './stretch.ts';
import { addTo, findSum, move } from './sums.ts';

/** Steps for one subset sum. They take some milliseconds. */
const MAX_STEPS = 200_000;
/** A right period keeps its transfers if its read needs this share of their money. Chosen on simulated banks; it only affects speed. */
const MIN_NEEDED_SHARE = 0.7;

/**
 * Returns an order of the reads and transfers that explains every read, and overdraws no account. Undefined if none was found.
 * @param guess an order that may be wrong; it suggests the order of the reads, and which unanswered transfers took effect
 * @param final the one of its reads that must follow all acknowledged transfers
 */
export function redistributeTransfers(
  guess: Pick<OrderSearch, 'periods' | 'unused'>,
  final: BalancesRead | undefined,
  effort: Effort,
): (Transfer | BalancesRead)[] | undefined {
  const { periods, unused } = guess;
  const balances = [...(periods[0] as Period).balances];
  const reads = periods.flatMap(({ read }) => read ?? []);
  const used = periods.flatMap(({ transfers }) => transfers.map(({ transfer }) => transfer));
  const applied = final === undefined ? used : fitToFinalRead(used, unused, addTo([...final.balances], balances, -1), effort);
  if (applied === undefined) return undefined;
  const kept = listEconomicalPeriods(periods, final);
  const reserved = new Set([...kept.values()].flat());
  const stock = new Stock(
    applied.filter((transfer) => !reserved.has(transfer)),
    balances.length,
    effort,
  );
  const order: (Transfer | BalancesRead)[] = [];
  for (const read of reads) {
    if (read === final) continue;
    const transfers = kept.get(read) ?? stock.takeSum(addTo([...read.balances], balances, -1));
    if (transfers === undefined || !payInTurn(transfers, balances, order, effort)) return undefined;
    order.push(read);
  }
  if (!payInTurn(stock.listRest(), balances, order, effort)) return undefined;
  if (final !== undefined) order.push(final);
  return order;
}

/** Returns, by their reads, the right periods whose transfers hardly cancel each other. Dealing those out again would gain little. */
function listEconomicalPeriods(periods: readonly Period[], final: BalancesRead | undefined): Map<BalancesRead, Transfer[]> {
  const kept = new Map<BalancesRead, Transfer[]>();
  for (const [at, { read, balances, transfers: placed, missing }] of periods.entries()) {
    if (read === undefined) continue;
    // The final read moves to the end, so the periods from there on begin at other balances.
    if (read === final) break;
    if (missing.some((amount) => amount !== 0)) continue;
    const transfers = placed.map(({ transfer }) => transfer);
    const change = addTo([...balances], (periods[at - 1] as Period).balances, -1);
    const needed = sum(change, Math.abs) / 2;
    if (!transfers.some(isUnanswered) && needed >= MIN_NEEDED_SHARE * sum(transfers, ({ amount }) => amount))
      kept.set(read, transfers);
  }
  return kept;
}

/** Adds and removes unanswered transfers until all transfers add up to `change`. */
function fitToFinalRead(
  used: readonly Transfer[],
  unused: readonly Transfer[],
  change: readonly number[],
  effort: Effort,
): Transfer[] | undefined {
  const missing = [...change];
  for (const transfer of used) move(missing, transfer, -1);
  const additions = unused.map((transfer) => ({ ...transfer, transfer }));
  const removals = used.filter(isUnanswered).map((transfer) => ({ ...transfer, from: transfer.to, to: transfer.from, transfer }));
  const found = findSum([...additions, ...removals], missing, effort, { maxSteps: 10 * MAX_STEPS });
  if (!Array.isArray(found)) return undefined;
  const applied = new Set(used);
  for (const { transfer } of found) if (!applied.delete(transfer)) applied.add(transfer);
  return [...applied];
}

/** Appends the transfers to `order`, and applies them. The richest account pays first. Returns false if one is overdrawn. */
function payInTurn(
  transfers: readonly Transfer[],
  balances: number[],
  order: (Transfer | BalancesRead)[],
  effort: Effort,
): boolean {
  const owed = Map.groupBy(transfers, ({ from }) => from);
  while (owed.size > 0) {
    effort.steps += owed.size;
    const richest = [...owed.keys()].reduce((a, b) => ((balances[a] as number) >= (balances[b] as number) ? a : b));
    const debts = owed.get(richest) as Transfer[];
    const transfer = debts.pop() as Transfer;
    if (debts.length === 0) owed.delete(richest);
    if ((move(balances, transfer)[richest] as number) < 0) return false;
    order.push(transfer);
  }
  return true;
}

/** The transfers that have no place yet, in piles of equal ones. */
class Stock {
  readonly #effort: Effort;
  readonly #piles: Map<string, Transfer[]>;
  readonly #pilesByPayer: Transfer[][][];

  constructor(transfers: readonly Transfer[], accounts: number, effort: Effort) {
    this.#effort = effort;
    this.#piles = Map.groupBy(transfers, namePile);
    this.#pilesByPayer = Array.from({ length: accounts }, () => []);
    for (const pile of this.#piles.values()) this.#pilesByPayer[(pile[0] as Transfer).from]?.push(pile);
    effort.steps += 10 * transfers.length;
  }

  listRest(): Transfer[] {
    return [...this.#piles.values()].flat();
  }

  /** Takes transfers that add up to `missing`, which it uses up. After undefined, the stock is of no further use. */
  takeSum(missing: number[]): Transfer[] | undefined {
    const taken: Transfer[] = [];
    for (let pile = this.#choosePile(missing); pile !== undefined; pile = this.#choosePile(missing)) {
      const transfer = pile.pop() as Transfer;
      move(missing, transfer, -1);
      taken.push(transfer);
    }
    if (missing.every((amount) => amount === 0)) return taken;
    const detour = this.#findDetour(missing);
    if (detour === undefined) return undefined;
    for (const transfer of detour) taken.push(this.#piles.get(namePile(transfer))?.pop() as Transfer);
    return taken;
  }

  /** Returns the best pile whose transfers go from an account that must pay to one that must receive, and move not too much. */
  #choosePile(missing: readonly number[]): Transfer[] | undefined {
    let best: Transfer[] | undefined;
    let bestScore = 0;
    for (const [from, piles] of this.#pilesByPayer.entries()) {
      const due = -(missing[from] as number);
      if (due <= 0) continue;
      this.#effort.steps += piles.length / 4;
      for (const pile of piles) {
        if (pile.length === 0) continue;
        const { to, amount } = pile[0] as Transfer;
        const wanted = missing[to] as number;
        if (amount > due || amount > wanted) continue;
        // Small amounts fit everywhere, so they run out first. Large amounts, and those that settle an account, spare them.
        const score = pile.length * amount * amount * (amount === due ? 2 : 1) * (amount === wanted ? 2 : 1);
        if (score <= bestScore) continue;
        best = pile;
        bestScore = score;
      }
    }
    return best;
  }

  /** Finds few transfers that add up to `missing` by way of other accounts. Offers one of each pile, the highest piles first. */
  #findDetour(missing: readonly number[]): Transfer[] | undefined {
    const piles = [...this.#piles.values()].sort((a, b) => b.length - a.length);
    const offered = piles.flatMap((pile) => pile[0] ?? []);
    for (let maxSize = 2; maxSize <= 2 * offered.length; maxSize *= 2) {
      const found = findSum(offered, missing, this.#effort, { maxSteps: MAX_STEPS, maxSize });
      if (found !== 'gave up') return found === 'impossible' ? undefined : found;
    }
    return undefined;
  }
}

function namePile({ from, to, amount }: Transfer): string {
  return `${from} ${to} ${amount}`;
}

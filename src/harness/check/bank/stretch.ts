// Improves a short stretch of an order of transfers and reads, by simulated annealing (S. Kirkpatrick et al., Science 1983).
//
// Each operation has an instant between its call and its return, so every state keeps real time. The energy of a state says how
// badly the transfers between two reads explain the change of the balances. A sweep draws a new instant for each operation, and
// prefers those with a low energy.

import type { Random } from '../../../runtime/random.ts';
import type { Effort } from '../deadline.ts';
import type { BalancesRead, Transfer } from './accounts.ts';
import { addTo, move } from './sums.ts';

/** A transfer and its instant. The instant is Infinity if an unanswered transfer never takes effect. */
export interface Placed {
  readonly transfer: Transfer;
  readonly at: number;
}

/** A read, and the transfers since the read before it. */
export interface Period {
  /** Absent in the first period, which gives the initial balances, and in the last, which has the transfers after all reads. */
  readonly read: BalancesRead | undefined;
  /** The balances at the period's end. They mean nothing without a read. */
  readonly balances: readonly number[];
  /** The instant of the read. */
  readonly at: number;
  readonly transfers: readonly Placed[];
  /** The change of each account that the transfers do not explain. */
  readonly missing: readonly number[];
}

export interface Annealing {
  readonly random: Random;
  readonly effort: Effort;
  readonly meanAmount: number;
  /** Mean distance between the call and the return of an operation. */
  readonly meanDuration: number;
}

/** A transfer whose instant changes, between `earliest` and `latest`. */
interface MovingTransfer {
  readonly transfer: Transfer;
  readonly earliest: number;
  readonly latest: number;
  at: number;
  period: number;
}

interface MovingPeriod {
  readonly read: BalancesRead | undefined;
  readonly balances: readonly number[];
  readonly missing: number[];
  readonly earliest: number;
  readonly latest: number;
  at: number;
  /** Number of the stretch's transfers before the read. */
  end: number;
}

// These numbers were chosen on simulated banks. Worse ones make the search slower, and never wrong.
/**
 * The energy of an account that is wrong by the mean amount, beyond the 1 for being wrong at all. It is small, so that a few
 * right periods are better than many nearly right ones.
 */
const SIZE_ENERGY = 0.2;
/**
 * A read is also drawn towards the instant at which the stretch has reached its balances, with this energy for each mean amount.
 * Without that, two equal reads hold each other in a wrong place.
 */
const DISTANCE_ENERGY = 1.6;
/**
 * The odds of an unanswered transfer are low, because the order has each only once and may need it later. They are high where much
 * money is missing, as after an outage.
 */
const USUAL_ODDS = 0.05;
const ODDS_IF_NEEDED = 3;
/** The least odds of an unanswered transfer, however long ago it was called, that lowers the energy, or mends two accounts. */
const ODDS_IF_HELPFUL = 0.003;
const ODDS_IF_MENDING = 0.1;
/** An instant whose weight is below e to the minus this is not drawn. */
const NEGLIGIBLE = 12;

export function energyOf(missing: readonly number[], meanAmount: number): number {
  let energy = 0;
  for (const amount of missing) if (amount !== 0) energy += 1 + (SIZE_ENERGY * Math.abs(amount)) / meanAmount;
  return energy;
}

/** Keeps away from the ends, so that the instant differs from those of its neighbours. */
export function drawInstant(start: number, stop: number, random: Random): number {
  return start + (stop - start) * (0.05 + 0.9 * random.float());
}

/** Returns the span in which a read may move. One that may be stale could be anywhere, so it stays near its instant. */
function limitRead(read: BalancesRead | undefined, at: number, leeway: number): Pick<MovingPeriod, 'earliest' | 'latest'> {
  if (read === undefined) return { earliest: at, latest: at };
  const { calledAt, returnedAt, operation } = read;
  return {
    earliest: Math.max(calledAt, Math.min(operation.calledAt, at - leeway)),
    latest: at < operation.calledAt ? Math.min(returnedAt, at + leeway) : returnedAt,
  };
}

export class Stretch {
  readonly #annealing: Annealing;
  readonly #slope: number;
  /** The first period is the one before the stretch. Its read and that of the last period do not move. */
  readonly #periods: MovingPeriod[];
  /** In the order of their instants. */
  readonly #transfers: MovingTransfer[];
  // The choices of one draw.
  readonly #energies: number[] = [];
  readonly #weights: number[] = [];
  readonly #places: number[] = [];
  /** While a read is drawn: what is missing before it in its period, and in all periods before that. */
  readonly #left: number[];
  readonly #drift: number[];

  /**
   * @param unused unanswered transfers that take no effect so far, and may take effect in the stretch
   * @param leeway how far a stale read may move
   */
  constructor(before: Period, periods: readonly Period[], unused: readonly Transfer[], leeway: number, annealing: Annealing) {
    this.#annealing = annealing;
    this.#slope = SIZE_ENERGY / annealing.meanAmount;
    this.#left = [...before.missing];
    this.#drift = [...before.missing];
    this.#periods = [before, ...periods].map(({ read, balances, at, missing }) => {
      return { read, balances, ...limitRead(read, at, leeway), at, missing: [...missing], end: 0 };
    });
    const end = (periods.at(-1) as Period).at;
    const placed = [
      ...periods.flatMap(({ transfers }) => transfers),
      ...unused.map((transfer) => ({ transfer, at: Number.POSITIVE_INFINITY })),
    ];
    this.#transfers = placed.map(({ transfer, at }) => {
      return {
        transfer,
        earliest: Math.max(transfer.calledAt, before.at),
        latest: Math.min(transfer.returnedAt, end),
        at,
        period: 0,
      };
    });
    this.#sortTransfers();
  }

  get isExplained(): boolean {
    return this.#periods.every(
      ({ read, missing }, at) => at === 0 || read === undefined || missing.every((amount) => amount === 0),
    );
  }

  /** Returns the periods as they are now, and the unanswered transfers that take no effect. */
  result(): { readonly periods: Period[]; readonly unused: Transfer[] } {
    const between = (start: number, end?: number) =>
      this.#transfers.slice(start, end).map(({ transfer, at }) => ({ transfer, at }));
    const periods = this.#periods.slice(1).map(({ read, balances, at, missing, end }, before) => {
      return {
        read,
        balances,
        at,
        transfers: between(this.#periodAt(before).end, end),
        missing: read === undefined ? missing.map(() => 0) : [...missing],
      };
    });
    return { periods, unused: between(this.#periodAt(periods.length).end).map(({ transfer }) => transfer) };
  }

  /** @param coldness the inverse of the temperature */
  sweep(coldness: number): void {
    for (const [at, period] of this.#periods.entries())
      for (let member = this.#periods[at - 1]?.end ?? 0; member < period.end; member++) this.#transferAt(member).period = at;
    for (const moving of this.#transfers) this.#drawTransfer(moving, coldness);
    this.#sortTransfers();
    for (const period of this.#periods.slice(1, -1)) this.#drawRead(period, coldness);
  }

  #periodAt(at: number): MovingPeriod {
    return this.#periods[at] as MovingPeriod;
  }

  #transferAt(at: number): MovingTransfer {
    return this.#transfers[at] as MovingTransfer;
  }

  #sortTransfers(): void {
    this.#transfers.sort((a, b) => (a.at === b.at ? 0 : a.at - b.at));
    let end = 0;
    for (const period of this.#periods) {
      while (end < this.#transfers.length && this.#transferAt(end).at < period.at) end++;
      period.end = end;
    }
    this.#annealing.effort.steps += 4 * this.#transfers.length;
  }

  #energy(amount: number): number {
    return amount === 0 ? 0 : 1 + this.#slope * Math.abs(amount);
  }

  #drawTransfer(moving: MovingTransfer, coldness: number): void {
    const { transfer, earliest, latest } = moving;
    const { from, to, amount } = transfer;
    const isUnanswered = transfer.returnedAt === Number.POSITIVE_INFINITY;
    const isUsed = moving.at !== Number.POSITIVE_INFINITY;
    if (isUsed) move(this.#periodAt(moving.period).missing, transfer);
    let first = isUsed ? moving.period : this.#periods.length - 1;
    while (first > 1 && this.#periodAt(first - 1).at > earliest) first--;
    let count = 0;
    for (let at = first; at < this.#periods.length && this.#periodAt(at - 1).at < latest; at++) {
      const { read, missing, at: end } = this.#periodAt(at);
      const paid = missing[from] as number;
      const received = missing[to] as number;
      const energy =
        read === undefined
          ? 0
          : this.#energy(paid + amount) - this.#energy(paid) + this.#energy(received - amount) - this.#energy(received);
      const start = Math.max(earliest, this.#periodAt(at - 1).at);
      const stop = Math.min(latest, end);
      this.#energies[count] = energy;
      this.#weights[count++] = isUnanswered
        ? this.#chanceOfUnanswered(transfer, start, stop, energy, Math.min(-paid, received) > amount)
        : stop - start;
    }
    if (isUnanswered) {
      this.#energies[count] = 0;
      this.#weights[count] = 1;
    }
    const drawn = this.#draw(isUnanswered ? count + 1 : count, coldness);
    if (drawn === count) {
      moving.at = Number.POSITIVE_INFINITY;
      return;
    }
    moving.period = first + drawn;
    const period = this.#periodAt(moving.period);
    const stop = Math.min(latest, period.at);
    const start = Math.max(earliest, this.#periodAt(moving.period - 1).at);
    moving.at = drawInstant(start, stop, this.#annealing.random);
    move(period.missing, transfer, -1);
  }

  /**
   * Returns the odds that an unanswered transfer takes effect in a span of time, against its never doing so. They fall with the
   * time since its call. A system may also apply a backlog much later, so a transfer that helps always has a chance.
   */
  #chanceOfUnanswered({ calledAt }: Transfer, start: number, stop: number, energy: number, isNeeded: boolean): number {
    const { meanDuration } = this.#annealing;
    const chance = meanDuration / (meanDuration + start - calledAt) - meanDuration / (meanDuration + stop - calledAt);
    const odds = chance * (isNeeded ? ODDS_IF_NEEDED : USUAL_ODDS);
    if (energy >= 0) return odds;
    return Math.max(odds, energy <= -2 ? ODDS_IF_MENDING : ODDS_IF_HELPFUL);
  }

  #drawRead(moving: MovingPeriod, coldness: number): void {
    const periods = this.#periods;
    const { missing, balances, earliest, latest } = moving;
    let first = periods.indexOf(moving);
    periods.splice(first, 1);
    addTo(this.#periodAt(first).missing, missing);
    while (first > 1 && this.#periodAt(first - 1).at > earliest) first--;
    let count = 0;
    this.#drift.fill(0);
    for (let at = 1; at < periods.length && this.#periodAt(at - 1).at < latest; at++) {
      if (at >= first) count = this.#listSplits(moving, at, count);
      addTo(this.#drift, this.#periodAt(at).missing);
    }
    // A place is a number of transfers plus a number of reads before it.
    const place = this.#places[this.#draw(count, coldness)] as number;
    let at = first;
    while (this.#periodAt(at).end + at < place) at++;
    const previous = this.#periodAt(at - 1);
    const next = this.#periodAt(at);
    moving.end = place - at;
    const start = moving.end > previous.end ? this.#transferAt(moving.end - 1).at : previous.at;
    const stop = moving.end < next.end ? this.#transferAt(moving.end).at : next.at;
    moving.at = drawInstant(Math.max(start, earliest), Math.min(stop, latest), this.#annealing.random);
    addTo(addTo(missing.fill(0), balances), previous.balances, -1);
    for (let member = previous.end; member < moving.end; member++) move(missing, this.#transferAt(member).transfer, -1);
    addTo(next.missing, missing, -1);
    periods.splice(at, 0, moving);
  }

  /** Adds each way in which a read can split a period to the `count` choices so far, and returns their new number. */
  #listSplits({ balances, earliest, latest }: MovingPeriod, at: number, count: number): number {
    const previous = this.#periodAt(at - 1);
    const period = this.#periodAt(at);
    const whole = period.missing;
    const share = period.read === undefined ? 0 : 1;
    const left = this.#left;
    const drift = this.#drift;
    const pull = DISTANCE_ENERGY / this.#annealing.meanAmount;
    const energyAt = (account: number): number => {
      const before = left[account] as number;
      return (
        pull * Math.abs((drift[account] as number) + before) +
        this.#energy(before) +
        share * this.#energy((whole[account] as number) - before)
      );
    };
    let energy = 0;
    for (let account = 0; account < left.length; account++) {
      left[account] = (balances[account] as number) - (previous.balances[account] as number);
      energy += energyAt(account) - share * this.#energy(whole[account] as number);
    }
    this.#annealing.effort.steps += left.length / 2;
    let start = Math.max(previous.at, earliest);
    for (let member = previous.end; start < latest; member++) {
      const next = member < period.end ? this.#transferAt(member) : undefined;
      const stop = Math.min(next?.at ?? period.at, latest);
      if (stop > start) {
        this.#energies[count] = energy;
        this.#weights[count] = stop - start;
        this.#places[count++] = member + at;
        start = stop;
      }
      if (next === undefined) break;
      const { from, to } = next.transfer;
      energy -= energyAt(from) + energyAt(to);
      move(left, next.transfer, -1);
      energy += energyAt(from) + energyAt(to);
    }
    return count;
  }

  /** Draws one of the first `count` choices, by its weight and its energy. */
  #draw(count: number, coldness: number): number {
    const energies = this.#energies;
    const weights = this.#weights;
    let lowest = Number.POSITIVE_INFINITY;
    for (let at = 0; at < count; at++) if ((energies[at] as number) < lowest) lowest = energies[at] as number;
    let total = 0;
    for (let at = 0; at < count; at++) {
      const exponent = coldness * ((energies[at] as number) - lowest);
      if (exponent < NEGLIGIBLE) total += (weights[at] as number) * Math.exp(-exponent);
      weights[at] = total;
    }
    this.#annealing.effort.steps += 2 + count;
    const point = this.#annealing.random.float() * total;
    let drawn = 0;
    while (drawn < count - 1 && (weights[drawn] as number) <= point) drawn++;
    return drawn;
  }
}

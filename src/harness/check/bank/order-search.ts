// Searches for one order of all transfers and reads of a bank.
//
// Transfers have no ids, so a read does not say which of those in flight it has seen. A search that goes forward through the
// history meets too many subsets of them if there are more than some ten clients. This one begins with a guess for the whole
// order, and repairs the stretches in which the guess is wrong. It can find an order, but never shows that there is none.

import { firstWhere } from '../../../runtime/bisect.ts';
import { medianOf } from '../../../runtime/median.ts';
import { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Effort } from '../deadline.ts';
import { type BankHistory, isUnanswered, type Transfer } from './accounts.ts';
import { guessOrder } from './first-guess.ts';
import { mendPeriod } from './mend.ts';
import { findCoveredOrder } from './overdrafts.ts';
import { type Annealing, energyOf, type Period, Stretch } from './stretch.ts';
import { addTo } from './sums.ts';

// These numbers were chosen on simulated banks. Worse ones make the search slower, and never wrong.
/** Inverse temperatures. At the first, right periods dissolve. At the second they form, and at the third they stay. */
const HOT = 1.1;
const COOL = 2.2;
const FROZEN = 6;
/** The first rounds are cool, which is enough where the guess was nearly right. */
const COOL_ROUNDS = 3;
/** Number of sweeps that each round adds to an attempt. */
const SWEEPS_PER_ROUND = 10;
/** Share of the attempts that take a long stretch and stay cool. They move operations that took unusually long. */
const WIDE_SHARE = 0.3;
/** Share of the other late attempts that spend many sweeps on a short stretch. They untangle neighbours with many transfers. */
const NARROW_SHARE = 0.5;
/** Share of the late attempts near unanswered transfers that are kept even if they are worse. */
const WORSE_SHARE = 0.2;
/** A guess may misplace a stale read by as many positions as reads lag, but seldom by more than these. */
const MAX_LAG = 200;
/** Maximum number of transfers from long ago that one attempt considers. */
const MAX_BACKLOG = 200;
/** From this round on, few errors remain that the acknowledged transfers can mend, so the others may be spent on them. */
const FIRST_MENDING_ROUND = 9;
/** Steps to find an order of a period's transfers without an overdraft. They take some milliseconds. */
const COVER_STEPS = 200_000;

interface Attempt {
  /** Number of periods by which the stretch may reach beyond its errors. */
  readonly reach: number;
  readonly sweeps: number;
  readonly firstColdness: number;
}

export class OrderSearch {
  readonly #annealing: Annealing;
  readonly #periods: Period[];
  /** Unanswered transfers that take no effect in the order, sorted by their calls. */
  #unused: Transfer[];
  /** Whether the period at each position is right, once that is known. Every round asks for all, but replaces only a few. */
  readonly #isKnownRight: (boolean | undefined)[];
  /** Number of reads during a typical operation, at least 1. */
  readonly #overlap: number;

  constructor(history: BankHistory, effort: Effort) {
    const { transfers, reads } = history;
    const answered = [...transfers, ...reads].filter((timed) => !isUnanswered(timed));
    const meanDuration = sum(answered, ({ operation }) => operation.returnedAt - operation.calledAt) / answered.length;
    const meanAmount = transfers.length === 0 ? 1 : sum(transfers, ({ amount }) => amount) / transfers.length;
    this.#annealing = { random: new Random(1), effort, meanAmount, meanDuration };
    const positions = answered.reduce((last, { operation }) => Math.max(last, operation.returnedAt), 1);
    this.#periods = guessOrder(history, this.#annealing);
    this.#isKnownRight = this.#periods.map((_, at) => (at === 0 ? true : undefined));
    const lags = this.#periods.map(({ read, at }) => Math.max(0, (read?.operation.calledAt ?? 0) - at));
    const lag = Math.min(medianOf(lags), MAX_LAG);
    this.#overlap = Math.max(1, ((meanDuration + lag) * reads.length) / positions);
    this.#unused = transfers.filter(isUnanswered);
  }

  /** The order as it is now. */
  get periods(): readonly Period[] {
    return this.#periods;
  }

  get unused(): readonly Transfer[] {
    return this.#unused;
  }

  /** Returns the periods whose transfers do not explain their read, or overdraw an account. Without any, the order is found. */
  findWrongPeriods(): Period[] {
    return this.#periods.filter((_, at) => !this.#isRight(at));
  }

  /** Makes one attempt at each wrong stretch, and yields often, so that the caller can stop it. A later round works harder. */
  *repair(round: number): Generator<void> {
    const { random } = this.#annealing;
    const last = this.#periods.length - 1;
    for (let at = 1; at <= last; at++) {
      if (this.#isRight(at)) continue;
      const attempt = this.#planAttempt(round);
      const end = this.#findEndOfErrors(at, Math.min(last, at + 5 * attempt.reach + 8));
      const first = Math.max(1, at - random.integer(0, attempt.reach));
      yield* this.#anneal(first, Math.min(last, end + random.integer(0, attempt.reach)), attempt, round);
      if (round >= FIRST_MENDING_ROUND) for (let each = at; each <= end; each++) this.#mend(each, round);
      at = end;
      yield;
    }
  }

  #planAttempt(round: number): Attempt {
    const { random } = this.#annealing;
    const sweeps = SWEEPS_PER_ROUND * (round + 1);
    const growth = random.float() * round;
    if (round < COOL_ROUNDS) return { reach: Math.ceil(this.#overlap / 2), sweeps, firstColdness: round === 0 ? FROZEN : COOL };
    if (random.chance(WIDE_SHARE))
      return { reach: Math.ceil(this.#overlap * (2 + growth / 3)), sweeps: Math.ceil(sweeps / 3), firstColdness: COOL };
    if (round >= FIRST_MENDING_ROUND && random.chance(NARROW_SHARE))
      return {
        reach: random.integer(1, Math.ceil(this.#overlap / 2)),
        sweeps: 4 * sweeps,
        firstColdness: HOT + random.float() / 2,
      };
    return { reach: Math.ceil(this.#overlap * (0.5 + growth / 16)), sweeps, firstColdness: HOT + random.float() / 2 };
  }

  /** Returns the period by which the errors since `first` cancel each other, as those of a misplaced transfer do. */
  #findEndOfErrors(first: number, limit: number): number {
    const total = [...this.#periodAt(first).missing];
    let end = first;
    for (let at = first + 1; at <= limit && total.some((amount) => amount !== 0); at++) {
      addTo(total, this.#periodAt(at).missing);
      if (!this.#isRight(at)) end = at;
    }
    return end;
  }

  /** Anneals the periods from `first` to `last`, and usually keeps the result only if it is no worse. */
  *#anneal(first: number, last: number, { sweeps, firstColdness }: Attempt, round: number): Generator<void> {
    const before = this.#periodAt(first - 1);
    const old = this.#periods.slice(first, last + 1);
    const offered = this.#drawUnused(before.at, this.#periodAt(last).at, round);
    const leeway = this.#annealing.meanDuration * 3 * (1 + this.#annealing.random.float() * round);
    const stretch = new Stretch(before, old, offered, leeway, this.#annealing);
    const cooling = Math.max(0, COOL - firstColdness) / sweeps;
    for (let sweep = 0; sweep < sweeps + 2; sweep++) {
      stretch.sweep(sweep < sweeps ? firstColdness + sweep * cooling : FROZEN);
      if (stretch.isExplained) break;
      yield;
    }
    const { periods, unused } = stretch.result();
    // Unanswered transfers can make wrong periods look right, and leave one error that no better state is near to.
    const mayGetWorse = round >= FIRST_MENDING_ROUND && offered.length > 0 && this.#annealing.random.chance(WORSE_SHARE);
    if (!mayGetWorse && this.#weighErrors(periods) > this.#weighErrors(old) + 1e-9) return;
    for (const [at, period] of periods.entries()) this.#replace(first + at, period);
    if (offered.length + unused.length === 0) return;
    const wasOffered = new Set(offered);
    const others = this.#unused.filter((transfer) => !wasOffered.has(transfer));
    this.#unused = [...others, ...unused].sort((a, b) => a.calledAt - b.calledAt);
  }

  #mend(at: number, round: number): void {
    const period = this.#periodAt(at);
    if (period.missing.every((amount) => amount === 0)) return;
    const mended = mendPeriod([this.#periodAt(at - 1), period, this.#periodAt(at + 1)], this.#unused, round, this.#annealing);
    if (mended === undefined) return;
    this.#replace(at, mended.period);
    this.#replace(at + 1, mended.next);
    this.#unused = this.#unused.filter((transfer) => !mended.changed.has(transfer));
  }

  /** An error weighs less among unanswered transfers, because they offer many ways to mend it. */
  #weighErrors(periods: readonly Period[]): number {
    return sum(periods, ({ missing, transfers }) => {
      const unanswered = transfers.filter(({ transfer }) => isUnanswered(transfer));
      return energyOf(missing, this.#annealing.meanAmount) / (1 + unanswered.length);
    });
  }

  /** Returns the unused transfers that were called around a span of time, and now and then some older ones. */
  #drawUnused(start: number, end: number, round: number): Transfer[] {
    const { random, meanDuration } = this.#annealing;
    const calledBy = (position: number) => firstWhere(this.#unused, ({ calledAt }) => calledAt >= position);
    const firstRecent = calledBy(start - meanDuration * (2 + round / 2));
    const recent = this.#unused.slice(firstRecent, calledBy(end));
    if (round < COOL_ROUNDS || random.chance(0.5)) return recent;
    return [...random.shuffle(this.#unused.slice(0, firstRecent)).slice(0, MAX_BACKLOG), ...recent];
  }

  #periodAt(at: number): Period {
    return this.#periods[at] as Period;
  }

  #replace(at: number, period: Period): void {
    this.#periods[at] = period;
    this.#isKnownRight[at] = undefined;
  }

  #isRight(at: number): boolean {
    return (this.#isKnownRight[at] ??= this.#examine(at));
  }

  #examine(at: number): boolean {
    const period = this.#periodAt(at);
    if (period.missing.some((amount) => amount !== 0)) return false;
    const transfers = period.transfers.map(({ transfer }) => transfer);
    return findCoveredOrder(this.#periodAt(at - 1).balances, transfers, this.#annealing.effort, COVER_STEPS) === 'found';
  }
}

// Fills the rises of a counter with whole additions. This is a beam search: after each rise it keeps only the best few ways.

import { firstWhere } from '../../../runtime/bisect.ts';
import { sum } from '../../../runtime/sum.ts';
import { type Addition, byReturn, groupByFirstRise, type Rise, type Rises } from './rises.ts';

/** One way to fill the rises so far. */
export interface Filling {
  /** Certain additions that could be in these rises, but are not, in the order of their returns. */
  readonly pending: readonly Addition[];
  /** Number of spare additions that are used, for each of their amounts. */
  readonly used: readonly number[];
  /** Total of the spare additions that are used. */
  readonly spent: number;
}

export interface Beam {
  /** Number of fillings to keep. */
  readonly width: number;
  /** Number of ways in which each filling is continued. */
  readonly branches: number;
  /** Worth of keeping the smallest addition for later, against the risk of keeping one that is due in the next rise. */
  readonly worthOfSmallest: number;
  /** Total of spare additions that a filling may use. */
  readonly allowance: number;
}

/** A choice among the first candidates of a rise. */
interface Choice {
  readonly next: number;
  /** Amount that the rise still lacks. */
  readonly room: number;
  readonly skipped: readonly Addition[];
}

/** Steps that the search may spend on one way to continue a filling. Enough for some 50 clients. */
const STEPS_PER_BRANCH = 200;

export class WholeFill {
  readonly start: Filling;
  steps = 0;
  /** Whether any filling was dropped. If none was, a rise without fillings proves that the history is wrong. */
  hasDropped = false;
  readonly #rises: readonly Rise[];
  readonly #smallest: number;
  readonly #arriving: (rise: number) => readonly Addition[];
  /** The calls of the spare additions, for each amount, from the largest down. Small amounts fit anywhere, so they are kept. */
  readonly #spares: readonly { readonly amount: number; readonly calls: readonly number[] }[];

  constructor(layout: Rises) {
    this.#rises = layout.rises;
    this.#smallest = layout.certain.reduce((least, { amount }) => Math.min(least, amount), Infinity);
    this.#arriving = groupByFirstRise(layout);
    this.#spares = [...Map.groupBy(layout.spare, ({ amount }) => amount)]
      .map(([amount, additions]) => ({ amount, calls: additions.map(({ operation }) => operation.calledAt) }))
      .sort((a, b) => b.amount - a.amount);
    this.start = { pending: [], used: this.#spares.map(() => 0), spent: 0 };
  }

  /** Returns the best ways to continue these fillings through the rise with the index `at`. */
  fill(at: number, fillings: readonly Filling[], beam: Beam): Filling[] {
    const found: Filling[] = [];
    for (const filling of fillings) {
      this.#continue(at, filling, beam, 0, found);
      // The first ways of that order all use up the small additions, which a later rise of 1 or 2 may need.
      if (this.hasDropped) this.#continue(at, filling, beam, 2 * this.#smallest, found);
    }
    if (found.length <= 1) return found;
    // Fillings that differ only in which spares they have used would crowd out all others, so each group takes turns.
    const ranked = [...Map.groupBy(found, identifyPending).values()].flatMap((group) => {
      const ease = this.#rateEase(group[0] as Filling, at, beam);
      const distinct = group.length === 1 ? group : [...new Map(group.map((each) => [each.used.join(), each])).values()];
      const priced = distinct.map((filling) => ({ filling, price: this.#priceSpares(filling) }));
      return priced.sort((a, b) => a.price - b.price).map((each, turn) => ({ ...each, ease, turn }));
    });
    ranked.sort((a, b) => a.turn - b.turn || a.price - b.price || b.ease - a.ease);
    this.hasDropped ||= ranked.length > beam.width;
    return ranked.slice(0, beam.width).map(({ filling }) => filling);
  }

  /** Small spares cost most. They fit anywhere, and would otherwise run out while large ones are left. */
  #priceSpares({ used }: Filling): number {
    return sum(this.#spares.map(({ amount }, at) => (used[at] as number) / amount));
  }

  /** Rates how easy the next rises are to fill. Small additions fit any rise, and additions that are due soon may not fit at all. */
  #rateEase({ pending }: Filling, at: number, { worthOfSmallest }: Beam): number {
    return sum(pending, ({ amount, last }) => {
      const size = amount / this.#smallest;
      return worthOfSmallest / size - size / (last - at);
    });
  }

  /**
   * Adds the ways to continue one filling to `found`. Tries the additions that return first before the others.
   * @param savedUpTo additions up to this amount are first left for later
   */
  #continue(at: number, filling: Filling, { branches, allowance }: Beam, savedUpTo: number, found: Filling[]): void {
    const { from, to, seenBy } = this.#rises[at] as Rise;
    const candidates = [...filling.pending, ...this.#arriving(at)].sort(byReturn);
    const maxSteps = this.steps + candidates.length + STEPS_PER_BRANCH * branches;
    const maxFound = found.length + branches;
    const isOver = (): boolean => this.steps > maxSteps || found.length >= maxFound;
    const choices: Choice[] = [{ next: 0, room: to - from, skipped: [] }];
    for (let choice = choices.pop(); choice !== undefined; choice = choices.pop()) {
      if (isOver()) {
        this.hasDropped = true;
        return;
      }
      this.steps++;
      const { next, room, skipped } = choice;
      // What was called after the return of a skipped addition must wait for it.
      const before = Math.min(seenBy.returnedAt, skipped[0]?.operation.returnedAt ?? Infinity);
      const candidate = candidates[next];
      const isDue = candidate !== undefined && candidate.last <= at;
      if (room === 0 && !isDue) {
        found.push({ ...filling, pending: [...skipped, ...candidates.slice(next)] });
      } else if (candidate === undefined) {
        const spent = filling.spent + room;
        if (spent > allowance) continue;
        for (const used of this.#drawSpares(filling.used, room, before, isOver)) found.push({ pending: skipped, used, spent });
      } else {
        const { amount, operation } = candidate;
        const skip = isDue ? undefined : { next: next + 1, room, skipped: [...skipped, candidate] };
        if (skip !== undefined && amount > savedUpTo) choices.push(skip);
        // Of two additions with the same amount, the one that returns first can always go first.
        const hasRival = skipped.some((each) => each.amount === amount && each.operation.calledAt < before);
        if (amount <= room && operation.calledAt < before && !hasRival)
          choices.push({ next: next + 1, room: room - amount, skipped });
        if (skip !== undefined && amount <= savedUpTo) choices.push(skip);
      }
    }
  }

  /** Yields each way to make up `total` of the unused spare additions that were called before a position. */
  *#drawSpares(used: readonly number[], total: number, before: number, isOver: () => boolean): Generator<readonly number[]> {
    const free = this.#spares.map(({ calls }, at) =>
      Math.max(0, firstWhere(calls, (call) => call > before) - (used[at] as number)),
    );
    const amounts = this.#spares.map(({ amount }) => amount);
    const draws = [{ at: 0, lacking: total, worth: sum(free.map((count, at) => count * (amounts[at] as number))), used }];
    this.steps += free.length;
    for (let draw = draws.pop(); draw !== undefined; draw = draws.pop()) {
      if (isOver()) {
        this.hasDropped = true;
        return;
      }
      this.steps++;
      const { at, lacking } = draw;
      const amount = amounts[at];
      if (lacking === 0) yield draw.used;
      if (lacking === 0 || amount === undefined) continue;
      const worth = draw.worth - amount * (free[at] as number);
      const most = Math.min(free[at] as number, Math.floor(lacking / amount));
      for (let count = Math.max(0, Math.ceil((lacking - worth) / amount)); count <= most; count++) {
        const more = count === 0 ? draw.used : draw.used.with(at, (used[at] as number) + count);
        draws.push({ at: at + 1, lacking: lacking - count * amount, worth, used: more });
      }
    }
  }
}

function identifyPending({ pending }: Filling): string {
  return pending.map(({ operation }) => operation.calledAt).join();
}

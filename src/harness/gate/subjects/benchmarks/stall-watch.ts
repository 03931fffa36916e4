// Decides which rounds of a benchmark are long. A usual round times some 70 ms of each side, so it misses a rare stall in most
// rounds and overstates it in the others. A rank test then finds no change in the mean.

import { medianOf } from '../../../../runtime/median.ts';
import type { PairedSamples } from './paired-round.ts';
import { meanOf } from '../../../../runtime/sum.ts';

/** A round shows a stall if its ratio of the means differs from its ratio of the medians by this much. */
const MIN_STALL = Math.log(1.1);

/** Number of long rounds after a round with a stall. */
const LONG_ROUNDS = 3;

/** Sampling time of each side in a long round. */
const LONG_MS = 360;

/** The same once two rounds in a row had a stall. A round with one or two stalls says little about their share of the time. */
const LONGEST_MS = 1_000;

/** The first round is long, and so are those after a stall. A stall in BASE counts as one in HEAD does, so no side is favoured. */
export class StallWatch {
  #longRounds = 1;
  #stallsInRow = 0;

  /** Sampling time of each side in the next round. Undefined for a usual round. */
  get samplingMs(): number | undefined {
    if (this.#longRounds === 0) return undefined;
    return this.#stallsInRow >= 2 ? LONGEST_MS : LONG_MS;
  }

  record({ base, head }: PairedSamples): void {
    const skewOf = (samples: readonly number[]) => Math.log(meanOf(samples) / medianOf(samples));
    const hasStall = Math.abs(skewOf(head) - skewOf(base)) > MIN_STALL;
    this.#stallsInRow = hasStall ? this.#stallsInRow + 1 : 0;
    this.#longRounds = hasStall ? LONG_ROUNDS : Math.max(0, this.#longRounds - 1);
  }
}

// Computes every rate of a load: what ended in a stretch of time, divided by the length of that stretch.

import { sum } from '../../../runtime/sum.ts';
import { type Phase, PHASES } from '../../result/schema.ts';
import type { ThresholdTags } from '../../scenario/thresholds.ts';
import type { LoadSpan, RunningTime } from './load-times.ts';

/** Selects a stretch of time: the time within some phases in which any of some loads ran. */
export interface Stretch extends Pick<ThresholdTags, 'phase' | 'afterWarmup'> {
  /** Default: all loads. */
  readonly loads?: readonly string[] | undefined;
}

/** Counts the things of one load by the phase in which they ended, whenever they began. */
export class Tally {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #span: LoadSpan | undefined;
  /** `onTime` ended while the load began operations, and `late` afterwards. Both are in the order of PHASES. */
  readonly #onTime = PHASES.map(() => 0);
  readonly #late = PHASES.map(() => 0);
  readonly #offer: Offer | undefined;

  /**
   * @param span when the load ran; by default always
   * @param offer limits the rate, if the things are operations of a load with a constant rate
   */
  constructor(phaseAt: (ms: number) => Phase, span?: LoadSpan, offer?: Offer) {
    this.#phaseAt = phaseAt;
    this.#span = span;
    this.#offer = offer;
  }

  /** Returns the share of what ended in these phases that counts towards a rate. */
  countedShare(phases: readonly Phase[], runningTime: RunningTime): number {
    return this.#offer?.countedShare(phases, runningTime) ?? 1;
  }

  add(endedMs: number, amount = 1): void {
    this.#span?.ended(endedMs);
    const amounts = this.#span?.isLate(endedMs) === true ? this.#late : this.#onTime;
    (amounts[PHASES.indexOf(this.#phaseAt(endedMs))] as number) += amount;
  }

  /** Whether the load has ended no operation in the warm-up. */
  get outlastsWarmup(): boolean {
    return this.#span !== undefined && this.#phaseAt(this.#span.firstEndMs) !== 'warmup';
  }

  /** Returns what ended in these phases while the load ran. With `withStragglers`, what ended afterwards counts too. */
  within(phases: readonly Phase[], withStragglers = false): number {
    const hasLate = withStragglers || this.#span?.includesWait === true;
    const amountAt = (at: number): number => (this.#onTime[at] as number) + (hasLate ? (this.#late[at] as number) : 0);
    return sum(phases, (phase) => amountAt(PHASES.indexOf(phase)));
  }
}

/**
 * Keeps the rates of a load at or below its constant rate. If a generator or a system is 0.7 s behind when the warm-up ends, and
 * catches up within the next 6 s, then 67 operations end for every 60 that were offered. Nobody has shown that the system
 * sustains 67, so each operation of that stretch counts as 60/67.
 */
export class Offer {
  readonly #load: string;
  readonly #perMs: number;
  /** All operations of the load that its schedule has offered. */
  readonly ends: Tally;

  constructor(load: string, perMs: number, ends: Tally) {
    this.#load = load;
    this.#perMs = perMs;
    this.ends = ends;
  }

  countedShare(phases: readonly Phase[], runningTime: RunningTime): number {
    const offered = this.#perMs * sum(phases, (phase) => runningTime({ phase, loads: [this.#load] }));
    const ended = this.ends.within(phases);
    return ended > offered ? offered / ended : 1;
  }
}

interface Tallied {
  readonly ends: Tally;
}

/** Creates a tally for a load. */
export type CreateTally = (load: string) => Tally;

/**
 * Returns the rate per second at which the cells' things ended in the stretch. Undefined if no load ran in the stretch. Pass the
 * cells of all phases, because a cell holds what was due in its phase, and some of that ended in a later one.
 * @param withStragglers also counts what ended after its load, so that a rate of failures misses none
 */
export function rateIn(
  cells: readonly Tallied[],
  stretch: Stretch,
  runningTime: RunningTime,
  withStragglers = false,
): number | undefined {
  const [phases, lengthMs] = [phasesIn(stretch), lengthOf(stretch, runningTime)];
  if (lengthMs <= 0) return undefined;
  const ended = sum(cells, ({ ends }) => ends.within(phases, withStragglers));
  const counted = withStragglers ? ended : sum(cells, ({ ends }) => ends.within(phases) * ends.countedShare(phases, runningTime));
  // A limited rate is rounded, because a threshold such as rate>=100 must not fail at 99.99999999999999.
  return counted === ended ? perSecond(ended, lengthMs) : Number(perSecond(counted, lengthMs).toPrecision(12));
}

/** Divides what ended in a stretch by the stretch's length. A stretch without length has the rate 0. */
export function perSecond(ended: number, lengthMs: number): number {
  return lengthMs > 0 ? Math.min(Number.MAX_VALUE, (ended * 1_000) / lengthMs) : 0;
}

/** Returns the length of a stretch in milliseconds. */
export function lengthOf(stretch: Stretch, runningTime: RunningTime): number {
  return sum(phasesIn(stretch), (phase) => runningTime({ phase, loads: stretch.loads }));
}

/**
 * Leaves the warm-up out of a stretch that names no phase. The warm-up stays if the loads ran only in it. It also stays if no
 * operation ended in it, because long iterations would otherwise count without the time that they took.
 */
export function measuredPart(cells: readonly Tallied[], stretch: Stretch, runningTime: RunningTime): Stretch {
  const later = { ...stretch, afterWarmup: true } as const;
  const outlastsWarmup = cells.length > 0 && cells.every(({ ends }) => ends.outlastsWarmup);
  return outlastsWarmup || lengthOf(later, runningTime) === 0 ? stretch : later;
}

function phasesIn({ phase, afterWarmup }: Stretch): readonly Phase[] {
  if (phase !== undefined) return [phase];
  return afterWarmup === true ? PHASES.filter((each) => each !== 'warmup') : PHASES;
}

// An experiment is something that the gate measures on both sides, round by round: a microbenchmark, a scenario or a command.

import { ExpectedError } from '../../../runtime/exit-code.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { HUGE, type Leap } from './gate-rule.ts';
import type { GateRow, RowLabel, TimedRow } from '../../result/documents/rows.ts';

export interface Experiment {
  readonly kind: GateRow['kind'];
  /** 'suite/name' of a benchmark, or the name of a scenario. */
  readonly id: string;
  /** A round may append metrics, such as those of a request that it has seen for the first time. */
  readonly metrics: readonly Metric[];
  /** Whether a round runs only on its assigned core, so that other benchmarks can use the remaining cores. */
  readonly needsOneCore?: boolean;
  /** Whether the gate will fail because of this experiment. Its other metrics then get only a few rounds. */
  readonly isClearlyWorse?: boolean;
  /** HEAD's time divided by BASE's in a rough trial. The experiment with the highest one gets its first round first. */
  readonly trialRatio?: number | undefined;
  /** Fields that the result has for each of the metrics. */
  readonly details?: Pick<TimedRow, 'edited' | 'callsPerSample'>;
  /** Receives the metrics whose slowdown the next rerun is to confirm. */
  expectRerun?(metrics: readonly Metric[]): void;
  /**
   * Plays one round. Resolves with a pair for each metric, or undefined for a metric that this round says nothing about.
   * @throws ExperimentError when this experiment cannot be measured and must be dropped; DisturbedError
   * when only this round is unusable; the signal's reason when aborted
   */
  play(which: RoundKind, surroundings: Surroundings): Promise<readonly (Pair | undefined)[]>;
}

export interface Metric extends Pick<TimedRow, 'unit' | 'better' | 'measure' | 'question'> {
  readonly label: RowLabel & Pick<TimedRow, 'isTotal'>;
  /** Name that the gate prints: 'suite/name', or scenario and metric. */
  readonly id: string;
  /** ln of the smallest ratio that counts as a change. Default: `MIN_CHANGE`. */
  readonly leastChange?: number;
  /** Smaller values count as this one in a ratio, so that noise near 0 is no change. In the metric's unit. */
  readonly floor?: number;
  /** A round whose sides differ by fewer bytes counts as no change. */
  readonly minChangeBytes?: number;
  /** Replaces the rule for huge changes (`HUGE`), for a metric whose rounds scatter more than that rule assumes. */
  readonly leap?: Leap;
  /** Set while a round has too few samples for a precise value. Says how many it has. */
  readonly fewSamples?: string | undefined;
  /** Why the gate needs no verdict on this time. A slowdown that it finds still counts. */
  readonly notRequired?: string | undefined;
  /** Set for a metric other than a time if BASE has it in most rounds. A lack of pairs is then missing evidence. */
  readonly isSteady?: boolean;
  /** Why some rounds have no pair, if that casts doubt on the metric. */
  readonly doubt?: string | undefined;
}

/** Whether a metric measures memory. Memory hardly varies between processes, so a change in it needs no rerun. */
export function isMemory({ measure }: Pick<Metric, 'measure'>): boolean {
  return measure === 'allocated' || measure === 'prepared' || measure === 'retained';
}

/**
 * Whether a time has at least doubled in three of four rounds, which the luck of a process cannot explain.
 * @param worsenings ln of how much worse HEAD was in each round
 */
export function isClearSlowdown({ measure, leastChange = 0, leap = HUGE }: Metric, worsenings: readonly number[]): boolean {
  const beyond = worsenings.filter((round) => round > Math.max(Math.LN2, leastChange, leap.change)).length;
  return measure === 'time' && beyond >= Math.max(leap.rounds, 0.75 * worsenings.length);
}

/** Measurements of one round, in the metric's unit, at least 0. */
export interface Pair {
  readonly base: number;
  readonly head: number;
}

export interface Surroundings {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly random: Random;
  /** Core for both sides; undefined where processes cannot be pinned. */
  readonly core: number | undefined;
  /** Another core, on which one side can prepare meanwhile. Without a spare core, the sides prepare one after the other. */
  readonly spareCore?: number | undefined;
}

/** 'first' rounds lead to a verdict. 'rerun' rounds are measured afterwards, to confirm a slowdown. */
export type RoundKind = 'first' | 'rerun';

/** One side cannot be measured. The message says which, and why. */
export class ExperimentError extends ExpectedError {
  override readonly name: string = 'ExperimentError';
}

export class DisturbedError extends Error {
  override readonly name = 'DisturbedError';
}

/** Neither side does anything that takes time, so there is nothing to compare. */
export class IdleError extends ExperimentError {
  override readonly name = 'IdleError';
}

export class ViolationError extends ExperimentError {
  override readonly name = 'ViolationError';
}

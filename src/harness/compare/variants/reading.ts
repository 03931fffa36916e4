// The measurements of a sweep, before they are judged.

import type { SweptFigure, VariantLimit, VariantLoad, VariantProblem } from '../../result/documents/sweep.ts';

export interface VariantSample {
  /** In the unit of its figure. */
  readonly value: number;
  /**
   * What `value` is divided by before variants are compared. A benchmark is timed beside the reference, whose time in that pair
   * cancels the machine's speed of the moment. Default 1.
   */
  readonly divisor?: number;
  /** For a search: the truth lies between `value` and this, which may be Infinity. */
  readonly upperBound?: number;
}

/** One measurement of one variant. */
export interface VariantReading {
  readonly variant: number;
  /** Absent if the measurement gave no figure that can be trusted. */
  readonly sample?: VariantSample | undefined;
  readonly problem?: VariantProblem | undefined;
  readonly load?: VariantLoad | undefined;
  readonly limit?: VariantLimit | undefined;
  readonly report?: string | undefined;
}

export interface RoundReading extends VariantReading {
  /** From 0. */
  readonly round: number;
}

/** All readings of one figure. */
export interface VariantSeries {
  readonly figure: SweptFigure;
  readonly readings: readonly RoundReading[];
}

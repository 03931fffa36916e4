// The interface between a sweep and its three kinds of subject: benchmarks, commands and scenarios.

import type { Surroundings } from '../../compare/rounds/experiment.ts';
import type { VariantReading } from '../../compare/variants/reading.ts';
import type { SweptFigure, VariantProblem } from '../../result/documents/sweep.ts';
import type { SweepOptions } from '../sweep-options.ts';
import type { VariantSide } from '../variant-sides.ts';

export interface FigureReading extends VariantReading {
  /** Absent if the reading belongs to all figures of its subject, as a failure does. */
  readonly figure?: SweptFigure;
}

export interface SweepSubject {
  /** Names the subject, and its table while no reading has named a figure. */
  readonly figure: SweptFigure;
  /** The numbers of rounds after which the sweep may stop, ascending. */
  readonly looks: readonly number[];
  /** Measures one variant once. A variant's failure is a reading. @throws the signal's reason */
  measure(side: VariantSide, round: number, surroundings: Surroundings): Promise<readonly FigureReading[]>;
}

export interface SubjectContext extends SweepOptions {
  readonly sides: readonly VariantSide[];
  /** The sweep's temporary folder. */
  readonly folder: string;
  /** The folder of sweep.json. */
  readonly resultFolder: string;
  readonly cleanup: AsyncDisposableStack;
  /** Receives what the result must say besides its tables. */
  readonly notes: Set<string>;
}

export function failureOf({ variant }: VariantSide, reason: string): FigureReading {
  const problem: VariantProblem = { kind: 'error', reason };
  return { variant, problem };
}

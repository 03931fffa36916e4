// The rows of `compare` and `history`, whose values were recorded in separate runs. With the gate's rows, they make one union.

import { z } from 'zod';
import type { COST_UNITS } from '../parts/costs.ts';
import type { NodeFigure } from '../parts/node-figures.ts';
import { COUNTED_QUANTITIES, type GateCause } from './causes.ts';
import type { GateRow, MeasuredRow, RowLabel, RowVerdict } from './rows.ts';

export const interval = z.tuple([z.number().min(0), z.number().min(0)]);

export const quantity = z.strictObject({
  value: z.number().min(0),
  interval95: interval
    .optional()
    .describe('From order statistics within the one recording. Absent where there is one number only'),
});
export type Quantity = z.infer<typeof quantity>;

export const requestQuantity = z.enum(['failures', ...COUNTED_QUANTITIES]);
export type RequestQuantity = z.infer<typeof requestQuantity>;

type RecordedUnit = Exclude<MeasuredRow['unit'], 'instructions'>;

export type RecordedVerdict = Extract<RowVerdict, 'slower' | 'faster' | 'undecided' | 'same'>;

interface RecordedFields extends RowLabel {
  readonly verdict: RecordedVerdict;
  readonly reason?: string | undefined;
  readonly unit: RecordedUnit;
}

interface RecordedValues extends RecordedFields {
  readonly base: number;
  readonly head: number;
}

/** Names a row of a run's page. */
export interface RequestName {
  readonly part: string;
  /** The fields by which programs find the row in the JSON. */
  readonly stored: { readonly row: string; readonly label?: string };
  /** Whether the row spans several requests. */
  readonly isTotal: boolean;
}

/** A time or a rate of a load, or a figure of a benchmark. */
export interface RecordedTimeRow extends Omit<RecordedFields, 'part'>, Partial<RequestName> {
  readonly type: 'recorded time';
  readonly kind: 'microbenchmark' | 'scenario';
  /** The name of the figure in the JSON, and of its series in `history`. */
  readonly metric: string;
  readonly unit: Exclude<RecordedUnit, 'percent'>;
  readonly better: 'lower' | 'higher';
  readonly base?: Quantity;
  readonly head?: Quantity;
  readonly ratio?: number;
  /** The ratio without the change in the machine's speed. */
  readonly corrected?: number;
  readonly ratioInterval?: [number, number];
  /** The row is undecided whatever its values are, because a run was unsound, or the two differ in their set-up. */
  readonly isIncomparable?: boolean;
}

/** The time of a single request in the survey, or its CPU time in a service. */
export interface SurveyRow extends RecordedValues {
  readonly type: 'survey';
  readonly load: string;
  readonly part: string;
}

/** The failures of a request in percent, or a count of one request. */
export interface RecordedCountRow extends Omit<RecordedValues, 'part'>, RequestName {
  readonly type: 'recorded count';
  readonly figure: RequestQuantity;
  /** The count is the same for its limit, but has changed by more than noise. */
  readonly hasMoved?: boolean;
  readonly causes?: GateCause[];
}

/** A cost of a cluster, whose account is the `part`, or a figure of the reference cluster's nodes. */
export interface RecordedCostRow extends Omit<RecordedValues, 'unit'>, Pick<NodeFigure, 'better'> {
  readonly type: 'recorded cost';
  readonly unit: (typeof COST_UNITS)[number];
  /** More of a counter of the members, such as hits of a cache, need not be worse. */
  readonly isOwnCounter?: true;
}

/** A change of level in a series of `history`. A small change is the `same`. */
export interface StepRow extends RecordedValues {
  readonly type: 'step';
  /** The name of the series in the JSON. */
  readonly metric: string;
  readonly quantity?: RequestQuantity | undefined;
  readonly isCost: boolean;
  /** Whether too few results follow the step for a test. */
  readonly isRecent: boolean;
  /** The commit or the result that first shows it. */
  readonly since: string;
}

export type RecordedRow = RecordedTimeRow | SurveyRow | RecordedCountRow | RecordedCostRow | StepRow;

/** One figure of BASE and HEAD with its verdict, from any command. */
export type ComparedRow = GateRow | RecordedRow;

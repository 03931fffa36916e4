// A figure is one value that a round reads from one side of a scenario, with the rule by which the gate judges it.

import { HUGE } from '../../../../compare/rounds/gate-rule.ts';
import type { SampleSet } from '../../../../load/statistics/thresholds/threshold-samples.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import type { PlayedTurn } from '../../../../run/turns.ts';
import type { Aggregation } from '../../../../options/threshold-expression.ts';
import type { Metric } from '../../../../compare/rounds/experiment.ts';
import type { TracedRequest } from './call-counter.ts';
import type { GatedRoute } from '../../../../result/parts/routes.ts';

/** The measurements of one side in one round. */
export interface SideRound extends Partial<Pick<PlayedTurn, 'selectSamples'>> {
  readonly result: ScenarioResult;
  /** The result of the turn before, if the system kept running. */
  readonly previous?: ScenarioResult | undefined;
  /** Share of the result's duration in which this side had the load. Default 1. */
  readonly timeShare?: number;
  readonly routes: readonly TracedRequest[];
  /** Bytes that members sent to each other. Known only in turns. */
  readonly traffic?: readonly { readonly from: string; readonly to: string; readonly bytes: number }[];
}

export type FigureRule = Pick<
  Metric,
  'measure' | 'unit' | 'better' | 'leastChange' | 'minChangeBytes' | 'floor' | 'leap' | 'notRequired'
>;

export interface Figure {
  /** The metric's id without the name of the scenario. */
  readonly name: string;
  /** The parts of `name`, for reports. Default: a figure of the whole scenario. */
  readonly label?: Omit<Metric['label'], 'experiment'>;
  /** The thing that the figure describes, with whose name `name` begins. Default: the whole scenario. */
  readonly about?: {
    readonly topic: 'route' | 'step' | 'threshold';
    readonly name: string;
    readonly route?: Omit<GatedRoute, 'scenario'> | undefined;
    /** The rest of the figure's name, such as 'p50'. A threshold has none. */
    readonly figure?: string;
  };
  readonly rule: FigureRule;
  /** Undefined if the round has no sample. */
  readonly value: number | undefined;
  /** For a time: the samples that it rests on, and the number that makes it precise enough. */
  readonly samples?: { readonly count: number; readonly needed: number; readonly pooling?: Pooling };
  /** The duration of --min-change as a share of this value. */
  readonly ignoredShare?: number;
  /** Whether the figure is a threshold that k6 passes if it has no sample. */
  readonly mayBeEmpty?: boolean;
}

/** Names a figure that sums up the requests of a service or a fault. */
export function nameTotal(part: string, figure: string): Pick<Figure, 'name' | 'label'> {
  return { name: `${part}: ${figure}`, label: { part, figure, isTotal: true } };
}

/** Describes how the samples of several rounds make one value. */
interface Pooling {
  readonly aggregation: Aggregation;
  /** Samples that each side needs for one pair. */
  readonly minCount: number;
  readonly read: () => SampleSet;
}

/**
 * Smallest change of a request's time or cost that is reported, as a ratio. Two processes of the same code can
 * differ by several percent for as long as they run.
 */
export const MIN_SERVICE_RATIO = 1.1;
export const MIN_SERVICE_CHANGE = Math.log(MIN_SERVICE_RATIO);

export const MIN_TAIL_CHANGE = Math.log(1.25);

export const TIME: FigureRule = { measure: 'time', unit: 'ms', better: 'lower' };
export const MEDIAN: FigureRule = { ...TIME, leastChange: MIN_SERVICE_CHANGE };
export const TAIL: FigureRule = {
  ...TIME,
  measure: 'tail',
  leastChange: MIN_TAIL_CHANGE,
  leap: { ...HUGE, change: Math.log(5) },
};

// Chart data. The harness writes it into the page, and the browser code reads it.

export type ColourName = 'p50' | 'p95' | 'p99' | 'max' | 'offered' | 'ok' | 'bad' | 'dropped' | Shade;
/** Colours for series of the same kind. */
export type Shade = 'a' | 'b' | 'c' | 'd' | 'e' | 'f' | 'g' | 'h';

export interface ChartSeries {
  readonly label: string;
  readonly colour: ColourName;
  readonly style: 'line' | 'area' | 'dashed' | 'dotted' | 'thin' | 'points';
  /** One value per entry of the chart's `at`. Null where nothing was measured. */
  readonly values: readonly (number | null)[];
  /** The interval of each value, which is drawn as a bar. */
  readonly intervals?: readonly (readonly [low: number, high: number] | null)[];
}

/** A request with a trace on the page. */
export interface ChartRequest {
  /** Id of the trace. The element's id is this id prefixed with `trace-`. */
  readonly trace: string;
  /** Position on the axes. */
  readonly at: number;
  readonly value: number;
  readonly label: string;
  readonly hasFailed?: true;
}

export interface ChartData {
  readonly title: string;
  /**
   * Meaning of the x axis.
   * - `time`: seconds since the start of the scenario.
   * - `rarity`: 1 / (1 - percentile), logarithmic. 100 is p99.
   * - `rate`: operations per second.
   * - `duration`: milliseconds, logarithmic.
   * - `result`: number of a result, from 1.
   * - `setting`: number of a value of a sweep's setting, from 1.
   */
  readonly x: 'time' | 'rarity' | 'rate' | 'duration' | 'result' | 'setting';
  readonly names?: readonly string[];
  readonly unit: 'ms' | 'per second' | 'cores' | 'ns' | 'bytes' | 'per operation' | 'share' | 'value' | 'count';
  /** 'log' for values that span decades. They must be above 0. */
  readonly scale: 'linear' | 'log';
  readonly height: number;
  /** Positions on the x axis, ascending. */
  readonly at: readonly number[];
  readonly series: readonly ChartSeries[];
  /** Index into `PageData.groups`. The charts of one group share their time markers, cursor and zoom. */
  readonly group?: number;
  /** Whether to label the time markers (warm-up, faults, new leaders and violations) above the chart. */
  readonly named?: boolean;
  readonly requests?: readonly ChartRequest[];
}

/** Response times over time. Columns are stretches of time, rows are buckets of `Distribution`. */
export interface HeatMap {
  readonly title: string;
  /** The word for what is counted, such as 'request'. */
  readonly noun: string;
  readonly height: number;
  /** Index into `PageData.groups`. The charts of one group share their time markers, cursor and zoom. */
  readonly group: number;
  /** Middle of each column, in seconds. */
  readonly at: readonly number[];
  /** Length of a column in seconds. The last one may be shorter. */
  readonly columnS: number;
  /** Encoded distribution of each column. Empty where nothing ended. */
  readonly columns: readonly (readonly number[])[];
  /** Lowest and highest bucket that is not empty. */
  readonly lowest: number;
  readonly highest: number;
  /** The colour scale. Each entry has a colour and the smallest operation count that gets this colour. Counts ascend from 1. */
  readonly levels: readonly { readonly from: number; readonly colour: number }[];
}

/** A CPU profile. It is stored in the attribute `data-flames` of its element. */
export interface FlameData {
  readonly name: string;
  readonly busyMs: number;
  readonly functions: readonly (readonly [name: string, place: string, isLibrary: boolean])[];
  /** The call tree, in the format of a profile's `stacks` in run.json. A gate adds the time in BASE. */
  readonly stacks: readonly (readonly [caller: number, called: number, ms: number, baseMs?: number])[];
}

/** The time markers of a scenario's charts: warm-up, faults, new leaders and violations. Times are seconds since its start. */
export interface Moments {
  readonly endS: number;
  readonly warmupEndS: number;
  readonly faults: readonly { readonly fromS: number; readonly toS: number; readonly label: string }[];
  readonly leaders: readonly { readonly atS: number; readonly label: string }[];
  /** Start times of the operations that show a violation, ascending. */
  readonly violations: readonly { readonly atS: number; readonly label: string }[];
}

export interface PageData {
  readonly groups: readonly Moments[];
  readonly charts: readonly ChartData[];
  readonly heatMaps: readonly HeatMap[];
  /** The name of the folder in which the page's links to files work. */
  readonly folder?: string | undefined;
  /** Whether the run is still in progress, so that the page must ask the server for updates. */
  readonly isLive?: true;
}

/** New content for the page of a run in progress. */
export interface LiveEvent {
  readonly title: string;
  /** HTML of the page without its scripts. */
  readonly body: string;
  readonly data: PageData;
  readonly isOver: boolean;
}

/** The data that a chart currently shows. On a live page it is replaced with each update. */
export interface Shown<T> {
  data: T;
  moments: Moments | undefined;
}

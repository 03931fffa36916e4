// The context that the parts of a scenario's page get besides its result.

import type { ChartPlaces } from '../charts/chart-places.ts';
import type { FileLink } from '../html/file-link.ts';
import type { TraceContext } from '../traces/trace-part.ts';

export interface ScenarioContext {
  /** Index of the scenario in the run. */
  readonly number: number;
  readonly charts: ChartPlaces;
  /** Chart group of the scenario. Charts in it share the time axis, fault markers, cursor and zoom. */
  readonly group: number;
  /** Maximum number of points in a chart over time. Keeps the page of a long run small. */
  readonly mostPoints: number;
  readonly link: FileLink;
  readonly traces: TraceContext;
  /** Command that repeats the scenario. */
  readonly again: string;
  /** Whether the scenario still runs, so that nothing is judged yet. */
  readonly isUnderWay: boolean;
}

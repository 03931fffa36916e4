// Renders the default output of a run, which fits on one screen. `summary.ts` renders everything.

import type { Run } from '../../result/schema.ts';
import { benchLegend } from './blocks/bench.ts';
import { layoutOf } from './layout/text.ts';
import { runBlocks } from './blocks/run.ts';
import { renderSummary, type SummaryOptions } from './summary.ts';
import { renderForTerminal } from './layout/terminal-renderer.ts';

/**
 * Maximum number of summary lines for each scenario, by command. With the lines printed before the summary, a default `http` or
 * `grpc` run then fits in 25 lines.
 */
const MAX_LINES: ReadonlyMap<string | undefined, number> = new Map([
  ['http', 21],
  ['grpc', 21],
  ['bench', 25],
]);
const DEFAULT_MAX_LINES = 40;
/** Further lines for the table and the findings of --grow. */
const GROWTH_LINES = 20;

/** Returns text that ends in a newline. Text from the run cannot contain terminal escapes. */
export function renderScreen(run: Run, options: SummaryOptions): string {
  // A run without scenarios has only the table of microbenchmarks, or of the cost of tracing.
  if (run.scenarios.length === 0) return renderSummary(run, options);
  const maxLines = (MAX_LINES.get(run.command[0]) ?? DEFAULT_MAX_LINES) * run.scenarios.length;
  const { style, width } = layoutOf(options);
  const legendLines = run.command[0] === 'bench' ? benchLegend(run, style, width).items.length : 0;
  return renderForTerminal(
    runBlocks(run, options),
    options,
    maxLines + legendLines + GROWTH_LINES * run.scenarios.filter(({ dataGrowth }) => dataGrowth).length,
  );
}

// The tables of a cluster's costs, as its run has counted and pushed them.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import type { Panel } from '@grafana/grafana-foundation-sdk/dashboard';
import { COST_METRICS } from '../src/harness/observe/stack/result-metrics.ts';
import { COST_WORDS, type CostFigure, type CostUnit, FAULT_FIGURES, WORK_FIGURES } from '../src/harness/result/parts/costs.ts';
import type { Row } from './board.ts';
import { byRun, lastKept, ofShownRuns } from './run-queries.ts';
import { type Column, table, type TableOptions } from './table.ts';

const GRAFANA_UNITS: Readonly<Record<CostUnit, string>> = { bytes: 'bytes', ms: 's', count: 'short' };

function costTable(
  figures: readonly CostFigure[],
  options: Pick<TableOptions, 'title' | 'description' | 'whyEmpty' | 'height'>,
): Builder<Panel> {
  const columns = figures.map((figure): Column => {
    const { name, unit } = COST_WORDS[figure];
    const last = lastKept(COST_METRICS[unit].name, `,figure="${figure}"`);
    return { head: name, unit: GRAFANA_UNITS[unit], expr: ofShownRuns(byRun(last, 'account')), width: widthOf(name) };
  });
  const names: Column[] = [{ label: 'run', isHidden: true }, { label: 'scenario', width: 120 }, { label: 'account' }];
  return table({ ...options, sortBy: { field: 'account' }, columns: [...names, ...columns] });
}

/** Returns the pixels at which Grafana shows the whole head of a column. */
function widthOf(head: string): number {
  return 30 + 7 * head.length;
}

export const costRow: Row = {
  title: 'Costs',
  firstId: 100,
  panels: [
    costTable([...WORK_FIGURES, 'aloneMs'], {
      title: 'Cost of an operation',
      description:
        "What all members together spent on one operation, or in an idle second. A fault's row is for one operation under that fault. A dash means that the run did not see the figure, and its page says why.",
      whyEmpty: 'No costs: the run did not start this system, or the scenario has not ended.',
      height: 10,
    }),
    costTable(FAULT_FIGURES, {
      title: 'Cost of a fault',
      description: 'What each kind of fault cost until the system had recovered. For a repeated fault, this is the median.',
      whyEmpty: 'No fault had a proven effect, or the scenario has not ended.',
      height: 6,
    }),
  ],
};

// Selects the rows of figures that the screen, the summary, Markdown and the page show, so that all of them agree.

import { type RequestFigures, rowsByName } from '../../../result/parts/requests.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { showLoadRow, showRow, findUrlRoute, showFixedRequests } from '../../../result/shown-names.ts';
import { type FigureRow, FLOW_NAME, hasFlows, subjectNoun } from './figure-row.ts';
import { OTHER_NAME } from './request-remarks.ts';

/** Returns the total first, and then the iterations, loads, requests and steps. Empty if nothing ended. */
export function figureRows(scenario: ScenarioResult): FigureRow[] {
  const { requests, flows = [], loads, totals } = scenario;
  const [total] = requests;
  if (total === undefined || total.count + totals.dropped === 0) return [];
  const iterations = flows.filter(({ kind }) => kind === 'iteration');
  const steps = flows.filter(({ kind }) => kind === 'step');
  // A dropped arrival of a flow is an iteration that never began. The times of the other iterations' requests are complete.
  const droppedOf = (load: string | undefined, isFlow: boolean): number =>
    loads
      .filter((each) => (load ?? each.load) === each.load && iterations.some((row) => row.load === each.load) === isFlow)
      .reduce((dropped, each) => dropped + each.dropped, 0);
  const ofLoads = requests.filter(({ load, name }) => load !== undefined && name === undefined);
  const named = rowsByName(requests);
  const isShownAsLoad = ({ load = '' }: RequestFigures): boolean =>
    ofLoads.length > 1 && findUrlRoute(load, scenario) !== undefined;
  // List the names beyond the limit first, because a full screen drops the last rows.
  const shown = named
    .filter((row) => !isShownAsLoad(row))
    .toSorted((a, b) => Number(b.name === OTHER_NAME) - Number(a.name === OTHER_NAME));
  const fixed = showFixedRequests(scenario);
  const noun = subjectNoun(scenario);
  return [
    toRow(total, 'total', hasFlows(scenario) || noun === 'iteration' ? `${noun}s` : 'all', droppedOf(undefined, false)),
    ...rowsByName(iterations).map((row) =>
      toRow(row, 'iteration', showRow('iteration', row.name, scenario), row.name === FLOW_NAME ? droppedOf(row.load, true) : 0),
    ),
    ...(ofLoads.length > 1 ? ofLoads : []).map((row) =>
      toRow(row, 'load', showLoadRow(row.load ?? '', scenario), droppedOf(row.load, false)),
    ),
    ...(named.length > 1 || hasFlows(scenario) ? shown : []).map((row) =>
      toRow(row, 'request', fixed.get(row.load ?? '') ?? showRow('request', row.name as string, scenario)),
    ),
    ...rowsByName(steps).map((row) => toRow(row, 'step', showRow('step', row.name, scenario))),
  ];
}

export function toRow(figures: RequestFigures, kind: FigureRow['kind'], label: string, dropped = 0): FigureRow {
  const { load, name, count, failed, perSecond, timed, responseTime, chosen } = figures;
  return { kind, label, load, name, ended: count, failed, dropped, perSecond, timed, ...responseTime, ...(chosen && { chosen }) };
}

// Computes the rows of figures for requests, iterations and steps. Each figure comes from the function that thresholds use.

import { sum } from '../../../../runtime/sum.ts';
import { restsOnFewSamples, summariseTimes } from '../../../result/parts/latency.ts';
import type { FlowFigures, RequestFigures } from '../../../result/parts/requests.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ThresholdTags } from '../../../scenario/thresholds.ts';
import { chosenFigures } from '../distributions/aggregate.ts';
import type { Measured } from '../ended.ts';
import { asRequests } from './flow-figures.ts';
import type { RunningTime } from '../load-times.ts';
import { cellsFor, type MeasuredCells, type Measurements, operationsRate, timedTags, timesOf } from './operation-figures.ts';

type RowName = Pick<ThresholdTags, 'load' | 'operation'>;

/**
 * Returns the result's fields `requests` and `flows`.
 * @param loads the names of the loads, in the order of their rows
 */
export function requestFiguresOf(
  measurements: Measurements,
  loads: readonly string[],
  runningTime: RunningTime,
  columns?: readonly string[],
): Pick<ScenarioResult, 'requests' | 'flows'> {
  const requests = asRequests(measurements).measured();
  const isRequest = new Set(requests);
  const isIn = (cells: readonly Measured[], load: string): boolean => cells.some((cell) => cell.load === load);
  // A flow that makes no request gets no row among the requests.
  const withRequests = loads.filter((load) => isIn(requests, load) || !isIn(measurements.measured(), load));
  const rowsOf = (cells: readonly Measured[], withTotals: boolean): RequestFigures[] => {
    const byName = Map.groupBy(cells, ({ operation }) => operation);
    return rowNames(cells, withTotals ? withRequests : loads, withTotals).map((name) =>
      rowOf(
        { measured: () => (name.operation === undefined ? cells : (byName.get(name.operation) ?? [])) },
        name,
        runningTime,
        columns,
      ),
    );
  };
  const flowRows = (kind: FlowFigures['kind'], cells: readonly Measured[]): FlowFigures[] =>
    rowsOf(
      cells.filter((cell) => !isRequest.has(cell)),
      false,
    ).map((row) => ({ kind, ...row, name: row.name as string }));
  const flows = [...flowRows('iteration', measurements.measured()), ...flowRows('step', measurements.steps?.() ?? [])];
  return { requests: rowsOf(requests, true), ...(flows.length > 0 && { flows }) };
}

function rowNames(cells: readonly Measured[], loads: readonly string[], withTotals: boolean): RowName[] {
  const namesOf = (load: string): string[] => [...new Set(cells.flatMap((cell) => (cell.load === load ? cell.operation : [])))];
  const shared = [...Map.groupBy(loads.flatMap(namesOf), (name) => name)].filter(([, { length }]) => length > 1);
  const names: RowName[] = [
    {},
    ...loads.flatMap((load) => [{ load }, ...namesOf(load).map((operation) => ({ load, operation }))]),
    ...shared.map(([operation]) => ({ operation })),
  ];
  return names.filter(({ operation }) => withTotals || operation !== undefined);
}

function rowOf(
  cells: MeasuredCells,
  name: RowName,
  runningTime: RunningTime,
  columns: readonly string[] | undefined,
): RequestFigures {
  const countOf = (tags: ThresholdTags): number => sum(cellsFor(cells, tags), ({ count }) => count);
  const [count, ok] = [countOf(name), countOf({ ...name, outcome: 'ok' })];
  const timed = timedTags(cells, name);
  const service = timesOf(cells, timed, 'serviceTime');
  const fewSamples = (['p50', 'p95', 'p99'] as const).filter((percentile) => restsOnFewSamples(service.count, percentile));
  return {
    ...(name.load !== undefined && { load: name.load }),
    ...(name.operation !== undefined && { name: name.operation }),
    count,
    failed: count - ok,
    perSecond: operationsRate(cells, name, runningTime) ?? 0,
    okPerSecond: operationsRate(cells, { ...name, outcome: 'ok' }, runningTime) ?? 0,
    timed: service.count,
    inWarmUp: ok - service.count,
    ...(service.count > 0 && { ...summariseTimes(service), responseTime: summariseTimes(timesOf(cells, timed, 'responseTime')) }),
    ...(columns && chosenFigures(timesOf(cells, timed, 'responseTime'), columns, 1_000)),
    ...(fewSamples.length > 0 && { fewSamples }),
  };
}

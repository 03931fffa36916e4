// Selects the figures of each row that `compare` and `history` follow, and gives each an id.

import { sum } from '../../../runtime/sum.ts';
import type { StoredSamples } from '../../result/parts/samples.ts';
import type { Phase, ScenarioResult } from '../../result/schema.ts';
import { type RequestRow, requestRows } from './request-rows.ts';
import type { RequestName, RequestQuantity } from '../../result/documents/recorded-rows.ts';
import { showUrlNumber } from '../../result/shown-names.ts';

export const COMPARED_PERCENTILES = ['p50', 'p95', 'p99'] as const;

export interface IdentifiedRow extends RequestRow {
  /** The start of the `metric` in JSON. It names a series of `history`, so it must not change with the label. */
  readonly id: string;
  /** Set for a row with the times of one phase of a run with faults. */
  readonly phase?: Phase;
}

const PHASE_LABELS: Readonly<Record<Phase, string>> = {
  warmup: 'in the warm-up',
  baseline: 'before the fault',
  fault: 'during the fault',
  recovery: 'in the recovery',
  after: 'after the recovery',
};

/** Returns the rows of the run's page. A run with faults also has a row for each phase of each operation. */
export function identifyRows(scenario: ScenarioResult): IdentifiedRow[] {
  const hasPhases = scenario.statistics.some(({ phase }) => phase !== 'warmup' && phase !== 'baseline');
  return requestRows(scenario).flatMap((row): IdentifiedRow[] => {
    const { kind, load, name, label, cells } = row;
    if (load === undefined || name === undefined) return [{ ...row, id: label }];
    const id = `${load} ${kind === 'step' ? 'step ' : ''}${name}`;
    const operations = cells.filter((cell) => scenario.statistics.includes(cell));
    if (!hasPhases) return [{ ...row, id: operations.length > 0 ? `${id} baseline` : id }];
    const phases = operations
      .filter(({ outcome, phase }) => outcome === 'ok' && phase !== 'warmup')
      .map((cell): IdentifiedRow => {
        const { phase, count: timed, responseTime } = cell;
        return {
          ...row,
          id: `${id} ${phase}`,
          label: `${label} ${PHASE_LABELS[phase]}`,
          labelWithPath: row.labelWithPath && `${row.labelWithPath} ${PHASE_LABELS[phase]}`,
          phase,
          cells: [cell],
          timed,
          responseTime,
        };
      });
    return [{ ...row, id }, ...phases];
  });
}

export function nameRow({ kind, load, name, label, labelWithPath }: RequestRow): RequestName {
  const isOfAll = load === undefined && name === undefined;
  return {
    part: isOfAll && label === 'all' ? 'all requests' : showUrlNumber(labelWithPath ?? label),
    // Programs find a row of a comparison by `row`, so the path goes into a field of its own.
    stored: { row: label, ...(labelWithPath !== undefined && { label: labelWithPath }) },
    isTotal: kind !== 'request' || name === undefined,
  };
}

export interface RecordedCount {
  readonly value: number;
  /** Absent for a mean or a share, and if single requests were not recorded. */
  readonly samples?: StoredSamples | undefined;
}

/** Returns the percentage of a row that failed, and what one of its requests costs, as far as the result has that. */
export function countsOfRow({
  phase,
  count,
  failed,
  route,
  responseBytes,
  notSeen,
}: IdentifiedRow): Map<RequestQuantity, RecordedCount> {
  const counts = new Map<RequestQuantity, RecordedCount>();
  if (phase !== undefined || count === 0) return counts;
  counts.set('failures', { value: (100 * failed) / count });
  if (responseBytes !== undefined) counts.set('response bytes', { value: responseBytes });
  if (route === undefined) return counts;
  const { statement = [], call = [] } = Object.groupBy(
    route.byName.filter(({ role }) => role !== 'control'),
    ({ kind }) => kind,
  );
  const calls = statement.length === 0 ? route.calls.median : sum(call, (each) => each.calls.median);
  const { samples } = route;
  counts.set('statements', { value: Math.max(0, route.calls.median - calls), samples: samples?.statements });
  counts.set('calls', { value: calls, samples: samples?.calls });
  counts.set('rows', { value: sum(statement, ({ rows }) => rows?.median ?? 0), samples: samples?.rows });
  for (const quantity of notSeen ?? []) counts.delete(quantity);
  return counts;
}

// Computes the values that thresholds judge for requests, checks, metrics of flows, and streamed responses.

import { findMeant } from '../../../../runtime/misspelling.ts';
import { sum } from '../../../../runtime/sum.ts';
import { selectsName } from '../../../result/metric-names.ts';
import type { ThresholdTags } from '../../../scenario/thresholds.ts';
import type { Aggregation } from '../../../options/threshold-expression.ts';
import type { SampleKind } from '../../../workloads/measures.ts';
import type { Measured } from '../ended.ts';
import type { RunningTime } from '../load-times.ts';
import { listed, matches, type Measurements, type Observation, ofAnyPhase, stretchOf } from './operation-figures.ts';
import { rateIn } from '../rates.ts';
import { isEvent, type SampleCell, totalOf } from '../requests/sample-recorder.ts';

/**
 * Returns the measurements with each flow replaced by the requests that it made. The iterations of flows without requests stay
 * only if nothing else is measured.
 * @param onlyLoad the load that the caller selects, if it selects one
 */
export function asRequests(measurements: Measurements, onlyLoad?: string): Measurements {
  const keyOf = ({ load, operation }: { readonly load: string; readonly operation: string }) => `${load} ${operation}`;
  const operations = measurements.measured();
  const inFlows = (measurements.steps?.() ?? []).filter(({ isRequest }) => isRequest);
  const ofFlows = new Set(inFlows.map(keyOf));
  const whole = measurements.whole ?? measurements;
  const flowLoads = new Set((whole.steps?.() ?? []).flatMap(({ load, isRequest }) => (isRequest === true ? load : [])));
  const hasRequests = onlyLoad === undefined && (flowLoads.size > 0 || whole.measured().some(({ isRequest }) => isRequest));
  // Keep the operations that are requests themselves. A `mix` workload may have such operations beside its flows.
  const plain = new Set(operations.filter(({ isRequest }) => isRequest).map(keyOf));
  const isPlain = (cell: Parameters<typeof keyOf>[0]) =>
    plain.has(keyOf(cell)) || !(flowLoads.has(cell.load) || (hasRequests && cell.operation === 'function'));
  return {
    measured: () => [...operations.filter(isPlain), ...inFlows],
    droppedByPhase: () => measurements.droppedByPhase(),
    failures: () => [
      ...measurements.failures().filter(isPlain),
      ...(measurements.stepFailures?.() ?? []).filter((failure) => ofFlows.has(keyOf(failure))),
    ],
  };
}

/**
 * Returns a note if a threshold on requests has judged whole iterations instead, or has left a flow out. That happens if a flow
 * sends its requests with `fetch` or a library, because the harness does not see those requests.
 * @param requests the result of `asRequests` for `measurements`
 */
export function uncountedRequests(measurements: Measurements, requests: Measurements, tags: ThresholdTags): string | undefined {
  const flowsIn = (cells: readonly Measured[]): string[] => [
    ...new Set(cells.filter((cell) => cell.operation === 'function' && matches(cell, tags)).map(({ load }) => load)),
  ];
  const counted = flowsIn(requests.measured());
  if (counted.length > 0)
    return `the flow of ${listed(counted)} made no request with http or grpc, so its iterations count instead; fetch does not fail for a status such as 500`;
  const steps = (measurements.whole ?? measurements).steps?.() ?? [];
  const leftOut = flowsIn(measurements.measured()).filter((name) => !steps.some((each) => each.load === name && each.isRequest));
  return leftOut.length === 0
    ? undefined
    : `the flow of ${listed(leftOut)} made no request with http or grpc, so it does not count`;
}

/**
 * Returns the groups of samples (cells) that match the tags. The tag `operation` selects streams, and `name` all other samples.
 */
export function samplesFor(
  measurements: Measurements,
  isMeant: (cell: SampleCell) => boolean,
  tags: ThresholdTags,
): SampleCell[] {
  const { name = tags.operation } = tags;
  return (measurements.samples?.cells() ?? []).filter(
    (cell) => isMeant(cell) && selectsName(name, cell.name) && matches({ ...cell, operation: cell.name }, tags),
  );
}

/** Returns a note if no sample of this kind had the name, which may be misspelled. */
export function missingSample(
  measurements: Measurements,
  kind: SampleKind,
  { name, load }: ThresholdTags,
): Observation | undefined {
  const cells = samplesFor(measurements, (cell) => cell.kind === kind, load === undefined ? {} : { load });
  const names = [...new Set(cells.map((cell) => cell.name))];
  if (name === undefined || names.some((each) => selectsName(name, each))) return undefined;
  const missing = `no ${kind} was called '${name}'`;
  const meant = findMeant(name, names);
  if (meant !== undefined) return { undecided: true, note: `${missing}; did you mean '${meant}'?` };
  return { note: `${missing}${names.length === 0 ? '' : `; there were ${listed(names)}`}` };
}

/** Counts the streams that ended without an event. A request name counts as a stream only if one of its requests had an event. */
export function streamsWithoutEvent(measurements: Measurements, tags: ThresholdTags): number {
  const firstEvents = samplesFor(measurements, ({ kind }) => kind === 'first_event', ofAnyPhase(tags));
  const requests = (measurements.steps?.() ?? []).filter(
    (cell) => cell.isRequest === true && firstEvents.some(({ load, name }) => load === cell.load && name === cell.operation),
  );
  const count = (cells: readonly Measured[]): number => sum(cells, (cell) => cell.count);
  // A stream may begin in one phase, and have its first event in the next.
  const inPhase =
    count(requests.filter((cell) => matches(cell, tags))) -
    totalOf(
      samplesFor(measurements, ({ kind }) => kind === 'first_event', tags),
      'count',
    );
  return Math.max(0, Math.min(inPhase, count(requests) - totalOf(firstEvents, 'count')));
}

/** Computes the metrics `checks` and `rate`. */
export function shareFigure(
  measurements: Measurements,
  kind: 'check' | 'rate',
  tags: ThresholdTags,
  aggregation: Aggregation,
): Observation | number | undefined {
  const cells = samplesFor(measurements, (cell) => cell.kind === kind, tags);
  const count = totalOf(cells, 'count');
  if (count === 0)
    return (
      missingSample(measurements, kind, tags) ?? (aggregation.kind === 'count' ? { observed: 0, unsampled: true } : undefined)
    );
  return aggregation.kind === 'count' ? count : totalOf(cells, 'sum') / count;
}

/** Computes the metrics `counter` and `events`. A counter that was never increased is 0, unless its name is misspelt. */
export function sumFigure(
  measurements: Measurements,
  metric: 'counter' | 'events',
  tags: ThresholdTags,
  aggregation: Aggregation,
  runningTime: RunningTime,
): Observation | undefined {
  const isMeant = metric === 'events' ? isEvent : ({ kind }: SampleCell) => kind === 'counter';
  const named = samplesFor(measurements, isMeant, ofAnyPhase(tags));
  const rate = rateIn(named, stretchOf(tags, named), runningTime);
  if (rate === undefined) return undefined;
  const total = totalOf(samplesFor(measurements, isMeant, tags), metric === 'events' ? 'count' : 'sum');
  const observed = aggregation.kind === 'count' ? total : rate;
  const missing = metric === 'counter' ? missingSample(measurements, 'counter', tags) : undefined;
  if (missing?.undecided === true) return missing;
  return { observed, ...(named.length === 0 && { unsampled: true }), ...missing };
}

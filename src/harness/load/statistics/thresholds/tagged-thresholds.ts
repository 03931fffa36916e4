// Applies the fault and the tags of the user's that a threshold selects.

import { sum } from '../../../../runtime/sum.ts';
import { countsFailures } from '../../../result/metric-names.ts';
import { isDisturbed } from '../../../result/parts/subjects.ts';
import type { ThresholdResult } from '../../../result/schema.ts';
import type { PhaseInterval } from '../../../scenario/phases.ts';
import type { MetricSelector, Threshold } from '../../../scenario/thresholds.ts';
import { asRequests, samplesFor } from '../figures/flow-figures.ts';
import { cellsFor, type Measurements, ofAnyPhase } from '../figures/operation-figures.ts';

/** Returns the measurements of the selector's fault that have its tags of the user's. */
export function selectTagged(all: Measurements, { tags }: MetricSelector): Measurements {
  const { userTags, fault } = tags;
  const measurements = fault === undefined ? all : (all.byFault?.find(fault)?.select(all) ?? NOTHING);
  return userTags === undefined ? measurements : (measurements.tagged?.select(measurements, userTags) ?? NOTHING);
}

const NOTHING: Measurements = { measured: () => [], droppedByPhase: () => [], failures: () => [] };

/** The kinds of samples that each metric judges. Other metrics judge operations or requests. */
const SAMPLE_KINDS: Readonly<Record<string, readonly string[]>> = {
  checks: ['check'],
  counter: ['counter'],
  rate: ['rate'],
  trend: ['trend'],
  first_event: ['first_event'],
  event_gap: ['event_gap'],
  event_rate: ['event_rate'],
  events: ['first_event', 'event_gap'],
};

export const OF_REQUESTS: ReadonlySet<string> = new Set(['request_time', 'requests', 'requests_failed', 'first_byte']);

interface Counted {
  readonly load: string;
  readonly name: string;
  readonly failed: number;
}

/** Returns what the selector's metric and built-in tags select in these measurements, in any phase and with any outcome. */
function countedBy({ name: metric, tags: given }: MetricSelector, measurements: Measurements): Counted[] {
  const { outcome: _outcome, ...tags } = ofAnyPhase(given);
  const kinds = SAMPLE_KINDS[metric];
  if (kinds !== undefined)
    return samplesFor(measurements, ({ kind }) => kinds.includes(kind), tags).map(({ load, name, kind, count, sum: passed }) => ({
      load,
      name,
      failed: kind === 'check' ? count - passed : 0,
    }));
  const cells = cellsFor(OF_REQUESTS.has(metric) ? asRequests(measurements, tags.load) : measurements, tags);
  return cells.map(({ load, operation, outcome, count }) => ({ load, name: operation, failed: outcome === 'ok' ? 0 : count }));
}

/** Returns a note if the selector's tags of the user's are the reason why it selects nothing. They may be misspelled. */
export function missingTags(measurements: Measurements, selector: MetricSelector): string | undefined {
  const { userTags } = selector.tags;
  if (userTags === undefined || countedBy(selector, selectTagged(measurements, selector)).length > 0) return undefined;
  return countedBy(selector, measurements).length === 0 ? undefined : measurements.tagged?.seen.describeMiss(userTags);
}

/**
 * Returns the operations, requests or checks for which a threshold on failures with tags replaces the defaults. One that also
 * failed outside the tags of all such thresholds is left out, so that those failures are still judged.
 */
export function coveredBy(
  { selector }: Threshold,
  thresholds: readonly Threshold[],
  measurements: Measurements,
): Pick<ThresholdResult, 'covers'> {
  if (selector.tags.userTags === undefined || !countsFailures(selector.name)) return {};
  const siblings = new Map(
    thresholds
      .filter((each) => each.selector.name === selector.name && each.selector.tags.userTags !== undefined)
      .map((each) => [JSON.stringify(each.selector.tags.userTags), each.selector]),
  );
  const tagged = [...siblings.values()].flatMap((each) => countedBy(selector, selectTagged(measurements, each)));
  const all = countedBy(selector, measurements);
  const failures = (cells: readonly Counted[], of: Pick<Counted, 'load' | 'name'>): number =>
    sum(cells, ({ load, name, failed }) => (load === of.load && name === of.name ? failed : 0));
  const own = countedBy(selector, selectTagged(measurements, selector));
  const subjects = new Map(own.map(({ load, name }) => [`${load} ${name}`, { load, name }]));
  const covered = [...subjects.values()].filter((subject) => failures(tagged, subject) >= failures(all, subject));
  return { covers: covered };
}

/** Returns the periods in which a threshold on the failures of one fault replaces the defaults. They still judge other faults. */
export function listFaultPeriods(
  { selector }: Threshold,
  measurements: Measurements,
  phases: readonly PhaseInterval[] = [],
): Pick<ThresholdResult, 'periods'> {
  const { fault } = selector.tags;
  if (fault === undefined || !countsFailures(selector.name)) return {};
  const own = measurements.byFault?.find(fault)?.phases() ?? [];
  // Another fault may begin during this one's recovery, so only periods of the same phase count.
  const isAffected = (period: PhaseInterval): boolean =>
    isDisturbed(period) &&
    own.some((each) => each.phase === period.phase && each.startMs < period.endMs && period.startMs < each.endMs);
  return { periods: phases.filter(isAffected).map(({ startMs }) => startMs) };
}

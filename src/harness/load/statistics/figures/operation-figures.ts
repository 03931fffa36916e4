// Computes the values that thresholds on operations judge. Counts and shares cover the whole run. Times and rates per second
// leave out the warm-up. The reason is that slow responses are allowed in the warm-up, but failures are not.

import { didYouMeanName } from '../../../../runtime/did-you-mean.ts';
import { findMeant } from '../../../../runtime/misspelling.ts';
import { sum } from '../../../../runtime/sum.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Failure, Phase, ThresholdResult } from '../../../result/schema.ts';
import { codesMeantBy, mentions } from '../../../scenario/code-tag.ts';
import type { PhaseInterval } from '../../../scenario/phases.ts';
import type { Threshold, ThresholdTags } from '../../../scenario/thresholds.ts';
import type { Aggregation } from '../../../options/threshold-expression.ts';
import type { Dropped, Measured } from '../ended.ts';
import type { RunningTime } from '../load-times.ts';
import type { Judged } from '../name-limit.ts';
import { lengthOf, measuredPart, perSecond, rateIn, type Stretch } from '../rates.ts';
import type { SampleRecorder } from '../requests/sample-recorder.ts';
import type { SeenTags } from '../tags/seen-tags.ts';
import type { TagFilter } from '../tags/tag-filters.ts';

/** The recorded data that thresholds are evaluated on. Implemented by Recorder. */
export interface Measurements {
  measured(): readonly Measured[];
  /** Steps of user flows, which a threshold can name as an operation. */
  steps?(): readonly Measured[];
  droppedByPhase(): readonly Dropped[];
  failures(): readonly Failure[];
  stepFailures?(): readonly Failure[];
  /** The generators' schedule lag, in microseconds. */
  readonly lag?: { readonly max: number };
  readonly samples?: Pick<SampleRecorder, 'cells'>;
  readonly tagged?: { readonly seen: SeenTags; select(all: Measurements, filter: TagFilter): Measurements } | undefined;
  readonly byFault?: { find(selector: string): FaultMeasurements | undefined };
  /** All measurements, if these are only the part that a fault or tags of the user's select. */
  readonly whole?: Measurements;
}

/** The records of the faults that a threshold selects. Implemented by FaultRecording. */
interface FaultMeasurements {
  readonly faults: readonly unknown[];
  phases(untilMs?: number): PhaseInterval[];
  select(all: Measurements): Measurements;
}

export type MeasuredCells = Pick<Measurements, 'measured' | 'steps'>;

/**
 * The observed value of a threshold. With `undecided`, the threshold has neither passed nor failed, and `note` says why.
 * Otherwise the threshold is judged by `observed`. Without `observed`, it fails if there are `untimed` operations.
 */
export type Observation = Pick<
  ThresholdResult,
  'observed' | 'bound' | 'note' | 'undecided' | 'unsampled' | 'untimed' | 'fewSamples'
>;

/** Returns the names and codes that these thresholds count. */
export function judgedBy(thresholds: readonly Threshold[]): Judged {
  const operations = new Set(thresholds.flatMap(({ selector: { tags } }) => [tags.operation, tags.name]));
  const codes = thresholds.flatMap(({ selector: { tags } }) => (tags.code === undefined ? [] : [codesMeantBy(tags.code)]));
  return {
    operation: (name) => operations.has(name),
    code: (code) => codes.some((isMeant) => isMeant(code)),
  };
}

/**
 * Returns the groups of measurements (cells) that match the tags. Steps are included only if the threshold names an operation.
 */
export function cellsFor(measurements: MeasuredCells, tags: ThresholdTags): readonly Measured[] {
  const steps = tags.operation === undefined ? [] : (measurements.steps?.() ?? []);
  return [...measurements.measured(), ...steps].filter((cell) => matches(cell, tags));
}

/** Counts the dropped arrivals that match the tags. They have only a load and a phase, so other tags are ignored. */
export function droppedFor(measurements: Measurements, tags: ThresholdTags): number {
  const { operation: _operation, outcome: _outcome, ...ofArrivals } = tags;
  return totalCount(measurements.droppedByPhase().filter((cell) => matches(cell, ofArrivals)));
}

/** Narrows the tags to the operations whose times count. The warm-up is left out, unless it had all of the operations. */
export function timedTags(measurements: MeasuredCells, tags: ThresholdTags): ThresholdTags {
  if (tags.phase !== undefined) return tags;
  const cells = ofAnyOutcome(measurements, tags);
  const isOnlyInWarmup = cells.length > 0 && cells.every(({ phase }) => phase === 'warmup');
  return isOnlyInWarmup ? { ...tags, phase: 'warmup' } : { ...tags, afterWarmup: true };
}

/** Merges the times of the operations that match the tags. Only successes count, unless the tags name an outcome. */
export function timesOf(
  measurements: MeasuredCells,
  tags: ThresholdTags,
  time: 'responseTime' | 'serviceTime' | 'firstByte',
): LatencyHistogram {
  const merged = new LatencyHistogram();
  for (const cell of cellsFor(measurements, { outcome: 'ok', ...tags })) if (cell[time] !== undefined) merged.merge(cell[time]);
  return merged;
}

const MAX_LISTED = 10;

/** Returns a note if the threshold names an operation that never occurred, and otherwise undefined. */
export function missingOperation(measurements: Measurements, { load, operation }: ThresholdTags): Observation | undefined {
  if (operation === undefined) return undefined;
  const all = [...measurements.measured(), ...(measurements.steps?.() ?? [])];
  const names = [...new Set(all.filter((cell) => (load ?? cell.load) === cell.load).map((cell) => cell.operation))];
  if (names.includes(operation)) return undefined;
  const others = names.length === 0 ? '' : `; there were ${listed(names)}`;
  return { note: `no operation or step was called '${operation}'${others}${didYouMeanName(operation, names)}` };
}

export function listed(names: readonly string[]): string {
  return `${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ' and others' : ''}`;
}

/**
 * Returns the stretch of time that the tags select. Without a load, it is the time of the loads that have any of the cells, so
 * that other loads do not lower the rate of a name or of a user's tag.
 * @param named the cells of the name that the tags select, of any phase and outcome
 */
export function stretchOf(tags: ThresholdTags, named: readonly { readonly load: string }[] = []): Stretch {
  if (tags.load !== undefined) return { ...tags, loads: [tags.load] };
  const hasName = (tags.operation ?? tags.name ?? tags.userTags) !== undefined && named.length > 0;
  return hasName ? { ...tags, loads: [...new Set(named.map(({ load }) => load))] } : tags;
}

export function ofAnyPhase({ phase: _phase, afterWarmup: _afterWarmup, ...others }: ThresholdTags): ThresholdTags {
  return others;
}

/**
 * Computes the rate per second of the operations that match the tags. It leaves out the warm-up, unless it is a rate of failures.
 * Undefined if no load ran.
 */
export function operationsRate(
  measurements: MeasuredCells,
  tags: ThresholdTags,
  runningTime: RunningTime,
  withWarmup = false,
): number | undefined {
  const cells = cellsFor(measurements, ofAnyPhase(tags));
  const named = ofAnyOutcome(measurements, ofAnyPhase(tags));
  const stretch = stretchOf(tags, named);
  const isOfFailures = tags.outcome === 'fail' || tags.outcome === 'info';
  return rateIn(
    cells,
    isOfFailures || withWarmup ? stretch : measuredPart(named, stretch, runningTime),
    runningTime,
    isOfFailures,
  );
}

/** Counts the operations that match the tags. Undefined if no load ran, because then nothing was measured. */
export function operationsCount(measurements: MeasuredCells, tags: ThresholdTags, runningTime: RunningTime): number | undefined {
  return lengthOf(stretchOf(tags), runningTime) > 0 ? totalCount(cellsFor(measurements, tags)) : undefined;
}

/** Computes the metric `dropped_iterations`. Undefined if no load ran. */
export function droppedFigure(
  measurements: Measurements,
  tags: ThresholdTags,
  { kind }: Aggregation,
  runningTime: RunningTime,
): number | undefined {
  const [count, lengthMs] = [droppedFor(measurements, tags), lengthOf(stretchOf(tags, measurements.measured()), runningTime)];
  if (lengthMs <= 0) return undefined;
  return kind === 'count' ? count : perSecond(count, lengthMs);
}

/** Computes the metrics `operations_failed` and `errors`. Undefined if no operation ended. */
export function failuresFigure(measurements: Measurements, tags: ThresholdTags, { kind }: Aggregation): Observation | undefined {
  const all = totalCount(ofAnyOutcome(measurements, tags));
  if (all === 0) return undefined;
  const ofSteps = tags.operation === undefined ? [] : (measurements.stepFailures?.() ?? []);
  const failures = [...measurements.failures(), ...ofSteps].filter((failure) => matches(failure, tags));
  const isMeant = tags.code === undefined ? () => true : codesMeantBy(tags.code);
  const count = totalCount(failures.filter(({ code }) => isMeant(code)));
  const doubt = count === 0 && tags.code !== undefined ? doubtAbout(tags.code, failures) : undefined;
  return { observed: kind === 'count' ? count : count / all, ...doubt };
}

/**
 * Explains that no error had the threshold's code, which may be misspelled. Libraries often put a status or a cause only into the
 * message, where no threshold finds it.
 */
function doubtAbout(tag: string, failures: readonly Failure[]): Observation | undefined {
  const hidden = failures.find(({ code, message = '' }) => /Error$|^ERR_/.test(code) && mentions(message, tag));
  const codes = [...new Set(failures.map(({ code }) => code))];
  const meant = findMeant(tag, codes);
  if (meant !== undefined) return { undecided: true, note: `no error has the code '${tag}'; did you mean '${meant}'?` };
  if (hidden === undefined) return codes.length === 0 ? undefined : { note: `errors had other codes: ${listed(codes)}` };
  const note = `no error has the code '${tag}', but errors with the code '${hidden.code}' mention it: set \`code\` on what the function throws`;
  return { undecided: true, note };
}

/**
 * Counts the failed operations that a threshold on times leaves out. Unless it names an outcome, such a threshold judges only
 * successes.
 */
export function untimedOperations(measurements: Measurements, tags: ThresholdTags): number {
  return tags.outcome === undefined ? totalCount(cellsFor(measurements, tags).filter(({ outcome }) => outcome !== 'ok')) : 0;
}

function ofAnyOutcome(measurements: MeasuredCells, tags: ThresholdTags): readonly Measured[] {
  const { outcome: _, ...others } = tags;
  return cellsFor(measurements, others);
}

export function matches(cell: Dropped & Partial<Pick<Measured, 'operation' | 'outcome'>>, tags: ThresholdTags): boolean {
  return (
    isInPhase(cell.phase, tags) &&
    (tags.load === undefined || cell.load === tags.load) &&
    (tags.operation === undefined || cell.operation === tags.operation) &&
    (tags.outcome === undefined || cell.outcome === tags.outcome)
  );
}

function isInPhase(phase: Phase, tags: ThresholdTags): boolean {
  return tags.phase === undefined ? phase !== 'warmup' || tags.afterWarmup !== true : phase === tags.phase;
}

function totalCount(cells: readonly { readonly count: number }[]): number {
  return sum(cells, (cell) => cell.count);
}

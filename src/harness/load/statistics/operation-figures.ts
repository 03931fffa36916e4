// Computes the values that thresholds on operations judge. Counts and shares cover the whole run. Times and rates per second
// leave out the warm-up. The reason is that slow responses are allowed in the warm-up, but failures are not.

import { sum } from '../../../runtime/sum.ts';
import type { Failure, Phase, ThresholdResult } from '../../result/schema.ts';
import { codesMeantBy, mentions } from '../../scenario/code-tag.ts';
import type { Aggregation, Threshold, ThresholdTags } from '../../scenario/thresholds.ts';
import type { Measured } from './ended.ts';
import type { RunningTime } from './load-times.ts';
import type { Judged } from './name-limit.ts';
import type { Dropped } from './recorder.ts';
import type { SampleRecorder } from './sample-recorder.ts';

/** The recorded data that thresholds are evaluated on. Implemented by Recorder. */
export interface Measurements {
  measured(): readonly Measured[];
  /** Steps of user flows, which a threshold can name as an operation. */
  steps?(): readonly Measured[];
  droppedByPhase(): readonly Dropped[];
  failures(): readonly Failure[];
  stepFailures?(): readonly Failure[];
  readonly samples?: Pick<SampleRecorder, 'cells'>;
}

/**
 * The observed value of a threshold. With `undecided`, the threshold has neither passed nor failed, and `note` says why.
 * Otherwise the threshold is judged by `observed`, and fails if `observed` is absent.
 */
export type Observation = Pick<ThresholdResult, 'observed' | 'bound' | 'note' | 'undecided' | 'untimed'>;

/** Returns the names and codes that these thresholds count. */
export function judgedBy(thresholds: readonly Threshold[]): Judged {
  const operations = new Set(thresholds.flatMap(({ selector: { tags } }) => [tags.operation, tags.name]));
  const codes = thresholds.flatMap(({ selector: { tags } }) => (tags.code === undefined ? [] : [codesMeantBy(tags.code)]));
  return { operation: (name) => operations.has(name), code: (code) => codes.some((isMeant) => isMeant(code)) };
}

/**
 * Returns the groups of measurements (cells) that match the tags. Steps are included only if the threshold names an operation.
 */
export function cellsFor(measurements: Measurements, tags: ThresholdTags): readonly Measured[] {
  const steps = tags.operation === undefined ? [] : (measurements.steps?.() ?? []);
  return [...measurements.measured(), ...steps].filter((cell) => matches(cell, tags));
}

/** Counts the dropped arrivals that match the tags. They have only a load and a phase, so other tags are ignored. */
export function droppedFor(measurements: Measurements, tags: ThresholdTags): number {
  const { operation: _operation, outcome: _outcome, ...ofArrivals } = tags;
  return totalCount(measurements.droppedByPhase().filter((cell) => matches(cell, ofArrivals)));
}

/** Returns the tags that select the operations after the warm-up, or `tags` unchanged if they name a phase. */
export function withoutWarmup(tags: ThresholdTags): ThresholdTags {
  return tags.phase === undefined ? { ...tags, afterWarmup: true } : tags;
}

/** Whether the tags name no phase, and all their operations were due in the warm-up. */
export function isOnlyInWarmup(measurements: Measurements, tags: ThresholdTags): boolean {
  const cells = ofAnyOutcome(measurements, tags).filter(({ count }) => count > 0);
  return tags.phase === undefined && cells.length > 0 && cells.every(({ phase }) => phase === 'warmup');
}

const MAX_LISTED = 10;

/** Returns a note if the threshold names an operation that never occurred, and otherwise undefined. */
export function missingOperation(measurements: Measurements, { load, operation }: ThresholdTags): Observation | undefined {
  if (operation === undefined) return undefined;
  const all = [...measurements.measured(), ...(measurements.steps?.() ?? [])];
  const names = [...new Set(all.filter((cell) => (load ?? cell.load) === cell.load).map((cell) => cell.operation))];
  if (names.includes(operation)) return undefined;
  return { note: `no operation or step was called '${operation}'${names.length === 0 ? '' : `; there were ${listed(names)}`}` };
}

export function listed(names: readonly string[]): string {
  return `${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ' and others' : ''}`;
}

/** Computes the metric `operations`. Undefined if no load ran, because then nothing was measured. */
export function operationsFigure(
  measurements: Measurements,
  tags: ThresholdTags,
  { kind }: Aggregation,
  runningTime: RunningTime,
): number | undefined {
  const runningMs = runningMsOf(runningTime, tags);
  const cells = cellsFor(measurements, tags);
  if (runningMs <= 0) return undefined;
  if (kind === 'count') return totalCount(cells);
  // In a rate of failures, also count the failures that ended after their load had ended.
  const isOfFailures = tags.outcome === 'fail' || tags.outcome === 'info';
  return (sum(cells, (cell) => (isOfFailures ? cell.count : cell.completed)) * 1_000) / runningMs;
}

/** Computes the metric `dropped_iterations`. Undefined if no load ran. */
export function droppedFigure(
  measurements: Measurements,
  tags: ThresholdTags,
  { kind }: Aggregation,
  runningTime: RunningTime,
): number | undefined {
  const [count, runningMs] = [droppedFor(measurements, tags), runningMsOf(runningTime, tags)];
  if (runningMs <= 0) return undefined;
  return kind === 'count' ? count : (count * 1_000) / runningMs;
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

function ofAnyOutcome(measurements: Measurements, tags: ThresholdTags): readonly Measured[] {
  const { outcome: _, ...others } = tags;
  return cellsFor(measurements, others);
}

export function runningMsOf(runningTime: RunningTime, tags: ThresholdTags): number {
  const hasWarmup = tags.phase === undefined && tags.afterWarmup !== true;
  return runningTime(tags) + (hasWarmup ? runningTime({ ...tags, phase: 'warmup' }) : 0);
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

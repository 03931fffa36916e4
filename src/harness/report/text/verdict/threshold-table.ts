// The marks, observed values and notes in the table of a scenario's thresholds.

import { metricNameOf } from '../../../result/metric-names.ts';
import type { ScenarioResult, ThresholdResult } from '../../../result/schema.ts';
import { parseMetric } from '../../../scenario/thresholds.ts';
import { answerScenario } from '../../../verdict/scenario-answers.ts';
import { ScenarioTopics } from '../../../verdict/scenario-topics.ts';
import { NO_SUCCESS, omitImplied } from '../../../verdict/default-thresholds.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { labelMetric } from '../load-labels.ts';
import { formatObserved, formatScriptValue } from './observed-value.ts';
import type { Mark } from '../layout/block.ts';

export interface ShownThreshold extends ThresholdResult {
  /** The metric as screens name it. */
  readonly label: string;
  /** Whether the value is within the limit, but the verdict does not count that as a pass. */
  readonly isUnjudged: boolean;
}

/** Returns the thresholds for display, and marks those that the verdict has left open. */
export function shownThresholds(scenario: ScenarioResult): ShownThreshold[] {
  const topics = new ScenarioTopics(scenario.name);
  const answers = Map.groupBy(
    answerScenario(scenario, [scenario], () => ''),
    ({ name }) => name,
  );
  return omitImplied(labelThresholds(scenario)).map((each) => {
    const isOpen = answers.get(topics.threshold(each).name)?.some(({ answer }) => answer === 'not answered') === true;
    return { ...each, isUnjudged: each.passed && isOpen };
  });
}

/**
 * Gives the thresholds their labels. Counts in their notes get the words 'after the warm-up', because the tables include the
 * warm-up and thresholds do not.
 */
export function labelThresholds(scenario: ScenarioResult): Omit<ShownThreshold, 'isUnjudged'>[] {
  const thresholds = scenario.thresholds.map((each) => ({ ...each, label: labelMetric(each.metric, scenario) }));
  if (!scenario.statistics.some(({ phase }) => phase === 'warmup')) return thresholds;
  return thresholds.map((each) =>
    each.note === undefined || /[{,]\s*phase\s*:/.test(each.metric) || each.note.includes('warm-up')
      ? each
      : { ...each, note: each.note.replace(/^\S+ of \d+ operations?/, '$& after the warm-up') },
  );
}

const UNDECIDED: Mark = { symbol: '?', tone: 'doubtful', emoji: '❔', word: 'undecided' };

/** Returns the marks that show whether a threshold held, was missed, is undecided, or had nothing to judge. */
export function thresholdMarks({ passed, undecided, isUnjudged, unsampled }: Partial<ShownThreshold>): Mark {
  if (isUnjudged === true) return UNDECIDED;
  if (passed === true && unsampled === true) return { symbol: '·', tone: 'doubtful', emoji: '❔', word: 'no samples' };
  if (passed === true) return { symbol: '✓', tone: 'good', emoji: '✅', word: 'held' };
  if (undecided === true) return UNDECIDED;
  return { symbol: '✗', tone: 'bad', emoji: '❌', word: 'not held' };
}

/** Formats a threshold's observed value, such as '250ms', or '≥250ms' if only a bound is known. */
export function observedText({ metric, threshold, observed, bound, script }: ThresholdResult): string {
  if (script !== undefined && observed !== undefined) return formatScriptValue(script, threshold, observed);
  const sign = bound === undefined ? '' : bound === 'at least' ? '≥' : '≤';
  return `${sign}${formatObserved(metric, threshold, observed)}`;
}

/** Explains a threshold's value, or how to change a default. Undefined if no note is needed. */
export function thresholdNote(result: ThresholdResult): string | undefined {
  const parts = [result.note, fewSamplesNote(result), untimedNote(result), defaultNote(result)].filter(
    (part) => part !== undefined,
  );
  return parts.length === 0 ? undefined : parts.join('; ');
}

function fewSamplesNote({ fewSamples }: ThresholdResult): string | undefined {
  return fewSamples === undefined ? undefined : `is based on only ${plural(fewSamples, 'sample')}, so another run may differ`;
}

/** Says that a threshold has held only because its value leaves out the warm-up. */
export function warmUpWarning(
  { metric, threshold, withWarmUp }: ThresholdResult,
  { phases }: Pick<ScenarioResult, 'phases'>,
): string {
  const length = formatDuration(phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0);
  return `threshold ${metric} ${threshold} holds only without the warm-up of ${length}: with it, the value is ${formatObserved(metric, threshold, withWarmUp)}; a warm-up of 0s (--warmup) judges the whole run`;
}

function untimedNote({ metric, untimed }: ThresholdResult): string | undefined {
  if (untimed === undefined) return undefined;
  // The table of figures counts the failures of the warm-up too, so say why this count can be lower.
  const failed = parseMetric(metric).tags.phase === undefined ? 'failed after the warm-up' : 'failed';
  const [what, why] = metricNameOf(metric) === 'first_event' ? ['stream', 'had no event'] : ['operation', failed];
  return `${plural(untimed, what)} ${why}, and ${untimed === 1 ? 'has' : 'have'} no time`;
}

function defaultNote({ metric, threshold, isDefault, passed }: ThresholdResult): string | undefined {
  if (isDefault !== true || passed) return undefined;
  if (threshold === NO_SUCCESS) return 'a load without any success after its warm-up fails the run, even if its thresholds hold';
  if (metric.includes('phase:warmup'))
    return 'this is a default threshold: failures in the warm-up count; set operations_failed{phase:warmup} to allow more';
  return `this is a default threshold: set your own on ${metricNameOf(metric)} to allow more`;
}

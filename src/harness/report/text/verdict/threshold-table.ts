// Table of a scenario's thresholds with observed values and notes.

import { isAboutFailures } from '../../../result/evidence.ts';
import { metricNameOf } from '../../../result/metric-names.ts';
import type { ScenarioResult, ThresholdResult } from '../../../result/schema.ts';
import { parseMetric } from '../../../scenario/thresholds.ts';
import { NO_SUCCESS } from '../../../verdict/default-thresholds.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { plural } from '../../../../runtime/numbers.ts';
import type { Emoji, Marker, Tone } from '../layout/block.ts';
import { labelMetric } from '../load-labels.ts';
import { formatObserved, formatScriptValue } from './observed-value.ts';
import { type Cell, hang, type Style, table } from '../layout/text.ts';

export interface ShownThreshold extends ThresholdResult {
  /** The metric as screens name it. */
  readonly label: string;
}

export function thresholdTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  const all = shownThresholds(scenario);
  return all.length === 0 ? [] : [`  ${style.strong('thresholds')}`, ...thresholdRows(all, style, width).flat()];
}

/**
 * Returns the thresholds for display. Counts in their notes get the words 'after the warm-up', because the tables include the
 * warm-up and thresholds do not.
 */
export function shownThresholds(scenario: ScenarioResult): ShownThreshold[] {
  const thresholds = scenario.thresholds.map((each) => ({ ...each, label: labelMetric(each.metric, scenario) }));
  if (!scenario.statistics.some(({ phase }) => phase === 'warmup')) return thresholds;
  return thresholds.map((each) =>
    each.note === undefined || /[{,]\s*phase\s*:/.test(each.metric) || each.note.includes('warm-up')
      ? each
      : { ...each, note: each.note.replace(/^\S+ of \d+ operations?/, '$& after the warm-up') },
  );
}

/**
 * Returns the thresholds for the short report. Omits the default threshold "at least one operation must succeed" if it held, and
 * another threshold judges failures.
 */
export function askedThresholds(scenario: ScenarioResult): ShownThreshold[] {
  const all = shownThresholds(scenario);
  const hasOther = all.some((each) => isAboutFailures(each) && each.threshold !== NO_SUCCESS);
  return all.filter((each) => !(hasOther && each.passed && isAboutFailures(each) && each.threshold === NO_SUCCESS));
}

/** Returns the marks that show whether a threshold held, was missed, or could not be decided. */
export function thresholdMarks({ passed, undecided, onlyWarns }: ThresholdResult): { symbol: Marker; tone: Tone; emoji: Emoji } {
  if (passed) return { symbol: '✓', tone: 'good', emoji: '✅' };
  if (onlyWarns === true) return { symbol: '!', tone: 'doubtful', emoji: '⚠️' };
  return undecided === true ? { symbol: '?', tone: 'doubtful', emoji: '❔' } : { symbol: '✗', tone: 'bad', emoji: '❌' };
}

/** Returns the lines of each threshold. In a script, a failed request does not fail its iteration, which needs a remark. */
export function thresholdRows(all: readonly ShownThreshold[], style: Style, width: number, isScript = false): string[][] {
  const rows = all.map((result): Cell[] => {
    const { label, threshold, passed, aborted } = result;
    const { symbol, tone } = thresholdMarks(result);
    const paint = style[tone];
    return [
      {
        text: `${symbol} ${label}`,
        paint: passed ? (text) => style.good(text.slice(0, 1)) + text.slice(1) : paint,
      },
      { text: threshold },
      { text: observedText(result), paint },
      aborted ? { text: 'ended the run', paint: style.bad } : { text: remark(result, isScript), paint: style.faint },
    ];
  });
  // Metrics often differ only at the end, so a long metric name gets its own line instead of being cut.
  const longest = (column: number) => Math.max(...rows.map((row) => row[column]?.text.length ?? 0));
  const isTight = 4 + longest(0) + 2 + longest(1) + 2 + longest(2) + 2 + longest(3) > width;
  const lines = isTight
    ? rows.map(([metric, ...values]) => [
        ...table([[metric as Cell]], { align: 'l', width }),
        ...table([values], { align: 'lll', indent: 8, width }),
      ])
    : table(rows, { align: 'llrl', width }).map((line) => [line]);
  const notes = all.map((result) => hang('        ', thresholdNote(result) ?? '', width).map(style.faint));
  return lines.map((line, at) => [...line, ...(notes[at] ?? [])]);
}

function remark({ metric, threshold, isDefault, passed, observed }: ThresholdResult, isScript: boolean): string {
  if (isDefault === true && metric === 'operations_failed')
    return isScript ? 'default, of iterations' : 'default limit on failures';
  if (isDefault === true) return 'default';
  if (metric !== 'operations_failed' || threshold !== NO_SUCCESS) return '';
  // The user may have meant rate<1%, which would have failed.
  if (passed && (observed ?? 0) >= 0.01) return '1 means 100%, not 1%';
  // Label the default threshold that requires at least one success. Next to a stricter threshold on failures, it would otherwise
  // look like a mistake.
  return 'one must succeed';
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
  return `threshold ${metric} ${threshold} holds only without the warm-up of ${length}: with it, the value is ${formatObserved(metric, threshold, withWarmUp)}; set warmup to '0s' to judge the whole run`;
}

function untimedNote({ metric, untimed }: ThresholdResult): string | undefined {
  if (untimed === undefined) return undefined;
  // The table of figures counts the failures of the warm-up too, so say why this count can be lower.
  const failed = parseMetric(metric).tags.phase === undefined ? 'failed after the warm-up' : 'failed';
  const [what, why] = metricNameOf(metric) === 'first_event' ? ['stream', 'had no event'] : ['operation', failed];
  return `${plural(untimed, what)} ${why}, and ${untimed === 1 ? 'has' : 'have'} no time`;
}

function defaultNote({ metric, threshold, isDefault, passed, onlyWarns }: ThresholdResult): string | undefined {
  if (isDefault !== true || passed || onlyWarns === true) return undefined;
  if (threshold === NO_SUCCESS) return 'a load without any success after its warm-up fails the run, even if its thresholds hold';
  if (metric.includes('phase:warmup'))
    return 'this is a default threshold: failures in the warm-up count; set operations_failed{phase:warmup} to allow more';
  return `this is a default threshold: set your own on ${metricNameOf(metric)} to allow more`;
}

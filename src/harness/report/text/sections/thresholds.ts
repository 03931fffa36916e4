// The thresholds of a scenario, with their observed values and notes.

import { plural } from '../../../../runtime/numbers.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { NO_SUCCESS } from '../../../verdict/default-thresholds.ts';
import {
  type Row,
  type Section,
  type Shortening,
  type Table,
  numberColumn,
  paragraph,
  section,
  textColumn,
} from '../layout/block.ts';
import { RANK } from '../layout/fit-screen.ts';
import { quote } from '../layout/phrase.ts';
import { type ShownThreshold, observedText, shownThresholds, thresholdMarks, thresholdNote } from '../verdict/threshold-table.ts';

export function thresholdSection(scenario: ScenarioResult): Section {
  return section('thresholds', [toTable(shownThresholds(scenario).map((each) => toRow(each, scenario)))]);
}

/**
 * Returns the thresholds of the short report. If the screen is full, those that held are the first to be dropped, unless a k6
 * script is judged by them.
 */
export function briefThresholds(scenario: ScenarioResult): Table[] {
  const { held = [], unjudged = [], missed = [] } = Object.groupBy(shownThresholds(scenario), classify);
  const others = (count: number, all: readonly unknown[]): string =>
    plural(count, count < all.length ? 'more threshold' : 'threshold');
  const ofHeld: Shortening = {
    rank: scenario.script ? RANK.cause : RANK.detail,
    tone: 'good',
    more: (count) => `✓ ${others(count, held)} held`,
  };
  const ofMissed: Shortening = {
    rank: RANK.verdict,
    keep: 1,
    tone: 'bad',
    more: (count) =>
      `✗ ${others(count, missed)} ${missed.some(({ undecided }) => undecided) ? 'failed or undecided' : 'did not hold'}`,
  };
  const ofUnjudged: Shortening = { ...ofHeld, tone: 'doubtful', more: (count) => `? ${others(count, unjudged)} undecided` };
  const toRows = (all: readonly ShownThreshold[], shortening: Shortening): Row[] =>
    all.map((each) => ({ ...toRow(each, scenario), shortening }));
  const groups = [toRows(held, ofHeld), toRows(unjudged, ofUnjudged), toRows(missed, ofMissed)];
  // A terminal shows its last lines, and Markdown its first.
  return [
    { ...toTable(groups.flat()), only: 'terminal' },
    { ...toTable(groups.toReversed().flat()), only: 'markdown' },
  ];
}

function classify({ passed, isUnjudged }: ShownThreshold): 'held' | 'unjudged' | 'missed' {
  if (isUnjudged) return 'unjudged';
  return passed ? 'held' : 'missed';
}

/** Metrics often differ only at the end, so a long name gets its own line instead of being cut. */
function toTable(rows: readonly Row[]): Table {
  const columns = [textColumn('metric'), textColumn('threshold'), numberColumn('observed'), textColumn()];
  return { kind: 'table', indent: 4, asList: 'stack', columns, rows };
}

function toRow(result: ShownThreshold, { script }: ScenarioResult): Row {
  const { label, threshold, passed, aborted } = result;
  const mark = thresholdMarks(result);
  return {
    cells: [
      { text: quote(label), mark, tone: passed ? undefined : mark.tone },
      quote(threshold),
      { text: observedText(result), tone: mark.tone },
      aborted ? { text: 'ended the run', tone: 'bad' } : { text: remark(result, script !== undefined), tone: 'faint' },
    ],
    below: [paragraph(quote(thresholdNote(result) ?? ''), { indent: 8, tone: 'faint' })],
  };
}

/** In a script, a failed request does not fail its iteration, which needs a remark. */
function remark({ metric, threshold, isDefault, passed, observed, isUnjudged }: ShownThreshold, isScript: boolean): string {
  if (isUnjudged) return 'undecided';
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

// The most important numbers of a scenario: speed and failures before, during and after faults.

import { restsOnFewSamples, isMerelyMaximum } from '../../../result/parts/latency.ts';
import { numberColumn, textColumn, type Row, type Table } from '../layout/block.ts';
import { operationNoun } from './figure-row.ts';
import type { FaultRow } from '../../../result/parts/operations.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import type { Headline, Phase, ScenarioResult } from '../../../result/schema.ts';
import { formatLatency, formatRate, formatShare } from '../../../../runtime/numbers.ts';

const HEADLINE_COLUMNS = ['ok/s', 'failed', 'p50', 'p95', 'p99'] as const;

export interface HeadlineRow {
  readonly name: string;
  readonly phase: Phase;
  /** One value per column. */
  readonly values: readonly string[];
  readonly hasFailures: boolean;
}

interface NamedEntry {
  readonly name: string;
  readonly entry: Headline;
}

type Headlined = Pick<ScenarioResult, 'headline' | 'requestHeadline' | 'faults' | 'faultRows'>;

/** Returns a row per phase, for all loads together. */
export function headlineRows(scenario: Headlined): HeadlineRow[] {
  return listNamedEntries(scenario).map(({ name, entry }) => ({
    name,
    phase: entry.phase,
    values: [
      formatRate(entry.okPerSecond),
      entry.ended === 0 ? '–' : formatShare(entry.failed / entry.ended),
      ...(['p50', 'p95', 'p99'] as const).map((percentile) => percentileText(entry, percentile)),
    ],
    hasFailures: entry.failed > 0,
  }));
}

/** Returns the figures of each phase. If there were several faults, their own figures take the place of the phase `fault`. */
export function listNamedEntries(scenario: Headlined): NamedEntry[] {
  const { headline, requestHeadline, faults, faultRows } = scenario;
  const phases = (requestHeadline ?? headline).filter(({ load }) => load === undefined);
  return phases.flatMap((entry): NamedEntry | NamedEntry[] => {
    if (entry.phase === 'fault' && faultRows !== undefined)
      return faultRows.map((row) => ({ name: `during ${nameFaultRow(row, faultRows)}`, entry: row }));
    return { name: faults.length === 0 ? 'under load' : rowName(entry.phase, faults.length), entry };
  });
}

/** Returns the shortest name that tells the row from the others. */
function nameFaultRow(row: FaultRow, all: readonly FaultRow[]): string {
  const name = row.name ?? row.kind;
  if (row.faults > 1) return `${name} (${row.faults} times)`;
  const namesakes = all.filter((other) => other !== row && (other.name ?? other.kind) === name);
  if (namesakes.length === 0) return name;
  if (namesakes.every(({ target }) => target !== row.target)) return `${name} of ${row.target}`;
  return `${name} at ${formatDuration(row.startMs)}`;
}

function rowName(phase: Phase, faults: number): string {
  return phase === 'baseline' ? `before ${faultsText(faults)}` : ROW_NAMES[phase];
}

/** Heading above the names of the phases. It says if the rows count iterations. Otherwise it is empty without faults. */
export function headlineTitle(scenario: Pick<ScenarioResult, 'faults' | 'subjects' | 'requestHeadline'>): string {
  if (scenario.requestHeadline !== undefined) return 'requests';
  if (operationNoun(scenario) === 'iteration') return 'iterations';
  return scenario.faults.length === 0 ? '' : 'phase';
}

/** Names a phase within a sentence, such as ' before the fault'. Empty if there were no faults. */
export function phaseWords(phase: Phase, faults: number): string {
  if (faults === 0) return '';
  return phase === 'after' ? ' after recovery' : ` ${PREPOSITIONS[phase]} ${faultsText(faults)}`;
}

function faultsText(faults: number): string {
  return faults === 1 ? 'the fault' : 'the faults';
}

const ROW_NAMES = { warmup: 'warm-up', fault: 'during', recovery: 'recovery', after: 'after' } as const;

const PREPOSITIONS = {
  warmup: 'in the warm-up before',
  baseline: 'before',
  fault: 'during',
  recovery: 'in the recovery from',
} as const;

/** Follows a percentile that has fewer than ten samples above it. */
export const FEW_MARK = '†';
export const FEW_LEGEND = `${FEW_MARK} fewer than 10 responses were slower, so another run may give a very different value`;

/**
 * Formats a percentile, with a mark if it rests on few samples. If the generator dropped arrivals, the value is a lower bound (≥),
 * because the dropped operations were never timed.
 */
export function percentileText(
  { dropped, timed, ...entry }: Omit<Headline, 'phase' | 'okPerSecond'>,
  name: 'p50' | 'p95' | 'p99',
): string {
  const ms = entry[name];
  if (ms === undefined || isMerelyMaximum(timed, name)) return '–';
  return `${dropped > 0 ? '≥' : ''}${formatLatency(ms)}${restsOnFewSamples(timed, name) ? FEW_MARK : ''}`;
}

export function headlineTable(scenario: ScenarioResult): Table {
  const rows = headlineRows(scenario).map(({ name, phase, values, hasFailures }): Row => ({
    phase,
    cells: [name, ...values.map((text, at) => (at === 1 && hasFailures ? ({ text, tone: 'bad' } as const) : text))],
  }));
  return {
    kind: 'table',
    indent: 4,
    columns: [textColumn(headlineTitle(scenario)), ...HEADLINE_COLUMNS.map(numberColumn)],
    rows,
  };
}

// The most important numbers of a scenario: speed and failures before, during and after faults.

import type { Headline, Phase, ScenarioResult } from '../../result/schema.ts';
import { formatLatency, formatRate, formatShare } from '../../../runtime/numbers.ts';
import { type Cell, type Style, table } from './text.ts';

export const HEADLINE_COLUMNS = ['ok/s', 'failed', 'p50', 'p95', 'p99'] as const;

export interface HeadlineRow {
  readonly name: string;
  readonly phase: Phase;
  /** One per column. */
  readonly values: readonly string[];
  readonly hasFailures: boolean;
}

/** Returns a row per phase, for all loads together. Empty for results of older versions. */
export function headlineRows({ headline = [], faults }: Pick<ScenarioResult, 'headline' | 'faults'>): HeadlineRow[] {
  return headline
    .filter(({ load }) => load === undefined)
    .map((entry) => ({
      name: faults.length === 0 ? 'under load' : PLACES[entry.phase],
      phase: entry.phase,
      values: [
        formatRate(entry.okPerSecond),
        entry.ended === 0 ? '–' : formatShare(entry.failed / entry.ended),
        ...(['p50', 'p95', 'p99'] as const).map((name) => percentileText(entry, name)),
      ],
      hasFailures: entry.failed > 0,
    }));
}

/** Heading above the row names 'before', 'during' and 'after'. */
export function headlineTitle({ faults }: Pick<ScenarioResult, 'faults'>): string {
  return faults.length === 0 ? '' : faultsText(faults.length);
}

/** Such as ' before the fault'. Empty if there were no faults. */
export function phaseWords(phase: Phase, faults: number): string {
  if (faults === 0) return '';
  return phase === 'after' ? ` ${PLACES.after}` : ` ${PLACES[phase]} ${faultsText(faults)}`;
}

function faultsText(faults: number): string {
  return faults === 1 ? 'the fault' : 'the faults';
}

const PLACES: Record<Phase, string> = {
  warmup: 'warm-up before',
  baseline: 'before',
  fault: 'during',
  recovery: 'right after',
  after: 'later',
};

/** With too few samples, the maximum is an upper bound. Drops make it a lower bound. */
export function percentileText({ dropped, max, ...entry }: Headline, name: 'p50' | 'p95' | 'p99'): string {
  const ms = entry[name];
  if (dropped > 0) return ms === undefined ? '–' : `≥${formatLatency(ms)}`;
  return ms === undefined && max !== undefined ? `≤${formatLatency(max)}` : formatLatency(ms);
}

export function headlineTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  const rows = headlineRows(scenario);
  if (rows.length === 0) return [];
  const heads = HEADLINE_COLUMNS.map((text) => ({ text, paint: style.faint }));
  return table(
    [
      [{ text: headlineTitle(scenario), paint: style.faint }, ...heads],
      ...rows.map(({ name, values, hasFailures }): (Cell | string)[] => [
        name,
        ...values.map((text, at) => ({ text, ...(at === 1 && hasFailures && { paint: style.bad }) })),
      ]),
    ],
    { align: 'lrrrrr', width },
  );
}

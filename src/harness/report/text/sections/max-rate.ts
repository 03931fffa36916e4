// The answer of --find-max-rate, and its tries.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatLatency, formatRate } from '../../../../runtime/numbers.ts';
import type { RateTry } from '../../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { describeBreach, describeMaxRate, describeResource } from '../figures/max-rate.ts';
import {
  type Block,
  type Column,
  numberColumn,
  paragraph,
  type Row,
  type Section,
  section,
  textColumn,
} from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { thresholdMarks } from '../verdict/threshold-table.ts';

const COLUMNS: readonly Column[] = [
  textColumn(),
  ...['rate', 'achieved', 'for', 'p50', 'p95', 'p99', 'errors'].map(numberColumn),
  textColumn(),
];

/** Returns the answer in one line. Empty without a search. */
export function maxRateBlocks({ maxRate }: ScenarioResult): Block[] {
  if (maxRate === undefined) return [];
  const isExact = maxRate.outcome === 'found' && !maxRate.isAtLeast;
  return [paragraph(quote(describeMaxRate(maxRate)), { label: 'highest rate', indent: 4, tone: isExact ? 'good' : 'doubtful' })];
}

export function maxRateSection(scenario: ScenarioResult): Section {
  const { maxRate } = scenario;
  if (maxRate === undefined) return section('rate search', []);
  const tries: Block = { kind: 'table', indent: 4, elasticColumn: 8, columns: COLUMNS, rows: maxRate.tries.map(toRow) };
  return section('rate search', [...maxRateBlocks(scenario), tries], {
    subtitle: 'iterations per second, in the order of the tries',
  });
}

function toRow({ rate, achieved, durationMs, p50, p95, p99, errors, held, breach, resource }: RateTry): Row {
  const remarks: string[] = [];
  if (breach !== undefined) remarks.push(describeBreach(breach));
  if (resource !== undefined && resource.kind !== 'unknown') remarks.push(describeResource(resource));
  return {
    cells: [
      { text: '', mark: thresholdMarks({ passed: held }) },
      formatRate(rate),
      formatRate(achieved),
      formatDuration(durationMs),
      ...[p50, p95, p99].map((ms) => formatLatency(ms)),
      formatCount(errors),
      { text: quote(remarks.join('; ')), tone: 'faint' },
    ],
  };
}

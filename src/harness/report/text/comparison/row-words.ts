// Words the verdict and the values of a row.

import { formatCount, formatShare } from '../../../../runtime/numbers.ts';
import { type ComparedRow, markLowerBound, type Measure, type MeasuredRow } from '../../../result/documents/rows.ts';
import { formatCost } from '../../../result/parts/costs.ts';
import { QUANTITY_WORDS, SMALL_CHANGE } from './change.ts';
import { quantityText } from './comparison-format.ts';

interface ChangeWords {
  readonly worse: string;
  readonly better: string;
}

const TIME_WORDS: ChangeWords = { worse: 'slower', better: 'faster' };
const MEMORY_WORDS: ChangeWords = { worse: 'more memory', better: 'less memory' };
const MEASURE_WORDS: Partial<Record<Measure, ChangeWords>> = {
  failures: QUANTITY_WORDS.failures,
  calls: QUANTITY_WORDS.calls,
  traffic: QUANTITY_WORDS['link bytes'],
  allocated: MEMORY_WORDS,
  cpu: { worse: 'more CPU time', better: 'less CPU time' },
  instructions: { worse: 'more work', better: 'less work' },
  growth: { worse: 'more growth', better: 'less growth' },
  stall: { worse: 'longer stall', better: 'shorter stall' },
  cost: { worse: 'higher cost', better: 'lower cost' },
  limit: { worse: 'broken threshold', better: 'kept threshold' },
};

/** Returns the verdict, worded for its measure, such as 'more memory' or 'fewer calls'. */
export function wordText(row: ComparedRow): string {
  if (row.type === 'skipped') return 'not affected';
  if (row.type === 'unmeasured') return row.verdict;
  if (row.verdict === 'slower') return chooseWords(row).worse;
  if (row.verdict === 'faster') return chooseWords(row).better;
  if (row.verdict !== 'same') return row.verdict;
  // Counts and the memory of a service are listed only if they changed.
  if (row.type === 'count') return row.head < row.base ? chooseWords(row).better : SMALL_CHANGE;
  return row.measure === 'resident' ? SMALL_CHANGE : 'same';
}

function chooseWords(row: MeasuredRow): ChangeWords {
  if (row.type === 'count') return QUANTITY_WORDS[row.counted.quantity];
  if (row.type === 'plan') return { ...TIME_WORDS, worse: `lost ${row.plan.lost}` };
  return MEASURE_WORDS[row.measure] ?? (row.unit === 'bytes' ? MEMORY_WORDS : TIME_WORDS);
}

/** Formats the value of one side. */
export function sideText(row: MeasuredRow, side: 'base' | 'head', value: number | undefined): string {
  if (row.type === 'limit') return row.brokenLimit[side];
  return row.type === 'cost' ? markLowerBound(row, side, valueText(row, value)) : valueText(row, value);
}

export function valueText({ type, unit, figure, measure }: MeasuredRow, value: number | undefined): string {
  if (value === undefined) return '–';
  if (type === 'cost') return formatCost(value, unit);
  if (type === 'plan') return formatCount(value);
  if (unit === 'percent') return formatShare(value / 100);
  return quantityText({ unit, metric: figure }, measure === 'calls' ? Number(value.toFixed(1)) : value);
}

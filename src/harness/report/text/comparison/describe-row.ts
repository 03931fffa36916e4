// Describes a row of any command for a report: its values, its direction, and the words for its verdict.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import type { ComparedRow } from '../../../result/documents/recorded-rows.ts';
import { markLowerBound, type MeasuredRow, shownValues, type SkippedRow } from '../../../result/documents/rows.ts';
import { formatCost } from '../../../result/parts/costs.ts';
import type { Change } from './change.ts';
import { quantityText } from './comparison-format.ts';
import { isSmallChange, wordText } from './row-words.ts';

export type ShownRow = Exclude<ComparedRow, SkippedRow>;

const DIRECTIONS = {
  slower: 'worse',
  failed: 'failed',
  accepted: 'accepted',
  faster: 'better',
  undecided: 'open',
  same: 'none',
} as const;

export function describeRow<Row extends ShownRow>(
  row: Row,
): Omit<Change, 'name' | 'figure' | 'isFolded'> & { readonly row: Row } {
  const { base, head, ratio } = readValues(row);
  return {
    row,
    quantity: findQuantity(row),
    isCost: row.type === 'cost' || row.type === 'recorded cost' || (row.type === 'step' && row.isCost),
    isTotal: (row.type === 'timed' || row.type === 'recorded time' || row.type === 'recorded count') && row.isTotal === true,
    base: { value: base, text: formatSide(row, 'base', base) },
    head: { value: head, text: formatSide(row, 'head', head) },
    ratio,
    direction: findDirection(row),
    word: wordText(row),
    causes: 'causes' in row ? row.causes : undefined,
    note: row.reason,
  };
}

function readValues(row: ShownRow): ReturnType<typeof shownValues> {
  switch (row.type) {
    case 'unmeasured':
      return { base: undefined, head: undefined, ratio: undefined };
    case 'recorded time':
      return { base: row.base?.value, head: row.head?.value, ratio: row.ratio };
    case 'survey':
    case 'recorded count':
    case 'recorded cost':
    case 'step':
      return { base: row.base, head: row.head, ratio: row.base === 0 ? undefined : row.head / row.base };
    default:
      return shownValues(row);
  }
}

function findDirection(row: ShownRow): Change['direction'] {
  if (row.type === 'recorded cost' && row.isOwnCounter === true && row.verdict !== 'same') return 'small';
  if (!isSmallChange(row)) return DIRECTIONS[row.verdict];
  // Limits excuse a small rise. In a comparison of recorded runs, a small fall is an improvement like any other.
  return row.type === 'recorded count' && row.head < row.base ? 'better' : 'small';
}

function findQuantity(row: ShownRow): Change['quantity'] {
  switch (row.type) {
    case 'count':
      return row.counted.quantity;
    case 'recorded count':
      return row.figure;
    case 'step':
      return row.quantity;
    case 'timed':
    case 'requests':
    case 'growth':
      return row.measure === 'failures' ? 'failures' : undefined;
    default:
      return undefined;
  }
}

function formatSide(row: ShownRow, side: 'base' | 'head', value: number | undefined): string {
  if (row.type === 'unmeasured' || value === undefined) return '–';
  switch (row.type) {
    case 'limit':
      return row.brokenLimit[side];
    case 'cost':
      return markLowerBound(row, side, formatValue(row, value));
    case 'recorded cost':
      if (row.part !== undefined) return formatCost(value, row.unit);
      return row.unit === 'ms' ? formatDuration(value) : value.toFixed(2);
    case 'step':
      return row.isCost ? formatCost(value, row.unit) : quantityText({ unit: row.unit, figure: row.metric }, value);
    case 'recorded time':
    case 'survey':
    case 'recorded count':
      return quantityText(row, value);
    default:
      return formatValue(row, value);
  }
}

export function formatValue(row: MeasuredRow, value: number): string {
  if (row.type === 'cost') return formatCost(value, row.unit);
  if (row.type === 'plan') return formatCount(value);
  return quantityText(row, row.measure === 'calls' ? Number(value.toFixed(1)) : value);
}

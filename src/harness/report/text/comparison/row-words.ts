// Words the verdict of a row.

import type { Measure, MeasuredRow } from '../../../result/documents/rows.ts';
import { QUANTITY_WORDS, SMALL_CHANGE } from './change.ts';
import type { ComparedRow, RecordedRow } from '../../../result/documents/recorded-rows.ts';

interface ChangeWords {
  readonly worse: string;
  readonly better: string;
}

const TIME_WORDS: ChangeWords = { worse: 'slower', better: 'faster' };
const PLAIN_WORDS: ChangeWords = { worse: 'worse', better: 'better' };
const COST_WORDS: ChangeWords = { worse: 'higher cost', better: 'lower cost' };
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
  cost: COST_WORDS,
  limit: { worse: 'broken threshold', better: 'kept threshold' },
};

/** Whether a row is listed for a change that is within its limit. */
export function isSmallChange(row: ComparedRow): boolean {
  if (row.verdict !== 'same') return false;
  return row.type === 'count' || row.type === 'step' || (row.type === 'recorded count' && row.hasMoved === true);
}

/** Returns the verdict, worded for its measure, such as 'more memory' or 'fewer calls'. */
export function wordText(row: ComparedRow): string {
  if (row.type === 'skipped') return 'not affected';
  if (row.type === 'unmeasured') return row.verdict;
  if (row.verdict === 'slower') return chooseWords(row).worse;
  if (row.verdict === 'faster') return chooseWords(row).better;
  if (row.verdict !== 'same') return row.verdict;
  switch (row.type) {
    case 'count':
    case 'recorded count':
      if (!isSmallChange(row)) return 'same';
      return row.head < row.base ? chooseWords(row).better : SMALL_CHANGE;
    case 'step':
      return SMALL_CHANGE;
    case 'recorded cost':
      return 'no clear change';
    default:
      // The memory of a service is listed only if it changed.
      return row.type === 'timed' && row.measure === 'resident' ? SMALL_CHANGE : 'same';
  }
}

function chooseWords(row: MeasuredRow | RecordedRow): ChangeWords {
  switch (row.type) {
    case 'count':
      return QUANTITY_WORDS[row.counted.quantity];
    case 'recorded count':
      return QUANTITY_WORDS[row.figure];
    case 'plan':
      return { ...TIME_WORDS, worse: `lost ${row.plan.lost}` };
    case 'recorded cost':
      return row.isOwnCounter === true ? { worse: 'rose', better: 'fell' } : PLAIN_WORDS;
    case 'step':
      if (!row.isRecent) return PLAIN_WORDS;
      if (row.quantity !== undefined) return QUANTITY_WORDS[row.quantity];
      return row.isCost ? COST_WORDS : PLAIN_WORDS;
    case 'recorded time':
    case 'survey':
      return TIME_WORDS;
    default:
      return MEASURE_WORDS[row.measure] ?? (row.unit === 'bytes' ? MEMORY_WORDS : TIME_WORDS);
  }
}

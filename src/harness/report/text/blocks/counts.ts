// The tables of deterministic counts, for comparisons and gates.

import { type CountComparison, perOperation } from '../../../result/documents/comparison.ts';
import { type MarkedCell, numberColumn, type Table, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

const MARKS: Readonly<Record<CountComparison['verdict'], Omit<MarkedCell, 'text'>>> = {
  more: { tone: 'bad', emoji: '❌' },
  fewer: { tone: 'good' },
  same: { tone: 'faint' },
  undecided: { tone: 'doubtful', emoji: '❔' },
};

/** Returns the table of deterministic counts. With `all`, it also lists those that stayed the same. */
export function countsTable(counts: readonly CountComparison[], all: boolean): Table {
  const changed = counts.filter(({ verdict }) => verdict !== 'same');
  return {
    kind: 'table',
    title: 'counts per operation',
    keepsNames: true,
    columns: [textColumn(), numberColumn('BASE'), numberColumn('HEAD'), textColumn()],
    rows: (all ? counts : changed).map(({ benchmark, count, base, head, verdict, reason, tolerance, accepted }) => ({
      cells: [
        quote(`${benchmark} ${count}`),
        perOperation(base, tolerance),
        perOperation(head, tolerance),
        accepted === undefined ? { text: verdict, ...MARKS[verdict] } : 'accepted',
      ],
      note: { name: benchmark, text: accepted ?? reason },
      foldedUnder: verdict === 'same' ? `Counts that are the same (${counts.length - changed.length})` : undefined,
    })),
  };
}

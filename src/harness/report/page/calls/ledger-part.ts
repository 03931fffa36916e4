// Shows the background work that the requests caused: accepted against done.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { nameCauses, selectWorst } from '../../../observe/ledger/ledger-sentences.ts';
import type { LedgerEntry } from '../../../result/parts/ledger.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { memberCharts } from '../charts/scenario-charts.ts';
import { markup, type Part } from '../html/markup.ts';
import { type SortableColumn, sortableTable } from '../html/sortable-table.ts';
import type { ScenarioContext } from '../parts/scenario-context.ts';
import { withNames } from '../html/phrase-markup.ts';

const COLUMNS: readonly SortableColumn<LedgerEntry>[] = [
  {
    head: 'write',
    value: ({ effect }) => effect.name,
    cell: ({ effect }) => markup`<code>${effect.name}</code> <span class="note">${effect.from} → ${effect.to}</span>`,
  },
  { head: 'follows', cell: ({ effect }) => withNames(nameCauses(effect)) },
  { head: 'after', isNumber: true, value: ({ effect }) => effect.delayMs, cell: ({ effect }) => formatDuration(effect.delayMs) },
  countColumn('accepted', 'expected'),
  countColumn('done', 'done'),
  countColumn('not done', 'missing'),
  countColumn('not known', 'unsure'),
  countColumn('twice', 'twice'),
];

export function ledgerPart({ ledger }: ScenarioResult, { charts, group }: ScenarioContext): Part {
  if (ledger === undefined || ledger.entries.length === 0) return undefined;
  const { entries, at, drainMs, waitedMs, pass } = ledger;
  const memberMetrics = selectWorst(entries, ({ missing, expected }) => missing + expected).map(({ effect, timeline }) => ({
    name: `Writes of ${effect.from}: accepted and done`,
    kind: 'value' as const,
    at,
    series: [
      { member: 'accepted', values: timeline.expected },
      { member: 'done', values: timeline.done },
    ],
  }));
  // These charts outlast the load, so they do not share the time axis of the others.
  const drawn = memberCharts({ memberMetrics }, group).map(({ group: _group, ...chart }) => charts.add(chart));
  const end =
    drainMs === undefined
      ? `Some background work still seemed unfinished ${formatDuration(waitedMs)} after the load.`
      : `All work was done ${formatDuration(drainMs)} after the load.`;
  return markup`<section class="part calls"><h3>Background work <span class="note">the writes that follow accepted requests</span></h3>
${drawn}${sortableTable('The writes that follow accepted requests', COLUMNS, [{ name: 'ledger', rows: entries }])}
<p class="note">${end}${pass === 'survey' && " These counts are from the survey's short load."}</p></section>`;
}

function countColumn(head: string, field: 'expected' | 'done' | 'missing' | 'unsure' | 'twice'): SortableColumn<LedgerEntry> {
  return { head, isNumber: true, value: (entry) => entry[field], cell: (entry) => formatCount(entry[field]) };
}

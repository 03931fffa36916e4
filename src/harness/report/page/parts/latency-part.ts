// The table of a scenario's response times and service times.

import type { ScenarioResult } from '../../../result/schema.ts';
import { groupsOf } from '../../text/figures/latency-table.ts';
import { asMarkedCell, type Row, type Table } from '../../text/layout/block.ts';
import { plainText } from '../../text/layout/phrase.ts';
import { latencySection } from '../../text/sections/latency.ts';
import type { Part } from '../html/markup.ts';
import { sectionPart } from '../html/page-renderer.ts';

/** With more rows than this, the table of latencies leaves single routes to the table of routes. */
const MAX_LATENCY_ROWS = 60;

export function latencyPart(scenario: ScenarioResult): Part {
  const all = groupsOf(scenario);
  const shown = all.length > MAX_LATENCY_ROWS ? all.filter(({ group }) => group === 'phase' || group === 'load') : all;
  const section = latencySection(shown);
  const blocks = section.blocks.map((block) => (block.kind === 'table' ? joinKindsToNames(block) : block));
  return sectionPart({ ...section, blocks });
}

/** Only the first column stays in view on a phone, so it gets both the kind of a row, such as 'phase', and its name. */
function joinKindsToNames(table: Table): Table {
  const rows: Row[] = [];
  let kind = '';
  for (const row of table.rows) {
    const [first = '', name = '', ...figures] = row.cells;
    kind = plainText(asMarkedCell(first).text) || kind;
    rows.push({ ...row, cells: [{ ...asMarkedCell(name), aside: kind }, ...figures] });
  }
  return { ...table, columns: table.columns.toSpliced(1, 1), rows };
}

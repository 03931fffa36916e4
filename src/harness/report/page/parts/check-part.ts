// Shows what the checkers found.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { countedWords } from '../../text/scenario-sections.ts';
import { nameOfCheck, promiseWords } from '../../../result/evidence.ts';
import type { CheckResult, ScenarioResult } from '../../../result/schema.ts';
import type { FileLink } from '../html/file-link.ts';
import { markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns, type Row } from '../html/tables.ts';
import { VERDICT_MARKS } from '../../text/verdict/verdict-lines.ts';

export function checkPart({ checks, historyFiles }: ScenarioResult, link: FileLink): Part {
  if (checks.length === 0) return undefined;
  const columns = [{ head: 'checker' }, { head: 'verdict' }, ...numberColumns(['operations', 'took']), { head: 'counted' }];
  return markup`<section class="part"><h3>Checks</h3>
${dataTable('Checks', columns, checks.map(checkRow))}
${historyFiles.length > 0 && markup`<p class="note">Histories: ${historyFiles.map((path, at) => [at > 0 && ', ', link(path)])}; <code>npx --no-install windtunnel check FILE</code> checks one again.</p>`}
</section>`;
}

function checkRow(check: CheckResult): Row {
  const { verdict, operations, durationMs, counts, reason } = check;
  const { symbol, mood } = VERDICT_MARKS[verdict];
  return {
    mood,
    cells: [
      nameOfCheck(check),
      markup`<strong class="${mood}"><span aria-hidden="true">${symbol}</span> ${verdict}</strong>`,
      formatCount(operations),
      durationMs > 0 ? formatDuration(durationMs) : '–',
      [...promiseWords(check), ...countedWords(counts)].join(', '),
    ],
    ...(reason !== undefined && { below: markup`<p class="reason">${reason}</p>` }),
  };
}

// Compares the loads of a scenario.

import type { LoadResult, ScenarioResult } from '../../../result/schema.ts';
import { formatCount, formatRate } from '../../../../runtime/numbers.ts';
import { markCount, plainTable, type Row, type Table } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { findUrlRoute, theLoad } from '../../../result/shown-names.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

/** Returns a table with a row for each load. Empty for a single load. */
export function loadsTable({ loads, routes }: ScenarioResult): Table {
  const rows = (loads.length < 2 ? [] : loads).map(({ load, ok, ended, failed, dropped, okPerSecond }): Row['cells'] => [
    {
      text: quote(labelLoad(load, { routes })),
      tone: failed === 0 ? undefined : failed === ended ? 'bad' : 'doubtful',
    },
    formatCount(ok),
    formatCount(ended),
    markCount(failed, 'bad'),
    markCount(dropped, 'doubtful'),
    formatRate(okPerSecond),
  ]);
  return plainTable('loads', ['ok', 'of', 'failed', 'dropped', 'ok/s'], rows);
}

export function noSuccessWords({ load, ended }: Pick<LoadResult, 'load' | 'ended'>, scenario?: LoadContext): string {
  const isUrl = findUrlRoute(load, scenario ?? {}) !== undefined;
  const [noun, name] = isUrl ? ['request', labelLoad(load, scenario)] : ['operation', theLoad(load, scenario)];
  return ended === 0 ? `no ${noun} of ${name} ever got a response` : `all ${formatCount(ended)} ${noun}s of ${name} failed`;
}

// A scenario at a glance: its speed before, during and after faults, and the reasons.

import { HEADLINE_COLUMNS, headlineRows, headlineTitle } from '../../text/figures/headline.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';
import { dataTable } from '../html/tables.ts';

export function headlinePart(scenario: ScenarioResult): Part {
  const rows = headlineRows(scenario).map(({ name, phase, values, hasFailures }) => ({
    mood: phase,
    cells: [name, ...values.map((text, at) => (at === 1 && hasFailures ? markup`<strong class="bad">${text}</strong>` : text))],
  }));
  if (rows.length === 0) return undefined;
  const columns = [{ head: headlineTitle(scenario) }, ...HEADLINE_COLUMNS.map((head) => ({ head, isNumber: true }))];
  return dataTable(`${scenario.name} in short`, columns, rows);
}

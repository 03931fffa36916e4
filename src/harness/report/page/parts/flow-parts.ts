// Shows the measurements of user flows: their checks, own metrics and streamed responses.

import type { ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';
import { blockTable } from '../html/page-renderer.ts';
import { ownFigureTables } from '../../text/figures/own-metric-lines.ts';

export function ownMetricsPart(scenario: ScenarioResult): Part {
  const tables = ownFigureTables(scenario).map((each) => blockTable(`Own metrics: ${each.columns[0]?.head}`, each));
  if (tables.length === 0) return undefined;
  return markup`<section class="part"><h3>Own metrics <span class="note">custom metrics that your load recorded</span></h3><div class="columns tables">${tables}</div></section>`;
}

// A scenario at a glance: its speed before, during and after faults, and the reasons.

import { headlineTable } from '../../text/figures/headline.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { Part } from '../html/markup.ts';
import { blockTable } from '../html/page-renderer.ts';

export function headlinePart(scenario: ScenarioResult): Part {
  return blockTable(`${scenario.name} in short`, headlineTable(scenario));
}

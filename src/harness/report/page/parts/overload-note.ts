// Warns at the top of the page that the machine was overloaded, because all times of the run then include waits for a core.

import { formatPercent, plural } from '../../../../runtime/numbers.ts';
import { findOverload } from '../../../observe/findings/usage.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';

/** Smallest share of the machine that is reported as used by other programs. */
const NOTABLE_SHARE = 0.1;

/** Returns nothing unless the machine was full for most of the scenario. */
export function overloadNote(scenario: ScenarioResult): Part {
  const overload = findOverload(scenario);
  if (overload === undefined) return undefined;
  const { cores, fullShare: share, othersShare: others } = overload;
  return markup`<p class="doubtful"><strong>! The machine was overloaded.</strong> <span class="note">Its ${plural(cores, 'core')} had no idle time for ${formatPercent(share)} of the scenario, so the times include waits for a core.${others >= NOTABLE_SHARE && ` Other programs used ${formatPercent(others)} of the machine.`}</span></p>`;
}

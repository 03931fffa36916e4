// Chooses the writes of background work that a load must be followed by, before that load begins.

import { SQLITE } from '../links/call-report.ts';
import { type Effect, isExact, type LedgerEntry, type LedgerResult } from '../result/parts/ledger.ts';
import { isChecked, type ValidScenario } from './valid-scenario.ts';

type WorkScenario = Pick<ValidScenario, 'backgroundWork' | 'faults' | 'nemesis'>;

/** Returns the effects that the scenario lists, or else those in the survey's ledger by which its load can be judged. */
export function listExpectedEffects(scenario: WorkScenario, ofSurvey: LedgerResult | undefined): readonly Effect[] {
  if (scenario.backgroundWork?.effects !== undefined) return scenario.backgroundWork.effects;
  // The timed pass has no agents, so the writes to SQLite would seem lost.
  return (ofSurvey?.entries ?? [])
    .filter((entry) => !plansFaults(scenario) || isBalanced(entry))
    .map(({ effect }) => effect)
    .filter((effect) => isExact(effect) && effect.to !== SQLITE);
}

/** Whether the scenario has faults, and background work of which the ledger can tell if they lose or repeat it. */
export function checksWorkUnderFaults(scenario: WorkScenario, ofSurvey: LedgerResult | undefined): boolean {
  if (!plansFaults(scenario) || scenario.backgroundWork?.drainTimeout === 0) return false;
  return listExpectedEffects(scenario, ofSurvey).length > 0;
}

/** Whether lost work could show only in the count of writes. A `verify` function or a checker would see it in the data. */
export function reliesOnCounts({ hooks, loads }: Pick<ValidScenario, 'hooks' | 'loads'>): boolean {
  return hooks?.verify !== true && Object.values(loads).some(({ workload }) => !isChecked(workload));
}

function plansFaults({ faults, nemesis }: WorkScenario): boolean {
  return faults.length > 0 || nemesis !== undefined;
}

/** A write whose count was off even without a fault, as after a debounce, cannot show what a fault has lost or repeated. */
function isBalanced({ missing, twice, surplus, isActive }: LedgerEntry): boolean {
  return twice + surplus === 0 && (missing === 0 || isActive);
}

// The flags that measure how routes grow with the data. `run` and `gate` share them.

import type { GrowthOptions } from '../../harness/run/growth-pass.ts';
import type { ValidScenario } from '../../harness/scenario/valid-scenario.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { firstGiven, type Invocation, type OptionSpecs, text } from '../command.ts';
import { parseSetupCommand } from '../inputs/read-inputs.ts';

const DEFAULT_BUDGET = '40s';

export const GROWTH_OPTIONS = {
  grow: { description: "repeat the load's writes on a fresh system, and measure how the cost of each route grows with the data" },
  'grow-with': {
    placeholder: 'COMMAND',
    description: "like --grow, but this command adds the data: 'api: npm run seed -- {size}'",
  },
  'grow-for': { placeholder: 'D', description: 'like --grow, with this much time for adding data', defaultText: DEFAULT_BUDGET },
} satisfies OptionSpecs;

/** Returns undefined without these flags. @throws UsageError */
export function readGrowth(invocation: Invocation<typeof GROWTH_OPTIONS>): GrowthOptions | undefined {
  if (firstGiven(invocation, ['grow', 'grow-with', 'grow-for']) === undefined) return undefined;
  const [given, budgetMs] = [text(invocation, 'grow-with'), parseDuration(text(invocation, 'grow-for') ?? DEFAULT_BUDGET)];
  if (budgetMs === 0) throw new UsageError('--grow-for must be above 0');
  const command = given === undefined ? undefined : parseSetupCommand(given, '--grow-with', 'npm run seed -- {size}');
  if (command !== undefined && !/\{(size|added)\}/.test(command.command))
    throw new UsageError(
      'the command of --grow-with must contain {size} for the new total of items, or {added} for the number to add',
    );
  return { budgetMs, command };
}

/** @throws UsageError if the data of some scenario must not grow */
export async function checkGrowth(growth: GrowthOptions | undefined, scenarios: readonly ValidScenario[]): Promise<void> {
  if (growth === undefined) return;
  if (scenarios.length === 0) throw new UsageError('--grow requires a scenario or a compose file');
  const { checkGrowable } = await import('../../harness/run/growth-pass.ts');
  const withLoads = scenarios.filter(({ loads }) => Object.keys(loads).length > 0);
  if (withLoads.length === 0)
    throw new UsageError('--grow repeats a load, which a test suite is not. Add a scenario with a load, or leave out --grow');
  for (const scenario of withLoads) checkGrowable(scenario, growth);
}

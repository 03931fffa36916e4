// Parses --budget of the commands that measure in rounds.

import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { type Invocation, text, type TextSpec } from '../command.ts';

/** Returns undefined without the flag. @throws UsageError */
export function readBudgetMs(invocation: Invocation<{ budget: TextSpec }>): number | undefined {
  const budget = text(invocation, 'budget');
  const budgetMs = budget === undefined ? undefined : parseDuration(budget);
  if (budgetMs === 0) throw new UsageError('--budget must be above 0');
  return budgetMs;
}

// The exit code of a run, with a sentence for each of its reasons.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { Run } from '../../../result/schema.ts';
import { decideRun, type JudgedRun, type RunReason } from '../../../verdict/run-verdict.ts';
import { describeReason } from './reason-sentences.ts';

/** Returns the exit code of a run and all reasons, the most serious first. */
export function exitOf(run: JudgedRun): Run['exit'] {
  const reasons = decideRun(run);
  return { code: reasons[0]?.exitCode ?? EXIT.passed, reasons: reasons.flatMap((reason) => describeRunReason(reason) ?? []) };
}

/** Describes one reason for a run's exit code. Returns undefined if another reason already says the same. */
export function describeRunReason(found: RunReason): string | undefined {
  switch (found.kind) {
    case 'scenario': {
      const sentence = describeReason(found.reason, found.scenario);
      return sentence && `${found.scenario.name}: ${sentence}`;
    }
    case 'microbenchmark':
      return `microbenchmark ${found.microbenchmark.id} failed: ${found.microbenchmark.error ?? 'no reason given'}`;
    case 'observer-cost': {
      const { rounds, observers, invalidRuns } = found.observerCost;
      return `observer cost: ${invalidRuns} of ${rounds * observers.length} runs had failures, lost spans or no valid history`;
    }
    case 'interrupted':
      return 'interrupted before the end';
    case 'nothing-measured':
      return 'nothing was measured';
  }
}

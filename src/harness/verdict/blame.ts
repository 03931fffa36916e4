// Says who is at fault for a reason. Commands that judge many runs use this, so that they drop no kind of reason.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { isUnmeasured } from '../result/evidence.ts';
import { reasonsFor } from './decide.ts';
import { isBrokenByFailures } from './default-thresholds.ts';
import { isLateness } from './lateness.ts';

/** Doubts about the measurement. They never blame the system, whatever their exit code. */
const DOUBTS: ReadonlySet<Reason['kind']> = new Set([
  'invalid',
  'unproven-fault',
  'unfinished-fault',
  'undecided-check',
  'undecided-threshold',
  'recovery-unknown',
  'doubtful-work',
  'unchecked-work',
]);

/** Whether a reason shows a wrong, failing or slow system. Any other reason is a warning, or says that the run shows nothing. */
export function blamesSystem({ kind, exitCode }: Reason): boolean {
  return (exitCode === EXIT.violated || exitCode === EXIT.thresholds) && !DOUBTS.has(kind);
}

/** Whether a doubt leaves only its own question open, and says nothing against the rest of the measurement. */
export function isLocalDoubt(reason: Reason, { thresholds }: ScenarioResult): boolean {
  if (reason.kind === 'recovery-unknown') return reason.wasHardlyTried === true;
  if (reason.kind === 'doubtful-work' || reason.kind === 'unchecked-work') return true;
  const result = reason.kind === 'undecided-threshold' ? thresholds[reason.threshold] : undefined;
  return (
    reason.kind === 'ambiguous-threshold' || reason.kind === 'low-percentile' || (result !== undefined && isUnmeasured(result))
  );
}

/** Whether a doubt outranks missed thresholds. No doubt excuses failed operations, and lateness hides no wrong result. */
export function spoilsOthers(doubt: Reason, scenario: ScenarioResult): boolean {
  if (doubt.kind === 'undecided-threshold' || isLateness(doubt, scenario) || isLocalDoubt(doubt, scenario)) return false;
  return !reasonsFor(scenario).some((reason) => showsFailures(reason, scenario));
}

function showsFailures(reason: Reason, { thresholds }: ScenarioResult): boolean {
  if (!blamesSystem(reason) || reason.kind === 'aborted' || reason.kind === 'script-stopped') return false;
  const result = reason.kind === 'threshold' ? thresholds[reason.threshold] : undefined;
  return result === undefined || isBrokenByFailures(result);
}

// Fails a run whose requests were accepted, but whose background work was lost or done twice.

import { EXIT } from '../../runtime/exit-code.ts';
import { isStore } from '../observe/findings/service-names.ts';
import { isUnfinished } from '../observe/ledger/ledger-findings.ts';
import { selectWorst } from '../observe/ledger/ledger-sentences.ts';
import { isVerified } from '../result/evidence.ts';
import { isExact, type LedgerEntry } from '../result/parts/ledger.ts';
import type { Reason, ReasonOf } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { DRAIN_TIMEOUT_MS } from '../scenario/background-options.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { canBeJudged } from './recovery-evidence.ts';

type WorkReason = ReasonOf<'unfinished-work'>;

export function isAboutWork(reason: Reason): reason is WorkReason {
  return reason.kind === 'unfinished-work' || reason.kind === 'repeated-work';
}

/**
 * Whether `verify` shows that a repeated write did no harm. Only a service may have recognised a repeat without a sign. A database
 * has applied it twice, and rules that hold may be about other data.
 */
export function isRepeatVerified({ effect }: LedgerEntry, result: Pick<ScenarioResult, 'checks' | 'calls'>): boolean {
  return isVerified(result) && !isStore(effect.to, result);
}

/** Returns at most one reason of each kind for a worker. The survey's ledger is judged with the result of its own system. */
export function judgeBackgroundWork(scenario: ScenarioResult): WorkReason[] {
  const { ledger, status, faults } = scenario;
  if (ledger === undefined || ledger.pass === 'survey' || status !== 'complete' || !canBeJudged(scenario, Infinity)) return [];
  // A failed job may wait for its retry. The run waits for that in full after a fault, and after the errors that it saw in time.
  const { backgroundWork } = scenario.configuration as Partial<ValidScenario>;
  const hasWaited = faults.length > 0 || ledger.waitedMs >= (backgroundWork?.drainTimeout ?? DRAIN_TIMEOUT_MS.healthy);
  const exact = ledger.entries.filter(({ effect }) => isExact(effect));
  const report = (kind: WorkReason['kind'], count: (entry: LedgerEntry) => number): WorkReason[] =>
    selectWorst(exact, count).map((entry) => ({ kind, exitCode: EXIT.thresholds, entry: ledger.entries.indexOf(entry) }));
  return [
    ...report('unfinished-work', (entry) => (hasWaited && isUnfinished(entry, scenario) ? entry.missing : 0)),
    // Without a fault, further writes may only show that some requests have more work than others.
    ...report('repeated-work', (entry) => (faults.length > 0 && !isRepeatVerified(entry, scenario) ? entry.twice : 0)),
  ];
}

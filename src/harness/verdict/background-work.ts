// Fails a run whose requests were accepted, but whose background work was lost or done twice.

import { EXIT } from '../../runtime/exit-code.ts';
import { isStore } from '../observe/findings/service-names.ts';
import { isUnfinished, mayBeLost } from '../observe/ledger/ledger-findings.ts';
import { selectWorst } from '../observe/ledger/ledger-sentences.ts';
import { isVerified } from '../result/evidence.ts';
import { isExact, type LedgerEntry, type LedgerResult } from '../result/parts/ledger.ts';
import type { Reason, ReasonOf } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { DRAIN_TIMEOUT_MS } from '../scenario/background-options.ts';
import { checksWorkUnderFaults, listExpectedEffects } from '../scenario/expected-effects.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { canBeJudged } from './recovery-evidence.ts';

type WorkReason = ReasonOf<'unfinished-work' | 'doubtful-work' | 'unchecked-work'>;

const WORK_REASONS: ReadonlySet<Reason['kind']> = new Set([
  'unfinished-work',
  'repeated-work',
  'doubtful-work',
  'unchecked-work',
]);

export function isAboutWork(reason: Reason): reason is WorkReason {
  return WORK_REASONS.has(reason.kind);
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
  if (ledger === undefined || status !== 'complete' || !canBeJudged(scenario, Infinity)) return [];
  if (ledger.pass === 'survey') return doubtUncheckedWork(ledger, scenario);
  // A failed job may wait for its retry. The run waits for that in full after a fault, and after the errors that it saw in time.
  const { backgroundWork } = scenario.configuration as Partial<ValidScenario>;
  const hasWaited = faults.length > 0 || ledger.waitedMs >= (backgroundWork?.drainTimeout ?? DRAIN_TIMEOUT_MS.healthy);
  const exact = ledger.entries.filter(({ effect }) => isExact(effect));
  const report = (kind: 'unfinished-work' | 'repeated-work', count: (entry: LedgerEntry) => number): WorkReason[] =>
    selectWorst(exact, count).map((entry) => ({ kind, exitCode: EXIT.thresholds, entry: ledger.entries.indexOf(entry) }));
  const certain = [
    ...report('unfinished-work', (entry) => (hasWaited && isUnfinished(entry, scenario) ? entry.missing : 0)),
    // Without a fault, further writes may only show that some requests have more work than others.
    ...report('repeated-work', (entry) => (faults.length > 0 && !isRepeatVerified(entry, scenario) ? entry.twice : 0)),
  ];
  if (certain.length > 0) return certain;
  return [...doubtUncheckedWork(ledger, scenario), ...doubtUnsteadyWork(ledger, scenario)];
}

/** A fault may have lost work that the timed pass could not count, as on the switch, or that a backlog still hides. */
function doubtUncheckedWork(ledger: LedgerResult, scenario: ScenarioResult): WorkReason[] {
  if (scenario.faults.length === 0 || isVerified(scenario)) return [];
  const entry = ledger.pass === 'survey' ? findUncounted(ledger, scenario) : findLacking(ledger);
  return entry === -1 ? [] : [{ kind: 'unchecked-work', exitCode: EXIT.invalid, entry }];
}

/** Returns the index of the survey's first entry that the timed pass was meant to count too, or -1. */
function findUncounted(ofSurvey: LedgerResult, { configuration }: ScenarioResult): number {
  const timed = configuration as Partial<ValidScenario>;
  const planned = { faults: [], ...timed };
  if (timed.readCalls !== true || !checksWorkUnderFaults(planned, ofSurvey)) return -1;
  const expected = listExpectedEffects(planned, ofSurvey);
  return ofSurvey.entries.findIndex(({ effect }) => expected.some(({ id }) => id === effect.id));
}

/** Returns the index of the first entry whose missing writes may be lost, or -1. Without a survey, any of them may be. */
function findLacking({ entries, onlyUnderFaults }: LedgerResult): number {
  return entries.findIndex(({ effect, missing, isActive }) => missing > 0 && (onlyUnderFaults ?? (isExact(effect) && isActive)));
}

/**
 * 42 writes for 50 requests are right if only some requests need that write. With errors, they may as well be 8 lost jobs, and only
 * `verify` can tell. Faults may lose jobs without an error, so they are excused only if a survey has found no ratio either. If the
 * scenario lists the effects, no other ratio is learned.
 */
function doubtUnsteadyWork({ unsteady, onlyUnderFaults }: LedgerResult, scenario: ScenarioResult): WorkReason[] {
  if (onlyUnderFaults && unsteady.length > 0) return [{ kind: 'doubtful-work', exitCode: EXIT.invalid, write: 0 }];
  const { backgroundWork } = scenario.configuration as Partial<ValidScenario>;
  if (scenario.faults.length > 0 || backgroundWork?.effects !== undefined || isVerified(scenario)) return [];
  const write = unsteady.findIndex((each) => mayBeLost(each, scenario));
  return write === -1 ? [] : [{ kind: 'doubtful-work', exitCode: EXIT.invalid, write }];
}

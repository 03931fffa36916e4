// Decides the exit code of a run.

import { EXIT } from '../../runtime/exit-code.ts';
import {
  CUT_SHORT,
  failingCasualties,
  hasNoSuccess,
  isAboutFailures,
  loadsWithoutSuccess,
  nameOfCheck,
} from '../result/evidence.ts';
import { mostFrequentFailure } from './failures.ts';
import { noSuccessWords } from './loads-table.ts';
import { observedText, shownThresholds } from './threshold-table.ts';
import { checkedWords } from './verdict-lines.ts';
import type { FaultWindow, ObserverCost, Run, ScenarioResult } from '../result/schema.ts';

/** Codes by seriousness. In an interrupted run, only a violation is certain. */
const SERIOUSNESS: readonly number[] = [
  EXIT.violated,
  EXIT.interrupted,
  EXIT.invalid,
  EXIT.thresholds,
  EXIT.regression,
  EXIT.error,
];

export interface Reason {
  readonly code: number;
  readonly text: string;
}

/** Returns the most serious reason's code, and all reasons in that order. */
export function exitFor(reasons: readonly Reason[], seriousness: readonly number[] = SERIOUSNESS): Run['exit'] {
  const sorted = reasons.toSorted((a, b) => seriousness.indexOf(a.code) - seriousness.indexOf(b.code));
  return { code: sorted[0]?.code ?? EXIT.passed, reasons: sorted.map(({ text }) => text) };
}

/**
 * Returns the exit code of a run and all reasons, the most serious first. A run does not pass if
 * its correctness was to be checked but is unknown (96), or if it measured nothing (1).
 */
export function exitOf(run: Pick<Run, 'status' | 'microbenchmarks' | 'scenarios' | 'observerCost'>): Run['exit'] {
  const reasons: Reason[] = run.scenarios.flatMap((scenario) => {
    // What a lost generator has left proves no failure of the system.
    const found =
      scenario.status !== 'failed' && hasFailed(scenario) ? failuresFirst(ofScenario(scenario)) : ofScenario(scenario);
    return found.map(({ code, text }) => ({ code, text: `${scenario.name}: ${text}` }));
  });
  for (const { id, status, error } of run.microbenchmarks) {
    if (status === 'failed')
      reasons.push({ code: EXIT.error, text: `microbenchmark ${id} failed: ${error ?? 'no reason given'}` });
  }
  if (run.observerCost !== undefined) reasons.push(...ofObserverCost(run.observerCost));
  const isInterrupted = run.status === 'interrupted' || run.scenarios.some(({ status }) => status === 'interrupted');
  if (isInterrupted) reasons.push({ code: EXIT.interrupted, text: 'interrupted before the end' });
  else if (run.scenarios.length + run.microbenchmarks.length === 0 && run.observerCost === undefined)
    reasons.push({ code: EXIT.error, text: 'nothing was measured' });
  return exitFor(reasons);
}

/** Failures decide the exit code even if the generator was late or something is unknown. */
function failuresFirst(reasons: readonly Reason[]): Reason[] {
  const unjudged = reasons.filter(({ code }) => code === EXIT.invalid);
  const others = reasons.filter(({ code }) => code !== EXIT.invalid);
  return [...others, ...unjudged.map(({ text }) => ({ code: EXIT.thresholds, text }))];
}

function hasFailed(scenario: ScenarioResult): boolean {
  const isCrossed = scenario.thresholds.some((result) => !result.passed && result.undecided !== true && isAboutFailures(result));
  return isCrossed || loadsWithoutSuccess(scenario).length > 0 || failingCasualties(scenario).length > 0;
}

function ofScenario(scenario: ScenarioResult): Reason[] {
  const violations = ofChecks(scenario, 'violated');
  const invalid = scenario.invalid.map((text) => ({ code: EXIT.invalid, text: `invalid: ${text}` }));
  // A failed scenario needs no other reasons. If its generator failed, its numbers are invalid too.
  if (scenario.status === 'failed') {
    // Other lines may contain a program's output, which is shown with the scenario.
    const [why = 'no reason given'] = scenario.statusReason?.split('\n') ?? [];
    // A failure that makes the numbers invalid is said once.
    const unsaid = scenario.invalid.reduce((rest, text) => rest.replace(text, ''), scenario.statusReason ?? why);
    if (invalid.length > 0 && /^[; ]*$/.test(unsaid)) return [...violations, ...invalid];
    return [...violations, ...invalid, { code: EXIT.error, text: `failed: ${why.replace(/( The end of .*)?:$/, '')}` }];
  }
  return [
    ...violations,
    ...failingCasualties(scenario).map(({ reason }) => ({ code: EXIT.thresholds, text: reason })),
    ...invalid,
    ...(invalid.length > 0 ? [] : unprovenFaults(scenario)),
    ...ofChecks(scenario, 'unknown'),
    ...ofThresholds(scenario),
    ...(scenario.verdicts.changed === 'slower'
      ? [{ code: EXIT.regression, text: 'slower than the commit it was compared with' }]
      : []),
  ];
}

function ofObserverCost({ rounds, observers, invalidRuns }: ObserverCost): Reason[] {
  const runs = rounds * observers.length;
  if (invalidRuns === 0) return [];
  return [
    { code: EXIT.invalid, text: `observer cost: ${invalidRuns} of ${runs} runs had failures, lost spans or no valid history` },
  ];
}

function ofChecks({ checks, checked, verdicts }: ScenarioResult, verdict: 'violated' | 'unknown'): Reason[] {
  const code = verdict === 'violated' ? EXIT.violated : EXIT.invalid;
  const words = verdict === 'violated' ? 'violated' : 'could not be decided';
  const found = checks
    .filter((check) => check.verdict === verdict)
    .map((check) => ({ code, text: `${nameOfCheck(check)} ${words}${check.reason === undefined ? '' : `: ${check.reason}`}` }));
  if (found.length > 0 || verdicts.correct !== verdict) return found;
  return [{ code, text: `correctness ${words}${checked === undefined ? '' : `: ${checkedWords(checked)}`}` }];
}

/** A fault without an observed effect proves nothing. */
function unprovenFaults({ faults, status }: ScenarioResult): Reason[] {
  // A run that was killed has stored its faults without observations.
  const isCutShort = ({ observations }: FaultWindow['proof']) =>
    observations.includes(CUT_SHORT) || (observations.length === 0 && status !== 'complete');
  return faults
    .filter(({ proof }) => !proof.proven)
    .map(({ kind, target, proof }) => {
      const why = isCutShort(proof) ? 'was cut short before it could be proven' : 'had no observed effect';
      return { code: EXIT.invalid, text: `invalid: the fault ${kind} of ${target} ${why}` };
    });
}

function ofThresholds(scenario: ScenarioResult): Reason[] {
  const { status, statusReason } = scenario;
  const silent = loadsWithoutSuccess(scenario).map((each) => {
    const why = mostFrequentFailure(scenario, each.load);
    return { code: EXIT.thresholds, text: `${noSuccessWords(each)}${why === undefined ? '' : `: ${why}`}` };
  });
  // If nothing succeeded, a threshold on failures adds nothing.
  const isDown = hasNoSuccess(scenario);
  const failed = shownThresholds(scenario).filter((result) => !result.passed && !(isDown && isAboutFailures(result)));
  const crossed = failed.map((result) => {
    const { metric, threshold, observed, undecided, note } = result;
    // Without a value, only the note explains the result.
    const why = observed === undefined ? (note ?? observedText(result)) : observedText(result);
    const doubt = observed === undefined || note === undefined ? why : `${why}, ${note}`;
    return undecided === true
      ? { code: EXIT.invalid, text: `threshold ${metric} ${threshold} could not be decided: ${doubt}` }
      : { code: EXIT.thresholds, text: `threshold ${metric} ${threshold} did not hold: ${why}` };
  });
  const reasons = [...silent, ...crossed];
  if (reasons.length === 0 && status === 'aborted')
    return [{ code: EXIT.thresholds, text: `aborted: ${statusReason ?? 'no reason given'}` }];
  return reasons;
}

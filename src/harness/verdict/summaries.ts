// The few words of a run's headline.

import { EXIT } from '../../runtime/exit-code.ts';
import { hasNoSuccess } from '../result/evidence.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';

const OUTCOMES: ReadonlyMap<number, string> = new Map([
  [EXIT.passed, 'passed'],
  [EXIT.error, 'failed'],
  [EXIT.regression, 'slower than before'],
  [EXIT.violated, 'correctness violated'],
  [EXIT.invalid, 'invalid: the run cannot be judged'],
  [EXIT.thresholds, 'thresholds not held'],
  [EXIT.configuration, 'invalid configuration'],
  [EXIT.interrupted, 'interrupted'],
]);

/** More specific words for the exit code 99. */
const FAILURES: ReadonlyMap<Reason['kind'], string> = new Map([
  ['casualty', 'a service did not survive'],
  ['not-recovered', 'the system did not recover'],
  ['still-waiting', 'the system did not recover'],
  ['still-slow', 'the system did not recover'],
  ['unfinished-work', 'accepted work was not done'],
  ['repeated-work', 'accepted work was done twice'],
  ['stopped-working', 'the system stopped working'],
  ['outage', 'the system had an outage'],
  ['no-progress', 'the system made no progress'],
  ['redirected', 'the load only reached a login page'],
  ['never-succeeded', 'something never succeeded'],
  ['too-many-failures', 'too many failures'],
]);

export function summariseExitCode(code: number): string {
  return OUTCOMES.get(code) ?? 'failed';
}

/** @param scenarios all those of the run */
export function summariseFailure({ kind, exitCode }: Reason, scenarios: readonly ScenarioResult[]): string {
  if (exitCode !== EXIT.thresholds) return summariseExitCode(exitCode);
  const hasGoodRequest = scenarios.some(({ steps = [] }) => steps.some(({ outcome }) => outcome === 'ok'));
  const none = hasGoodRequest ? 'no iteration succeeded' : 'nothing succeeded';
  return FAILURES.get(kind) ?? (scenarios.every(hasNoSuccess) ? none : summariseExitCode(exitCode));
}

// Describes in a few words how a run ended.

import { hasNoSuccess } from '../../../result/evidence.ts';
import type { Reason } from '../../../result/parts/reasons.ts';
import type { Run } from '../../../result/schema.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { decideRun } from '../../../verdict/run-verdict.ts';
import { describeRunReason } from './exit.ts';

const OUTCOMES: ReadonlyMap<number, string> = new Map([
  [EXIT.error, 'failed'],
  [EXIT.regression, 'slower than before'],
  [EXIT.violated, 'correctness violated'],
  [EXIT.invalid, 'invalid: the run cannot be judged'],
  [EXIT.thresholds, 'thresholds not held'],
  [EXIT.configuration, 'invalid configuration'],
  [EXIT.interrupted, 'interrupted'],
]);

/** More specific words for the exit code 99. The first entry whose kind of reason occurs in the run is used. */
const FAILURES: ReadonlyMap<Reason['kind'], string> = new Map([
  ['casualty', 'a member did not survive'],
  ['not-recovered', 'the system did not recover'],
  ['still-waiting', 'the system did not recover'],
  ['stopped-working', 'the system stopped working'],
  ['outage', 'the system had an outage'],
  ['no-progress', 'the system made no progress'],
  ['no-response', 'nothing succeeded'],
  ['never-succeeded', 'something never succeeded'],
  ['too-many-failures', 'too many failures'],
  ['ambiguous-threshold', 'a threshold is ambiguous'],
]);

export interface Outcome {
  readonly passed: boolean;
  readonly words: string;
  /** Reasons for the exit code. A reason names its scenario only if the run has several scenarios. */
  readonly reasons: readonly string[];
}

/**
 * Returns the outcome that the run has recorded.
 * @param shownElsewhere a kind of reason to leave out
 */
export function outcomeOf(run: Run, shownElsewhere?: Reason['kind']): Outcome {
  const { exit, scenarios } = run;
  const decided = decideRun(run).filter((each) => each.kind === 'scenario');
  const omitted = new Set(decided.filter(({ reason }) => reason.kind === shownElsewhere).map(describeRunReason));
  const [only, ...others] = scenarios;
  const prefix = only === undefined || others.length > 0 ? '' : `${only.name}: `;
  const reasons = exit.reasons
    .filter((reason) => !omitted.has(reason))
    .map((reason) => (reason.startsWith(prefix) ? reason.slice(prefix.length) : reason));
  const kinds = decided.map(({ reason }) => reason.kind);
  return { passed: exit.code === EXIT.passed, words: wordsOf(run, kinds), reasons };
}

function wordsOf({ exit, scenarios }: Run, kinds: readonly Reason['kind'][]): string {
  if (exit.code === EXIT.passed) return 'passed';
  const [, specific] = [...FAILURES].find(([kind]) => kinds.includes(kind)) ?? [];
  const hasGoodRequest = scenarios.some(({ steps = [] }) => steps.some(({ outcome }) => outcome === 'ok'));
  const none = hasGoodRequest ? 'no iteration succeeded' : 'nothing succeeded';
  const failure = specific ?? (scenarios.every(hasNoSuccess) ? none : undefined);
  return (exit.code === EXIT.thresholds ? failure : undefined) ?? OUTCOMES.get(exit.code) ?? 'failed';
}

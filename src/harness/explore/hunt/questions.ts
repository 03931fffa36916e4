// The questions of a hunt: does the search find a failure, and was each kind of fault that the user named tried?

import { EXIT } from '../../../runtime/exit-code.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { Hunt, HuntTry } from '../../result/documents/hunt.ts';
import type { PlannedQuestion, Question } from '../../result/parts/questions.ts';
import { type CommandVerdict, completeAnswers, judgeQuestions } from '../../verdict/questions.ts';
import { USUAL } from './choices.ts';

const SEARCH: PlannedQuestion = { topic: 'search', name: 'the search' };
const FAULT_KIND = 'fault kind';
const UNDECIDED = 'undecided';
const MORE_FAULTS = 'Raise --budget, choose other kinds with --faults, or use a load that reaches the services.';

/** Kinds that the user has not named are only sampled, as far as the budget goes. */
export function planHunt(kinds: readonly string[] = []): PlannedQuestion[] {
  return [SEARCH, ...kinds.filter((kind) => kind !== USUAL).map((name) => ({ topic: FAULT_KIND, name }))];
}

export function answerHunt(hunt: Hunt, planned: readonly PlannedQuestion[]): Question[] {
  const { tries, notDrawn } = hunt;
  const search = answerSearch(hunt);
  const proven = listProvenKinds(tries.filter(({ outcome }) => outcome === 'passed'));
  const suspects = listProvenKinds(tries.filter(({ number }) => number === hunt.failure?.smallest));
  const kinds = [...new Set([...proven, ...suspects])].map((name): Question =>
    suspects.includes(name) ? { ...search, topic: FAULT_KIND, name } : { topic: FAULT_KIND, name, answer: 'held' },
  );
  const asked = completeAnswers(planned, [search, ...kinds], ({ name }) =>
    search.answer === 'held'
      ? { summary: UNDECIDED, reason: `no ${name} had an observed effect in a try that counted`, remedy: MORE_FAULTS }
      : { reason: '' },
  );
  const others = notDrawn.filter(({ kind }) => !asked.some(({ name }) => name === kind));
  return [
    ...asked,
    ...others.map(({ kind, reason }): Question => ({ topic: FAULT_KIND, name: kind, answer: 'outside the scope', reason })),
  ];
}

export function judgeHunt({ questions = [], status, tries }: Hunt): CommandVerdict {
  const passed = `nothing found in ${plural(tries.filter(({ outcome }) => outcome === 'passed').length, 'run')}`;
  return judgeQuestions(questions, { passed, interrupted: status === 'interrupted' ? 'a series' : undefined });
}

function answerSearch({ status, tries, failure }: Hunt): Question {
  const findings = tries.flatMap((each) => each.findings);
  const summary = failure?.kind ?? findings[0]?.kind;
  if (summary !== undefined) {
    const exitCode = findings.some(({ what }) => what === 'violation') ? EXIT.violated : EXIT.thresholds;
    return { ...SEARCH, answer: 'failed', exitCode, summary, reason: findings[0]?.reason ?? summary };
  }
  if (status === 'broken') {
    const reason = tries.at(-1)?.doubts[0] ?? '';
    return { ...SEARCH, answer: 'failed', exitCode: EXIT.error, summary: 'the scenario cannot be run', reason };
  }
  const missing = findMissingEvidence(tries);
  return missing === undefined
    ? { ...SEARCH, answer: 'held' }
    : { ...SEARCH, answer: 'not answered', summary: UNDECIDED, ...missing };
}

/**
 * Says why a hunt that found nothing cannot pass, or returns undefined if it can. A proven fault is evidence by itself, because
 * the members had to survive it, and the operations to recover. Checks are enough only if no fault was planned.
 */
function findMissingEvidence(tries: readonly HuntTry[]): { readonly reason: string; readonly remedy?: string } | undefined {
  if (tries.some(({ outcome }) => outcome === 'failed'))
    return { reason: 'a try has failed without a finding', remedy: 'hunt.json has the details of each try.' };
  const passed = tries.filter(({ outcome }) => outcome === 'passed');
  if (passed.length === 0)
    return {
      reason: 'no try counted, because none ended with a valid result',
      remedy: 'Raise --budget, or remove what makes tries INVALID.',
    };
  const open = findOpenTry(tries);
  if (open !== undefined)
    return {
      reason: `try ${open.number} has no verdict, and no other try of its faults had one: ${open.doubts[0]}`,
      remedy: 'hunt.json has the faults of that try.',
    };
  if (listProvenKinds(passed).length > 0) return undefined;
  if (tries.some(({ planned }) => planned.length > 0))
    return { reason: 'no fault had an observed effect in a try that counted', remedy: MORE_FAULTS };
  if (passed.some(({ checked }) => checked > 0)) return undefined;
  return {
    reason: 'no fault was injected, and no response was checked',
    remedy:
      'Give the scenario a system that supports faults and a load that lasts long enough for one, or use a checked workload, check or verify.',
  };
}

/** Returns the first undecided try whose faults no other try has passed. Tries of the same faults have the same seed. */
export function findOpenTry(tries: readonly HuntTry[]): HuntTry | undefined {
  const hasPassed = (seed: number): boolean => tries.some((each) => each.seed === seed && each.outcome === 'passed');
  return tries.find(({ undecided, wasInterrupted, seed }) => undecided !== undefined && !wasInterrupted && !hasPassed(seed));
}

function listProvenKinds(tries: readonly HuntTry[]): string[] {
  return [...new Set(tries.flatMap(({ faults }) => faults.filter(({ proven }) => proven).map(({ kind }) => kind)))];
}

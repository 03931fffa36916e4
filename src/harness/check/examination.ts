import { ExpectedError } from '../../runtime/exit-code.ts';
import type { HistoryModel } from '../history/event.ts';
import { type Consistency, CONSISTENCY_MODELS } from '../history/promises.ts';
import type { Examination, Question } from './checkers/checker.ts';
import { CHECKERS } from './checkers/registry.ts';

/** Thrown when operations of a model cannot be checked for a consistency model. */
class UnsupportedConsistencyError extends ExpectedError {
  override readonly name = 'UnsupportedConsistencyError';
}

/**
 * Chooses the checker for a history model and a consistency model.
 * @throws UnsupportedConsistencyError; HistoryStructureError for an impossible initial value
 */
export function examine(question: Question<Consistency>): Examination {
  const { model, consistency } = question;
  const checker = CHECKERS[model];
  if (consistency === 'strict-serializable') return checker.examine({ ...question, consistency });
  const weaker = weakerOf(model);
  if (checker.examineWeaker !== undefined && weaker.includes(consistency)) return checker.examineWeaker(question);
  const possible = weaker.length === 0 ? 'linearizability only' : weaker.join(', ');
  throw new UnsupportedConsistencyError(`the model ${model} cannot be checked for ${consistency}: it supports ${possible}`);
}

/** Returns the consistency models that a history model can be checked for, besides the default (linearizability). */
function weakerOf(model: HistoryModel): readonly Consistency[] {
  const checker = CHECKERS[model];
  return checker.examineWeaker === undefined ? [] : (checker.weaker ?? CONSISTENCY_MODELS);
}

/** Whether the keys can be split between threads, which requires that only the linearizability of each key is checked. */
export function canShareKeys({ model, consistency }: Question<Consistency>): boolean {
  return consistency === 'strict-serializable' && CHECKERS[model].canShareKeys === true;
}

import { ExpectedError } from '../../runtime/exit-code.ts';
import type { Examination, Question } from './checkers/checker.ts';
import { CHECKERS } from './checkers/registry.ts';

/** Thrown when operations of a model cannot be checked for a consistency model. */
class UnsupportedConsistencyError extends ExpectedError {
  override readonly name = 'UnsupportedConsistencyError';
}

/** @throws UnsupportedConsistencyError; HistoryStructureError for an impossible initial value */
export function examine(question: Question): Examination {
  const { model, consistency } = question;
  const { examine: examineStrictly, examineWeaker } = CHECKERS[model];
  if (consistency === 'strict-serializable') return examineStrictly(question);
  if (examineWeaker !== undefined) return examineWeaker(question);
  throw new UnsupportedConsistencyError(`a ${model} is checked for linearizability only, not for ${consistency}`);
}

/** Whether only the linearizability of each key is checked. Threads can then share the keys. */
export function canShareKeys({ model, consistency }: Question): boolean {
  return consistency === 'strict-serializable' && CHECKERS[model].canShareKeys === true;
}

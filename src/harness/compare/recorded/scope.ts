// Applies the user's choice of what `compare` and `history` judge.

import type { Question } from '../../result/parts/questions.ts';
import type { Run } from '../../result/schema.ts';

export interface ComparisonScope {
  /** Only scenarios and benchmarks whose name contains this text are compared. */
  readonly filter?: string | undefined;
  /** Open questions whose name contains one of these texts are accepted. */
  readonly skip?: readonly string[] | undefined;
}

/** Accepts the open questions that --skip names. Failures stand. */
export function acceptSkipped(questions: readonly Question[], skip: readonly string[] = []): Question[] {
  return questions.map((each) => {
    const text = skip.find((part) => part !== '' && each.name.includes(part));
    return each.answer === 'not answered' && text !== undefined ? { ...each, accepted: `--skip ${text}` } : each;
  });
}

/** Returns the arguments before the first flag, such as ['micro', 'raft/']. They say what a run was asked to measure. */
export function listSelection({ command }: Run): string[] {
  const flag = command.findIndex((arg) => arg.startsWith('-'));
  return flag < 0 ? command : command.slice(0, flag);
}

// The one question of a bisection: which commit caused the slowdown?

import type { Bisect } from '../result/documents/bisect.ts';
import type { Question } from '../result/parts/questions.ts';

const SUMMARIES = {
  range: 'no single commit was confirmed',
  'not worse': 'BAD is not worse than GOOD',
  'not compared': 'GOOD and BAD could not be compared',
} as const;

export function askForCommit({ outcome, figure = 'any figure' }: Pick<Bisect, 'outcome' | 'figure'>): Question {
  const asked = { topic: 'slowdown', name: figure };
  if (outcome === 'found') return { ...asked, answer: 'held' };
  return { ...asked, answer: 'not answered', summary: SUMMARIES[outcome], reason: SUMMARIES[outcome] };
}

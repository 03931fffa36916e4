// The one question of a bisection: which commit caused the slowdown?

import type { Bisect } from '../result/documents/bisect.ts';
import type { Question } from '../result/parts/questions.ts';

const SUMMARIES = {
  range: 'no single commit was confirmed',
  'not worse': 'BAD is not worse than GOOD',
  'not compared': 'GOOD and BAD could not be compared',
} as const;

export function askForCommit({ outcome, figure }: Pick<Bisect, 'outcome' | 'figure'>): Question {
  const asked = { topic: 'slowdown', name: figure ?? 'any figure' };
  if (outcome === 'found') return { ...asked, answer: 'held' };
  const isNarrowed = outcome === 'not worse' && figure !== undefined;
  const summary = isNarrowed ? `no figure whose id contains '${figure}' is worse in BAD` : SUMMARIES[outcome];
  return { ...asked, answer: 'not answered', summary, reason: summary };
}

// The line below a verdict that says how much was judged.

import type { Question } from '../../../result/parts/questions.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { type Block, paragraph } from '../layout/block.ts';

export function coverageBlocks(questions: readonly Question[] | undefined): Block[] {
  const text = describeCoverage(questions);
  return text === '' ? [] : [paragraph(text, { tone: 'faint', place: 'top' })];
}

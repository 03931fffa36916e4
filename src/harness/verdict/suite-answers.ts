// Answers whether a project's own tests have passed, and whether all their traffic was seen.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Question } from '../result/parts/questions.ts';
import type { SuiteProblem } from '../result/parts/suite.ts';

/** @param exitCode that of failed tests */
export function answerSuite(name: string, problems: readonly SuiteProblem[], exitCode: number = EXIT.thresholds): Question[] {
  const asked = { topic: 'test suite', name };
  if (problems.length === 0) return [{ ...asked, answer: 'held' }];
  return problems.map(({ kind, reason, remedy }): Question => {
    if (kind === 'unseen')
      return {
        ...asked,
        figure: 'traffic',
        answer: 'not answered',
        summary: 'the traffic of the tests was not seen',
        reason,
        ...(remedy && { remedy }),
      };
    const summary = kind === 'hung' ? 'the tests did not end' : 'the tests failed';
    return { ...asked, answer: 'failed', exitCode, summary, reason: remedy === undefined ? reason : `${reason}. ${remedy}` };
  });
}

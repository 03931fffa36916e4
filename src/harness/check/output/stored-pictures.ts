// The drawings of a violation as run.json keeps them: few, short, and without secrets.

import { hideSecrets } from '../../../runtime/secrets.ts';
import type { CheckResult } from '../../result/schema.ts';
import { cut } from '../../result/storage/text-limits.ts';
import type { CheckerResult } from '../checkers/checker.ts';
import { picturesOf } from './report.ts';

const MAX_PICTURES = 3;
/** A violation with more operations than this gets no drawing, only its text. */
const MAX_OPERATIONS = 100;

export function storedPictures(result: CheckerResult): Pick<CheckResult, 'violations'> {
  const shown = (text: string): string => cut(hideSecrets(text), 'message');
  const violations = picturesOf(result)
    .filter(({ operations }) => operations.length <= MAX_OPERATIONS)
    .slice(0, MAX_PICTURES)
    .map(({ title, operations, dependencies }) => ({
      title: shown(title),
      operations: operations.map((operation) => ({ ...operation, text: shown(operation.text) })),
      dependencies: dependencies.map((dependency) => ({ ...dependency, text: shown(dependency.text) })),
    }));
  return violations.length === 0 ? {} : { violations };
}

// Remarks on requests that the table of figures does not show.

import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

/** The name under which results count all names beyond the limit. */
export const OTHER_NAME = '(other)';

/** Returns a hint if requests had more names than a load can have. */
export function otherNamesHint({ steps = [] }: Pick<ScenarioResult, 'steps'>): string[] {
  const count = sum(steps, (step) => (step.operation === OTHER_NAME ? step.count : 0));
  if (count === 0) return [];
  return [
    `${OTHER_NAME} counts ${plural(count, 'request')} beyond the limit of names; give requests whose paths vary one name, such as { name: 'GET /items/:slug' }`,
  ];
}

/** Returns a sentence if requests were repeated, because a server that drops requests can look the same. */
export function repeatedRequests({ network = [] }: Pick<ScenarioResult, 'network'>): string[] {
  const count = sum(network, ({ resent }) => resent);
  return count === 0
    ? []
    : [
        `${plural(count, 'request')} sent again: the server closed a connection without a response, as at its keep-alive timeout, or refused a gRPC stream`,
      ];
}

// Says where redirected requests ended, because a redirect to a login page ends with status 200 and looks like a success.

import type { ScenarioResult } from '../../../result/schema.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

const MAX_NAMED = 3;

/** Returns a sentence for each load with requests that did not end where they were sent. */
export function redirectedLoads({
  network = [],
  loads,
  subjects = [],
  reasons = [],
  ...context
}: Pick<ScenarioResult, 'network' | 'loads' | 'subjects' | 'reasons'> & LoadContext): string[] {
  return network.flatMap(({ load, redirects }) => {
    if (redirects === undefined || redirects.endings.length === 0) return [];
    if (reasons.some((reason) => reason.kind === 'redirected' && reason.load === load)) return [];
    // Sound flows follow redirects all the time, so the verdict decides when to warn of theirs.
    if (subjects.some((subject) => subject.load === load && subject.kind === 'request')) return [];
    const { requests, endings } = redirects;
    const moved = sum(endings, ({ count }) => count);
    const share = `${moved === requests ? 'all' : `${formatCount(moved)} of`} ${formatCount(requests)} requests`;
    const places = endings
      .slice(0, MAX_NAMED)
      .map(({ place, count }) => (endings.length === 1 ? place : `${place} (${formatCount(count)})`));
    const where = `${places.join(', ')}${endings.length > MAX_NAMED ? ' and elsewhere' : ''}`;
    return [
      `${requests === 1 ? 'the request' : share}${loads.length > 1 ? ` of ${labelLoad(load, context)}` : ''} ended at ${where}, and the outcome there was counted; if that is a login page, the session is not accepted`,
    ];
  });
}

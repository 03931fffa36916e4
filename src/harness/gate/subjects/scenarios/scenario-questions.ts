// The answers about a whole scenario that belong to no metric.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { lengthOf, quantileOf } from '../../../../runtime/intervals.ts';
import { formatLatency, plural } from '../../../../runtime/numbers.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { askAboutRoute } from './counts/count-questions.ts';
import { type CountedRoute, isMuchSlower, MIN_SINGLE_GAIN_MS } from './counts/counted-routes.ts';
import type { SideLauncher } from './side-launcher.ts';

/** Returns a failed answer for each member that ended by itself. Single requests may all succeed without it. */
export function answerDeaths(name: string, deaths: SideLauncher['deaths']): Question[] {
  const once = new Map(deaths.map((death) => [`survival of ${death.member} in ${death.side.toUpperCase()}`, death]));
  return [...once].map(([figure, { side, reason }]) => ({
    topic: 'scenario',
    name,
    figure,
    answer: 'failed',
    exitCode: EXIT.error,
    summary: 'a service did not survive',
    reason: `${name} in ${side.toUpperCase()}: ${reason}`,
  }));
}

export function answerOmitted(name: string, omitted: number): Question[] {
  if (omitted === 0) return [];
  const reason = `${name} has ${plural(omitted, 'figure')} more than the gate can compare`;
  const remedy = 'Give one name to requests that differ only in a value (`name`, or `tags.name` in k6).';
  return [{ topic: 'scenario', name, figure: 'further figures', answer: 'not answered', reason, remedy }];
}

/** For a scenario without a load that works in both commits. A route whose single requests got much slower does not pass. */
export function answerUntimed(
  name: string,
  routes: readonly CountedRoute[],
  { strict, minChangeMs = 0 }: { readonly strict: boolean; readonly minChangeMs?: number | undefined },
): Question[] {
  const remedy = 'Make the load work in both commits, or merge the change of the API by itself.';
  const asked = { topic: 'scenario', name, figure: 'times', reason: 'no load works in both commits' };
  const suspects = routes.flatMap((route) => answerSlowerRequests(name, route, minChangeMs, remedy));
  return [strict ? { ...asked, answer: 'not answered', remedy } : { ...asked, answer: 'outside the scope' }, ...suspects];
}

/** For the routes that only a user's first iteration sends, which no round can time. */
export function answerFirstRequests(name: string, routes: readonly CountedRoute[], minChangeMs = 0): Question[] {
  return routes.flatMap((route) => answerSlowerRequests(name, route, minChangeMs, 'Send the route in every iteration.'));
}

function answerSlowerRequests(name: string, route: CountedRoute, minChangeMs: number, remedy: string): Question[] {
  if (!isMuchSlower(route)) return [];
  const baseMs = quantileOf(route.base.requests.map(lengthOf), 0.5);
  const headMs = quantileOf(route.head.requests.map(lengthOf), 0.5);
  if (headMs - baseMs < Math.max(MIN_SINGLE_GAIN_MS, minChangeMs)) return [];
  const reason = `a single ${route.name} takes ${formatLatency(headMs)} instead of ${formatLatency(baseMs)}, and no load could confirm that`;
  return [{ ...askAboutRoute(name, route), figure: 'p50', answer: 'not answered', reason, remedy }];
}

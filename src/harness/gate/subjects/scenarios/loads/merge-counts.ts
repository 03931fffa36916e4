// Judges each route by the first load that could compare it, and finds the routes that only one commit has.
//
// Routes are matched by their names alone, because a change may rename or renumber the loads.

import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import type { PlannedQuestion, Question } from '../../../../result/parts/questions.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { askAboutRoute, nameRoute } from '../counts/count-questions.ts';
import { alwaysFails, type CountedRoute, isCompared, type RouteSide } from '../counts/counted-routes.ts';
import type { JudgedCounts } from '../counts/judge-counts.ts';
import { listFallbackRoutes } from './fallback-routes.ts';

/** The counts with HEAD's load on both sides, with BASE's on both, and with each side's own. */
export type CountsByLoad = { readonly [Load in Side | 'own']?: JudgedCounts | undefined } & {
  /** The routes among these counts for which a probe has found a fallback page in the other commit. */
  readonly probed?: readonly CountedRoute[];
};

export interface MergedCounts extends Pick<JudgedCounts, 'changes' | 'losses' | 'questions'> {
  readonly added: readonly CountedRoute[];
  readonly removed: readonly CountedRoute[];
}

type Outcome = { readonly judgedBy: JudgedCounts } | { readonly only: Side; readonly route: CountedRoute };

/** Returns the routes that work in the commit whose load was sent, but that the other commit fails or never gets. */
export function listMisfits({ routes }: JudgedCounts, owner: Side): CountedRoute[] {
  return routes.filter((route) => {
    const own = route[owner];
    const other = route[owner === 'head' ? 'base' : 'head'];
    return succeeds(own) && (alwaysFails(other) || (other.sent === 0 && own.sent >= MIN_REQUESTS));
  });
}

/** @param chosen the counts among `byLoad` that judge links and workers, and all routes that they can */
export function mergeCounts(scenario: string, chosen: JudgedCounts, byLoad: CountsByLoad): MergedCounts {
  const all = [...new Set([chosen, byLoad.head, byLoad.base])].filter((each) => each !== undefined);
  const names = new Set(all.flatMap(({ routes }) => routes.map(({ name }) => name)));
  const fallbacks = new Map([...decideFallbacks('head', byLoad), ...decideFallbacks('base', byLoad)]);
  const outcomes = new Map([...names].map((name) => [name, fallbacks.get(name) ?? decideRoute(name, all, byLoad)]));
  const isKept = (counts: JudgedCounts, question: PlannedQuestion | undefined): boolean => {
    const route = counts.routes.find((each) => nameRoute(scenario, each) === question?.name);
    const outcome = route && outcomes.get(route.name);
    return outcome === undefined ? counts === chosen : 'judgedBy' in outcome && outcome.judgedBy === counts;
  };
  const listOnlyIn = (side: Side): CountedRoute[] =>
    [...outcomes.values()].flatMap((each) => (each !== undefined && 'only' in each && each.only === side ? each.route : []));
  const exclude = (route: CountedRoute, why: string): Question => ({
    ...askAboutRoute(scenario, route),
    answer: 'outside the scope',
    reason: `${route.name} ${why}, so its counts have nothing to be compared with`,
  });
  const added = listOnlyIn('head');
  const removed = listOnlyIn('base');
  return {
    changes: all.flatMap((counts) => counts.changes.filter(({ question }) => isKept(counts, question))),
    losses: all.flatMap((counts) => counts.losses.filter(({ question }) => isKept(counts, question))),
    questions: [
      ...all.flatMap((counts) => counts.questions.filter((question) => isKept(counts, question))),
      ...added.map((route) => exclude(route, 'works only in HEAD')),
      ...removed.map((route) => exclude(route, "is only in BASE's load")),
    ],
    added,
    removed,
  };
}

/** Returns the routes of one commit's load that get a fallback page in the other. Without the other's load, only a probe tells. */
function listMissingRoutes(only: Side, byLoad: CountsByLoad): CountedRoute[] {
  const ofOther = byLoad[only === 'head' ? 'base' : 'head'] ?? byLoad.own;
  const probed = byLoad.probed?.filter((route) => byLoad[only]?.routes.includes(route)) ?? [];
  return ofOther === undefined ? probed : [...probed, ...listFallbackRoutes(byLoad[only], only, ofOther)];
}

function decideFallbacks(only: Side, byLoad: CountsByLoad): [name: string, Outcome][] {
  return listMissingRoutes(only, byLoad).map((route) => [route.name, { only, route }]);
}

function decideRoute(name: string, all: readonly JudgedCounts[], { head, base, own }: CountsByLoad): Outcome | undefined {
  const select = (...counts: (JudgedCounts | undefined)[]): CountedRoute[] =>
    counts.flatMap((each) => each?.routes.filter((route) => route.name === name) ?? []);
  const judgeBy = (
    candidates: readonly (JudgedCounts | undefined)[],
    fits: (route: CountedRoute) => boolean,
  ): Outcome | undefined => {
    const judgedBy = candidates.find((counts) => select(counts).some(fits));
    return judgedBy && { judgedBy };
  };
  // No other load excuses a route that HEAD fails with its own.
  const decided =
    judgeBy([own, head], (route) => alwaysFails(route.head) && succeeds(route.base)) ??
    judgeBy([head, own], (route) => alwaysFails(route.head)) ??
    judgeBy(all, isCompared);
  if (decided !== undefined) return decided;
  const inHead = select(head, own).find((route) => succeeds(route.head));
  const inBase = select(...all).find((route) => succeeds(route.base));
  // A load that has stopped early in BASE does not show that BASE lacks the later routes. BASE's own load does.
  const isBaseKnown = (base ?? own) !== undefined || select(head).some((route) => alwaysFails(route.base));
  if (inHead !== undefined && inBase === undefined && isBaseKnown) return { only: 'head', route: inHead };
  const [dropped] = inHead === undefined && select(head).length === 0 ? select(base, own) : [];
  if (dropped === undefined) return judgeBy(all, () => true);
  const isBroken = (route: CountedRoute): boolean => succeeds(route.base) && (route.head.failedStatus ?? 0) >= 500;
  return judgeBy([base], isBroken) ?? { only: 'base', route: dropped };
}

function succeeds({ sent, failed }: RouteSide): boolean {
  return sent > failed;
}

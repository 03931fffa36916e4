// The id of a route has the name of its load, as in 'shop url1: GET /cart'. Users have never seen a generated name, and the gate's
// lists also accept the id without it.

import type { Gate } from '../../../result/documents/gate.ts';
import type { GateRow } from '../../../result/documents/rows.ts';
import type { PlannedQuestion } from '../../../result/parts/questions.ts';
import { isGeneratedLoad, showFigure, showId } from '../../../result/shown-names.ts';
import { idWithPath, findAskedRoute, isNamedBy, printRouteId, spellRoute } from '../../../result/routes/gate-names.ts';

/**
 * Returns a function that removes the generated name of a load from a text about one route. A route of several loads keeps the
 * name, because an entry without it would apply to all of them.
 */
export function makeIdShortener(gate: Gate): (text: string) => string {
  const asked = new Map(
    gate.questions.flatMap((question) => findAskedRoute(question) ?? []).map((route) => [printRouteId(route), route]),
  );
  const routes = [...asked].map(([name, route]) => ({ name, load: route.load, short: `${route.scenario} ${route.name}` }));
  const byShortName = Map.groupBy(routes, ({ short }) => short);
  // One path may be the beginning of another, so the longest must match first.
  const longestFirst = routes.toSorted((a, b) => b.name.length - a.name.length);
  return (text) => {
    const route = longestFirst.find(({ name }) => text.includes(name));
    const isNeedless = route !== undefined && isGeneratedLoad(route.load) && byShortName.get(route.short)?.length === 1;
    return isNeedless ? text.replaceAll(route.name, () => route.short) : showId(text);
  };
}

/**
 * Names a scenario's figure for accepted.json. A compose file's scenario is named after its folder, which may differ in CI. So the
 * only scenario is left out, where the entry works without it.
 */
export function suggestEntryName(gate: Gate, subject: GateRow): string {
  const id = idWithPath(subject);
  const name = showFigure(makeIdShortener(gate)(id));
  const withoutScenario = name.slice(subject.experiment.length + 1);
  return gate.scenarios?.length === 1 && isNamedBy(withoutScenario, subject) ? withoutScenario : name;
}

/** Like `suggestEntryName`, for a question that has no answer. */
export function suggestGapName(gate: Gate, question: PlannedQuestion): string {
  const name = makeIdShortener(gate)(question.name);
  const route = findAskedRoute(question);
  if (route === undefined || gate.scenarios?.length !== 1) return name;
  return spellRoute(route).find((each) => `${route.scenario} ${each}` === name) ?? name;
}

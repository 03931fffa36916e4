// Prints the names of a gate's routes and figures.

import { hidePathTokens } from '../../../runtime/path-tokens.ts';
import type { GateRow } from '../documents/rows.ts';
import { nameQuestion, type PlannedQuestion } from '../parts/questions.ts';
import type { GatedRoute } from '../parts/routes.ts';
import { showFigure } from '../shown-names.ts';

type Identified = Pick<GateRow, 'id' | 'question'>;

/** Returns an id such as 'shop buyers: GET /cart'. */
export function printRouteId({ scenario, load, name }: GatedRoute): string {
  return `${scenario} ${load}: ${name}`;
}

/** The inverse of `printRouteId`, for the short forms that lists may use. `load` may be a service, and `name` may end with a figure. */
function splitId(id: string): GatedRoute | undefined {
  const [, scenario = '', load = '', name] = /^(\S+) ([^:]+): (.+)$/s.exec(id) ?? [];
  return name === undefined ? undefined : { scenario, load, name };
}

export function isSameRoute(one: GatedRoute | undefined, other: GatedRoute): boolean {
  return one?.scenario === other.scenario && one.load === other.load && one.name === other.name;
}

/** Returns the route or step that a question is about. */
export function findAskedRoute({ topic, name, route }: PlannedQuestion): GatedRoute | undefined {
  return route ?? (topic === 'route' || topic === 'step' ? splitId(name) : undefined);
}

/** Returns the id of a gate's figure with the path of its route. The id of a fixed request's time has only its method. */
export function idWithPath({ id, question }: Identified): string {
  return question?.topic === 'route' ? nameQuestion(question) : id;
}

/** Whether an entry of accepted.json names this row, by its id or by a shorter name. */
export function isNamedBy(written: string, { id, question }: Identified): boolean {
  const route = question?.topic === 'route' ? findAskedRoute(question) : undefined;
  const names = [...spellId(id), ...(route === undefined ? [] : spellRoute(route, question?.figure))];
  return spellEntry(written).some((entry) => names.includes(entry));
}

/** Returns an entry of a list as it is written, and with the tokens of its URL hidden, as the name of a fixed request has them. */
export function spellEntry(entry: string): string[] {
  return [...new Set([entry, entry.replace(/(?<=\b[A-Z]+ )(\/|https?:)\S*/, (url) => hidePathTokens(url))])];
}

/** Returns the names by which a list may mean a route or its figure: with or without the scenario and the load. */
export function spellRoute({ scenario, load, name }: GatedRoute, figure?: string): string[] {
  const written = figure === undefined ? name : `${name} ${figure}`;
  const shown = showFigure(written).replace(/^(iteration )?function /, 'iterations ');
  const names = [...new Set([written, shown])].flatMap((each) => [`${load}: ${each}`, each]);
  return names.flatMap((each) => [`${scenario} ${each}`, each]).filter((each) => each.includes(' '));
}

/** Like `spellRoute`, for any id. */
export function spellId(id: string): string[] {
  const parts = splitId(id);
  if (parts !== undefined) return spellRoute(parts);
  if (/^\S+ (?:index|bound) of /.test(id)) return [id, id.slice(id.indexOf(' ') + 1)];
  return /^\S+ jobs of /.test(id) ? [id, showFigure(id)] : [id];
}

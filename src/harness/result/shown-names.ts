// Names loads and operations in sentences, without the internal names that a user never wrote.

import type { ScenarioResult } from './schema.ts';

/** The name of the only load of a k6 script without `scenarios`. */
const UNNAMED_LOAD = 'default';

/** The names that --openapi, --har and the first --url give their loads. Ids and stored results keep them. */
const GENERATED_LOADS = new Set(['users', 'visitors', 'url1']);
const URL_LOAD = /^url(\d+)(?=$|: )/;

/**
 * Returns 'the load buyers', or 'the load' if it has no name.
 * @param scenario a scenario or its result. A generated name is left out if the scenario has no other load
 */
export function theLoad(load: string, scenario?: { readonly loads?: object | undefined }): string {
  const isOnlyLoad = Object.keys(scenario?.loads ?? {}).length === 1;
  if (load === UNNAMED_LOAD || (isOnlyLoad && GENERATED_LOADS.has(load))) return 'the load';
  return isUrlLoad(load) ? `the load on ${showUrlNumber(load)}` : `the load ${load}`;
}

/** Whether --url has named this load. */
export function isUrlLoad(load: string): boolean {
  return URL_LOAD.test(load);
}

/** Turns 'url2' into 'URL 2'. A label in a stored comparison may begin with its load, as in 'url2: GET /orders'. */
export function showUrlNumber(load: string): string {
  return load.replace(URL_LOAD, 'URL $1');
}

export function isGeneratedLoad(load: string): boolean {
  return load === UNNAMED_LOAD || GENERATED_LOADS.has(load) || isUrlLoad(load);
}

/** Returns 'GET /cart of the load buyers', or only 'GET /cart' if the load's name is one that Windtunnel generates. */
export function nameRequestOfLoad(request: string, load: string): string {
  return isGeneratedLoad(load) && !isUrlLoad(load) ? request : `${request} of ${theLoad(load)}`;
}

/** Returns 'buyers', or 'the load' if it has no name. */
export function showLoad(load: string): string {
  return load === UNNAMED_LOAD ? 'the load' : load;
}

export function showOperation(operation: string): string {
  return operation === 'function' ? 'the flow' : operation;
}

/** Names a row in a table of requests. An iteration is a flow, a choice of a mix, or an operation of a checked client. */
export function showRow(
  kind: 'request' | 'iteration' | 'step',
  name: string,
  { subjects = [] }: Pick<ScenarioResult, 'subjects'>,
): string {
  if (kind === 'step') return `step ${name}`;
  if (name === 'function') return kind === 'request' ? 'iterations without requests' : 'iterations';
  if (kind === 'request') return name;
  return subjects.some((each) => each.kind === 'iteration' && each.name === name) ? `iterations of ${name}` : `operation ${name}`;
}

export type RouteContext = Partial<Pick<ScenarioResult, 'routes'>>;

/** A report asks for these names once for each load, and there may be thousands. */
const fixedNames = new WeakMap<object, ReadonlyMap<string, string>>();

/**
 * Returns a name such as 'GET /orders' for each load that always sends one HTTP request. Results store such a request under its
 * method alone. The load is added where two have the same route.
 */
export function showFixedRequests({ routes = [] }: RouteContext): ReadonlyMap<string, string> {
  const known = fixedNames.get(routes);
  if (known !== undefined) return known;
  const fixed = routes.filter(({ isFixed }) => isFixed);
  const byName = Map.groupBy(fixed, ({ name }) => name);
  const names = new Map(
    fixed.map(({ load, name }) => [load, byName.get(name)?.length === 1 ? name : `${showUrlNumber(load)}: ${name}`]),
  );
  fixedNames.set(routes, names);
  return names;
}

/** Returns the route of a load that --url made. Those loads are only numbered, so their routes name them better. */
export function findUrlRoute(load: string, scenario: RouteContext): string | undefined {
  return isUrlLoad(load) ? showFixedRequests(scenario).get(load) : undefined;
}

/** Names the row of a load. */
export function showLoadRow(load: string, scenario: RouteContext): string {
  return findUrlRoute(load, scenario) ?? `load ${load}`;
}

/** Returns the word for a figure of a request. Ids have the word 'statements', which reports show as 'queries'. */
export function showFigure(figure: string): string {
  return figure.replace(/\bstatements$/, 'queries');
}

/** Returns the words with which the id of a route's count ends. @param service the called service of an unread link */
export function nameCount(quantity: string, service = ''): string {
  if (quantity === 'link bytes') return `bytes to and from ${service}`;
  return quantity === 'round trips' ? `round trips to ${service}` : quantity;
}

/** Returns the id of a gate's figure without the name of a load that has none. */
export function showId(id: string): string {
  return id.replace(new RegExp(`^(\\S+) ${UNNAMED_LOAD}: `), '$1 ');
}

// Learns which places in a path hold slugs. The form cannot tell /items/red-mug from /account/sign-in. But a flow sends the same
// pages in every round, whereas a value is another one each time, and the service does the same work for all of them.

import { known } from '../../../runtime/assert.ts';
import { quantileOf } from '../../../runtime/intervals.ts';
import { isSlug, mayPrecedeSlugs } from '../../../telemetry/path-values.ts';
import { printRoute, type Route, type SlugRoute } from '../parts/routes.ts';

const SLUG = ':slug';
/** A place holds slugs if this many rounds have each brought a new one. */
const MIN_ROUNDS = 8;
/** Fewer rounds suffice if no round has failed to bring a new slug, and the requests have calls or pages that can be compared. */
const MIN_UNBROKEN_ROUNDS = 4;
/** Where APIs name their operations, as in /api/create-order, this many reads must behave as one. */
const MIN_SLUGS_AMONG_OPERATIONS = 20;
/** The pages of one template differ in size by up to this factor. */
const MAX_SIZE_RATIO = 1.1;

export interface RoundRequest {
  readonly route: Route;
  readonly round: number;
  /** The names of its queries and calls. Undefined if they are not known. */
  readonly calls?: readonly string[] | undefined;
  readonly responseBytes?: number | undefined;
}

export type SlugPlace = Omit<SlugRoute, 'load'>;

/** Returns the routes that this one may be an instance of: with one of its slugs replaced, or with all. */
export function listSlugPatterns(route: Route): Route[] {
  if (route.name !== printRoute(route)) return [];
  const segments = route.path.split('/');
  const places = [...segments.keys()].filter((at) => isSlug(segments[at] as string));
  const usual = places.filter((at) => mayPrecedeSlugs(segments.slice(0, at).join('/')));
  const choices = [...places.map((at) => [at]), ...(usual.length > 1 ? [usual] : [])];
  return choices.map((chosen) => {
    const path = segments.map((segment, at) => (chosen.includes(at) ? SLUG : segment)).join('/');
    return { ...route, path, name: printRoute({ ...route, path }) };
  });
}

/** @param requests those of one load, in the order in which they were sent */
export function findSlugPlaces(requests: readonly RoundRequest[]): SlugPlace[] {
  const instances = requests.flatMap((request) => listSlugPatterns(request.route).map((pattern) => ({ ...request, pattern })));
  const varying = [...Map.groupBy(instances, ({ pattern }) => pattern.name)].flatMap(([name, all]) => {
    const segments = known(all[0], 'a pattern has instances').pattern.path.split('/');
    const slugs = segments.filter((segment) => segment === SLUG).length;
    const except = listSteadyRoutes(all);
    const rest = all.filter(({ route }) => !except.includes(route.name));
    const prefix = segments.slice(0, segments.indexOf(SLUG)).join('/');
    const isOneHandler = mayPrecedeSlugs(prefix) ? doSameWork(rest) : areManyEqualReads(rest);
    return keepsChanging(rest) && isOneHandler ? { name, slugs, except, rest } : [];
  });
  // A pattern with several slugs must not take in other routes, if one slug explains why it varies.
  const isExplained = (place: (typeof varying)[number]): boolean =>
    varying.some((other) => other.slugs < place.slugs && place.rest.some(({ route }) => route === other.rest[0]?.route));
  return varying.filter((place) => !isExplained(place)).map(({ name, except }) => ({ name, except }));
}

/** Returns the routes that have the same position in most rounds. */
function listSteadyRoutes(requests: readonly RoundRequest[]): string[] {
  const rounds = [...Map.groupBy(requests, ({ round }) => round).values()];
  const placed = rounds.flatMap((ofRound) => ofRound.map(({ route: { name } }, at) => ({ name, at })));
  const steady = [...Map.groupBy(placed, ({ name, at }) => `${at} ${name}`).values()].filter(
    ({ length }) => 2 * length > rounds.length,
  );
  return [...new Set(steady.flat().map(({ name }) => name))];
}

function keepsChanging(requests: readonly RoundRequest[]): boolean {
  const byName = Map.groupBy(requests, ({ route }) => route.name);
  const withNewSlug = new Set([...byName.values()].map(([first]) => first?.round)).size;
  const isUnbroken = withNewSlug === new Set(requests.map(({ round }) => round)).size;
  const hasCalls = requests.some(({ calls = [] }) => calls.length > 0);
  return withNewSlug >= (isUnbroken && (hasCalls || haveSimilarPages(requests)) ? MIN_UNBROKEN_ROUNDS : MIN_ROUNDS);
}

/** Different actions often have the same short response, so only reads count. */
function haveSimilarPages(requests: readonly RoundRequest[]): boolean {
  const sizes = requests.flatMap(({ route, responseBytes }) => (route.method === 'GET' && responseBytes ? responseBytes : []));
  return sizes.length === requests.length && quantileOf(sizes, 1) <= MAX_SIZE_RATIO * quantileOf(sizes, 0);
}

/** One handler may have a few branches, as for a miss of its cache. Different pages have about as many as there are pages. */
function doSameWork(requests: readonly RoundRequest[]): boolean {
  const withCalls = requests.filter(({ calls }) => calls !== undefined);
  return 2 * countBranches(withCalls) <= countRoutes(withCalls);
}

function areManyEqualReads(requests: readonly RoundRequest[]): boolean {
  const withCalls = requests.filter(({ calls }) => calls !== undefined);
  return countRoutes(withCalls) >= MIN_SLUGS_AMONG_OPERATIONS && countBranches(withCalls) === 1 && haveSimilarPages(requests);
}

function countBranches(requests: readonly RoundRequest[]): number {
  return new Set(requests.map(({ calls }) => [...new Set(calls)].sort().join('\n'))).size;
}

function countRoutes(requests: readonly RoundRequest[]): number {
  return new Set(requests.map(({ route }) => route.name)).size;
}

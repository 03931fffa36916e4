// Finds the values in the paths of HTTP calls by comparing the paths with each other. A token may look like a word, and only later
// calls show that its place in the path varies. So names stay in memory as they were seen, and are replaced before they are stored.

import { looksRandom, looksUnusual } from '../../runtime/random-text.ts';
import { isSlug, mayBeToken, mayPrecedeSlugs } from '../../telemetry/path-values.ts';

const VALUE = '{id}';
const PARAMETER = /\{[^/]*\}/;
/** This many unusual segments of one length in one place are tokens. */
const MIN_TOKENS = 3;
/** This many unusual segments are tokens even if their lengths differ, provided that they outnumber the words in their place. */
const MIN_UNEVEN_TOKENS = 8;
/** Among tokens of this many lengths, a segment of any other length is a token too, unless it is shorter than `minLength`. */
const ANY_LENGTH = { lengths: 4, minLength: 6 };
/** More different words in one place are values, such as the names of users. */
const MAX_WORDS = 64;
/** This many slugs in one place, such as 'how-to-train-your-dragon', are values, provided that they outnumber the other words. */
const MIN_SLUGS = 16;
/** `limit` leaves this many routes as they are, which is enough to tell that a place varies. */
const MAX_UNCHANGED_ROUTES = 70;
/** Limit for the segments in memory. Further ones count as values. */
const MAX_SEGMENTS = 50_000;
const MAX_DOCUMENTED_ROUTES = 1_000;

/** The segments that have followed one prefix, in paths with the same number of segments. */
interface PathPlace {
  readonly words: Set<string>;
  readonly unusual: Set<string>;
  readonly unusualByLength: Map<number, number>;
  /** Whether a number or another certain value has stood here. */
  hasValue: boolean;
  hasTokens: boolean;
  /** The number of different slugs. Undefined where they name operations. */
  slugs: number | undefined;
}

/** A route is a method and a path, such as 'GET /sessions/abc'. Other names, as of statements and gRPC methods, stay as they are. */
export class RouteNames {
  readonly #serviceOf: (member: string) => string;
  readonly #places = new Map<string, PathPlace>();
  readonly #unchanged = new Set<string>();
  readonly #documented = new Set<string>();
  readonly #templates: string[][] = [];
  #segments = 0;

  /** @param serviceOf lets the members of a service share their routes */
  constructor(serviceOf: (member: string) => string = (member) => member) {
    this.#serviceOf = serviceOf;
  }

  /** Takes the name of a request of the load. A load from OpenAPI has the document's paths, such as 'GET /users/{name}'. */
  document(route: string): void {
    if (this.#documented.has(route) || this.#documented.size >= MAX_DOCUMENTED_ROUTES || !isRoute(route)) return;
    this.#documented.add(route);
    const segments = route.split('/').map((each) => (PARAMETER.test(each) ? VALUE : each));
    // A path such as /{slug} would match the routes of every other service.
    if (segments.includes(VALUE) && segments.slice(1).some((each) => each !== VALUE && each !== ''))
      this.#templates.push(segments);
    this.#templates.sort((a, b) => b.indexOf(VALUE) - a.indexOf(VALUE));
  }

  /** Learns from a route to a member, and returns it with `{id}` for the values that are known so far. */
  name(to: string, route: string): string {
    if (!isRoute(route)) return route;
    const segments = route.split('/');
    const template = this.#templates.find(
      (each) =>
        each.length === segments.length &&
        each.every((part, at) => part === segments[at] || (part === VALUE && segments[at] !== '')),
    );
    const learned = this.#walk(to, segments, (place, segment) => this.#learn(place, segment));
    // The name of a request that no document describes may hold a token too.
    if (this.#documented.has(route) && !segments.some(looksUnusual)) return route;
    return template?.join('/') ?? learned;
  }

  /** Like `name`, for tables of limited size. The first routes stay as they are, so that the table's reader can learn from them. */
  limit(to: string, route: string): string {
    if (!isRoute(route)) return route;
    const key = `${to} ${route}`;
    if (this.#unchanged.has(key)) return route;
    const name = this.name(to, route);
    if (this.#unchanged.size >= MAX_UNCHANGED_ROUTES) return name;
    this.#unchanged.add(key);
    return route;
  }

  /** Learns from all these routes, and returns a function that gives the final name of each. */
  settle(routes: Iterable<readonly [to: string, route: string]>): (to: string, route: string) => string {
    const distinct = new Map(Array.from(routes, (each) => [each.join(' '), each]));
    const names = new Map<string, string>();
    // When a place turns out to vary, the paths below its values come together, and may show another such place.
    for (let before = -1; before !== this.#segments;) {
      before = this.#segments;
      for (const [key, [to, route]] of distinct) names.set(key, this.name(to, route));
    }
    return (to, route) => names.get(`${to} ${route}`) ?? this.name(to, route);
  }

  /** Counts the segments that were seen in place of those of a route. While the number grows, the route may still hold a value. */
  countAlternatives(to: string, route: string): number {
    let count = 0;
    this.#walk(to, route.split('/'), ({ words, unusual }, segment) => {
      if (segment !== VALUE) count += words.size + unusual.size;
      return segment;
    });
    return count;
  }

  #walk(
    to: string,
    [method = '', ...segments]: readonly string[],
    rename: (place: PathPlace, segment: string) => string,
  ): string {
    let path = '';
    for (const segment of segments) {
      const key = `${this.#serviceOf(to)} ${segments.length} ${path}`;
      const place = this.#places.get(key) ?? createPlace(path);
      if (this.#segments < MAX_SEGMENTS) this.#places.set(key, place);
      path += `/${segment === '' ? '' : rename(place, segment)}`;
    }
    return method + path;
  }

  #learn(place: PathPlace, segment: string): string {
    const isNew = segment === VALUE ? !place.hasValue : !place.words.has(segment) && !place.unusual.has(segment);
    if (isNew && !varies(place, segment)) {
      if (this.#segments >= MAX_SEGMENTS) return VALUE;
      this.#segments++;
      addSegment(place, segment);
    }
    return isValue(place, segment) ? VALUE : segment;
  }
}

type CalledRoutes = readonly (readonly [to: string, route: string])[];

/** Like `settle`, for a token that a system draws once, as for its session. Such a token varies only between two systems. */
export function settleBetweenSystems(one: CalledRoutes, other: CalledRoutes): (to: string, route: string) => string {
  const mask = (route: string): string =>
    route.replaceAll(/(?<=\/)[^/]+/g, (segment) => (looksUnusual(segment) ? VALUE : segment));
  const toKeys = (routes: CalledRoutes): Set<string> => new Set(routes.map((each) => each.join(' ')));
  const maskOwn = (own: Set<string>, rest: Set<string>) => new Set([...own].filter((key) => !rest.has(key)).map(mask));
  const ofSystems = [maskOwn(toKeys(one), toKeys(other)), maskOwn(toKeys(other), toKeys(one))];
  return (to, route) => (ofSystems.every((own) => own.has(`${to} ${mask(route)}`)) ? mask(route) : route);
}

export function isRoute(name: string): boolean {
  return /^[A-Z-]+ \//.test(name);
}

function createPlace(prefix: string): PathPlace {
  const slugs = mayPrecedeSlugs(prefix) ? 0 : undefined;
  return { words: new Set(), unusual: new Set(), unusualByLength: new Map(), hasValue: false, hasTokens: false, slugs };
}

function addSegment(place: PathPlace, segment: string): void {
  const { words, unusual, unusualByLength } = place;
  place.hasValue ||= segment === VALUE || looksRandom(segment);
  if (segment === VALUE) return;
  if (place.slugs !== undefined && isSlug(segment)) place.slugs++;
  if (!looksUnusual(segment)) return void words.add(segment);
  unusual.add(segment);
  unusualByLength.set(segment.length, (unusualByLength.get(segment.length) ?? 0) + 1);
  place.hasTokens ||= unusual.size >= Math.max(MIN_UNEVEN_TOKENS, words.size);
}

/** Whether segments like this one vary in the place. A word of another length than the tokens, as in /sessions/count, does not. */
function varies({ words, unusual, unusualByLength, hasValue, hasTokens, slugs = 0 }: PathPlace, segment: string): boolean {
  const { length } = segment;
  if (slugs >= Math.max(MIN_SLUGS, words.size + unusual.size - slugs) && isSlug(segment)) return true;
  if (hasTokens && unusualByLength.size >= ANY_LENGTH.lengths && length >= ANY_LENGTH.minLength) return true;
  return words.size + Number(hasValue) > MAX_WORDS || (unusualByLength.get(length) ?? 0) >= (hasTokens ? 1 : MIN_TOKENS);
}

function isValue(place: PathPlace, segment: string): boolean {
  if (segment === VALUE || varies(place, segment) || looksRandom(segment)) return true;
  return place.hasValue && mayBeToken(segment);
}

// Holds the routes that a scenario's flows and scripts have sent, and what was learned by comparing them.

import { type LoadRoute, printRoute, type Route, type SlugRoute } from '../parts/routes.ts';
import { findSlugPlaces, listSlugPatterns, type RoundRequest } from './slugs.ts';

/** Further operations of one path are counted under the path alone, so that they cannot use up the names of a load. */
export const MAX_OPERATIONS_OF_PATH = 200;
const MAX_ROUTES = 20_000;

/** The slugs and mentions that a table has learned, as plain data for another process. */
export interface LearnedRoutes {
  /** The places with slugs, by `keyOf` their load and name. */
  readonly slugs: Record<string, SlugRoute>;
  readonly mentions: string[];
}

/**
 * 1. Generators learn nothing. All generators, passes and sides of a scenario report to one table, and so agree on names.
 * 2. Nothing is learned from the start of a load until a survey follows it, because its histograms cannot be renamed.
 */
export class RouteTable {
  readonly learned: LearnedRoutes;
  /** The final route for each name that a generator has reported. */
  readonly #routes = new Map<string, LoadRoute>();
  readonly #operations = new Map<string, Set<string>>();
  #isLearning = true;

  constructor(learned: LearnedRoutes = { slugs: {}, mentions: [] }) {
    this.learned = learned;
  }

  /** Takes thresholds or entries of lists. A route that one of them mentions is never merged with others. */
  keepMentioned(texts: readonly string[]): void {
    const { mentions } = this.learned;
    mentions.push(...texts.filter((text) => !mentions.includes(text)));
  }

  /** Returns the route under which a request counts. @param seen its route from `identifyRoute` */
  resolve(load: string, seen: Route): Route {
    const key = keyOf(load, seen.name);
    let route = this.#routes.get(key);
    if (route !== undefined) return route;
    route = { ...(this.#isMentioned(seen) ? seen : this.#limitOperations(load, this.#replaceSlugs(load, seen))), load };
    if (this.#routes.size >= MAX_ROUTES) return route;
    this.#routes.set(key, route);
    return route;
  }

  find(load: string, name: string): Route | undefined {
    return this.#routes.get(keyOf(load, name));
  }

  list(): LoadRoute[] {
    return [...new Map([...this.#routes.values()].map((route) => [keyOf(route.load, route.name), route])).values()];
  }

  /** Learns from the rounds of one user. Returns whether earlier results of `resolve` are now out of date. */
  learn(load: string, requests: readonly RoundRequest[]): boolean {
    const { slugs } = this.learned;
    const found = this.#isLearning ? findSlugPlaces(requests).filter(({ name }) => !(keyOf(load, name) in slugs)) : [];
    if (found.length > 0) this.addSlugs(found.map((place) => ({ load, ...place })));
    return found.length > 0;
  }

  addSlugs(places: readonly SlugRoute[]): void {
    for (const place of places) this.learned.slugs[keyOf(place.load, place.name)] = place;
    for (const [key, route] of this.#routes)
      if (!this.#isMentioned(route)) this.#routes.set(key, { ...this.#replaceSlugs(route.load, route), load: route.load });
  }

  get isLearning(): boolean {
    return this.#isLearning;
  }

  endLearning(): void {
    this.#isLearning = false;
  }

  /** The load that has ended keeps its rows. Surveys and later loads get the new names. */
  resumeLearning(): void {
    this.#isLearning = true;
  }

  #isMentioned({ name }: Route): boolean {
    return this.learned.mentions.some((text) => text.includes(name));
  }

  #replaceSlugs(load: string, route: Route): Route {
    const { slugs } = this.learned;
    return listSlugPatterns(route).find(({ name }) => slugs[keyOf(load, name)]?.except.includes(route.name) === false) ?? route;
  }

  #limitOperations(load: string, route: Route): Route {
    const { operation, ...parts } = route;
    if (operation === undefined) return route;
    const key = keyOf(load, printRoute(parts));
    const known = this.#operations.get(key) ?? new Set<string>();
    if (this.#routes.size < MAX_ROUTES && known.size < MAX_OPERATIONS_OF_PATH) this.#operations.set(key, known.add(operation));
    return known.has(operation) ? route : { ...parts, name: printRoute(parts) };
  }
}

function keyOf(load: string, name: string): string {
  return `${load}\n${name}`;
}

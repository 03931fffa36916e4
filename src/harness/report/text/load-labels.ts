// Labels loads in tables and charts, without the names that Windtunnel has generated. Sentences use `theLoad`.

import { findUrlRoute, isUrlLoad, theLoad, type RouteContext, showUrlNumber } from '../../result/shown-names.ts';

export type LoadContext = RouteContext & { readonly loads?: object | undefined };

/** Returns 'buyers', 'GET /orders' for a load of --url, or 'the load'. A URL whose route is not known or not unique gets its number. */
export function labelLoad(load: string, scenario: LoadContext = {}): string {
  const route = findUrlRoute(load, scenario);
  if (route === undefined && theLoad(load, scenario) === 'the load') return 'the load';
  return route ?? showUrlNumber(load);
}

/** Turns 'errors{load:url2,code:reset}' into 'errors{code:reset} of GET /orders'. Other metrics stay as the user wrote them. */
export function labelMetric(metric: string, scenario: LoadContext): string {
  const [, name, load = '', tags] = /^(\w+)\{load:(\w+)(?:,(.+))?\}$/s.exec(metric) ?? [];
  return isUrlLoad(load) ? `${name}${tags === undefined ? '' : `{${tags}}`} of ${labelLoad(load, scenario)}` : metric;
}

// Labels loads in tables and charts, without the names that Windtunnel has generated. Sentences use `theLoad`.

import type { ScenarioResult } from '../../result/schema.ts';
import { findUrlRoute, isUrlLoad, theLoad } from '../../result/shown-names.ts';

export type LoadContext = Partial<Pick<ScenarioResult, 'configuration'>> & { readonly loads?: object | undefined };

/** Returns 'buyers', 'GET /orders' for a load of --url, or 'the load'. A URL whose route is not known or not unique gets its number. */
export function labelLoad(load: string, { configuration = {}, loads }: LoadContext = {}): string {
  const route = findUrlRoute(load, { configuration });
  if (route === undefined && theLoad(load, { loads }) === 'the load') return 'the load';
  return showUrlNumber(route ?? load);
}

/** Turns 'url2' and 'url2: GET /orders' into 'URL 2' and 'URL 2: GET /orders'. */
export function showUrlNumber(label: string): string {
  return label.replace(/^url(\d+)(?=$|: )/, 'URL $1');
}

/** Turns 'errors{load:url2,code:reset}' into 'errors{code:reset} of GET /orders'. Other metrics stay as the user wrote them. */
export function labelMetric(metric: string, scenario: LoadContext): string {
  const [, name, load = '', tags] = /^(\w+)\{load:(\w+)(?:,(.+))?\}$/s.exec(metric) ?? [];
  return isUrlLoad(load) ? `${name}${tags === undefined ? '' : `{${tags}}`} of ${labelLoad(load, scenario)}` : metric;
}

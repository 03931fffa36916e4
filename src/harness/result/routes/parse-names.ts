// The one place that takes printed names apart. Results up to version 0.20 have only ids, and so have the figures of services.
// Code that has the parts of a name as fields must use those.

import type { GatedRoute, Route } from '../parts/routes.ts';
import { makeRoute } from './identify-route.ts';

/** The inverse of `printRoute`. */
export function parseRoute(name: string): Route {
  const [method = '', path = '', operation] = name.split(' ');
  return makeRoute(method, path, operation);
}

/** The inverse of `printRouteId`. In the id of a figure, `load` may be a service, and `name` ends with the figure. */
export function splitId(id: string): GatedRoute | undefined {
  const [, scenario = '', load = '', name] = /^(\S+) ([^:]+): (.+)$/s.exec(id) ?? [];
  return name === undefined ? undefined : { scenario, load, name };
}

// The one place that takes printed names apart. The figures of services have only ids.
// Code that has the parts of a name as fields must use those.

import type { GateSubject } from '../documents/gate.ts';
import type { GatedRoute } from '../parts/routes.ts';

const FIGURE_OF_ROUTE =
  /^(.+?) (p\d+|growth of .+|CPU time of \S+|failures(?: with more data)?|(?:repeated )?(?:statements|calls)|rows|response bytes|(?:round trips to|bytes to and from) \S+)$/s;

/** The inverse of `printRouteId`. In the id of a figure, `load` may be a service, and `name` ends with the figure. */
export function splitId(id: string): GatedRoute | undefined {
  const [, scenario = '', load = '', name] = /^(\S+) ([^:]+): (.+)$/s.exec(id) ?? [];
  return name === undefined ? undefined : { scenario, load, name };
}

/** Splits an id such as 'shop buyers: GET /cart p50'. Returns undefined unless it is about a route, a step or a check. */
export function splitFigureId(id: string): (GatedRoute & { readonly figure: string }) | undefined {
  const parts = splitId(id);
  if (parts === undefined || parts.load.includes(' ')) return undefined;
  const [, name, figure = ''] = FIGURE_OF_ROUTE.exec(parts.name) ?? [];
  return name === undefined ? undefined : { ...parts, name, figure };
}

/** Whether an id names the time or the failures of one request or check. Steps and iterations span several. */
export function isRequestFigure(id: string): boolean {
  return /: (?!iteration |step ).+ (p\d+|failures)$/s.test(id);
}

/** Returns the benchmark or scenario of a gate's row. The rest of its id names the metric. */
export function experimentOf({ id, kind }: Pick<GateSubject, 'id' | 'kind'>): string {
  // The names of other runners may have spaces.
  if (kind === 'command') return id.replace(/ (\S+\/(s|op)|bytes)$/, '');
  return id.split(' ', 1)[0] ?? id;
}

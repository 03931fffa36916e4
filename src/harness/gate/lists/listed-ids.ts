// Makes the ids that accepted.json and thresholds.json list.

import type { Acceptance } from '../../result/documents/rows.ts';
import type { Threshold } from './thresholds.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import type { GatedRoute } from '../../result/parts/routes.ts';
import type { PlannedQuestion } from '../../result/parts/questions.ts';
import { printRouteId } from '../../result/routes/gate-names.ts';

export interface GateLists {
  readonly acceptances: readonly Acceptance[];
  readonly thresholds: readonly Threshold[];
}

/** Joins the parts of an id. Secrets are hidden at once, because users list the id that a report has shown them. */
export function makeId(...parts: readonly string[]): string {
  return hideSecrets(parts.join(' '));
}

/** Returns the question about a route, with the route's record. */
export function askRoute(
  scenario: string,
  { load, name }: Omit<GatedRoute, 'scenario'>,
): PlannedQuestion & { readonly route: GatedRoute } {
  const route = { scenario: makeId(scenario), load: makeId(load), name: makeId(name) };
  return { topic: 'route', name: makeId(printRouteId({ scenario, load, name })), route };
}

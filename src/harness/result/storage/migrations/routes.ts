// Up to version 0.20, a result had no records of its routes, and named a fixed request by its whole URL.

import type { LoadRoute } from '../../parts/routes.ts';
import { listFixedRoutes, makeRoute } from '../../routes/identify-route.ts';
import type { ScenarioResult } from '../../schema.ts';

export function deriveRoutes(scenario: ScenarioResult): void {
  if (scenario.routes !== undefined) return;
  const { configuration, requests, calls, survey, dataGrowth, diagnosis } = scenario;
  const fixed = listFixedRoutes(configuration['loads']);
  const ofFlows = requests.flatMap(({ load, name = '' }): LoadRoute[] => {
    const [, method, path] = /^([A-Z]+) (\/\S*)$/.exec(name) ?? [];
    if (load === undefined || method === undefined || path === undefined) return [];
    return [{ ...makeRoute(method, path, undefined), name, load }];
  });
  scenario.routes = [...fixed, ...ofFlows];
  const parts = [calls, survey, dataGrowth, ...(diagnosis?.findings ?? [])];
  for (const part of parts)
    for (const route of part?.routes ?? []) route.name = fixed.find(({ load }) => load === route.load)?.name ?? route.name;
}

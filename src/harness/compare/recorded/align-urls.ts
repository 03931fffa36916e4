// Pairs the loads of --url by their routes. Such loads are only numbered, and two runs may list their URLs in another order.

import type { ScenarioResult } from '../../result/schema.ts';
import { isUrlLoad } from '../../result/shown-names.ts';
import { byName } from './choose-results.ts';

/** Returns BASE with the numbers that HEAD has for the same routes. A route that HEAD lacks gets a number that HEAD lacks. */
export function alignUrls(base: ScenarioResult, head: ScenarioResult): ScenarioResult {
  const inBase = listUrlLoads(base);
  const inHead = listUrlLoads(head);
  if (inHead.size === 0) return base;
  let highest = inHead.size;
  const names = new Map([...inBase].map(([route, { load }]) => [load, inHead.get(route)?.load ?? `url${++highest}`]));
  if ([...names].every(([own, other]) => own === other)) return base;
  // Many parts of a result name a load, always in a field `load` or as a key of `loads`.
  return JSON.parse(JSON.stringify(base), (key, value: unknown) => {
    if (key === 'load' && typeof value === 'string') return names.get(value) ?? value;
    if (key !== 'loads' || typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([load, options]) => [names.get(load) ?? load, options]));
  }) as ScenarioResult;
}

function listUrlLoads({ routes }: ScenarioResult): Map<string, { readonly load: string }> {
  const ofUrls = routes.filter(({ load, isFixed }) => isFixed && isUrlLoad(load));
  return byName(ofUrls, ({ name }) => name);
}

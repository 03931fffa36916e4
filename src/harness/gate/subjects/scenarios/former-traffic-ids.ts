// Up to version 0.24, the gate named the traffic of each pair of members. Entries with such an id apply to the figure of their services.

import { COST_WORDS } from '../../../result/parts/costs.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf } from '../../../systems/registry.ts';
import { type GateLists, makeId } from '../../lists/listed-ids.ts';
import { nameTraffic } from './figures/cost-figures.ts';

export function withTrafficOfServices(
  lists: GateLists,
  scenarios: readonly ValidScenario[],
  onNote?: (note: string) => void,
): GateLists {
  if (lists.acceptances.length + lists.thresholds.length === 0) return lists;
  const currentIds = new Map(scenarios.flatMap(listFormerIds));
  const translate = <Entry extends { readonly benchmark: string }>(file: string, entry: Entry): Entry => {
    const benchmark = currentIds.get(entry.benchmark);
    if (benchmark === undefined) return entry;
    onNote?.(`${file}: ${entry.benchmark} is applied to ${benchmark}, because members are added up. Write that instead.`);
    return { ...entry, benchmark };
  };
  return {
    ...lists,
    acceptances: lists.acceptances.map((each) => translate('accepted.json', each)),
    thresholds: lists.thresholds.map((each) => translate('thresholds.json', each)),
  };
}

function listFormerIds({ name, system }: ValidScenario): [former: string, current: string][] {
  const { members } = factsOf(system);
  const pairs = members.flatMap((from) => members.filter((to) => to !== from).map((to) => ({ from, to })));
  return pairs.flatMap(({ from, to }): [string, string][] => {
    if (from.id === from.service && to.id === to.service) return [];
    const figure = from.service === to.service ? `*: ${COST_WORDS.bytes.name}*` : nameTraffic(from.service, to.service);
    const former = nameTraffic(from.id, to.id);
    return [makeId(name, former), former].map((each) => [each, makeId(name, figure)]);
  });
}

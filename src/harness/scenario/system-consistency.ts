import { faultKind } from '../faults/registry.ts';
import { PARTS } from '../systems/parts.ts';
import { factsOf } from '../systems/registry.ts';
import type { SystemData } from '../systems/system-kind.ts';
import type { ScenarioData } from './valid-scenario.ts';

/** Returns the reason if a system cannot have a kind of fault. */
export function impossibleOn(system: SystemData, kind: string): string | undefined {
  const { name, offers } = factsOf(system);
  return faultKind(kind)
    .needs.map((part) => offers[part] ?? `is not available with ${name}: it needs ${PARTS[part]}`)
    .find((offer) => offer !== true);
}

/** Returns all problems with their options' paths. Some fault of a nemesis must be possible. */
export function systemProblems({ system, faults, nemesis }: ScenarioData): string[] {
  const problems = [...faults.entries()].flatMap(([at, { kind }]) => {
    const reason = impossibleOn(system, kind);
    return reason === undefined ? [] : [`faults[${at}] (${kind}) ${reason}`];
  });
  const reasons = nemesis?.mix.map(({ kind }) => impossibleOn(system, kind)) ?? [];
  if (nemesis === undefined || reasons.includes(undefined)) return problems;
  return [...problems, `nemesis.mix (${nemesis.mix.map(({ kind }) => kind).join(', ')}) ${reasons[0]}`];
}

import { faultKind } from '../faults/kinds/registry.ts';
import { PARTS } from '../systems/parts.ts';
import { factsOf } from '../systems/registry.ts';
import type { SystemData } from '../systems/system-kind.ts';
import type { ScenarioData } from './valid-scenario.ts';

/** Returns a reason if the system does not support this kind of fault, and otherwise undefined. */
export function impossibleOn(system: SystemData, kind: string): string | undefined {
  const { name, offers } = factsOf(system);
  return faultKind(kind)
    .needs.map(
      (part) =>
        offers[part] ?? `is not available with ${name}: it needs ${PARTS[part]}. Choose another kind of fault, or another system`,
    )
    .find((offer) => offer !== true);
}

/**
 * Reports the faults that the system does not support. The option `nemesis` is reported only if the system supports none of the
 * faults in its `mix`.
 */
export function systemProblems({ system, faults, nemesis }: ScenarioData): string[] {
  const problems = [...faults.entries()].flatMap(([at, { kind }]) => {
    const reason = impossibleOn(system, kind);
    return reason === undefined ? [] : [`faults[${at}] (${kind}) ${reason}`];
  });
  const reasons = nemesis?.mix.map(({ kind }) => impossibleOn(system, kind)) ?? [];
  if (nemesis === undefined || reasons.includes(undefined)) return problems;
  return [...problems, `nemesis.mix (${nemesis.mix.map(({ kind }) => kind).join(', ')}) ${reasons[0]}`];
}

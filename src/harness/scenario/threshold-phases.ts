// Finds thresholds on phases that a scenario does not have.

import type { ScenarioData } from './valid-scenario.ts';

export function phaseProblems({ thresholds, faults, nemesis, warmupMs }: ScenarioData): string[] {
  const hasFaults = faults.length > 0 || nemesis !== undefined;
  return thresholds.flatMap(({ metric, selector: { tags } }) => {
    const { phase = 'baseline' } = tags;
    if (tags.fault !== undefined) return [];
    if (phase === 'baseline' || (phase === 'warmup' ? warmupMs > 0 : hasFaults)) return [];
    const why =
      phase === 'warmup'
        ? 'the scenario has no warm-up: set warmup'
        : "the scenario has no faults: add a fault, or remove the tag 'phase'";
    return [`thresholds['${metric}'] names the phase '${phase}', but ${why}`];
  });
}

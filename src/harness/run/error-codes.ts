// Finds error codes in a scenario's thresholds that no operation can have.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { CUT_OFF } from '../result/parts/subjects.ts';
import { LONGEST } from '../result/storage/text-limits.ts';
import { codesMeantBy } from '../scenario/code-tag.ts';
import type { Threshold } from '../scenario/thresholds.ts';
import type { ScenarioData } from '../scenario/valid-scenario.ts';
import { factsOf } from '../systems/registry.ts';
import { workloadKind } from '../workloads/registry.ts';

/**
 * Reports thresholds that name an error code that their operations can never produce. Such thresholds would always pass. Any code
 * is allowed for a user's functions and clients, because they define their own codes.
 */
export async function codeProblems(scenario: ScenarioData): Promise<string[]> {
  const problems = await Promise.all(scenario.thresholds.map((threshold) => problemOf(threshold, scenario)));
  return problems.filter((problem) => problem !== undefined);
}

async function problemOf({ metric, selector }: Threshold, { name, loads, system }: ScenarioData): Promise<string | undefined> {
  const { code, load, outcome } = selector.tags;
  if (code === undefined) return undefined;
  const option = `${name}: thresholds['${metric}']`;
  if (code.length > LONGEST.code) return `${option} names a code of more than ${LONGEST.code} characters. Use a shorter code`;
  const isMeant = codesMeantBy(code);
  if (isMeant(CUT_OFF)) return undefined;
  const [all, others] = [new Set<string>(), new Set<string>()];
  for (const [each, { workload }] of Object.entries(loads)) {
    if (each !== (load ?? each)) continue;
    const codes = await workloadKind(workload.kind).errorCodes(workload, { isMeant, outcome, store: factsOf(system).store });
    if (codes === undefined) return undefined;
    const { listed, unlisted = [], pattern } = codes;
    if ([...listed, ...unlisted].some(isMeant) || [code, code.toUpperCase()].some((spelled) => pattern?.test(spelled)))
      return undefined;
    for (const one of [...listed, CUT_OFF]) all.add(one);
    if (codes.others !== undefined) others.add(codes.others);
  }
  const suggestion = didYouMean(code, [...all]) || `; there are ${[...all, ...others].join(', ')}`;
  return `${option} names the code '${code}', which no error${outcome === undefined ? '' : ` with the outcome ${outcome}`} has${suggestion}`;
}

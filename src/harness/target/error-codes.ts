// Finds misspelled error codes in a scenario's thresholds.

import { ERRORS } from '../../system/rpc/errors.ts';
import { CUT_OFF } from '../load/virtual-users.ts';
import { factsOf } from '../systems/kinds/registry.ts';
import { didYouMean } from '../scenario/did-you-mean.ts';
import { hasFunctions, type ScenarioData, type ValidWorkload } from '../scenario/valid-scenario.ts';

const CODES: readonly string[] = [...Object.keys(ERRORS), CUT_OFF];

/**
 * Reports thresholds with a code that none of their operations can have, as these would always
 * hold. Functions, HTTP and gRPC services and other systems have their own codes, so any code is
 * allowed there.
 */
export function codeProblems({ name, thresholds, loads, system }: ScenarioData): string[] {
  if (factsOf(system).speaks === 'etcd') return [];
  return thresholds.flatMap(({ metric, selector: { tags } }) => {
    const { code } = tags;
    const ofLoads = Object.entries(loads).filter(([load]) => tags.load === undefined || load === tags.load);
    if (code === undefined || CODES.includes(code) || ofLoads.some(([, { workload }]) => hasOwnCodes(workload))) return [];
    const suggestion = didYouMean(code, CODES) || `; there are ${CODES.join(', ')}`;
    return [`${name}: thresholds['${metric}'] names the code '${code}', which no error has${suggestion}`];
  });
}

function hasOwnCodes(workload: ValidWorkload): boolean {
  return hasFunctions(workload) || workload.kind === 'http' || workload.kind === 'grpc';
}

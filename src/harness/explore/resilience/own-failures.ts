// Makes failures of the rows that a scenario adds with `resilience.rows`.

import { known } from '../../../runtime/assert.ts';
import { isBuiltIn } from '../../faults/kinds/registry.ts';
import { faultsIn } from '../../scenario/variant.ts';
import type { Failure, FaultOptions, PlannedFault } from './failure.ts';
import type { ResilienceTarget } from './variant.ts';

export function listOwnFailures({ valid, written }: Pick<ResilienceTarget, 'valid' | 'written'>): Failure[] {
  const asWritten = faultsIn(written);
  return Object.entries(valid.resilience?.rows ?? {}).map(([name, all]): Failure => {
    const firstMs = Math.min(...all.map(({ atMs }) => atMs));
    const faults = all.map(({ kind, atMs, durationMs }, at): PlannedFault => {
      const like = `resilience.rows.${name}[${at}]`;
      // The options of a user's own kind may be values that cannot be written to a file.
      const fault = isBuiltIn(kind) ? (known(asWritten.get(like), `there is ${like}`) as FaultOptions) : { kind, like };
      return { fault, offsetMs: atMs - firstMs, durationMs };
    });
    return {
      name,
      summary: 'the faults that the scenario lists',
      actsOn: 'system',
      isOutage: true,
      // These detectors need to know the one link that fails.
      skipsDetector: (kind) => ['amplifies', 'leaks'].includes(kind),
      plan: () => ({ faults }),
      describe: () => `during \`${name}\``,
      describePast: () => `\`${name}\``,
    };
  });
}

import { nameOfChecks } from '../../../result/evidence.ts';
import type { WeaknessDetector } from '../detector.ts';
import { describeFailure } from '../evidence.ts';

const RULE_REMEDY =
  'Give repeated writes an idempotency key, and keep pending work in the same transaction as its cause. If the system only needs longer, raise convergeWithin in the scenario.';

/** Passes on the verdict of a checked workload or of `verify`, so that a row with a violation gets no tick. */
export const wrongResults: WeaknessDetector = {
  kind: 'wrong-results',
  harm: 'wrong-data',
  remedy:
    'The page of the run shows the operations that contradict each other. `npx --no-install windtunnel hunt` can look for a smaller case.',
  names: (reason) => reason.kind === 'violation' && reason.check !== undefined,
  detect({ row, result }) {
    const violated = result.checks.filter(({ verdict }) => verdict === 'violated');
    if (violated.length === 0) return [];
    return [
      {
        label: 'wrong results',
        sentence: `The check \`${nameOfChecks(violated)}\` fails ${describeFailure(row)}.`,
        evidence: violated.flatMap(({ reason }) => reason ?? []),
        ...(violated.every(({ hook }) => hook !== undefined) && { remedy: RULE_REMEDY }),
        certainty: 'certain',
        thresholds: {},
      },
    ];
  },
};

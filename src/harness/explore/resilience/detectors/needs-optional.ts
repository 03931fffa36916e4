import { isWorse } from '../../../verdict/recovery-evidence.ts';
import { type Detection, thresholdKey, type WeaknessDetector } from '../detector.ts';
import { describeFailure } from '../evidence.ts';
import { countCalls, describeFailures } from '../operations.ts';

export const needsOptional: WeaknessDetector = {
  kind: 'needs-optional',
  harm: 'wider-outage',
  remedy: "Catch the dependency's errors and timeouts, and respond without it.",
  detect: ({ row, operations, assertions }) =>
    [...operations, ...assertions].flatMap((operation): Detection[] => {
      const { name, calm, during, isOptional } = operation;
      const counts = countCalls(during);
      const isSignificant = isWorse(calm, counts);
      if (!isOptional || !(isSignificant || (counts.failed > 0 && calm.failed === 0))) return [];
      return [
        {
          operation,
          label: `fails, but ${row.to} is optional`,
          sentence: `\`${name}\` fails ${describeFailure(row)}, although \`${row.to}\` is optional.`,
          evidence: [describeFailures(during, operation)],
          certainty: isSignificant ? 'likely' : 'possible',
          ...(operation.assertion === undefined && { thresholds: { [thresholdKey('failed', operation, 'fault')]: ['rate==0'] } }),
        },
      ];
    }),
};

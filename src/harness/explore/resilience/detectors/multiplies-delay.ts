import { formatDuration } from '../../../../runtime/duration.ts';
import { type Detection, thresholdKey, type WeaknessDetector } from '../detector.ts';
import { countCalls, describeFailures, tookMs } from '../operations.ts';
import { ROUND_TRIP_MS, slow as slowFailure } from '../failures/slow.ts';

/** A new connection and a short transaction take fewer round trips than this. */
const MANY = 10;
/** The same limit for requests that fail, because a deadline hides how long they would have taken. */
const MANY_UNTIL_FAILURE = 5;
const MIN_CALLS = 3;

export const multipliesDelay: WeaknessDetector = {
  kind: 'multiplies-delay',
  harm: 'waste',
  remedy:
    'Make fewer calls in a row: fetch all rows with one query, or send the calls together. If requests queue for a connection, enlarge the pool.',
  detect: ({ row, fault, operations }) =>
    operations.flatMap((operation): Detection[] => {
      const { name, before, during, whyUnused } = operation;
      if (row.failure !== slowFailure || whyUnused !== undefined) return [];
      // Later requests may wait behind these, or outlast the delay.
      const early = during.filter(({ startMs }) => startMs >= fault.startMs && startMs < (fault.startMs + fault.endMs) / 2);
      const [usualMs, slowMs] = [tookMs(before, 0.5), tookMs(early, 0.5)];
      const factor = Math.round((slowMs - usualMs) / ROUND_TRIP_MS);
      const fails = countCalls(early).failed > early.length / 2;
      const limit = fails ? MANY_UNTIL_FAILURE : MANY;
      if (early.length < MIN_CALLS || factor < limit) return [];
      const [usual, slow, delay] = [usualMs, slowMs, ROUND_TRIP_MS].map((ms) => formatDuration(ms));
      return [
        {
          operation,
          label: `${usual} -> ${fails ? 'fails after ' : ''}${slow} (${factor}x the delay)`,
          sentence: `\`${name}\` multiplies delay: ${delay} on each round trip to \`${row.to}\` costs it ${factor} times that.`,
          evidence: [
            `the median request took ${usual} before, and ${slow} in the first half of the delay`,
            ...(fails ? [describeFailures(early)] : []),
          ],
          certainty: factor < 2 * limit ? 'possible' : 'likely',
          thresholds: fails
            ? { [thresholdKey('failed', operation, 'fault')]: ['rate<0.01'] }
            : { [thresholdKey('time', operation, 'fault')]: [`max<${Math.round(usualMs + (MANY - 0.5) * ROUND_TRIP_MS)}`] },
        },
      ];
    }),
};

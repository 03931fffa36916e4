import { formatDuration } from '../../../../runtime/duration.ts';
import type { Failure } from '../failure.ts';
import { failuresAmong, tookMs } from '../operations.ts';
import { bytesOnLink } from '../run-evidence.ts';

/** Time that the failure adds to a round trip. */
export const ROUND_TRIP_MS = 100;
const MIN_CALLS = 15;

export const slow: Failure = {
  name: 'slow',
  summary: 'each round trip takes 100 ms longer. The report shows the median response time before and during the delay',
  actsOn: 'link',
  isOutage: false,
  // The users of a closed loop would slow down with the link, and build no queue.
  loadLevel: 'light',
  plan: ({ from, to }) => ({
    faults: [{ fault: { kind: 'latency', between: [from, to], delay: `${ROUND_TRIP_MS / 2}ms` }, durationMs: 4_000 }],
  }),
  // A call that crossed the link is slower by a round trip.
  whyUnused({ to }, before, during) {
    const slowestMs = tookMs(during, 1);
    const isIgnored =
      during.length >= MIN_CALLS &&
      failuresAmong(during).length === 0 &&
      slowestMs < tookMs(before, 0) + 0.8 * ROUND_TRIP_MS &&
      tookMs(during, 0.5) < tookMs(before, 0.5) + 0.1 * ROUND_TRIP_MS;
    if (!isIgnored) return undefined;
    return `with ${formatDuration(ROUND_TRIP_MS)} of delay to \`${to}\`, the slowest of ${during.length} requests took ${formatDuration(slowestMs)}`;
  },
  whyUntested(run) {
    const { row, fault } = run;
    if (bytesOnLink(run, fault.startMs, fault.endMs + 1_000) > 0) return undefined;
    return `\`${row.from}\` did not use \`${row.to}\` during the delay: add a request that makes it do so, or leave the test out with --skip`;
  },
  imitates: () => 'a dependency in another region',
  describe: ({ to }) => `while \`${to}\` is slow`,
  describePast: ({ to }) => `the delay to \`${to}\``,
};

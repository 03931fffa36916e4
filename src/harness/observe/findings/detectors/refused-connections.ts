// Detects slow requests of a service whose dependency refuses its connections. Clients hide that behind retries with pauses.

import { type Interval, lengthOf, overlapMs, totalMs } from '../../../../runtime/intervals.ts';
import { type Detection, type Detector, type Evidence, MIN_OBSERVATIONS, MIN_SHARE, noiseMs, sizeOf } from '../detector.ts';
import { named, time } from '../format.ts';

export const refusedConnections: Detector = {
  kind: 'refused-connections',
  title: 'Refused connections',
  remedy: 'Check that the dependency runs, and that the service has its right address.',
  sources: ['links'],
  holdsWithoutLinks: true,
  detect(evidence) {
    const { result, sample } = evidence;
    if (result.faults.length > 0) return [];
    return (result.calls?.dependencies ?? []).flatMap(({ from, to, refused }): Detection[] => {
      if (refused !== true || isOnlyStall(from, evidence)) return [];
      const calls = sample.links?.calls.filter((call) => call.from === from) ?? [];
      const otherMs = sample.meanMs - totalMs(calls) / sizeOf(sample);
      if (otherMs < Math.max(noiseMs(evidence), MIN_SHARE * sample.meanMs)) return [];
      const remedy = `Check that ${named(to)} listens on that port. If it is optional, turn off the retries of its client.`;
      return [
        {
          service: from,
          subject: `refusals of ${to}`,
          peer: to,
          sentence: `${named(to)} refuses the connections of ${named(from)}, which probably retries while requests wait`,
          remedy,
          evidence: [
            `The port was closed for most of the load, and calls do not account for ${time(otherMs)} of ${sample.words}.`,
            remedy,
          ],
          steps: [],
          // A link refuses as its member does, so it sees only the first attempt.
          isUndecided: true,
        },
      ];
    });
  },
};

/**
 * Whether a sample of slow requests owes its time to one stall. The service then made no call for most of the slowest request,
 * and the requests at other times are too few, or no slower than a busy machine can make them.
 */
function isOnlyStall(service: string, evidence: Evidence): boolean {
  const { activity, sample } = evidence;
  if (sample.links === undefined || sample.links.minMs === 0) return false;
  const { sent } = sample.links;
  const worst: Interval = sent.reduce((a, b) => (lengthOf(b) > lengthOf(a) ? b : a));
  const hasCalls = activity.executions({ service }).length > 0;
  if (hasCalls && activity.silenceMs({ service }, worst) < lengthOf(worst) / 2) return false;
  const others = sent.filter((request) => overlapMs(request, worst) <= 0);
  return others.length < MIN_OBSERVATIONS || totalMs(others) / others.length < noiseMs(evidence);
}

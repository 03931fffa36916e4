// Detects requests that queue in front of a service, because it handles only a limited number at once.

import { lengthOf, quantileOf } from '../../../../runtime/intervals.ts';
import { sum } from '../../../../runtime/sum.ts';
import { plural } from '../../../../runtime/numbers.ts';
import {
  costOf,
  type Detection,
  type Detector,
  type Evidence,
  type Group,
  groupsOf,
  isBeyondNoise,
  matters,
} from '../detector.ts';
import { holderOf, holderWords, limitOf } from '../queues.ts';
import { isStrained, membersOf } from '../usage.ts';
import { named, time } from '../format.ts';

const WORKER_OR_LOOP =
  'If the server is asynchronous, look for a blocking call in the handler, such as a sleep or a synchronous client. If not, add workers.';

export const tooFewWorkers: Detector = {
  kind: 'too-few-workers',
  title: 'Too few workers',
  remedy: 'Add workers or threads, or remove the blocking call.',
  isQueue: true,
  detect: (evidence) => groupsOf(evidence.steps, ['queue'], 'service').flatMap((group) => detectionOf(group, evidence)),
};

function detectionOf({ service, steps, worst }: Group, evidence: Evidence): Detection[] {
  const { activity, result, sample } = evidence;
  if (!matters(steps, sample) || !isBeyondNoise(steps, evidence)) return [];
  if (membersOf(result, service).some((member) => isStrained(member, steps))) return [];
  const waitMs = costOf(steps, sample);
  // Rule out a distant network or a slow proxy. Those delay every request, whereas with too few workers the first requests are
  // still fast.
  const fastest = result.statistics.filter(({ load, outcome }) => load === sample.load && outcome === 'ok');
  if (fastest.every(({ responseTime }) => responseTime.min > sample.meanMs - waitMs / 2)) return [];
  const waits = steps.filter((step) => activity.covers(step));
  const served = activity.executions({ service, kind: 'own' });
  const limit = limitOf(served, waits);
  // An event loop accepts any number of requests. So a Node.js service that handles one request at a time has a blocked event
  // loop, not too few workers.
  if (limit === undefined || (limit === 1 && worst.waitsFor?.resource['telemetry.sdk.language'] === 'nodejs')) return [];
  const eachMs = sum(served, lengthOf) / served.length;
  const holder = holderOf(activity, { service }, waits);
  // The limit on concurrent requests may instead come from the calling service's connection pool.
  const or = worst.caller === undefined ? '' : `, or ${named(worst.caller)} has too few connections to it`;
  // Outside Node.js, the spans cannot tell a single worker from a blocked event loop.
  const isUndecided = limit === 1;
  const orLoop = isUndecided ? ', or a call blocks its event loop' : '';
  return [
    {
      service,
      sentence: `${named(service)} has too few workers${orLoop}${or}: it handles ${plural(limit, 'request')} at once, and others wait ${time(waitMs)} in a queue`,
      evidence: [
        `It never handled more, and was at that limit while requests waited. Each request takes ${time(quantileOf(served.map(lengthOf), 0.5))}, so it can serve about ${Math.round((limit * 1_000) / eachMs)} a second.`,
        ...holderWords(holder, limit),
        ...(isUndecided ? [WORKER_OR_LOOP] : []),
      ],
      steps,
      isUndecided,
      filledBy: holder?.name,
    },
  ];
}

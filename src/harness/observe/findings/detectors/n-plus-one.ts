// Detects a request that repeats one statement or call for each item, instead of fetching all items at once.

import { sum } from '../../../../runtime/sum.ts';
import { hasFailed } from '../../traces/span-names.ts';
import { costOf, type Detection, type Detector, type Evidence, MIN_MS, MIN_SHARE } from '../detector.ts';
import { extentOf, lengthOf, overlapMs, quantileOf, totalMs } from '../intervals.ts';
import { type Label, labelOf } from '../label.ts';
import type { Request, Step } from '../samples.ts';
import { named, time } from '../format.ts';

const MIN_CALLS = 10;
/** From this many calls on, report an N+1 even if each call is fast. */
const MANY_CALLS = 20;
const MIN_MS_OF_MANY = 5;
/** Smallest share of the loop's time that is reported as time between calls. */
const NOTABLE_SHARE = 0.05;
/** Statements that only control a transaction or a session. Repeating them is not an N+1. */
const FRAMING = /^(BEGIN|COMMIT|ROLLBACK|SAVEPOINT|RELEASE|START TRANSACTION|SET)\b/i;

interface Repetition extends Label {
  readonly lengthsMs: readonly number[];
  readonly steps: readonly Step[];
}

export const nPlusOne: Detector = {
  kind: 'n-plus-one',
  detect(evidence) {
    const all = evidence.sample.requests.flatMap((request) => repetitionsOf(request, evidence));
    return [...Map.groupBy(all, ({ part }) => part).values()].flatMap((same) => detectionOf(same, evidence));
  },
};

function repetitionsOf({ trace, kept }: Request, { steps, result, activity }: Evidence): Repetition[] {
  const originMs = Date.parse(result.startedAt);
  const { services } = activity;
  const calls = trace.spans.filter((span) => services.includes(span.service) && !hasFailed(span));
  return [...Map.groupBy(calls, (span) => labelOf(span).part).values()].flatMap((spans) => {
    const described = spans[0] && labelOf(spans[0]);
    if (described === undefined || spans.length < MIN_CALLS || FRAMING.test(described.name)) return [];
    if (described.kind !== 'statement' && described.kind !== 'call') return [];
    // If the service is called many times and runs the statement once per call, the loop is in its caller.
    if (trace.spans.filter((span) => span.kind === 'server' && span.service === described.service).length > spans.length / 2)
      return [];
    const intervals = spans.map(({ startMs, endMs }) => ({ fromMs: startMs - originMs, toMs: endMs - originMs }));
    const loop = extentOf(intervals);
    // Other slow work may run between the calls. So only steps that are not much longer than a call
    // count as the loop's cost.
    const longestMs = Math.max(MIN_MS, 5 * quantileOf(intervals.map(lengthOf), 0.9));
    const own = steps.filter(
      (step) => step.traceId === kept.traceId && overlapMs(step, loop) > lengthOf(step) / 2 && lengthOf(step) <= longestMs,
    );
    return [{ ...described, lengthsMs: intervals.map(lengthOf), steps: own }];
  });
}

function detectionOf(same: readonly Repetition[], { sample }: Evidence): Detection[] {
  const [first] = same;
  const steps = same.flatMap((each) => each.steps);
  const calls = quantileOf(
    same.map((each) => each.lengthsMs.length),
    0.5,
  );
  // The load of an N+1 may make requests queue for the service or for a connection. Those waits are left out of the total time,
  // because they would make the N+1's share look small.
  const working = sample.requests
    .flatMap((request) => request.steps)
    .filter(({ kind, caller }) => kind !== 'pool' && (kind !== 'queue' || caller !== undefined));
  const leastMs = calls >= MANY_CALLS ? MIN_MS_OF_MANY : MIN_MS;
  if (first === undefined || costOf(steps, sample) < leastMs || totalMs(steps) < MIN_SHARE * totalMs(working)) return [];
  const { service, name, kind } = first;
  // Use the mean call duration, because the report also shows the mean, below the response time breakdown, and the two numbers
  // should agree.
  const lengthsMs = same.flatMap((each) => each.lengthsMs);
  const eachMs = sum(lengthsMs) / lengthsMs.length;
  // The response time breakdown shows the time between the calls as the service's self time ('own time').
  const betweenMs = totalMs(steps.filter((step) => step.kind === 'own' && step.service === service));
  const isMuchBetween = betweenMs >= NOTABLE_SHARE * totalMs(steps);
  const between = isMuchBetween ? `, of which ${time(betweenMs / same.length)} is own time between the calls` : '';
  const whose = same.length === sample.requests.length ? 'for each request' : 'in one request';
  return [
    {
      service,
      subject: name,
      sentence: `${named(service)} ${kind === 'statement' ? 'runs' : 'calls'} ${named(name)} ${calls} times ${whose}`,
      evidence: [
        `One takes ${time(eachMs)} on average, and the loop ${time(totalMs(steps) / same.length)}${between}. This is an N+1 ${kind === 'statement' ? 'query. Fetch all rows with one query' : 'call. Fetch all items with one call'}.`,
      ],
      steps,
      including: isMuchBetween ? 'its own time between the calls' : undefined,
    },
  ];
}

// Sums up a survey for run.json.

import { known } from '../../runtime/assert.ts';
import { largestOf, lengthOf, quantileOf } from '../../runtime/intervals.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { sum } from '../../runtime/sum.ts';
import { MIN_REQUESTS } from '../observe/calls/attribution.ts';
import { type Call, isCounted, routeKey } from '../observe/calls/call.ts';
import type { RequestWithTraffic } from '../observe/calls/round-trips.ts';
import { rangeOf } from '../observe/calls/route-calls.ts';
import { callKey, linkName } from '../result/parts/calls.ts';
import type { RouteFigures, SurveyedRoute, SurveyResult } from '../result/parts/survey.ts';
import type { SurveyReading } from './survey.ts';

export function recordSurvey(
  reading: SurveyReading,
  { durationMs, problem }: { readonly durationMs: number; readonly problem: string | undefined },
): SurveyResult {
  const [sentOf, singleOf] = [Map.groupBy(reading.sent, routeKey), Map.groupBy(reading.single, routeKey)];
  const all = new Map([...reading.warmUp, ...reading.sent].map((request) => [routeKey(request), request]));
  const routes = [...all].map(([key, { load, name }]): SurveyedRoute => {
    const [sent = [], single = []] = [sentOf.get(key), singleOf.get(key)];
    const failed = sent.filter(({ outcome }) => outcome !== 'ok');
    const last = failed.at(-1);
    const hasFigures = single.length >= MIN_REQUESTS;
    const open = problem ?? (hasFigures ? undefined : 'too few of its requests succeeded alone');
    return {
      load,
      name: hideSecrets(name),
      sent: sent.length,
      failed: failed.length,
      ...(last !== undefined && { failure: String(last.status ?? last.code) }),
      ...(hasFigures && { figures: computeFigures(single, reading) }),
      ...(open !== undefined && { open }),
    };
  });
  return { durationMs, rounds: reading.rounds, routes };
}

function computeFigures(requests: readonly RequestWithTraffic[], { links }: SurveyReading): RouteFigures {
  const total = (value: (call: Call) => number) => rangeOf(requests.map(({ calls }) => sum(calls.filter(isCounted), value)));
  const bytes = requests.flatMap(({ responseBytes }) => responseBytes ?? []);
  const repeats = requests.map(({ calls }) =>
    largestOf([...Map.groupBy(calls.filter(isCounted), callKey).values()].map(({ length }) => length)),
  );
  return {
    timeMs: rangeOf(requests.map(lengthOf)),
    ...(bytes.length > 0 && { responseBytes: rangeOf(bytes) }),
    statements: total(({ kind }) => Number(kind === 'statement')),
    rows: total(({ rows = 0 }) => rows),
    calls: total(({ kind }) => Number(kind === 'call')),
    repeats: quantileOf(repeats, 0.5),
    links: links.flatMap((link) => {
      const name = linkName(link);
      const own = requests.map(({ calls, unread }) => ({
        calls: calls.filter((call) => linkName(call) === name),
        unread: unread.get(name),
      }));
      if (own.every(({ calls, unread }) => calls.length === 0 && unread === undefined)) return [];
      return [
        {
          ...known(link, 'a link'),
          calls: rangeOf(own.map(({ calls, unread }) => calls.filter(isCounted).length + (unread?.roundTrips ?? 0))),
          bytes: rangeOf(
            own.map(({ calls, unread }) => sum(calls, (call) => call.requestBytes + call.responseBytes) + (unread?.bytes ?? 0)),
          ),
          ...(own.some(({ unread }) => unread !== undefined) && { unread: true as const }),
        },
      ];
    }),
  };
}

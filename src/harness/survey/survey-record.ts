// Sums up the routes of a survey for run.json.

import { lengthOf, quantileOf } from '../../runtime/intervals.ts';
import { plural } from '../../runtime/numbers.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { sum } from '../../runtime/sum.ts';
import { shortenStatement } from '../../telemetry/statement-names.ts';
import { type Edge, SQLITE } from '../links/call-report.ts';
import { includeDoubtful, isInDoubt, MIN_REQUESTS, type SingleRequest } from '../observe/calls/attribution.ts';
import { type Call, isCounted, isOfSuite, routeKey, type SentRequest } from '../observe/calls/call.ts';
import { renameRequests } from '../observe/calls/request-names.ts';
import { countRepeats, rangeOf, rangeWithDoubt } from '../observe/calls/route-calls.ts';
import { callKey, linkName } from '../result/parts/calls.ts';
import type { RouteFigures, SurveyedRoute, SurveyResult } from '../result/parts/survey.ts';
import { findCallSites } from './call-sites.ts';
import { listMeasured, summariseComputing } from './route-code.ts';
import type { SurveyReading } from './survey.ts';
import { describeServers } from '../result/parts/outside.ts';

export interface RouteState {
  /** The `routeKey`, which has the secrets that the route's name hides. */
  readonly key: string;
  readonly route: SurveyedRoute;
  /** Whether further rounds could settle the route. */
  readonly needsMore: boolean;
}

const NEVER_SENT = 'the survey never sent it, although the load did';

/** @param ofLoad routes that are listed even if the survey has not sent them */
export function recordRoutes(reading: SurveyReading, ofLoad: readonly SentRequest[] = []): RouteState[] {
  const expected = renameRequests(ofLoad, reading.routeTable);
  const [sentOf, singleOf] = [Map.groupBy(reading.sent, routeKey), Map.groupBy(reading.single, routeKey)];
  const [inWarmUp, inLoad] = [Map.groupBy(reading.warmUp, routeKey), new Set(expected.map(routeKey))];
  const all = new Map([...reading.warmUp, ...reading.sent, ...expected].map((request) => [routeKey(request), request]));
  return [...all].map(([key, { load, name }]): RouteState => {
    const [sent = [], single = []] = [sentOf.get(key), singleOf.get(key)];
    const failed = sent.filter(({ outcome }) => outcome !== 'ok');
    const last = failed.at(-1);
    const figures =
      single.length < (isOfSuite(single) ? 1 : MIN_REQUESTS)
        ? undefined
        : omitUnseen(computeFigures(single, reading.links), reading);
    const doubt =
      figures === undefined ? explainNoFigures(sent, failed.length, inWarmUp.has(key), reading) : explainDoubt(single, reading);
    const outside = listNeededServers([...(inWarmUp.get(key) ?? []), ...sent]);
    const relation = failed.length === 0 && figures !== undefined ? 'was measured without' : 'needs';
    const open = outside.length > 0 ? `it ${relation} ${describeServers(outside)}` : (doubt ?? (figures && explainGap(reading)));
    const isHopeless = sent.length === 0 ? !inLoad.has(key) : sent.length >= MIN_REQUESTS && single.length === 0;
    return {
      key,
      route: {
        load,
        name: hideSecrets(name),
        sent: sent.length,
        failed: failed.length,
        ...(last !== undefined && { failure: describeFailure(last) }),
        ...(figures && { figures }),
        ...(sent.length > 0 && sent.every(({ isEmptyList }) => isEmptyList) && { emptyList: true }),
        ...(outside.length > 0 && { outside }),
        ...(open !== undefined && { open }),
      },
      needsMore: doubt !== undefined && !isHopeless && outside.length === 0,
    };
  });
}

/** Adds the routes that only a later load has sent, so that the record does not look complete without them. */
export function addMissedRoutes(record: SurveyResult, ofLoad: readonly SentRequest[]): SurveyResult {
  const listed = new Set(record.routes.map(routeKey));
  const missed = ofLoad
    .map(({ load, name }) => ({ load, name: hideSecrets(name), sent: 0, failed: 0, open: NEVER_SENT }))
    .filter((route) => !listed.has(routeKey(route)));
  return { ...record, routes: [...record.routes, ...missed] };
}

/** Telemetry may connect during any request, so those servers count that most requests tried, or else those of a failed request. */
function listNeededServers(sent: readonly SentRequest[]): string[] {
  const listTried = (requests: readonly SentRequest[]): string[] => [...new Set(requests.flatMap(({ outside = [] }) => outside))];
  const usual = listTried(sent).filter(
    (address) => 2 * sent.filter(({ outside }) => outside?.includes(address)).length > sent.length,
  );
  return usual.length > 0 ? usual : listTried(sent.filter(({ outcome }) => outcome !== 'ok'));
}

/** A response with a good status may have failed a check. */
function describeFailure({ status, code }: SentRequest): string {
  return String(status !== undefined && status >= 400 ? status : (code ?? status));
}

function explainNoFigures(sent: readonly SentRequest[], failed: number, wasInWarmUp: boolean, reading: SurveyReading): string {
  if (sent.length === 0) return wasInWarmUp ? 'it was sent only in the warm-up' : NEVER_SENT;
  if (failed > 0 && sent.length - failed < MIN_REQUESTS) return `${failed} of ${plural(sent.length, 'request')} failed`;
  if (sent.length < MIN_REQUESTS && reading.unpaced !== undefined) return 'too few iterations send it';
  if (sent.length < MIN_REQUESTS)
    return `it was sent only ${sent.length === 1 ? 'once' : 'twice'} in ${plural(reading.rounds, 'round')}`;
  return reading.isTruncated ? 'the system made more calls than the survey can record' : 'its requests overlapped with others';
}

function explainDoubt(requests: readonly SingleRequest[], { links }: SurveyReading): string | undefined {
  const request = requests.find(isInDoubt);
  if (request === undefined) return undefined;
  if (request.isOverlapped === true) return 'some of its requests overlapped with others';
  const call = request.doubtful.find(isCounted);
  if (call !== undefined) return explainDoubtfulCall(call, requests);
  const link = links.find((each) => request.unread.get(linkName(each))?.doubtful !== undefined);
  return `some traffic from ${link?.from} to ${link?.to} cannot be read, and may be that of a heartbeat or a timer`;
}

/** A timer adds calls to any request, while a list that the load extends gives each request more than the one before. */
function explainDoubtfulCall(call: Call, requests: readonly SingleRequest[]): string {
  const name = `\`${hideSecrets(shortenStatement(call.name))}\``;
  const counts = requests.map((each) => includeDoubtful(each).calls.filter((other) => callKey(other) === callKey(call)).length);
  const changes = counts.slice(1).map((count, at) => count - (counts[at] ?? 0));
  const keepsRising = changes.every((change) => change >= 0) && changes.filter((change) => change > 0).length > 1;
  return keepsRising
    ? `its count of ${name} rose from ${counts[0]} to ${counts.at(-1)} per request, probably because the load adds data`
    : `its count of ${name} is not exact. The cause may be a cache, changing data, or a timer or a job of ${call.from}`;
}

/** A call to a service without links would not even show that the request reached it, so a gap concerns every route. */
function explainGap({ gaps: [gap] }: SurveyReading): string | undefined {
  return gap && `some calls were not seen, because ${gap.reason}`;
}

/** A count of 0 is no measurement if some traffic could not be read. */
function omitUnseen(figures: RouteFigures, { hasLinks, hasStatements, sqlite }: SurveyReading): RouteFigures {
  const hasUnread = figures.links.some(({ unread }) => unread);
  const isBlind = !hasLinks || hasUnread;
  const missesStatements = hasUnread || !(hasStatements ?? hasLinks) || sqlite?.whyUnseen !== undefined;
  const notSeen = [
    ...(figures.statements?.max === 0 && missesStatements ? (['statements', 'rows'] as const) : []),
    ...(figures.calls?.max === 0 && isBlind ? (['calls'] as const) : []),
  ];
  if (notSeen.length === 0) return figures;
  const seen = { ...figures, notSeen };
  for (const quantity of notSeen) delete seen[quantity];
  return seen;
}

function computeFigures(requests: readonly SingleRequest[], all: readonly Edge[]): RouteFigures {
  const total = (value: (call: Call) => number) => rangeWithDoubt(requests, ({ calls }) => sum(calls.filter(isCounted), value));
  const bytes = requests.flatMap(({ responseBytes }) => responseBytes ?? []);
  const repeats = requests.map(countRepeats);
  const links = all.flatMap((link) => summariseLink(link, requests));
  const reached = listReached(requests, links);
  const cpuMs = summariseCpu(requests, reached);
  const ofOwnCode = requests.map(withoutSqliteTime);
  const computing = listComputing(requests, reached).flatMap((service) => summariseComputing(ofOwnCode, service));
  const callSites = findCallSites(requests).map((site) => ({ ...site, name: hideSecrets(site.name) }));
  return {
    timeMs: rangeOf(requests.map(lengthOf)),
    ...(cpuMs && { cpuMs }),
    ...(bytes.length > 0 && { responseBytes: rangeOf(bytes) }),
    statements: total(({ kind }) => Number(kind === 'statement')),
    rows: total(({ rows = 0 }) => rows),
    calls: total(({ kind }) => Number(kind === 'call')),
    repeats: quantileOf(repeats, isOfSuite(requests) ? 1 : 0.5),
    links,
    ...(computing.length > 0 && { computing }),
    ...(callSites.length > 0 && { callSites }),
  };
}

/** SQLite computes in its caller's process, but the work of a database is named by its statement. */
function withoutSqliteTime(request: SingleRequest): SingleRequest {
  const calls = request.calls.filter(({ protocol }) => protocol === SQLITE);
  if (calls.length === 0 || request.cpuMs === undefined) return request;
  const cpuMs = new Map(request.cpuMs);
  for (const call of calls) {
    const ms = cpuMs.get(call.from);
    if (ms !== undefined) cpuMs.set(call.from, Math.max(0, ms - lengthOf(call)));
  }
  return { ...request, cpuMs };
}

function summariseLink({ from, to }: Edge, all: readonly SingleRequest[]): RouteFigures['links'] {
  const name = linkName({ from, to });
  const callsOf = ({ calls }: SingleRequest): Call[] => calls.filter((call) => call.from === from && call.to === to);
  // A doubtful call that does not count, such as a pool's PING, leaves the route exact, and so must not add a link.
  const isUsed = (each: SingleRequest): boolean =>
    callsOf(each).length > 0 || callsOf(includeDoubtful(each)).some(isCounted) || each.unread.has(name);
  if (!all.some(isUsed)) return [];
  const settled = all.filter(({ unread }) => unread.get(name)?.growsPool !== true);
  const requests = settled.length >= MIN_REQUESTS ? settled : all;
  return [
    {
      from,
      to,
      calls: rangeWithDoubt(
        requests,
        (each) => callsOf(each).filter(isCounted).length + (each.unread.get(name)?.roundTrips ?? 0),
      ),
      bytes: rangeWithDoubt(
        requests,
        (each) => sum(callsOf(each), (call) => call.requestBytes + call.responseBytes) + (each.unread.get(name)?.bytes ?? 0),
      ),
      ...(all.some(({ unread }) => unread.has(name)) && { unread: true as const }),
    },
  ];
}

/** Returns the services that the requests have reached. @param links those that they have used */
function listReached(requests: readonly SingleRequest[], links: readonly Edge[]): string[] {
  const reached = new Set([...requests.flatMap(({ service }) => service ?? []), ...links.flatMap(({ from, to }) => [from, to])]);
  for (const { forwardedTo = [] } of requests.flatMap(({ calls }) => calls))
    for (const service of forwardedTo) reached.add(service);
  return [...reached];
}

/** If nobody knows which service gets the requests, as with a scenario's own client, any service may compute for them. */
function listComputing(requests: readonly SingleRequest[], reached: readonly string[]): readonly string[] {
  return reached.length > 0 ? reached : listMeasured(requests);
}

/** Returns the median of each service that could be read. */
function summariseCpu(requests: readonly SingleRequest[], reached: readonly string[]): RouteFigures['cpuMs'] {
  const medians = reached.flatMap((service): [string, number][] => {
    const times = requests.flatMap(({ cpuMs }) => cpuMs?.get(service) ?? []);
    return times.length === 0 ? [] : [[service, quantileOf(times, 0.5)]];
  });
  return medians.length === 0 ? undefined : Object.fromEntries(medians);
}

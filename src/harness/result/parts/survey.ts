// The survey in run.json: what one request of each route costs when it is alone in the system.

import { z } from 'zod';
import { slugRoute } from './routes.ts';
import { count, ms } from '../fields.ts';
import { perRequest } from './calls.ts';
import { codePlace, ownFunction } from './members.ts';
import { suiteResult } from './suite.ts';

const routeLink = z.strictObject({
  from: z.string(),
  to: z.string(),
  calls: perRequest.describe('Statements, commands or requests. Round trips, if the link could not be read'),
  bytes: perRequest.describe('Bytes of both directions'),
  unread: z.literal(true).optional().describe('Present if the link could not be read, as behind TLS'),
});

/** A route lists at most this many functions of a service, and none with a smaller share. */
export const MAX_ROUTE_FUNCTIONS = 3;
export const MIN_ROUTE_FUNCTION_SHARE = 0.05;

const routeComputing = z.strictObject({
  service: z.string(),
  cpuMs: ms.describe('Median CPU time for a request, without what the service also uses between requests'),
  minCpuMs: ms.describe('The same for the cheapest request'),
  functions: z.array(ownFunction).optional().describe('The hottest first. Absent if the service was not profiled'),
});
export type RouteComputing = z.infer<typeof routeComputing>;

const callSite = z.strictObject({
  from: z.string(),
  to: z.string(),
  name: z.string().describe('The statement or call, as in `calls.routes`'),
  place: codePlace.describe('The line of the application that issues it'),
  caller: codePlace.optional().describe('The line that calls that function'),
});
export type CallSite = z.infer<typeof callSite>;

const routeFigures = z.strictObject({
  timeMs: z.strictObject({ min: ms, median: ms, max: ms }).describe('Service time, which includes the time of the links'),
  cpuMs: z
    .record(z.string(), ms)
    .optional()
    .describe('Median CPU time of each service that the request reached, during the request. Absent if it could not be read'),
  responseBytes: perRequest.optional(),
  statements: perRequest.optional().describe('Statements and commands to databases, without those that control a transaction'),
  rows: perRequest.optional().describe('Rows or elements that these statements returned'),
  calls: perRequest.optional().describe('Requests to other services'),
  notSeen: z
    .array(z.enum(['statements', 'rows', 'calls']))
    .optional()
    .describe('The counts that could not be read, as those behind TLS. Their fields are absent'),
  repeats: count.describe(
    'Highest number of times that one statement or call is made in the median request, or in the worst of a test suite',
  ),
  links: z.array(routeLink).describe('The links that the request used. `calls.routes` has each statement'),
  computing: z.array(routeComputing).optional().describe('The services that compute for some milliseconds or more'),
  callSites: z.array(callSite).optional().describe('The lines that issue the calls with the most time, where profiles show them'),
});
export type RouteFigures = z.infer<typeof routeFigures>;

const surveyedRoute = z.strictObject({
  load: z.string(),
  name: z.string().describe('The name of the request'),
  sent: count.describe('Requests after the warm-up'),
  failed: count,
  failure: z.string().optional().describe('The status or the error code of the last request that failed'),
  figures: routeFigures.optional().describe('The figures of one request. Absent if too few requests succeeded alone'),
  emptyList: z.literal(true).optional().describe('Present if every response was a JSON list without items'),
  outside: z.array(z.string()).optional().describe('The servers outside the run that the route needs, and that were blocked'),
  open: z
    .string()
    .optional()
    .describe(
      "Why the figures are absent, or why they are not exact. Only each `max` includes calls that may be a timer's. Absent if they are exact",
    ),
});
export type SurveyedRoute = z.infer<typeof surveyedRoute>;

export const surveyResult = z.strictObject({
  durationMs: ms.describe('Time for the single requests'),
  rounds: count.describe('Iterations of each load after the warm-up'),
  routes: z.array(surveyedRoute),
  slugs: z.array(slugRoute).optional().describe('The routes that stand for several paths with slugs'),
  profiled: z.array(z.string()).optional().describe('The services that were profiled. Absent if there were none'),
  problem: z.string().optional().describe('Why the single requests did not end as planned. Every route is then open'),
  suite: suiteResult.optional().describe("Present if the requests were those of the project's own tests"),
  ownSystem: z
    .strictObject({
      loadMs: ms.describe('Duration of the short load that followed the single requests'),
      requests: count.describe('Requests of that load. The totals in `calls` are theirs'),
      folder: z.string().describe("Folder of that system's logs, relative to run.json"),
      othersShare: z
        .number()
        .optional()
        .describe('The share of the machine that other programs used in that load. Absent unless they left too little of it'),
      problem: z.string().optional().describe('Why that pass did not end as planned, such as a service that exited'),
    })
    .optional()
    .describe('Present if the survey had a system of its own. `calls` is then from that system, and all times are from another'),
});
export type SurveyResult = z.infer<typeof surveyResult>;

export function hasBlockedRoute(survey: SurveyResult | undefined): boolean {
  return survey?.routes.some(({ outside }) => outside !== undefined) === true;
}

/** Whether a route has failed for want of a server outside the run. */
export function hasBlockedFailure(survey: SurveyResult | undefined): boolean {
  return survey?.routes.some(({ outside, failed }) => outside !== undefined && failed > 0) === true;
}

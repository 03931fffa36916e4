// Kept traces in run.json, and where their requests' time went.

import { z } from 'zod';
import { count, ms, outcome, phase } from '../fields.ts';
import { partDetails, pathDetails } from './path-details.ts';

/** Parts of a request's time, in the order in which a request passes through them. */
export const PATH_PARTS = [
  'generator wait',
  'generator connections',
  'generator busy',
  'retry pause',
  'failed attempts',
  'pool wait',
  'network',
  'event loop',
  'server',
  'mailbox',
  'append',
  'fsync',
  'peer network',
  'peer append',
  'peer fsync',
  'quorum',
  'apply',
  'read-index',
  'reader wait',
  'read',
  'other',
] as const;
const pathPart = z.union([z.enum(PATH_PARTS), z.templateLiteral([z.string(), ': ', z.string()])]);
/** One of `PATH_PARTS`, or a span of the system itself, with its service: 'api: SELECT orders'. */
export type PathPart = z.infer<typeof pathPart>;

/** Groups of requests: those nearest to a percentile, and the slowest. */
export const PATH_BUCKETS = ['p50', 'p90', 'p99', 'p99.9', 'slowest'] as const;
export type PathBucket = (typeof PATH_BUCKETS)[number];

const keptTrace = z.strictObject({
  traceId: z.string().regex(/^[0-9a-f]{32}$/),
  keptFor: z.array(z.enum([...PATH_BUCKETS, 'fail', 'info'])).describe('Why it was kept'),
  load: z.string(),
  operation: z.string(),
  phase,
  outcome,
  code: z.string().optional().describe('Error code, when the outcome is `fail` or `info`'),
  startMs: z.number().describe('When the schedule wanted it to start, milliseconds from the start of the scenario'),
  responseMs: ms,
  serviceMs: ms,
  missing: z
    .array(z.string())
    .optional()
    .describe('Missing parts of the trace, and why where that is known; absent when complete'),
});
export type KeptTrace = z.infer<typeof keptTrace>;

const criticalPath = z.strictObject({
  load: z.string(),
  phase,
  bucket: z.enum(PATH_BUCKETS),
  traces: z.int().min(1).describe('Complete traces that the shares are the means of'),
  responseMs: ms.describe('Their mean, milliseconds'),
  shares: z
    .array(z.strictObject({ part: pathPart, share: z.number().min(0).max(1), ...partDetails }))
    .describe('Shares of the time from the scheduled instant to the end; parts that took none are left out'),
  ...pathDetails,
});
export type CriticalPath = z.infer<typeof criticalPath>;
export type PathShare = CriticalPath['shares'][number];

const failedPath = criticalPath.omit({ bucket: true }).extend({
  code: z.string().describe("Their error code, such as 'HTTP_500' or 'DEADLINE_EXCEEDED'"),
  traces: z.int().min(1).describe('Traces that the shares are the means of'),
});
export type FailedPath = z.infer<typeof failedPath>;

export const scenarioTraces = z.strictObject({
  file: z.string().optional().describe('The spans, relative to the folder of run.json: OTLP as JSON, a trace a line'),
  kept: count,
  incomplete: count.describe('Kept traces that are incomplete'),
  spansReceived: count,
  spansDropped: count.describe('Spans of wanted traces that the receiver had no room for'),
  spansLost: count.describe('Spans that were made and did not arrive where they were sent'),
  lostBecause: z.string().optional().describe('Why spans were lost; absent when none was'),
  page: z.string().optional().describe('URL that opens a trace in a browser; {traceId} stands for its id'),
  list: z.array(keptTrace),
  criticalPaths: z.array(criticalPath).describe('Where the time went'),
  failedPaths: z.array(failedPath).optional().describe('Where the time of failed requests went, by error code'),
  sentTo: z.string().optional().describe('Where traces were exported, as --traces names it'),
  withMostCalls: z.string().optional().describe('Id of the exported trace with the most calls that links have read'),
  readFrom: z.string().optional().describe("The Jaeger from which the system's spans were read"),
});
export type ScenarioTraces = z.infer<typeof scenarioTraces>;

/** Whether traces were exported, and no span was lost. After a loss, a link to the collector may lead to no trace. */
export function hasExportedAll({ sentTo, spansLost }: Pick<ScenarioTraces, 'sentTo' | 'spansLost'>): boolean {
  return sentTo !== undefined && spansLost === 0;
}

/** Returns the URL that opens a trace in a browser, unless the collector behind it may lack the trace. */
export function tracePageOf(traces: Pick<ScenarioTraces, 'page' | 'sentTo' | 'spansLost'>): string | undefined {
  return traces.sentTo === undefined || hasExportedAll(traces) ? traces.page : undefined;
}

// run.json, the result of a run. This schema is the single source of its TypeScript type, of
// results/schema.json, and of the check of every file that is written or read.

import { z } from 'zod';
import { memberFailure, faultWindow, roleChange, simulatedDisks, skippedFault } from './parts/faults.ts';
import { count, ms, phase, timestamp } from './fields.ts';
import { dataGrowth } from './parts/data-growth.ts';
import { diagnosis } from './parts/findings.ts';
import { instrument } from './parts/instrument.ts';
import { checkResult, checkedOperations, thresholdResult } from './parts/judgements.ts';
import { costs } from './parts/costs.ts';
import { nodeFigures } from './parts/node-figures.ts';
import { machineFit, saturation, steadiness, warmUp } from './parts/load-course.ts';
import { environment, yardstick } from './parts/machine.ts';
import { maxRate } from './parts/max-rate.ts';
import { memberFields, memberMetric } from './parts/members.ts';
import { microbenchmark } from './parts/microbenchmarks.ts';
import { observerCost } from './parts/observer-cost.ts';
import { operationTimelines } from './parts/operation-timelines.ts';
import { failure, faultRow, headline, loadResult, networkResult, second, statistic } from './parts/operations.ts';
import { ownMetric, streamResult } from './parts/own-metrics.ts';
import { passFailure } from './parts/pass-failures.ts';
import { reason } from './parts/reasons.ts';
import { flowFigures, requestFigures } from './parts/requests.ts';
import { loadUsers, requestSecond } from './parts/traffic.ts';
import { loadSilences, subject } from './parts/subjects.ts';
import { scenarioTraces } from './parts/traces.ts';

// Re-exports the types of a result's parts, so that other modules need to import only this file.
export type { FaultWindow, MemberFailure, SimulatedDisksResult, SkippedFault, RoleChange } from './parts/faults.ts';
export { PHASES, type Phase, type Outcome } from './fields.ts';
export type { GeneratorMoment, GeneratorInstrument, AgentResult, Instrument } from './parts/instrument.ts';
export type { CheckResult, CheckedOperations, ThresholdResult } from './parts/judgements.ts';
export type { WarmUp, Steadiness, Saturation } from './parts/load-course.ts';
export { environment, type Environment, type Speed, type Yardstick } from './parts/machine.ts';
export type { MemberMetric } from './parts/members.ts';
export type { ThreadUse, Microbenchmark } from './parts/microbenchmarks.ts';
export { OBSERVERS, type Observer, OBSERVER_WORDS, type RatioEstimate, type ObserverCost } from './parts/observer-cost.ts';
export type { Latency, Statistic, Second, Headline, LoadResult, NetworkResult, Failure } from './parts/operations.ts';
export {
  PATH_PARTS,
  type PathPart,
  PATH_BUCKETS,
  type PathBucket,
  type KeptTrace,
  type CriticalPath,
  type PathShare,
  type FailedPath,
  type ScenarioTraces,
} from './parts/traces.ts';
import { scenarioCalls } from './parts/calls.ts';
import { linkResult, linkUse } from './parts/links.ts';
import { scriptResult } from './parts/script.ts';
import { ledgerResult } from './parts/ledger.ts';
import { surveyResult } from './parts/survey.ts';
import { plannedQuestion, questions } from './parts/questions.ts';
import { outsideUse } from './parts/outside.ts';
import { loadRoute } from './parts/routes.ts';

/** Raise this version when a reader of the old format would misread the new one, and add a migration to storage/migrations. */
export const SCHEMA_VERSION = 2;

const scenarioResult = z.strictObject({
  name: z.string(),
  description: z.string(),
  target: z
    .string()
    .describe("Kind of the system: 'processes', 'containers', 'external'; of our own nodes 'process', 'docker' or 'compose'"),
  memberNetwork: z
    .enum(['links', 'private'])
    .optional()
    .describe('What carried the traffic of programs: proxies on loopback, or a private network; absent for other systems'),
  linkUse: linkUse.optional().describe('Whether the times went through links, and at what cost; absent if not measured'),
  status: z.enum(['complete', 'interrupted', 'aborted', 'failed']),
  statusReason: z.string().optional().describe('Why, when it is not complete'),
  failedTeardown: z.string().optional().describe('The error of `teardown`, if it failed after a load that ran to its end'),
  seed: count,
  variables: z
    .array(z.string())
    .optional()
    .describe('Names of the environment variables that its file read. Absent when there were none'),
  nodes: z.array(z.string()),
  configuration: z
    .record(z.string(), z.unknown())
    .refine(isPlainJson, 'must be plain JSON: finite numbers, text, booleans, null, lists and objects of them')
    .describe('The scenario as it ran, defaults filled in'),
  routes: z.array(loadRoute).describe('The HTTP routes of the loads, without requests that the user has named'),
  startedAt: timestamp,
  durationMs: ms,
  phases: z.array(z.strictObject({ phase, startMs: ms, endMs: ms })),
  steadiness: z
    .array(steadiness)
    .optional()
    .describe('Steadiness of each load that was meant to be constant, where the baseline was long enough to tell'),
  machineFit: machineFit.optional().describe('The size of the load that `bench` chose. Absent for other commands'),
  nodeFigures: nodeFigures.optional(),
  costs: costs.optional(),
  warmUp: warmUp.optional().describe('Absent without a warm-up, and where its length was fixed'),
  totals: z.strictObject({
    scheduled: count,
    started: count,
    ok: count,
    conditionNotMet: count
      .optional()
      .describe('Operations that are ok and changed nothing, because a condition of theirs did not hold; absent if not measured'),
    fail: count,
    info: count,
    dropped: count,
    okPerSecond: z.number().min(0).describe('Successes per second while any load ran'),
  }),
  requestHeadline: z
    .array(headline)
    .optional()
    .describe('Like headline, but of requests. Present if a k6 script ran under faults, because its iterations hardly ever fail'),
  headline: z.array(headline).describe('Main figures of each phase. The warm-up has its own entry only without a baseline'),
  faultRows: z
    .array(faultRow)
    .optional()
    .describe('Main figures during each fault, if there were several. Of requests, where requestHeadline is present'),
  loads: z
    .array(loadResult)
    .describe('Counts include the warm-up; `runningMs` and `okPerSecond` leave it out, unless a load had nothing else'),
  network: z
    .array(networkResult)
    .optional()
    .describe(
      'Network figures of loads over HTTP and gRPC, in milliseconds and bytes; times of responses leave out the warm-up; absent without any',
    ),
  requests: z
    .array(requestFigures)
    .describe(
      'The figures that thresholds on requests judge. Times are milliseconds of service time. The first row is the total. Each load follows with its total and a row for each name, and then come the names that several loads share. Operations of any protocol count as requests, and so do the iterations of a flow that made no request',
    ),
  flows: z
    .array(flowFigures)
    .optional()
    .describe('The same figures for the iterations and steps that `requests` leaves out, without totals; absent without any'),
  statistics: z.array(statistic),
  steps: z
    .array(statistic)
    .optional()
    .describe(
      'The steps and requests of user flows, each by its name as operation. They are parts of the operations above; absent without any',
    ),
  stepFailures: z.array(failure).optional().describe('Errors of `steps`, also those that a flow caught; absent without any'),
  ownMetrics: z.array(ownMetric).optional().describe('Checks, counters, rates and trends of flows; absent without any'),
  streams: z.array(streamResult).optional().describe('Streamed responses, by the name of their request; absent without any'),
  subjects: z
    .array(subject)
    .optional()
    .describe('Everything that can fail, with its counts in each entry of `phases`; absent if not measured'),
  silences: z
    .array(loadSilences)
    .optional()
    .describe('Times in which operations of a load failed, and none succeeded; absent without any'),
  timeline: z.array(second),
  requestTimeline: z
    .array(requestSecond)
    .optional()
    .describe('Like `timeline`, but with the requests of flows in place of their iterations; absent without such requests'),
  script: scriptResult.optional().describe('Absent unless the loads come from a k6 script'),
  users: z.array(loadUsers).optional().describe('Active virtual users over time; absent if not measured'),
  operationTimelines: operationTimelines.optional().describe('The same by operation; absent with one operation only'),
  links: z
    .array(linkResult)
    .optional()
    .describe(
      'The calls that each link carried until the end of the load; absent without a fault on requests or `recordDetails`',
    ),
  calls: scenarioCalls.optional().describe('The statements and requests between the services; absent if no link has seen any'),
  ledger: ledgerResult.optional().describe('The background work of accepted requests; absent if links saw none'),
  survey: surveyResult.optional().describe('The cost of each route alone; absent without a survey'),
  leftOut: z
    .array(plannedQuestion)
    .optional()
    .describe('The questions that only the pass which the user left out could answer; absent without any'),
  faults: z.array(faultWindow),
  skippedFaults: z
    .array(skippedFault)
    .optional()
    .describe('Planned faults that could not be injected at their time, or that the target does not support; absent without any'),
  casualties: z
    .array(memberFailure)
    .optional()
    .describe('Members that ended by themselves, or did not start again, after a fault of their disk; absent without any'),
  passFailures: z
    .array(passFailure)
    .optional()
    .describe('Failures of the systems of the survey and of --grow; absent without any'),
  simulatedDisks: simulatedDisks.optional().describe('Absent when the members wrote to the real disk'),
  saturation: saturation.optional().describe('Only for a scenario that looks for the knee'),
  maxRate: maxRate.optional().describe('Only with --find-max-rate. All other figures are then those of one try, at `rate`'),
  memberMetrics: z
    .array(memberMetric)
    .optional()
    .describe(
      'Metrics that members report: those that thresholds name, and those that changed in services of the scenario; absent without any',
    ),
  ...memberFields,
  roles: z.array(roleChange),
  failures: z.array(failure).describe('The errors by load, operation, phase and message, most frequent first'),
  operationsLost: count
    .optional()
    .describe('Operations that were acknowledged and did not survive; absent when no check could tell'),
  instrument,
  traces: scenarioTraces.optional().describe('Absent when the run was not traced'),
  outside: outsideUse.optional().describe('Present if the survey was kept away from servers outside the run'),
  dataGrowth: dataGrowth.optional().describe('How the cost of each route grows with the data. Only with --grow'),
  diagnosis: diagnosis.optional().describe('Why it was slow or failed; absent if not measured'),
  thresholds: z.array(thresholdResult),
  checks: z.array(checkResult).describe("Verdicts of the correctness checkers. A flow's named checks are in ownMetrics"),
  checked: checkedOperations.optional().describe('What the verdict on correctness rests on; absent if not measured'),
  invalid: z.array(z.string()).describe('Why the numbers of this run must not be used; empty when they may'),
  invalidKinds: z.array(z.enum(['lateness', 'unproven-fault', 'other'])).describe('The kind of each entry of `invalid`'),
  lateness: z
    .array(z.string())
    .optional()
    .describe(
      'Why times and rates must not be used: a generator was late. The first is also in `invalid` if the scenario judges a time or a rate, or if the load was not sent in full',
    ),
  notes: z
    .array(z.string())
    .optional()
    .describe(
      'What was cut, not seen or not kept, such as a log on a full disk or a service that never got ready. The numbers may still be used',
    ),
  telemetryGaps: z
    .array(z.string())
    .optional()
    .describe('Members whose every scrape failed, and spans that were refused, with the reasons'),
  verdicts: z.strictObject({
    fast: z.enum(['passed', 'failed', 'unknown', 'unchecked', 'invalid']),
    correct: z.enum(['valid', 'violated', 'unknown', 'unchecked']).describe('Verdict on the responses'),
    nodes: z
      .enum(['valid', 'violated', 'unknown'])
      .optional()
      .describe("Whether the nodes kept Raft's invariants; absent for systems whose nodes do not tell"),
    explained: z.enum(['complete', 'partial']),
    changed: z.enum(['unchecked', 'same', 'faster', 'slower', 'inconclusive', 'incomparable']),
  }),
  reasons: z.array(reason).optional().describe('Why it did not pass, and warnings; absent if the scenario has not been judged'),
  historyFiles: z.array(z.string()).describe('The operation histories, relative to the folder of run.json'),
  metricsFile: z
    .string()
    .optional()
    .describe('The metrics of nodes and harness, second by second, relative to the folder of run.json; absent if not measured'),
});
export type ScenarioResult = z.infer<typeof scenarioResult>;

export const runSchema = z.strictObject({
  schema: z.literal('windtunnel-run'),
  schemaVersion: z.literal(SCHEMA_VERSION),
  id: z.string().describe('The name of the result folder: <UTC>-<commit>'),
  status: z.enum(['complete', 'interrupted']),
  unfinished: z
    .literal(true)
    .optional()
    .describe('Written during the run, which is still running or was killed. Its last scenario has not been judged'),
  startedAt: timestamp,
  finishedAt: timestamp,
  command: z.array(z.string()).describe('The arguments of the windtunnel command'),
  profile: z.string().optional(),
  environment,
  yardstick: yardstick.optional().describe('Speed of the machine: nanoseconds that fixed pieces of work took'),
  microbenchmarks: z.array(microbenchmark),
  scenarios: z.array(scenarioResult),
  observerCost: observerCost.optional().describe('What tracing costs; only when it was asked for'),
  questions,
  exit: z.strictObject({
    code: z
      .int()
      .describe(
        '0 passed, 1 unexpected error, 94 regression, 95 correctness violated, 96 invalid, 99 thresholds, 105 interrupted',
      ),
    reasons: z.array(z.string()),
  }),
});
export type Run = z.infer<typeof runSchema>;

/** Whether a value can be stored as JSON. NaN and Infinity cannot: they would silently become null. Undefined is allowed. */
function isPlainJson(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (Array.isArray(value)) return value.every(isPlainJson);
  if (typeof value === 'object' && value !== null) return Object.values(value).every(isPlainJson);
  return value === null || value === undefined || typeof value === 'string' || typeof value === 'boolean';
}

// Schemas for the members in run.json: their resources and runtimes, their logged errors, and their CPU profiles.

import { z } from 'zod';
import { count, share } from '../fields.ts';

const atMs = z.number().describe('Milliseconds from the start of the scenario');

const series = (meaning: string) => z.array(z.number().nullable()).optional().describe(meaning);

const figures = z.strictObject({
  cpu: series('Cores that all its processes used: 1 is one full core'),
  busiestThread: series('Cores that its busiest thread used, 0 to 1'),
  cpuWait: series('Share of the time in which that thread could run, and waited for a core'),
  throttled: series("Share of the scheduler's periods in which its container reached its CPU limit"),
  memoryBytes: series('Resident memory. Shared pages count once'),
  processes: series('Number of processes'),
  threads: series('Number of threads'),
  openFiles: series('Number of open file descriptors'),
  diskReadBytes: series('Bytes per second that it read from storage, not from the page cache'),
  diskWrittenBytes: series('Bytes per second that it wrote to disk'),
  heapBytes: series('Used heap, as its runtime reports it'),
  gcMsPerSecond: series('Milliseconds per second in garbage collections, as its runtime reports them'),
  gcPauseMs: series('Mean length of the collections that ended in the interval'),
  gcCpuShare: series('Share of its CPU time that its garbage collector used, 0 to 1. Only Go reports this'),
  eventLoopDelayMs: series('99th percentile of the delay of its event loop'),
  poolUsed: series('Connections of its database pools that are in use'),
  poolLimit: series('Most connections that those pools may have'),
  poolWaiting: series('Requests that wait for such a connection'),
});
export type MemberFigure = keyof z.infer<typeof figures>;

export const memberResources = z.strictObject({
  member: z.string(),
  service: z.string().describe('Also its service.name in spans'),
  source: z
    .enum(['proc', 'ps', 'docker', 'metrics'])
    .describe("Where CPU and memory come from: /proc, the program ps, the Docker engine, or the member's own metrics"),
  at: z.array(atMs).describe('Ends of the intervals, each about a second long. A long run has longer ones'),
  figures: figures.describe('One value for each of `at`; null while the member was down or silent. Unknown figures are absent'),
  language: z.enum(['nodejs', 'go', 'java', 'dotnet']).optional().describe('The runtime that has reported `heapBytes`'),
  profiled: z
    .literal(true)
    .optional()
    .describe("Present if a profiler took samples in the member. The member's memory includes them"),
  limits: z
    .strictObject({
      cores: z.number().positive().optional(),
      memoryBytes: count.optional(),
      openFiles: count.optional().describe('Limit for the open files of one process'),
    })
    .optional(),
});
export type MemberResources = z.infer<typeof memberResources>;

export const machineUse = z.strictObject({
  cores: z.int().min(1),
  at: z.array(atMs),
  busyCores: z
    .array(z.number().min(0))
    .describe('Cores that all programs of the machine used, in the interval up to each of `at`'),
});
export type MachineUse = z.infer<typeof machineUse>;

const logOccasion = z.strictObject({
  kind: z.enum(['fault', 'failures', 'slow']).describe('A fault and its recovery, failing requests, or slow requests'),
  what: z.string().describe("Such as 'crash leader'"),
  startMs: atMs,
  endMs: atMs,
  count: count.describe('Lines of the pattern in that time'),
  why: z.enum(['new', 'frequent']).describe('It was never logged before, or it was logged far more often than otherwise'),
});
export type LogOccasion = z.infer<typeof logOccasion>;

export const logPattern = z.strictObject({
  member: z.string(),
  level: z.enum(['error', 'warning']),
  pattern: z.string().describe('The message, with <*> for numbers, ids and addresses'),
  example: z.string().describe('Its first line during the load, with the beginning of its stack trace'),
  file: z.string().optional().describe('The log, relative to the folder of run.json'),
  count: count.describe('Number of lines while the load ran'),
  countBefore: count.describe('Number of lines before the load began'),
  firstMs: atMs,
  lastMs: atMs,
  around: logOccasion.optional().describe('Absent if the pattern coincides with no fault, failures or slow period'),
});
export type LogPattern = z.infer<typeof logPattern>;

export const profiledFunction = z.strictObject({
  name: z.string().describe("'(garbage collector)' and '(program)' stand for V8 itself"),
  file: z.string().optional(),
  line: z.int().min(1).optional(),
  library: z.string().optional().describe("The package or runtime of a function that is not the application's"),
});
export type ProfiledFunction = z.infer<typeof profiledFunction>;

export const codePlace = z.strictObject({
  name: z.string().describe('The function of the application. Without `file`, a library that no such function has called'),
  file: z.string().optional(),
  line: z.int().min(1).optional().describe("The line with the most time. Node's samples have only a function's first line"),
  inRepository: z.literal(true).optional().describe("Present if `file` is a path from the root of the user's repository"),
  library: z.string().optional().describe('The library in which the function spends most of that time'),
});
export type CodePlace = z.infer<typeof codePlace>;

export const ownFunction = codePlace.extend({
  share: share.describe('Share of the CPU time in the function and the libraries that it calls'),
});
export type OwnFunction = z.infer<typeof ownFunction>;

export const memberProfile = z.strictObject({
  member: z.string(),
  service: z.string(),
  runtime: z.string().describe("Such as 'python' or 'jvm'"),
  files: z.array(z.string()).describe('The whole profiles, for other tools, relative to the folder of run.json'),
  durationMs: z.number().min(0).describe('Time that was profiled: the load, without its warm-up'),
  busyMs: z.number().min(0).describe('Time of the samples that were not idle. Shares are of this'),
  hottest: z
    .array(
      profiledFunction.extend({
        selfShare: share.describe('Share of the time in the function itself'),
        totalShare: share.describe('Share of the time in the function and all that it calls'),
      }),
    )
    .describe('By `selfShare`, largest first'),
  ownFunctions: z
    .array(ownFunction)
    .optional()
    .describe('The hottest functions if each sample counts for the innermost function of the application'),
  parts: z
    .array(z.strictObject({ name: z.string(), share }))
    .optional()
    .describe('The libraries and folders of the application with the most time in their own code, largest first'),
  functions: z.array(profiledFunction),
  stacks: z
    .array(z.tuple([z.int().min(-1), count, z.number().min(0)]))
    .describe(
      'The tree of calls, callers first: position of the caller in this list or -1, position in `functions`, and milliseconds with all that it calls. Tiny branches are left out',
    ),
});
export type MemberProfile = z.infer<typeof memberProfile>;

/** The fields on members in a scenario's result. */
export const memberFields = {
  memberResources: z.array(memberResources).optional().describe('What each member used; absent if nothing could be seen'),
  machineUse: machineUse
    .optional()
    .describe('CPU use of the machine that ran the members; absent for systems that run elsewhere'),
  logPatterns: z
    .array(logPattern)
    .optional()
    .describe('Errors and warnings that members logged during the load. Those with `around` come first; absent without any'),
  profiles: z.array(memberProfile).optional().describe('CPU profiles during the load; only with --cpu-profile'),
};

/** Whether a metric of `memberMetrics` comes from the language's runtime, not from the service's own code. */
export function isOfRuntime(name: string): boolean {
  return /^(process|system|nodejs|v8js|go|c?python|jvm|ruby|dotnet|erlang)_/.test(name);
}

export const memberMetric = z.strictObject({
  name: z.string(),
  kind: z.enum(['value', 'per second']).describe('Counters are shown by how fast they grow'),
  at: z.array(z.number()).describe('Milliseconds from the start of the scenario'),
  series: z.array(
    z.strictObject({
      member: z.string(),
      labels: z.string().optional().describe('Labels as the member writes them; absent without any'),
      values: z.array(z.number().nullable()).describe('One for each moment; null while the member reported nothing'),
    }),
  ),
});
export type MemberMetric = z.infer<typeof memberMetric>;

// Faults in run.json, and what they did to members, roles and disks.

import { z } from 'zod';
import { count, ms } from '../fields.ts';

export const faultWindow = z.strictObject({
  kind: z.string(),
  target: z.string().describe('What the scenario asked for, such as leader'),
  name: z.string().optional().describe('The name that the scenario has given the fault'),
  nodes: z.array(z.string()),
  startMs: ms.describe('Milliseconds from the start of the scenario'),
  endMs: ms,
  proof: z.strictObject({
    proven: z.boolean(),
    observations: z.array(z.string()),
    doubt: z
      .string()
      .optional()
      .describe('The observation that limits what the fault shows: its target may have had no load, or it began slowly'),
    doubtKind: z.enum(['unseen-load', 'slow-start']).optional().describe('Which of the two'),
    beforeAnySuccess: z.literal(true).optional().describe('The fault began before any operation had succeeded'),
    cutShort: z.literal(true).optional().describe('The run was stopped while the fault lasted'),
  }),
  electionMs: ms.optional().describe('Milliseconds from the start of the fault to a new leader; absent when none came'),
  firstWriteMs: ms
    .optional()
    .describe(
      'Milliseconds from the start of the fault to the first write that was sent after it, and succeeded. The start is the instant, while the fault was being carried out, with the longest such wait',
    ),
  longestWriteGapMs: ms
    .optional()
    .describe('The longest time without a successful write between the start of the fault and the end of recovery'),
  windowEndMs: ms
    .optional()
    .describe('The end of recovery, or of the run. Effects from the start of the fault until then are attributed to the fault'),
  overlaps: z
    .boolean()
    .optional()
    .describe('Whether another fault lasted or was recovered from in the same window: the figures are then those of both'),
  operations: count.optional().describe('Operations that were due in the window'),
  errors: count.optional().describe('Operations in the window that failed'),
  unavailableMs: ms
    .optional()
    .describe(
      'Milliseconds of the window in which operations were due and none succeeded: the sum of stretches beyond unavailableGapMs. Of the stretches between the successes of a slow period, only the longest counts',
    ),
  longestOutageMs: ms.optional().describe('The longest of those stretches; absent if not measured'),
  unavailableGapMs: ms.optional().describe('Gaps up to this long are not counted. Longer gaps are counted in full'),
  recoveredMs: ms
    .optional()
    .describe('Milliseconds from the end of the fault until p99 of the response time was, for 2 s, not beyond recoveryLimitMs'),
  recoveryLimitMs: ms.optional().describe('1.2 times p99 of the response time before the first fault'),
  notRecovered: z.literal(true).optional().describe('p99 did not come back until the next fault or the end of the run'),
  recoveryUnknown: z.string().optional().describe('Why it is unknown whether p99 recovered'),
});
export type FaultWindow = z.infer<typeof faultWindow>;

export const memberFailure = z.strictObject({
  member: z.string(),
  what: z
    .enum(['ended', 'not-started'])
    .describe('The member ended by itself, or it did not become ready when it was started again'),
  atMs: ms.describe('Milliseconds from the start of the scenario'),
  reason: z.string().describe('A sentence that names the member, how it ended, and the last fault'),
  lastLines: z.array(z.string()).describe('The end of its output'),
  excused: z.boolean().describe("Whether the fault's option mayStop allows it. Otherwise the run fails"),
});
export type MemberFailure = z.infer<typeof memberFailure>;

export const simulatedDisks = z.strictObject({
  model: z.enum(['ext4', 'strict']).describe('What survives a power failure without an fsync'),
  acknowledgedWrites: count.describe('Operations of the load that succeeded and are not reads'),
  at: z.array(ms).describe('Ends of the intervals of `timeline`, milliseconds from the start of the scenario'),
  members: z.array(
    z.strictObject({
      member: z.string(),
      fsyncs: count.describe('Fsyncs while the load ran, without those of a member that was starting'),
      fsyncsPerSecond: z.number().min(0),
      writtenBytes: count.describe('Bytes written in the same time'),
      timeline: z.array(z.number().min(0)).describe('Fsyncs per second in each interval'),
    }),
  ),
});
export type SimulatedDisksResult = z.infer<typeof simulatedDisks>;

export const skippedFault = z.strictObject({
  kind: z.string(),
  target: z.string(),
  atMs: ms.describe('When the fault was due, milliseconds from the start of the scenario'),
  reason: z.string(),
});
export type SkippedFault = z.infer<typeof skippedFault>;

export const roleChange = z.strictObject({
  atMs: z.number(),
  node: z.string(),
  role: z
    .enum(['leader', 'follower', 'candidate', 'pre-candidate', 'up', 'down'])
    .describe('up: it serves again, and has not said whether it leads'),
  term: count,
});
export type RoleChange = z.infer<typeof roleChange>;

// Schema of hunt.json: every try of `windtunnel hunt`, and its outcome.

import { z } from 'zod';
import { count, ms } from '../fields.ts';
import { questions } from '../parts/questions.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const HUNT_VERSION = 1;

const finding = z.strictObject({
  kind: z.string().describe("What must stay the same while a failure is shrunk, such as 'acknowledged-writes of set: lost'"),
  what: z
    .enum(['violation', 'casualty', 'failure'])
    .describe('A checker failed, a member did not survive, or an operation or a check of a flow failed and did not recover'),
  reason: z.string(),
  atMs: z.number().optional().describe('Milliseconds from the start of the scenario'),
});
export type Finding = z.infer<typeof finding>;

const huntTry = z.strictObject({
  number: z.int().min(1),
  stage: z.enum(['search', 'shrink', 'repeat']),
  seed: count,
  durationMs: ms.describe('Duration of the load'),
  loads: z.record(z.string(), z.string()).describe("The size of each load, such as '5 users' or '20/s'"),
  planned: z.array(
    z.strictObject({
      kind: z.string(),
      words: z.string(),
      atMs: ms,
      durationMs: ms,
      missed: z.enum(['skipped', 'unproven']).optional().describe('Set if the fault did not begin, or had no observed effect'),
    }),
  ),
  outcome: z.enum(['failed', 'passed', 'invalid']).describe('A try with a finding has failed, even if its run was INVALID'),
  findings: z.array(finding),
  doubts: z.array(z.string()).describe('Why a try without a finding is invalid'),
  undecided: z
    .enum(['recovery', 'other'])
    .optional()
    .describe(
      'What an invalid try has left open. The search then plays its seed again, and does not pass unless such a try does',
    ),
  wasInterrupted: z.literal(true).optional().describe('The try is invalid, because the hunt was interrupted during it'),
  faults: z.array(z.strictObject({ kind: z.string(), target: z.string(), proven: z.boolean() })).describe('Faults that began'),
  checked: count.describe('Operations whose results were checked'),
  folder: z.string().optional().describe('Folder of its run.json, relative to hunt.json. Only tries that failed have one'),
});
export type HuntTry = z.infer<typeof huntTry>;

const failure = z.strictObject({
  kind: z.string(),
  first: z.int().min(1).describe('Number of the try that found it'),
  smallest: z.int().min(1).describe('Number of the last failed try of the smallest case'),
  shrinking: z.enum(['complete', 'cut-short']).describe('Whether every smaller case was tried'),
  repeats: z
    .strictObject({ failed: count, runs: count.describe('Number of runs, without the invalid ones'), invalid: count })
    .describe('Fresh runs of the smallest case'),
});
export type HuntFailure = z.infer<typeof failure>;

export const huntSchema = z.strictObject({
  schema: z.literal('windtunnel-hunt'),
  schemaVersion: z.literal(HUNT_VERSION),
  scenario: z.string(),
  seed: count,
  status: z.enum(['running', 'complete', 'interrupted', 'broken']).describe('broken: the scenario could not be run'),
  elapsedMs: ms,
  notDrawn: z.array(z.strictObject({ kind: z.string(), reason: z.string() })).describe('Faults that the system could have'),
  tries: z.array(huntTry),
  failure: failure.optional(),
  questions,
});
export type Hunt = z.infer<typeof huntSchema>;

// Schema of resilience.json: the matrix of `windtunnel resilience`.

import { z } from 'zod';
import { ms, timestamp } from '../fields.ts';
import { type Question, questions } from '../parts/questions.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const RESILIENCE_VERSION = 2;
export const RESILIENCE_FILE = 'resilience.json';
/** The folder below `results` that has these results. */
export const RESILIENCE_FOLDER = 'resilience';

/** The harms of weaknesses, the worst first. */
export const HARMS = ['wrong-data', 'lasting-outage', 'wider-outage', 'failed-requests', 'waste'] as const;

const weakness = z.strictObject({
  kind: z.string().describe('Such as hangs. docs/guides/resilience.md lists them'),
  operation: z.string().optional().describe('Absent if the weakness is that of a member'),
  label: z.string().describe('A few words for the matrix'),
  sentence: z.string().describe('The conclusion. Names are in backticks'),
  evidence: z.array(z.string()).describe('The observations that it rests on'),
  remedy: z.string(),
  harm: z.enum(HARMS).optional().describe('Reports rank weaknesses in the order of these values'),
  isAccepted: z.boolean(),
  repeat: z.strictObject({
    file: z.string().describe('A scenario that repeats it, relative to resilience.json'),
    command: z.string(),
    variables: z.array(z.string()).optional().describe('Names of the environment variables that the command needs'),
  }),
});
export type Weakness = z.infer<typeof weakness>;

const cell = z.strictObject({
  operation: z.string(),
  state: z
    .enum(['ok', 'slower', 'fails', 'weak', 'unknown'])
    .describe('fails: errors that are no weakness. unknown: the operation was not sent during the failure'),
  text: z.string().describe('What the operation did during the failure and afterwards'),
});
export type MatrixCell = z.infer<typeof cell>;

const link = z.strictObject({ name: z.string().describe("Such as 'trace' or 'dashboard'"), url: z.string() });
export type RowLink = z.infer<typeof link>;

const row = z.strictObject({
  id: z.string().describe("Such as 'api:db:silent', 'api-1:deploy', or the name of a scenario's own row"),
  subject: z.string().describe("Such as 'api -> db' or 'api-1'"),
  failure: z.string().describe('Such as silent. docs/guides/resilience.md lists them, and a scenario may add its own'),
  imitates: z.string().optional().describe('The real failure that the row stands for'),
  outcome: z.enum(['passed', 'weak', 'accepted', 'untested']).describe('accepted: all its weaknesses are accepted'),
  problem: z.string().optional().describe('Why the row, or a part of it, is undecided'),
  cells: z.array(cell).describe('Empty if the row is undecided'),
  weaknesses: z.array(weakness),
  runs: z.array(z.string()).describe('Folders of its runs, relative to resilience.json. The cells are those of the last one'),
  links: z.array(link).optional().describe('Pages that show the last run, if `windtunnel stack` was up'),
});
export type MatrixRow = z.infer<typeof row>;

export const resilienceSchema = z.strictObject({
  schema: z.literal('windtunnel-resilience'),
  schemaVersion: z.literal(RESILIENCE_VERSION),
  id: z.string().describe('The name of the result folder: <UTC>-<commit>'),
  scenario: z.string(),
  status: z.enum(['running', 'complete', 'interrupted']),
  startedAt: timestamp,
  elapsedMs: ms,
  timeoutMs: ms.describe('A request without a response in this time hangs'),
  recoveryMs: ms.describe('Time in which operations must work again'),
  survey: z.string().optional().describe('Folder of the healthy run that found the dependencies'),
  problem: z.string().optional().describe('Why there are no rows'),
  operations: z.array(z.string()).describe('The columns'),
  operationCount: z.int().optional().describe('Number of operations under test. Checks, flows and a login may add columns'),
  leftOut: z
    .array(z.strictObject({ operation: z.string(), reason: z.string() }))
    .optional()
    .describe('Operations that have no column, such as those that fail without any fault'),
  rows: z.array(row),
  leftOutRows: z
    .array(z.strictObject({ id: z.string(), reason: z.string() }))
    .optional()
    .describe('Rows that cannot be run on this system or machine. They do not change the exit code'),
  notes: z.array(z.string()),
  questions,
  exitCode: z.int().describe('0 no new weakness, 99 a weakness, 96 something is undecided, 105 interrupted'),
});
export type Resilience = z.infer<typeof resilienceSchema>;

/** Returns why a row or an operation may stay untested, or undefined if the team has not accepted that. */
export function findAcceptedGap({ questions = [] }: Resilience, name: string): string | undefined {
  return questions.filter((each) => each.answer === 'not answered').find((each) => each.name === name)?.accepted;
}

/** A cell that differs between two results. */
export interface CellChange {
  readonly row: string;
  /** Undefined for the weaknesses of members. */
  readonly operation: string | undefined;
  readonly base: string;
  readonly head: string;
  /** unknown: one result did not test the cell. */
  readonly verdict: 'worse' | 'better' | 'changed' | 'unknown';
}

export interface ResilienceComparison {
  readonly schema: 'windtunnel-resilience-comparison';
  readonly base: string;
  readonly head: string;
  readonly changes: readonly CellChange[];
  readonly questions?: readonly Question[];
  readonly exitCode: number;
}

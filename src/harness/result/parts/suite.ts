// The run of a project's own tests in run.json. Their routes are in `survey` and `calls`.

import { z } from 'zod';
import { count } from '../fields.ts';

/** The name that stands for a load in the routes of a test suite. */
export const SUITE_LOAD = 'tests';

const suiteProblem = z.strictObject({
  kind: z.enum(['failed', 'hung', 'unseen']).describe("'unseen' means that traffic is missing from the result"),
  reason: z.string(),
  remedy: z.string().optional(),
});
export type SuiteProblem = z.infer<typeof suiteProblem>;

export const suiteResult = z.strictObject({
  requests: count.describe('Requests of the listed routes'),
  staticFiles: count.describe('Requests for files, and preflights, that are not listed because their kind makes no calls'),
  streams: count.describe('WebSockets and event streams. Only their opening is counted'),
  overlapped: count.describe('Requests that were not alone all the time'),
  unanswered: count.describe('Requests whose connection ended without a response. They are not listed'),
  statements: count.describe('Statements that certainly belong to a request'),
  unownedStatements: count
    .optional()
    .describe('Statements of the servers that belong to no request for certain, such as those of jobs, timers and messages'),
  otherStatements: count.describe('Statements of processes on this machine that served no request, such as the tests'),
  log: z.string().describe("The command's output, relative to run.json"),
  files: z.string().optional().describe('Folder of the reports that the command wrote, relative to run.json'),
  problems: z.array(suiteProblem).describe('Empty if the tests passed, and all their traffic was seen'),
  lastLines: z.array(z.string()).optional().describe('The end of the output, if there is a problem'),
});
export type SuiteResult = z.infer<typeof suiteResult>;

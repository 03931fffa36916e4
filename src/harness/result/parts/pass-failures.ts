// Failures of a system other than the one whose figures a result has.

import { z } from 'zod';

export const passFailure = z.strictObject({
  pass: z.enum(['survey', 'growth test']),
  exitCode: z.int().describe('The exit code that this failure asks for'),
  summary: z.string().describe('A few words for the headline'),
  reason: z.string(),
  member: z.string().optional().describe('The member that ended by itself'),
  lastLines: z.array(z.string()).optional().describe("The end of that member's output"),
});
export type PassFailure = z.infer<typeof passFailure>;

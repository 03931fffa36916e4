// Which parts of a request's time grew between two runs. Comparisons and gates both store it.

import { z } from 'zod';
import { ms } from '../fields.ts';

const grownPart = z.strictObject({
  part: z.string().describe('As in the breakdown of a run'),
  baseMs: ms,
  headMs: ms,
  calls: z.tuple([ms, ms]).optional().describe('Number of its spans per request in BASE and in HEAD, if that rose'),
});

export const growth = z.strictObject({
  scenario: z.string(),
  load: z.string().optional().describe('Absent if the scenario has only one'),
  phase: z.string(),
  bucket: z.enum(['p50', 'p90', 'p99']),
  baseMs: ms,
  headMs: ms,
  parts: z.array(grownPart).describe('Parts with a tenth of the growth or more, the largest first'),
});
export type Growth = z.infer<typeof growth>;

// The CPU profiles of a service in the JSON of `windtunnel compare`.

import { z } from 'zod';
import { ms } from '../fields.ts';
import { codePlace } from '../parts/members.ts';

const functionCost = z.strictObject({
  share: z.number().min(0).max(1).describe("Share of the service's CPU time in the function and the libraries that it calls"),
  ms: ms.describe('The same time, for one request'),
});

const grownFunction = z.strictObject({
  code: codePlace.describe('The place of the function in HEAD'),
  base: functionCost.extend({
    isUpperBound: z.literal(true).optional().describe("Present if BASE's hottest functions do not include it. It may be new"),
  }),
  head: functionCost,
});
export type GrownFunction = z.infer<typeof grownFunction>;

export const profileComparison = z.strictObject({
  scenario: z.string(),
  service: z.string(),
  source: z.enum(['load', 'survey']).describe('load: a profile of --cpu-profile. survey: the profiles of single requests'),
  route: z.string().optional().describe('The route of those single requests. Present only if a function has grown there'),
  notCompared: z
    .enum(['only in base', 'only in head', 'other requests'])
    .optional()
    .describe('Why `grown` is empty: one result has no profile, or the loads were set up with another mix of requests'),
  grown: z.array(grownFunction).describe('The functions whose share has clearly grown, the largest gain first'),
});
export type ProfileComparison = z.infer<typeof profileComparison>;

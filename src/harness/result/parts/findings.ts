// Findings in run.json: the causes that a run's evidence shows, and what it leaves open.

import { z } from 'zod';

const link = z.discriminatedUnion('to', [
  z.strictObject({ to: z.literal('trace'), traceId: z.string().regex(/^[0-9a-f]{32}$/) }),
  z.strictObject({ to: z.literal('chart'), chart: z.enum(['cpu', 'memory', 'heap', 'gc']), member: z.string() }),
  z.strictObject({ to: z.literal('profile'), member: z.string() }),
  z.strictObject({ to: z.enum(['log', 'calls']), member: z.string() }),
  z.strictObject({ to: z.literal('growth'), member: z.string().describe('The name of a route in `dataGrowth`') }),
]);
/** The place that shows a finding's evidence. */
export type FindingLink = z.infer<typeof link>;

const routeId = z.strictObject({ load: z.string(), name: z.string().describe('The name of the request') });
export type RouteId = z.infer<typeof routeId>;

export const finding = z.strictObject({
  kind: z.string().describe('The cause, such as n-plus-one. docs/reference/findings.md lists them'),
  headline: z.string().describe('The cause, its place and its cost in one line'),
  sentence: z.string().describe('The conclusion. Names of services, statements and functions are in backticks'),
  evidence: z.array(z.string()).describe('The observations that it rests on, a sentence each'),
  conclusion: z.string().optional().describe('The sentence without the route and the share, which the headline has'),
  place: z.string().optional().describe('A sentence that names the source line. Absent if none is known'),
  remedy: z.string().optional().describe('The usual fix. Absent if the evidence says what to do'),
  link,
  service: z.string().optional().describe('The service or member that has the problem'),
  load: z.string().optional().describe('Absent when it is not about one load'),
  routes: z
    .array(routeId)
    .optional()
    .describe('The routes that have the problem, as in `survey.routes`. Absent if none is known'),
  phase: z.string().optional(),
  share: z
    .number()
    .min(0)
    .max(1)
    .optional()
    .describe("Share of the time of that load's slow requests. Absent when it is not about time"),
  minor: z.literal(true).optional().describe('Present for a fact that costs too little to be a cause, such as a quick loop'),
  pass: z
    .literal('survey')
    .optional()
    .describe("Present if the figures are from the survey's own system, and not from the timed one"),
});
export type Finding = z.infer<typeof finding>;

export const openQuestion = z.strictObject({
  sentence: z.string().describe('What was seen, and has no known cause. Names are in backticks'),
  wouldTell: z.string().describe('What to add to the next run to find out'),
  load: z.string().optional(),
  phase: z.string().optional(),
});
export type OpenQuestion = z.infer<typeof openQuestion>;

export const diagnosis = z.strictObject({
  findings: z.array(finding).describe('The most important first. Empty for a healthy system'),
  notKnown: z.array(openQuestion).describe('Slowness and errors that no finding accounts for'),
  summary: z.string().describe('The reason for the verdict `explained`'),
});
export type Diagnosis = z.infer<typeof diagnosis>;

/**
 * Splits a finding's sentence into plain text and the names in backticks. Names come from the tested system, and need escaping.
 */
export function piecesOf(sentence: string): { readonly text: string; readonly isName: boolean }[] {
  return sentence
    .split('`')
    .map((text, at) => ({ text, isName: at % 2 === 1 }))
    .filter(({ text }) => text !== '');
}

// Schema for the questions that a command set out to answer. `verdict/questions.ts` makes the exit code from them.

import { z } from 'zod';
import { gatedRoute } from './routes.ts';

const asked = {
  topic: z.string().describe("The kind of thing that is asked about, as a singular noun, such as 'route' or 'threshold'"),
  name: z.string().describe("The thing that is asked about, such as 'GET /orders'. It may have several questions"),
  figure: z.string().optional().describe("Tells the questions about one thing apart, such as 'p50'"),
  route: gatedRoute.optional().describe('In a gate, the route from which `name` is printed'),
};

const reason = z.string().describe('A sentence for people. It is empty if the reason of another question covers this one');
const accepted = z.string().optional().describe('Why the team accepts this answer. It then changes no exit code');

export const question = z.discriminatedUnion('answer', [
  z.strictObject({ ...asked, answer: z.literal('held') }),
  z.strictObject({
    ...asked,
    answer: z.literal('failed'),
    exitCode: z.int().min(1),
    summary: z.string().describe("A few words for the headline, such as 'more queries'"),
    reason,
    accepted,
  }),
  z.strictObject({
    ...asked,
    answer: z.literal('not answered'),
    summary: z.string().optional().describe('A few words for the headline'),
    reason,
    remedy: z.string().optional().describe('How to get an answer. Absent if `reason` says that'),
    spoilsOthers: z
      .literal(true)
      .optional()
      .describe('The measurement was unsound, so missed thresholds and slowdowns cannot be trusted either'),
    accepted,
  }),
  z
    .strictObject({ ...asked, answer: z.literal('outside the scope'), reason })
    .describe('Follows from the inputs, the kind of system or the machine, and never from how a measurement went'),
]);
export type Question = z.infer<typeof question>;

export const plannedQuestion = z.strictObject(asked);
/** A question before anything is measured. */
export type PlannedQuestion = z.infer<typeof plannedQuestion>;

/** Returns a name such as 'GET /orders p50'. */
export function nameQuestion({ name, figure }: PlannedQuestion): string {
  return figure === undefined ? name : `${name} ${figure}`;
}

export function questionKey({ topic, name, figure }: PlannedQuestion): string {
  return JSON.stringify([topic, name, figure]);
}

export const questions = z
  .array(question)
  .optional()
  .describe('The questions of the command with their answers, from which the exit code follows. Absent if none were recorded');

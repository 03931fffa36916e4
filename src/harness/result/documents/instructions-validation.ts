// Schema of what `windtunnel gate --validate --instructions` records: every count, so that the verdicts can be computed again
// later.

import { z } from 'zod';
import { environment } from '../schema.ts';

const counts = z.array(z.number().positive()).min(1).describe('Instructions per operation, one for each seed');

const attempt = z.strictObject({
  benchmark: z.string(),
  moreWork: z.number().min(0).describe('Share of work that HEAD does more. 0: the trees differ only in what must not matter'),
  base: counts,
  head: counts,
});

export const instructionsValidationSchema = z.strictObject({
  schema: z.literal('windtunnel-instructions-validation'),
  schemaVersion: z.literal(1),
  startedAt: z.string(),
  environment,
  valgrind: z.string(),
  seed: z.int().min(0),
  tries: z.array(attempt),
});
export type InstructionsValidation = z.infer<typeof instructionsValidationSchema>;

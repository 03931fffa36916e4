// The CPU time of a route in both commits of a gate.

import { z } from 'zod';
import { count, ms } from '../fields.ts';
import { profiledFunction } from '../parts/members.ts';

const profileDifference = z.strictObject({
  functions: z.array(profiledFunction),
  stacks: z
    .array(z.tuple([z.int().min(-1), count, ms, ms]))
    .describe(
      "HEAD's tree of calls: position of the caller or -1, position in `functions`, and milliseconds for a request in HEAD and in BASE",
    ),
});
export type ProfileDifference = z.infer<typeof profileDifference>;

export const routeCpu = z.strictObject({
  load: z.string(),
  route: z.string(),
  service: z.string(),
  base: ms.describe('Median CPU time for a request that is alone, without what the service also uses between requests'),
  head: ms,
  grew: z.literal(true).optional().describe("Present if HEAD's requests clearly take more. Only a large rise fails the gate"),
  profile: profileDifference.optional().describe('Present if the time grew, and both sides were profiled to explain a slowdown'),
});
export type RouteCpu = z.infer<typeof routeCpu>;

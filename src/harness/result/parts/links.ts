import { z } from 'zod';
import { count } from '../fields.ts';

export const linkResult = z.strictObject({
  from: z.string().describe("The calling member, or 'client' for the load"),
  to: z.string(),
  protocols: z
    .array(z.enum(['http1', 'http2', 'grpc', 'tls', 'other']))
    .describe('The calls in tls and other are not seen, and faults on requests do not apply to them'),
  routes: z.array(
    z.strictObject({
      route: z.string().describe("Method and path, with {id} for values. Routes after the first 100 are '(other)'"),
      calls: count,
      repeats: count.describe('Calls with the same method, path, query and body as an earlier one'),
      answered: count.describe("Calls to which the link responded in the member's place. The member got all others"),
      lost: count.describe('Calls whose response the link dropped'),
    }),
  ),
});
export type LinkResult = z.infer<typeof linkResult>;

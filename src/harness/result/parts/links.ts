import { z } from 'zod';
import { count, ms } from '../fields.ts';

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

const linkCost = z.strictObject({
  meanMs: ms.describe('Mean service time of the requests'),
  cpuMs: ms.describe('CPU time of the links for one request, without what they use while there is no load'),
  cores: z.number().min(0).describe('The cores that this CPU time kept busy'),
  lowMs: ms.describe('Low estimate of the part of `meanMs` that links added'),
  highMs: ms.describe('High estimate of it. The two differ if requests overlap, or if links wait for a core'),
});
export type LinkCost = z.infer<typeof linkCost>;

export const linkUse = z.strictObject({
  used: z.boolean().describe('Whether the load or the calls between members went through links'),
  keptFor: z
    .enum(['faults', 'recordDetails', 'network'])
    .optional()
    .describe('The option of the scenario that keeps the links even with --read-calls off'),
  cost: linkCost.optional().describe('Measured in the baseline of processes, containers and compose files'),
});
export type LinkUse = z.infer<typeof linkUse>;

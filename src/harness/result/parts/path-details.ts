// Schemas for the details of a part of a request's time, and for the exceptions of failed requests.

import { z } from 'zod';

/** The kinds of parts into which the breakdown divides a request's response time. */
export const PART_KINDS = [
  /** Time in the load generator: it was late, had no free connection, or was too busy to read the response. */
  'generator',
  /** The round trip, where it was measured. */
  'network',
  /** From sending a call until the span of `service` began: a backlog, a proxy, a stall. */
  'queue',
  /** From the end of the span of `service` until `caller` had the response. Either of the two services may have been stalled. */
  'answer',
  /** Time in `service` while it handled the route `name`, outside all child spans. */
  'own',
  /** A statement or command to a database or cache. */
  'statement',
  /** Waiting for a connection of a pool. */
  'pool',
  /** Making a new connection: DNS, TCP, TLS, logging in. */
  'connect',
  /** A span whose name says that it waits for a lock, mutex or semaphore. */
  'lock',
  /** A call of `service` to something that sent no span for it. */
  'call',
  /** Between a failed call and the next one of the same name. */
  'retry-pause',
  /** Any other span of `service`. */
  'internal',
  /** A metric of a `Server-Timing` header. */
  'timing',
] as const;
export type PartKind = (typeof PART_KINDS)[number];

const traceId = z.string().regex(/^[0-9a-f]{32}$/);

/** Details of a part. All are absent for `other`, and for the steps of Windtunnel's own nodes. */
export const partDetails = {
  kind: z.enum(PART_KINDS).optional().describe('What kind of thing the part is'),
  service: z.string().optional().describe('The service in which, or in front of which, the time passed'),
  name: z.string().optional().describe('The statement, route, address or span, without literals'),
  caller: z.string().optional().describe('The service that called `service`; absent when the load did'),
  peer: z.string().optional().describe("What a statement or call went to, such as 'postgresql' or a host"),
  calls: z.number().min(0).optional().describe('Mean number of its spans in a request, including those that ran side by side'),
  failedCalls: z.number().min(0).optional().describe('Mean number of those that failed or were given up; absent when none did'),
  callMs: z.number().min(0).optional().describe('Mean duration of one call, with all that is below it, milliseconds'),
};

export const recordedException = z.strictObject({
  service: z.string(),
  part: z.string().describe('The innermost span that recorded it, named like a part'),
  type: z.string().optional().describe("Its class or code, such as 'TypeError'"),
  message: z.string().describe('As one of the traces has it; may be empty'),
  at: z.string().optional().describe('The innermost frame of its stack outside libraries, or else the innermost'),
  traces: z.int().min(1).describe('Traces that have it'),
  traceId: traceId.describe('Id of one of these traces'),
});
export type RecordedException = z.infer<typeof recordedException>;

/** Further fields of a breakdown. */
export const pathDetails = {
  traceId: traceId.optional().describe('The one of its traces that is most like the mean'),
  exceptions: z
    .array(recordedException)
    .optional()
    .describe('What the spans recorded, the most frequent first; absent without any'),
};

// Schema of details.json, which a scenario with `recordDetails` leaves in its folder. Times count from the scenario's start.

import { z } from 'zod';
import { count } from '../fields.ts';

export const DETAILS_FILE = 'details.json';

const call = z.strictObject({
  load: z.string(),
  operation: z.string(),
  kind: z
    .enum(['request', 'operation', 'step'])
    .describe('request: an operation that is one request. operation: any other, such as a flow. step: a request inside one'),
  startMs: z.number(),
  endMs: z.number(),
  tookMs: z.number().describe('Service time, without the pauses of a flow'),
  error: z.string().optional().describe('The error code. Absent for a success'),
  message: z.string().optional(),
});
export type Call = z.infer<typeof call>;

const checkSample = z.strictObject({ load: z.string(), name: z.string(), atMs: z.number(), passed: z.boolean() });
export type CheckSample = z.infer<typeof checkSample>;

const memberExit = z.strictObject({
  member: z.string(),
  atMs: z.number().describe('Negative before the load'),
  code: z.int().optional().describe('The exit code'),
  signal: z.string().optional().describe('The signal that ended the member'),
});
export type MemberExit = z.infer<typeof memberExit>;

const memberReadiness = z.strictObject({
  member: z.string(),
  path: z.string().optional().describe('Path of the check, if it is an HTTP request'),
  polls: z.array(z.strictObject({ atMs: z.number(), isReady: z.boolean() })),
});
export type MemberReadiness = z.infer<typeof memberReadiness>;

const directionTraffic = z.strictObject({
  from: z.string(),
  to: z.string(),
  isDialler: z.boolean().describe('Whether `from` was seen to open a connection to `to`'),
  bytes: count.describe('Bytes that `from` has sent so far'),
  open: count.describe('Connections between the two that are open now'),
  opened: count.describe('Connections that either has tried to open so far'),
  resets: count.describe('Connections that a fault has reset so far'),
  keptDead: count.optional().describe('Connections that a fault has made dead, and that `from` has written to and keeps open'),
});
export type DirectionTraffic = z.infer<typeof directionTraffic>;

const trafficReading = z.strictObject({
  atMs: z.number().describe('When the counters were asked for'),
  isOnPackets: z.boolean().describe('Whether the kernel counted. Headers and retransmissions then count too'),
  directions: z.array(directionTraffic),
  resetsOfMachine: count
    .optional()
    .describe(
      'TCP resets that the machine has sent. An upper bound for the connections that links refused for a member that was down',
    ),
});
export type TrafficReading = z.infer<typeof trafficReading>;

const linkCall = z.strictObject({
  from: z.string(),
  to: z.string(),
  protocol: z.enum(['http1', 'http2', 'grpc']),
  route: z.string().describe('Method and path, with {id} for values'),
  startMs: z.number(),
  endMs: z.number().optional().describe('Absent if the call had not ended'),
  isWrite: z
    .boolean()
    .optional()
    .describe('Whether a repeat may apply the request twice. Absent if the request was not complete'),
  digest: z.string().optional().describe('Equal for requests with the same method, path, query and body. Salted in each run'),
  keyDigest: z.string().optional().describe('Equal for requests with the same idempotency key. Absent without a key'),
  pauseMs: z.number().optional().describe('Time since a call with the same digest last ended'),
  status: z.int().optional().describe("The status of an HTTP/1.1 response, or of the link's own"),
  responseDigest: z.string().optional().describe('For a write: equal for responses that differ only in words of their requests'),
  fault: z
    .enum(['answered', 'lost'])
    .optional()
    .describe("Whether the link responded in the member's place, or dropped the response"),
});
export type LinkCall = z.infer<typeof linkCall>;

const linkStatement = z.strictObject({
  from: z.string(),
  to: z.string(),
  protocol: z.string().describe("'postgresql', 'mysql' or 'redis'"),
  name: z.string().describe('The statement or command without its values. A long one is shortened, and ends with a digest'),
  tables: z.array(z.string()),
  connection: count.describe('Numbers the connections between the two members'),
  drivers: z.array(z.string()).optional().describe("In a link's first statement: the libraries that its traffic has revealed"),
  startMs: z.number(),
  endMs: z.number().optional().describe('Absent if no reply came'),
  digest: z.string().optional().describe('Present for a write, and equal for those with the same values. Salted in each run'),
  isCumulative: z.boolean().optional().describe('Present for a committed write: whether it added something, as an INCR does'),
  error: z.string().optional().describe("The database's error code"),
  fault: z
    .enum(['lost', 'refused', 'blocked'])
    .optional()
    .describe("Whether the reply to its commit was lost, it was refused as read-only, or it waited for a table's lock"),
});
export type LinkStatement = z.infer<typeof linkStatement>;

export const detailsSchema = z.strictObject({
  calls: z.array(call),
  traffic: z.array(trafficReading).describe('One reading a second, and one at each edge of a fault'),
  linkCalls: z.array(linkCall).optional().describe('The first 50,000 HTTP and gRPC calls between members, if links carried them'),
  statements: z
    .array(linkStatement)
    .optional()
    .describe('Up to 50,000 statements to databases: the writes, those that a fault acted on, and the first read of each name'),
  checks: z.array(checkSample).optional().describe('Every check of a flow'),
  exits: z.array(memberExit).optional().describe('Every exit of a member until the end of the load, also by a fault'),
  readiness: z
    .array(memberReadiness)
    .optional()
    .describe('Results of readiness checks. They are polled once a second while operations fail, from the first fault on'),
  starts: z
    .array(z.strictObject({ member: z.string(), tookMs: z.number() }))
    .optional()
    .describe('Time that each member needed to become ready at its first start'),
  outside: z
    .array(z.string())
    .optional()
    .describe(
      "Files and servers outside the run that members' processes had open at the end. Only in a run without faults, on Linux",
    ),
  isCut: z.boolean().describe('Whether entries are missing because of a limit'),
});
export type Details = z.infer<typeof detailsSchema>;

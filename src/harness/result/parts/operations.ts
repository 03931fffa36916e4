// Counts and times of operations in run.json: by phase, by second and by load.

import { z } from 'zod';
import { attempt } from '../../../runtime/attempt.ts';
import { Distribution } from '../statistics/distribution.ts';
import { count, ms, outcome, percentile, phase } from '../fields.ts';

/** A summary of latencies, in milliseconds. */
const latency = z.strictObject({
  min: ms,
  mean: ms,
  max: ms,
  p50: percentile,
  p90: percentile,
  p95: percentile,
  p99: percentile,
  p999: percentile,
  histogram: z.string().describe('HdrHistogram, microseconds, base64 of the compressed V2 encoding'),
});
export type Latency = z.infer<typeof latency>;

export const statistic = z.strictObject({
  load: z.string(),
  operation: z.string(),
  outcome,
  phase,
  count,
  responseTime: latency.describe('From the scheduled instant to the response, milliseconds'),
  serviceTime: latency.describe('From the actual send to the response, milliseconds'),
  isRequest: z.literal(true).optional().describe("Only among `steps`: a request of a flow's `http` or `grpc`"),
});
export type Statistic = z.infer<typeof statistic>;

const windowSeconds = z.int().min(1).optional();

export const second = z.strictObject({
  atMs: ms.describe('Start of the second, milliseconds from the start of the scenario'),
  phase,
  scheduled: count.describe('Operations that the schedule wanted to start'),
  started: count,
  ok: count,
  fail: count,
  info: count,
  dropped: count,
  p50: ms
    .optional()
    .describe(
      'Response time, milliseconds, of operations that succeeded, over as many seconds as have enough of them: see windows. At most max. Absent when none succeeded in this second, or too few in the whole phase.',
    ),
  p95: ms.optional(),
  p99: ms.optional(),
  windows: z
    .strictObject({ p50: windowSeconds, p95: windowSeconds, p99: windowSeconds })
    .optional()
    .describe('How many seconds each percentile was taken over, this one among them. Absent: one'),
  max: ms.optional().describe('Longest response time of this second alone'),
  serviceP99: ms.optional().describe('Service time, milliseconds; absent if not measured'),
  distribution: z
    .array(z.int())
    .refine(isDistribution, 'must be the index of a histogram bucket, followed by the counts from that bucket on')
    .optional()
    .describe(
      'How many of the operations that succeeded in this second had which response time. Bucket n reaches from 10^(n/10) to 10^((n+1)/10) microseconds, n from 0 to 95. The first number is a bucket; then come the counts of it and of the buckets after it, where -n stands for n empty ones: [30, 2, 1, -28, 1] is 2 from 1 to 1.26 ms, 1 from 1.26 to 1.58 ms and 1 from 1 to 1.26 s. Absent when none succeeded.',
    ),
  lagMax: ms.optional().describe('How late the generator itself was: actual start minus scheduled start, maximum, milliseconds'),
});
export type Second = z.infer<typeof second>;

export const headline = z.strictObject({
  phase,
  load: z.string().optional().describe('Absent: all loads together'),
  ended: count.describe(
    'Operations that were due in the phase, and sent; those that were in flight when a fault began count in `fault`. `baseline` includes the warm-up in `ended` and `failed`',
  ),
  failed: count,
  dropped: count,
  okPerSecond: z.number().min(0).describe('Successes that ended in the phase, per second in which the load ran'),
  timed: count.describe('Successes that the times rest on'),
  p50: percentile.describe('Response time of successes, milliseconds, by the nearest rank'),
  p95: percentile,
  p99: percentile,
  max: ms.optional().describe('Absent when nothing succeeded'),
});
export type Headline = z.infer<typeof headline>;

export const faultRow = z.strictObject({
  kind: z.string(),
  target: z.string(),
  name: z.string().optional(),
  startMs: ms,
  faults: count.describe('In a run with many faults, those of one name or kind share a row. The fields above are of the first'),
  ...headline.omit({ load: true }).shape,
});
export type FaultRow = z.infer<typeof faultRow>;

export const loadResult = z.strictObject({
  load: z.string(),
  ended: count,
  ok: count,
  failed: count,
  dropped: count.describe('Arrivals that were never sent, because no virtual user was free'),
  droppedIn: z.array(phase).optional().describe('Phases in which there were such arrivals. Absent without any'),
  runningMs: ms.describe('How long the load began operations'),
  okPerSecond: z.number().min(0).describe('Successes that ended while it ran, per second'),
  ranUntilMs: ms
    .optional()
    .describe(
      'End of the time that its rates cover. It is later than `endMs` if operations then kept succeeding at least as often as before. Absent if not measured',
    ),
  endMs: ms.optional().describe('When it stopped beginning operations; absent if not measured'),
  cutOffInPause: count
    .optional()
    .describe(
      'Iterations that were in a pause when the load ended. They count as ok, but their rest never ran. Absent without any',
    ),
  rowsRanOutAtMs: ms.optional().describe('When it took its last row of data, if that ended it early'),
});
export type LoadResult = z.infer<typeof loadResult>;

const redirects = z.strictObject({
  followed: count,
  requests: count.describe('All requests of the load, with and without redirects. A chain of them is one request'),
  endings: z
    .array(
      z.strictObject({
        place: z.string().describe("A path without its query, with the origin if that is another; '(other)' beyond the limit"),
        count,
        isLogin: z.literal(true).optional().describe('The place is a login page, which the requests did not ask for'),
      }),
    )
    .describe('Where requests ended, if not where they were sent; most frequent first'),
});

const statusCount = z.strictObject({
  name: z.string().describe('Name of the request'),
  status: count.optional().describe('HTTP status, after redirects. Absent for requests without an HTTP response'),
  ok: count,
  failed: count,
  okBytes: count.optional().describe('Bytes received for the successes. Absent without any'),
});

const partTimes = z
  .strictObject({ count: count.optional(), mean: ms.optional(), p50: percentile, p95: percentile, p99: percentile, max: ms })
  .optional();
export const networkResult = z.strictObject({
  load: z.string(),
  connections: count.describe('Number of connections that were opened'),
  tlsHandshakes: count.optional().describe('Number of TLS handshakes that were completed; absent when there was none'),
  resent: count.describe(
    'Requests sent again because the server had closed the idle connection, or refused the stream of a gRPC call',
  ),
  redirects: redirects.optional().describe('Redirects of the workload http with followRedirects; absent when none was followed'),
  bytesSent: count,
  bytesReceived: count,
  bytesBySecond: z
    .strictObject({ sent: z.array(count), received: z.array(count) })
    .optional()
    .describe('The same by the second in which each request ended; absent if not measured'),
  statuses: z
    .array(statusCount)
    .optional()
    .describe('Requests by name and status, with the warm-up; absent without HTTP responses'),
  wait: partTimes.describe(
    'Wait for a connection or stream, inside the client: part of the response time, not of the service time',
  ),
  connect: partTimes.describe(
    'Time to connect, for requests that opened a connection. Like `tls`, it includes the warm-up, which opens most of them',
  ),
  tls: partTimes,
  firstByte: partTimes.describe('From the sent request to the first byte of the response'),
  body: partTimes.describe('From the first to the last byte of the response'),
});
export type NetworkResult = z.infer<typeof networkResult>;

export const failure = z.strictObject({
  load: z.string(),
  operation: z.string(),
  code: z.string().describe("'(other)' for codes beyond the limit of a load"),
  outcome: z.enum(['fail', 'info']),
  phase: phase.describe('Phase in which the operations were due, or `fault` when one began before they ended'),
  message: z
    .string()
    .optional()
    .describe('The reason in words; absent where the target gave none, and for messages beyond the first five of their kind'),
  stack: z.string().optional().describe("Stack of the first such error that a user's function threw, one frame a line"),
  count,
});
export type Failure = z.infer<typeof failure>;

function isDistribution(numbers: readonly number[]): boolean {
  return attempt(() => Distribution.decode(numbers)) !== undefined;
}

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

const directionTraffic = z.strictObject({
  from: z.string(),
  to: z.string(),
  isDialler: z.boolean().describe('Whether `from` was seen to open a connection to `to`'),
  bytes: count.describe('Bytes that `from` has sent so far'),
  open: count.describe('Connections between the two that are open now'),
  opened: count.describe('Connections that either has tried to open so far'),
  resets: count.describe('Connections that a fault has reset so far'),
});
export type DirectionTraffic = z.infer<typeof directionTraffic>;

const trafficReading = z.strictObject({
  atMs: z.number().describe('When the counters were asked for'),
  isOnPackets: z.boolean().describe('Whether the kernel counted. Headers and retransmissions then count too'),
  directions: z.array(directionTraffic),
});
export type TrafficReading = z.infer<typeof trafficReading>;

export const detailsSchema = z.strictObject({
  calls: z.array(call),
  traffic: z.array(trafficReading).describe('One reading a second, and one at each edge of a fault'),
  isCut: z.boolean().describe('Whether entries are missing because of a limit'),
});
export type Details = z.infer<typeof detailsSchema>;

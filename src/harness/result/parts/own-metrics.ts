// Schemas for what flows measure besides their times: checks, their own metrics, and streamed responses.

import { z } from 'zod';
import { count } from '../fields.ts';
import { chosenStatistics } from './script.ts';

const percentile = z.number().optional().describe('Nearest rank');

const trendFigures = z.strictObject({
  count,
  min: z.number(),
  mean: z.number(),
  max: z.number(),
  p50: percentile,
  p90: percentile,
  p95: percentile,
  p99: percentile,
});
export type TrendFigures = z.infer<typeof trendFigures>;

const named = { load: z.string(), name: z.string() };
const shareOf = { ...named, count, passed: count };

export const ownMetric = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('check'), ...shareOf }).describe('A named check: how often it was made, and passed'),
  z.strictObject({ kind: z.literal('rate'), ...shareOf }).describe('A share: `passed` of `count` values were true'),
  z.strictObject({
    kind: z.literal('counter'),
    ...named,
    sum: z.number().min(0),
    perSecond: z.number().min(0).describe('Sum per second while its load ran'),
  }),
  z
    .strictObject({
      kind: z.literal('trend'),
      ...named,
      ...trendFigures.shape,
      unit: z.literal('ms').optional().describe('Present if a k6 script has declared the values as times'),
      chosen: chosenStatistics,
    })
    .describe("In the user's unit. It leaves out the warm-up, unless that had all values"),
]);
export type OwnMetric = z.infer<typeof ownMetric>;

export const streamResult = z.strictObject({
  load: z.string(),
  operation: z.string().describe('Name of the request'),
  events: count.describe('Events of all its streams, including the warm-up'),
  eventsPerSecond: z.number().min(0).describe('Events per second of all its streams together, while the load ran'),
  firstEvent: trendFigures.optional().describe('Milliseconds from the request to its first event'),
  gap: trendFigures.optional().describe('Milliseconds between two events of a stream'),
  rate: trendFigures.optional().describe('Events a second within one stream, from its first event to its last'),
});
export type StreamResult = z.infer<typeof streamResult>;

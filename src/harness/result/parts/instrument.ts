// How well the generators and agents kept up, in run.json.

import { z } from 'zod';
import { count, ms } from '../fields.ts';

const lag = z.strictObject({ p50: ms.optional(), p99: ms.optional(), max: ms });
const eventLoopDelay = z.strictObject({ p99: ms, max: ms });
const utilization = z
  .number()
  .min(0)
  .max(1)
  .optional()
  .describe('Share of the time in which the event loop was busy; absent if not measured');

const generatorMoment = z.strictObject({
  atMs: ms.describe('Start of the interval, milliseconds from the start of the scenario; it lasts to the next one'),
  started: count,
  dropped: count,
  lagMax: ms.optional().describe('Milliseconds; absent when nothing started'),
  eventLoopDelay,
  utilization,
  cpu: z.number().min(0),
});
export type GeneratorMoment = z.infer<typeof generatorMoment>;

const generatorInstrument = z.strictObject({
  generator: z.int().min(1),
  started: count,
  lag: lag.describe('Like the lag of the whole instrument, for this generator only'),
  eventLoopDelay,
  utilization,
  cpu: z.number().min(0),
  dropped: count,
  moments: z
    .array(generatorMoment)
    .describe('Second by second, the warm-up too; in a long run two, four, ... seconds together, maxima kept'),
});
export type GeneratorInstrument = z.infer<typeof generatorInstrument>;

const agentResult = z.strictObject({
  endpoint: z.string().describe('host:port, or the name of its pod'),
  host: z.string().describe('Host name of the machine'),
  cores: z.int().min(1),
  clockOffsetMs: z.number().describe('Its monotonic clock minus ours at the beginning, milliseconds'),
  clockErrorMs: z.number().min(0).describe('Maximum error of that offset: half of the quickest round trip'),
  clockDriftMs: z.number().min(0).describe('How far the clocks moved apart meanwhile, at least'),
});
export type AgentResult = z.infer<typeof agentResult>;

export const instrument = z.strictObject({
  lag: lag.describe('Actual start minus scheduled start of operations after the warm-up, milliseconds'),
  eventLoopDelay: eventLoopDelay.describe(
    'How late the event loop of the generator was after the warm-up, milliseconds; the worst of several generators',
  ),
  utilization,
  cpu: z
    .number()
    .min(0)
    .describe(
      'CPU seconds the generator used per second after the warm-up: 1 is one full core; the busiest of several generators',
    ),
  dropped: count.describe('Operations that the schedule wanted and no virtual user was free for'),
  generators: z.array(generatorInstrument).optional().describe('Each thread that issued load; absent if not measured'),
  agents: z.array(agentResult).optional().describe('The machines that issued the load; absent when it was this one'),
});
export type Instrument = z.infer<typeof instrument>;

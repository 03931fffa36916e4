// The costs in run.json: what an operation, an idle second and a fault cost the members together.

import { z } from 'zod';
import { highMedianOf } from '../../../runtime/median.ts';
import { formatBytes, formatNanoseconds, formatValue } from '../../../runtime/numbers.ts';
import { count } from '../fields.ts';

/** The figures that every account can have. They are measured from outside the members. */
export const WORK_FIGURES = ['bytes', 'messages', 'connections', 'diskBytes', 'cpuMs', 'memoryBytes', 'logBytes'] as const;
export type WorkFigure = (typeof WORK_FIGURES)[number];

export const FAULT_FIGURES = ['unavailableMs', 'longestGapMs', 'responseMs', 'elections', 'catchUpBytes', 'catchUpMs'] as const;
export type FaultFigure = (typeof FAULT_FIGURES)[number];

export const COST_FIGURES = [...FAULT_FIGURES, ...WORK_FIGURES, 'aloneMs', 'loadedMs'] as const;
export type CostFigure = (typeof COST_FIGURES)[number];

export const COST_UNITS = ['count', 'bytes', 'ms'] as const;
export type CostUnit = (typeof COST_UNITS)[number];

/** The names of the figures in reports and in the ids of the gate. */
export const COST_WORDS: Readonly<Record<CostFigure, { readonly name: string; readonly unit: CostUnit }>> = {
  unavailableMs: { name: 'time without service', unit: 'ms' },
  longestGapMs: { name: 'longest gap', unit: 'ms' },
  responseMs: { name: 'response time', unit: 'ms' },
  elections: { name: 'elections', unit: 'count' },
  catchUpBytes: { name: 'bytes to catch up', unit: 'bytes' },
  catchUpMs: { name: 'time to catch up', unit: 'ms' },
  bytes: { name: 'bytes between members', unit: 'bytes' },
  messages: { name: 'messages between members', unit: 'count' },
  connections: { name: 'new connections', unit: 'count' },
  diskBytes: { name: 'bytes to disk', unit: 'bytes' },
  cpuMs: { name: 'CPU time', unit: 'ms' },
  memoryBytes: { name: 'memory that stays', unit: 'bytes' },
  logBytes: { name: 'bytes logged', unit: 'bytes' },
  aloneMs: { name: 'time alone', unit: 'ms' },
  loadedMs: { name: 'mean response time', unit: 'ms' },
};

const costValue = z.strictObject({
  value: z.number().min(0).describe('The median of the samples'),
  samples: z.array(z.number().min(0)).min(1),
  idleError: z
    .number()
    .min(0)
    .optional()
    .describe('How far the samples may be off, because the idle cost that was subtracted varies, as with a periodic task'),
  cutOff: z
    .array(z.number().min(0))
    .min(1)
    .optional()
    .describe('The samples that were still growing at the end of the recovery, and so are lower bounds'),
});
export type CostValue = z.infer<typeof costValue>;

const work = {
  bytes: costValue.optional().describe('Bytes that members sent to each other'),
  messages: costValue.optional().describe('Pieces of data that links read from members for other members, or packets'),
  connections: costValue.optional().describe('Connections that members opened to each other'),
  diskBytes: costValue.optional().describe('Bytes written to disk, in whole pages. Each sync of a small write costs a page'),
  cpuMs: costValue.optional().describe('Milliseconds of CPU time'),
  memoryBytes: costValue.optional().describe('Growth of resident memory'),
  logBytes: costValue.optional().describe('Bytes that the members of a cluster printed, as their log files have them'),
};

export const ACCOUNT_KINDS = ['operation', 'idle', 'load', 'fault'] as const;

const costAccount = z.strictObject({
  kind: z
    .enum(ACCOUNT_KINDS)
    .describe(
      'operation: single operations in turn, less the idle cost of their time; idle: one second without load; load: an operation of the load before the first fault; fault: one fault and its recovery',
    ),
  name: z.string().describe("Such as 'each write' or 'crash of leader'"),
  through: z
    .enum(['leader', 'follower', 'target', 'any'])
    .optional()
    .describe(
      "The member that got nearly all requests, or 'any'. A follower that passes requests on costs more, so only accounts with the same value are compared. 'target' is a follower that the fault hit",
    ),
  fault: z.strictObject({ kind: z.string(), target: z.string() }).optional().describe('As the scenario names it'),
  operations: count.optional().describe('Successful operations behind a typical sample. Absent for an idle second'),
  missedOperations: count.optional().describe('Operations that succeeded while a typical fault lasted'),
  figures: z
    .strictObject({
      unavailableMs: costValue.optional().describe('All time in which operations were due and none succeeded'),
      longestGapMs: costValue.optional().describe('The longest time without a successful write, or without any success'),
      responseMs: costValue.optional().describe('The median response time in the best whole second of the fault'),
      elections: costValue.optional().describe('Times that a member became the leader'),
      catchUpBytes: costValue.optional().describe('Bytes that the returning members got beyond those of an undisturbed follower'),
      catchUpMs: costValue.optional().describe('Time from their return until they got as much as that follower again'),
      aloneMs: costValue
        .optional()
        .describe(
          'The time of the fastest tenth of single operations, averaged over the members. A wait for a timer shows in no other figure',
        ),
      loadedMs: costValue.optional().describe('The mean time of an operation under load, from its sending to its response'),
      ...work,
    })
    .describe(
      'Sums over all members. The last seven are for one operation, or for the idle second. An absent figure was not seen',
    ),
  services: z
    .record(z.string(), z.strictObject(work))
    .optional()
    .describe('The same by service, if there are several. Traffic counts for its sender'),
  counters: z
    .record(z.string(), costValue)
    .optional()
    .describe("The growth of the members' own counters, for one operation, second or whole fault. Absent if they were not read"),
});
export type CostAccount = z.infer<typeof costAccount>;

export const costs = z
  .strictObject({
    isCluster: z.boolean().describe('Whether members replicate each other. Only a cluster gets single operations'),
    accounts: z.array(costAccount),
    notSeen: z.array(z.strictObject({ what: z.string(), reason: z.string() })),
  })
  .describe('Absent for a system that the run did not start');
export type Costs = z.infer<typeof costs>;
export type UnseenCost = Costs['notSeen'][number];

/** Returns the name of an account, with the way of its requests if that makes them dearer. */
export function nameAccount({ name, through }: Pick<CostAccount, 'name' | 'through'>): string {
  if (through === 'follower') return `${name}, through a follower`;
  return through === 'target' ? `${name}, through that member` : name;
}

export function isFaultFigure(figure: CostFigure): figure is FaultFigure {
  return (FAULT_FIGURES as readonly string[]).includes(figure);
}

/** Whether the median would be higher if the samples that were cut off had run to their ends. */
export function isLowerBound({ samples, cutOff = [] }: Pick<CostValue, 'samples' | 'cutOff'>): boolean {
  return cutOff.some((each) => each <= highMedianOf(samples));
}

/** Formats a cost. Every unit but bytes and milliseconds is a count. */
export function formatCost(value: number, unit: string): string {
  if (value === 0) return '0';
  if (unit === 'bytes') return formatBytes(Math.round(value));
  if (unit === 'ms') return formatNanoseconds(value * 1e6);
  return formatValue(Number(value.toPrecision(value < 10 ? 2 : 3)));
}

export function unitOfCounter(name: string): CostUnit {
  return /_bytes(_\w+)?_(total|sum)(\{|$)/.test(name) || /_bytes_(total|sum)(\{|$)/.test(name) ? 'bytes' : 'count';
}

// The growth experiment in run.json: what one request of each route costs at several sizes of the data.

import { z } from 'zod';
import { storedSamples } from './samples.ts';
import { count, ms } from '../fields.ts';
import { ownFunction } from './members.ts';
import { passFailure } from './pass-failures.ts';
import { outsideUse } from './outside.ts';

export const GROWTH_SHAPES = ['flat', 'linear', 'linear or worse', 'superlinear'] as const;
export type GrowthShape = (typeof GROWTH_SHAPES)[number];

const growthSeries = z.strictObject({
  quantity: z.enum(['queries', 'rows', 'response bytes', 'CPU time']).describe('`queries` includes calls to other services'),
  service: z.string().optional().describe('The service whose CPU time this is'),
  values: z.array(z.number().min(0)).describe('One value for each of the first `sizes`. CPU time is in milliseconds'),
  samples: z
    .array(storedSamples)
    .optional()
    .describe('The counts of the single requests at each size. If some cost far more than the others, `values` has their median'),
  withBackground: z
    .array(z.number().min(0))
    .optional()
    .describe("The CPU times before an estimate of the service's background work was subtracted"),
  shape: z.enum(GROWTH_SHAPES).optional().describe('How the value grows between the largest sizes. Absent if that is not known'),
});
export type GrowthSeries = z.infer<typeof growthSeries>;

export const hottestFunction = ownFunction.extend({ service: z.string() });

const routeGrowth = z.strictObject({
  load: z.string(),
  name: z.string().describe('The name of the request'),
  series: z.array(growthSeries),
  tables: z.array(z.string()).describe('The tables that the route uses, and that are known to have grown'),
  causes: z
    .array(z.strictObject({ of: z.enum(['queries', 'rows', 'time']), from: z.string(), to: z.string(), name: z.string() }))
    .describe('The statements or calls whose number, rows and time have risen most'),
  hottest: hottestFunction.optional().describe('The hottest function at the largest size'),
  failed: z
    .strictObject({ size: count, failure: z.string() })
    .optional()
    .describe('Present if the route worked only with less data'),
  busy: z.literal(true).optional().describe('Present if the CPU time of a service is missing, because it had other work'),
  open: z.string().optional().describe('Why no series has a shape'),
});
export type RouteGrowth = z.infer<typeof routeGrowth>;

export const dataGrowth = z.strictObject({
  source: z.enum(['writes', 'command']).describe("Whether the load's own writes or the user's command added the data"),
  sizes: z.array(count).describe('The iterations of the writes so far, or the sizes that the command got'),
  durationMs: ms,
  routes: z.array(routeGrowth),
  missedSize: z.int().min(0).optional().describe('The next size, if the time for adding data ran out before it'),
  problem: z.string().optional().describe('Why the experiment has no answer, or only a partial one'),
  failures: z.array(passFailure).optional().describe('The members that ended by themselves; absent without any'),
  outside: outsideUse.optional().describe('Present if the experiment was kept away from servers outside the run'),
  remedy: z.string().optional(),
});
export type DataGrowth = z.infer<typeof dataGrowth>;

/** Whether an experiment with --grow-with ended before its first size, as after a mistake in the command. */
export function hasSeedFailed({ source, sizes }: DataGrowth): boolean {
  return source === 'command' && sizes.length === 0;
}

export function isGrowing({ shape }: Pick<GrowthSeries, 'shape'>): boolean {
  return shape !== undefined && shape !== 'flat';
}

/** Returns the series of a quantity that grows fastest. Each service has a series of CPU time. */
export function findSeries(
  { series }: Pick<RouteGrowth, 'series'>,
  quantity: GrowthSeries['quantity'],
): GrowthSeries | undefined {
  const rank = ({ shape }: GrowthSeries): number => (shape === undefined ? -1 : GROWTH_SHAPES.indexOf(shape));
  return series
    .filter((each) => each.quantity === quantity)
    .sort((a, b) => rank(b) - rank(a) || (b.values.at(-1) ?? 0) - (a.values.at(-1) ?? 0))[0];
}

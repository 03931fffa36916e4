// Adds data to a system step by step, and surveys its routes at each size.

import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { routeKey } from '../../observe/calls/call.ts';
import { type DataGrowth, findSeries, isGrowing, type RouteGrowth } from '../../result/parts/data-growth.ts';
import { summariseGrowth } from './route-growth.ts';
import { MIN_SIZES } from './shape.ts';
import { findLargestRise, type SizeReading } from './size-reading.ts';

const FIRST_SIZE = 10;
const MAX_SIZE = 100_000;
const FACTORS = [10, 5, 3, 2];
/** The data stops growing before a request could gain this much time, queries or bytes. */
const MAX_RISE = { ms: 4_000, queries: 4_000, bytes: 2 ** 23 };
/** A profile of a quicker request has too few samples to name a function. */
const MIN_PROFILED_MS = 10;
const SEED_REMEDY = "Add a write to the load, or give a command that adds data: --grow-with 'api: npm run seed -- {size}'.";

export interface GrowingSystem {
  readonly source: DataGrowth['source'];
  /** Runs before the time for adding data begins. Rejects like `grow`. */
  prepare?(limitMs: number): Promise<void>;
  /** Adds data until it has this size or the time is up, and resolves with the size reached. @throws if no data can be added */
  grow(size: number, limitMs: number): Promise<number>;
  /** @param onProgress gets a text such as 'iteration 2 of 5' */
  measure(isProfiled: boolean, onProgress: (text: string) => void): Promise<SizeReading>;
}

export interface GrowthPlan {
  /** The time for adding data. Measuring takes further time. */
  readonly budgetMs: number;
  /** The sizes of another experiment, with which this one will be compared. Default: they follow from the budget. */
  readonly sizes?: readonly number[] | undefined;
  readonly clock: Clock;
  readonly onStep: (text: string) => void;
}

/** Never rejects: a failure becomes the result's `problem`. */
export async function growData(system: GrowingSystem, plan: GrowthPlan): Promise<DataGrowth> {
  const { budgetMs, clock, onStep } = plan;
  const { source } = system;
  const startMs = clock.now();
  const [sizes, readings]: [number[], SizeReading[]] = [[], []];
  const summarise = (): RouteGrowth[] => summariseGrowth(sizes, readings, source === 'writes');
  try {
    if (system.prepare !== undefined) onStep('sending the first iteration');
    await system.prepare?.(budgetMs);
    let leftMs = budgetMs;
    for (
      let target = chooseSize(sizes, readings, plan);
      target !== undefined && leftMs > 0;
      target = chooseSize(sizes, readings, plan)
    ) {
      const progress =
        plan.sizes === undefined
          ? `step ${sizes.length + 1}, for at most ${formatDuration(leftMs)}`
          : `step ${sizes.length + 1} of ${plan.sizes.length}`;
      onStep(`adding data up to size ${formatCount(target)} (${progress})`);
      const fromMs = clock.now();
      // The second size leaves most of the time to the third.
      const size = await system.grow(target, sizes.length === 1 && plan.sizes === undefined ? leftMs / 4 : leftMs);
      leftMs -= clock.now() - fromMs;
      if (plan.sizes !== undefined && size < target)
        throw new Error(`the data did not reach size ${formatCount(target)} in time`);
      if (size < 2 * (sizes.at(-1) ?? 0)) break;
      readings.push(await system.measure(false, (text) => onStep(`measuring the routes at size ${formatCount(size)}, ${text}`)));
      sizes.push(size);
    }
    const routes = summarise();
    const missedSize = chooseSize(sizes, readings, plan);
    return {
      source,
      sizes,
      ...(missedSize !== undefined && { missedSize }),
      durationMs: clock.now() - startMs,
      routes,
      ...findProblem(sizes, routes, budgetMs),
    };
  } catch (error) {
    const remedy = source === 'writes' && sizes.length === 0 ? { remedy: SEED_REMEDY } : {};
    return { source, sizes, durationMs: clock.now() - startMs, routes: summarise(), problem: errorMessage(error), ...remedy };
  }
}

function chooseSize(sizes: readonly number[], readings: readonly SizeReading[], plan: GrowthPlan): number | undefined {
  const last = sizes.at(-1);
  if (last === undefined) return plan.sizes?.[0] ?? FIRST_SIZE;
  const maxFactor = Math.min(
    MAX_SIZE / last,
    // The time may be quadratic.
    Math.sqrt(MAX_RISE.ms / findLargestRise(readings, ({ timeMs }) => timeMs.min)),
    MAX_RISE.queries / findLargestRise(readings, ({ statements, calls }) => (statements?.median ?? 0) + (calls?.median ?? 0)),
    MAX_RISE.bytes / findLargestRise(readings, ({ responseBytes }) => responseBytes?.median ?? 0),
  );
  if (plan.sizes !== undefined) return maxFactor >= 1 || sizes.length < MIN_SIZES ? plan.sizes[sizes.length] : undefined;
  const factor = FACTORS.find((each) => each <= maxFactor) ?? (sizes.length < MIN_SIZES ? FACTORS.at(-1) : undefined);
  return factor === undefined ? undefined : factor * last;
}

/** Returns the service whose CPU time grows enough for a profile to name a function. */
export function findBusyService(route: RouteGrowth): string | undefined {
  const cpu = findSeries(route, 'CPU time');
  return cpu !== undefined && isGrowing(cpu) && (cpu.values.at(-1) ?? 0) >= MIN_PROFILED_MS ? cpu.service : undefined;
}

/** Brings a fresh system to the largest size of an experiment, and adds each route's hottest function. Rejects like `system`. */
export async function addFunctions(
  { routes, sizes }: DataGrowth,
  system: GrowingSystem,
  { onStep, budgetMs }: GrowthPlan,
): Promise<RouteGrowth[]> {
  const size = Math.max(...sizes);
  onStep(`adding data up to size ${formatCount(size)} to a system with profilers`);
  await system.grow(size, budgetMs);
  const profiled = await system.measure(true, (text) => onStep(`profiling the routes at the largest size, ${text}`));
  return routes.map((route) => {
    const computing = profiled
      .get(routeKey(route))
      ?.route.figures?.computing?.find(({ service }) => service === findBusyService(route));
    const hottest = computing?.functions?.[0];
    return computing && hottest ? { ...route, hottest: { ...hottest, service: computing.service } } : route;
  });
}

function findProblem(
  sizes: readonly number[],
  routes: readonly RouteGrowth[],
  budgetMs: number,
): Pick<DataGrowth, 'problem' | 'remedy'> {
  if (sizes.length < MIN_SIZES)
    return {
      problem: `${formatDuration(budgetMs)} were enough for only ${plural(sizes.length, 'size')} of the data, and three are needed`,
      remedy: 'Allow more time with --grow-for.',
    };
  return routes.some(({ open }) => open === undefined)
    ? {}
    : { problem: "nothing shows that any route's data grew", remedy: SEED_REMEDY };
}

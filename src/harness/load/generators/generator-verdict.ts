// Decides whether the generators kept up well enough for the run's numbers to be valid.

import { highMedianOf } from '../../../runtime/median.ts';
import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import type { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { GeneratorInstrument, Instrument } from '../../result/schema.ts';
import type { Measured } from '../statistics/ended.ts';
import { defaultLimits, instrumentProblems, lagOf } from '../users/instrument.ts';
import { isFlow, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { showLoad, theLoad } from '../../result/shown-names.ts';

/**
 * Combines the generators' measurements of themselves.
 * @param lag how late all operations began, in microseconds. This histogram is needed because the generators' own percentiles
 * cannot be combined
 */
export function instrumentOf(lag: LatencyHistogram, generators: readonly GeneratorInstrument[]): Instrument {
  const most = (measure: (generator: GeneratorInstrument) => number) => Math.max(0, ...generators.map(measure));
  return {
    lag: lagOf(lag),
    eventLoopDelay: {
      p99: most(({ eventLoopDelay }) => eventLoopDelay.p99),
      max: most(({ eventLoopDelay }) => eventLoopDelay.max),
    },
    utilization: most(({ utilization = 0 }) => utilization),
    cpu: most(({ cpu }) => cpu),
    dropped: sum(generators, ({ dropped }) => dropped),
    generators: [...generators],
  };
}

/** Share of time that a generator may be busy. Above it, the generator sends its requests late. */
const BUSY = 0.85;

/**
 * Returns a message for each closed-loop load whose rate was limited by the generators and not by the system. A user sends its
 * next request after seeing a response, so a busy generator sees responses late and sends too few requests. Open loops have a
 * schedule and are judged by their lag. Only those samples of a generator count that lie entirely within the time of the load.
 * Loads without any success are skipped, because refused requests return so quickly that they keep any generator busy.
 */
export function limitedLoads(
  generators: readonly GeneratorInstrument[],
  { loads, warmupMs }: ValidScenario,
  measured: readonly Pick<Measured, 'load' | 'outcome' | 'count'>[],
): string[] {
  return Object.entries(loads).flatMap(([name, { executor, startTimeMs, durationMs }]) => {
    const hasSuccess = measured.some(({ load, outcome, count }) => load === name && outcome === 'ok' && count > 0);
    if (executor.endsWith('-arrival-rate') || !hasSuccess) return [];
    const [fromMs, toMs] = [Math.max(warmupMs, startTimeMs), startTimeMs + durationMs];
    const busy = generators.flatMap(({ moments }) =>
      moments.flatMap(({ atMs, utilization = 0 }, at) =>
        atMs >= fromMs && (moments[at + 1]?.atMs ?? Number.POSITIVE_INFINITY) <= toMs ? [utilization] : [],
      ),
    );
    const median = highMedianOf(busy);
    if (median < BUSY) return [];
    const who = generators.length === 1 ? 'the generator' : `the ${generators.length} generators`;
    return [
      `${theLoad(name, { loads })} was limited by ${who}, not by the system: event loop busy for ${Math.round(median * 100)}% of the time; use more generators (--generators ${generators.length + 1}) if the machine has idle cores, or fewer users`,
    ];
  });
}

/** A late generator that used less than this share of a CPU core was not overloaded, but was waiting for a core. */
const IDLE_CPU = 0.5;

/**
 * Returns the reasons why the generators' times are unreliable, those of the latest generator first. One late generator is enough.
 * The first reason of each generator ends with a remedy.
 * @param wholeP99Ms p99 of the lag of all operations. A generator with too few operations for its own p99 is judged by this
 * value, provided that its maximum lag reaches the value. Otherwise a run could become valid just by having more generators.
 */
export function generatorProblems(
  generators: readonly GeneratorInstrument[],
  scenario: ValidScenario,
  names: readonly string[],
  wholeP99Ms = Number.POSITIVE_INFINITY,
): string[] {
  const functions = Object.entries(scenario.loads).flatMap(([name, { workload }]) => (isFlow(workload) ? [name] : []));
  const latestFirst = [...generators.entries()].toSorted(([, a], [, b]) => b.lag.max - a.lag.max);
  return latestFirst.flatMap(([at, each]) => {
    const who = known(names[at], 'every generator has a name');
    const moments = each.moments.filter(({ atMs }) => atMs >= scenario.warmupMs);
    // The factor allows for rounding: a percentile is the upper edge of its histogram bucket, up to 0.1 % above the real value.
    const lag = each.lag.max * 1.001 >= wholeP99Ms ? { p99: wholeP99Ms, ...each.lag } : each.lag;
    // Ignore the CPU limit for a load of less than a second, because a new thread is busy with JIT compilation.
    const limits = { ...defaultLimits(scenario), ...(each.moments.length === 1 && { cpu: Number.POSITIVE_INFINITY }) };
    const [first, ...others] = instrumentProblems({ ...each, lag, moments }, scenario, limits, who);
    return first === undefined ? [] : [`${first}. ${adviseOnLateness(each, functions)}`, ...others];
  });
}

/** @param functions names of the loads whose functions run in the generator */
function adviseOnLateness({ cpu }: GeneratorInstrument, functions: readonly string[]): string {
  const inFunctions = `the functions of ${functions.map(showLoad).join(', ')}`;
  if (cpu >= IDLE_CPU)
    return functions.length > 0
      ? `Take slow synchronous work out of ${inFunctions}, lower the rate, or raise --generators`
      : 'Lower the rate, or raise --generators';
  return functions.length > 0
    ? `The load generator was kept waiting: avoid blocking calls in ${inFunctions}, or stop other work on its machine`
    : 'The load generator was kept waiting: stop other work on its machine, or send the load from agents on other machines';
}

// Data for the charts of a scenario.

import { formatDuration } from '../../../../runtime/duration.ts';
import { sum } from '../../../../runtime/sum.ts';
import { perSecond } from '../../../load/statistics/rates.ts';
import { percentileOf } from '../../text/figures/seconds.ts';
import { nameOfCheck } from '../../../result/evidence.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { roundNumber } from '../../../result/storage/layout.ts';
import {
  type GeneratorInstrument,
  type KeptTrace,
  PHASES,
  type Saturation,
  type ScenarioResult,
  type Second,
} from '../../../result/schema.ts';
import type { ChartData, ChartRequest, ChartSeries, ColourName, Moments } from '../client/chart-data.ts';
import { seriesStyle } from './shades.ts';
import { violationMs } from '../parts/violation-part.ts';
import { showOperation } from '../../../result/shown-names.ts';
import { labelLoad, type LoadContext } from '../../text/load-labels.ts';
import { namesInShort } from '../../../../runtime/numbers.ts';

/** Minimum value on a log axis: one microsecond, in milliseconds. */
const MIN_MS = 0.001;

/** Number of points on a percentile curve each time the remaining share halves, as from p50 to p75. */
const POINTS_PER_DOUBLING = 8;

/** Minimum number of samples above a percentile that is shown. */
const SAMPLES_ABOVE = 10;

export function momentsOf({ durationMs, phases, faults, roles, checks }: ScenarioResult): Moments {
  return {
    endS: seconds(Math.max(durationMs, 1_000)),
    warmupEndS: seconds(phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0),
    faults: faults.map(({ kind, target, nodes, startMs, endMs }) => ({
      fromS: seconds(startMs),
      toS: seconds(endMs),
      label: `${kind} of ${nodes.length > 0 ? namesInShort(nodes) : target}`,
    })),
    // The initial leader is not a leader change.
    leaders: roles
      .filter(({ role, atMs }) => role === 'leader' && atMs > 0)
      .map(({ atMs, node, term }) => ({ atS: seconds(atMs), label: `${node} leads term ${term}` })),
    violations: checks
      .flatMap((check) => {
        const atMs = check.verdict === 'violated' ? violationMs(check) : undefined;
        // Draw a violation from the final reads at the end of the chart. Those reads come after the load, which is all that the
        // chart covers.
        return atMs === undefined ? [] : [{ atS: seconds(Math.min(atMs, durationMs)), label: `✗ ${nameOfCheck(check)}` }];
      })
      .sort((a, b) => a.atS - b.atS),
  };
}

/** One or more seconds, drawn as one point. */
export interface Point {
  readonly at: number;
  readonly seconds: readonly Second[];
}

/**
 * Combines a scenario's seconds into at most `most` chart points. An incomplete last second is left out, because it would look
 * like a drop in throughput.
 */
export function pointsOf(scenario: ScenarioResult, most: number): Point[] {
  return pointsEvery(scenario, Math.max(1, Math.ceil(wholeSeconds(scenario).length / most)));
}

function wholeSeconds({ timeline, durationMs }: ScenarioResult): Second[] {
  return timeline.filter(({ atMs }) => atMs + 1_000 <= durationMs);
}

/** Combines a scenario's whole seconds into chart points of `each` seconds. */
export function pointsEvery(scenario: ScenarioResult, each: number): Point[] {
  const whole = wholeSeconds(scenario);
  return Array.from({ length: Math.ceil(whole.length / each) }, (_, number) => {
    const part = whole.slice(number * each, (number + 1) * each);
    return { at: seconds((part[0] as Second).atMs + (part.length * 1_000) / 2), seconds: part };
  });
}

/**
 * Response time and throughput. Empty for less than two whole seconds.
 * @param requests requests with traces on the page
 */
export function timeCharts(
  points: readonly Point[],
  group: number,
  requests: readonly KeptTrace[],
  context: LoadContext,
): ChartData[] {
  if (points.length < 2) return [];
  const at = points.map((point) => point.at);
  const common = { x: 'time', at, group } as const;
  const hasTimes = points.some((point) => worst(point, 'max') !== null);
  const responseTime: ChartData = {
    ...common,
    title: 'Response time',
    unit: 'ms',
    scale: 'log',
    height: 260,
    named: true,
    series: [
      series('max', 'max', 'thin', points, (point) => worst(point, 'max')),
      ...(['p99', 'p95', 'p50'] as const)
        .map((name) => series(name, name, 'line', points, (point) => worst(point, name)))
        .filter(({ values }) => values.some((value) => value !== null)),
    ],
    requests: requests.flatMap((each) => requestOf(each, context)),
  };
  return [
    ...(hasTimes ? [responseTime] : []),
    {
      ...common,
      title: 'Throughput',
      unit: 'per second',
      scale: 'linear',
      height: 130,
      ...(!hasTimes && { named: true }),
      series: [
        series('ok', 'ok', 'area', points, (point) => rate(point, ({ ok }) => ok)),
        series('offered', 'offered', 'dashed', points, (point) => rate(point, ({ scheduled }) => scheduled)),
        series('failed', 'bad', 'line', points, (point) => rate(point, ({ fail, info }) => fail + info)),
        series('dropped', 'dropped', 'dotted', points, (point) => rate(point, ({ dropped }) => dropped)),
        // Leave out series that are always zero, except 'ok'. A red line at zero would look like a problem.
      ].filter(({ label, values }) => label === 'ok' || values.some(Boolean)),
    },
  ];
}

/** Returns a dot for a slow or failed request, at the time when it ended. */
function requestOf(
  { traceId, keptFor, load, operation, phase, outcome, startMs, responseMs }: KeptTrace,
  context: LoadContext,
): ChartRequest[] {
  if (phase === 'warmup' || !keptFor.some((reason) => MARKED.has(reason))) return [];
  const took = `${showOperation(operation)} of ${labelLoad(load, context)}, ${formatDuration(responseMs)}`;
  return [
    {
      trace: traceId,
      at: seconds(startMs + responseMs),
      value: roundNumber(Math.max(MIN_MS, responseMs)),
      label: outcome === 'ok' ? took : `${took}, ${outcome}`,
      ...(outcome !== 'ok' && { hasFailed: true }),
    },
  ];
}

const MARKED: ReadonlySet<KeptTrace['keptFor'][number]> = new Set(['p99', 'p99.9', 'slowest', 'fail', 'info']);

/** Returns a curve of successful operations for each phase. */
export function percentileCharts({ statistics }: ScenarioResult): ChartData[] {
  const measured = statistics.filter(({ outcome }) => outcome === 'ok');
  return (['responseTime', 'serviceTime'] as const).flatMap((time): ChartData[] => {
    const curves = PHASES.flatMap((phase) => {
      const parts = measured.filter((each) => each.phase === phase);
      const merged = new LatencyHistogram();
      for (const part of parts) merged.merge(LatencyHistogram.decode(part[time].histogram));
      return merged.count > SAMPLES_ABOVE ? [{ phase, merged }] : [];
    });
    return percentileChart(
      time === 'responseTime' ? 'Response time by percentile' : 'Service time by percentile',
      curves.map(({ phase, merged }) => ({
        label: phase,
        colour: PHASE_COLOURS[phase],
        style: phase === 'warmup' ? 'dashed' : 'line',
        times: merged,
      })),
    );
  });
}

/** Returns one chart, or none if all curves have too few samples. */
export function percentileChart(
  title: string,
  curves: readonly (Omit<ChartSeries, 'values'> & { readonly times: LatencyHistogram })[],
): ChartData[] {
  const most = Math.max(0, ...curves.map(({ times }) => times.count));
  const doublings = Math.floor(Math.log2(Math.max(1, most / SAMPLES_ABOVE)) * POINTS_PER_DOUBLING);
  if (doublings < POINTS_PER_DOUBLING) return [];
  const rarities = Array.from({ length: doublings + 1 }, (_, step) => 2 ** (step / POINTS_PER_DOUBLING));
  const series = curves.map(({ times, ...appearance }) => ({
    ...appearance,
    values: rarities.map((rarity) => onLog(toMs(times.percentile(100 * (1 - 1 / rarity))))),
  }));
  const at = rarities.map((rarity) => Number(rarity.toPrecision(5)));
  return [{ title, x: 'rarity', unit: 'ms', scale: 'log', height: 250, at, series }];
}

export function saturationCharts({ steps }: Saturation): ChartData[] {
  if (steps.length < 2) return [];
  const ascending = [...steps].sort((a, b) => a.rate - b.rate);
  const of = (name: 'p50' | 'p99' | 'max') => ascending.map((step) => onLog(step[name]));
  return [
    {
      title: 'Response time by rate',
      x: 'rate',
      unit: 'ms',
      scale: 'log',
      height: 230,
      at: ascending.map(({ rate: each }) => roundNumber(each)),
      series: [
        { label: 'max', colour: 'max', style: 'thin', values: of('max') },
        { label: 'p99', colour: 'p99', style: 'line', values: of('p99') },
        { label: 'p50', colour: 'p50', style: 'line', values: of('p50') },
      ],
    },
  ];
}

/** Shows the delay of the generator and the CPU use of its threads. */
export function instrumentCharts(
  { instrument, durationMs }: ScenarioResult,
  points: readonly Point[],
  group: number,
): ChartData[] {
  const { generators = [] } = instrument;
  const common = { x: 'time', group, height: 130 } as const;
  const late = { ...common, title: 'How late the load generator was', unit: 'ms', scale: 'log' } as const;
  if (generators.length === 0) {
    const lag = series('started late, max', 'a', 'line', points, (point) => worst(point, 'lagMax'));
    return points.length < 2 ? [] : [{ ...late, at: points.map(({ at }) => at), series: [lag] }];
  }
  const all = [...new Set(generators.flatMap(({ moments }) => moments.map(({ atMs }) => atMs)))].sort((a, b) => a - b);
  // Leave out the last interval if it is less than half as long as the interval before it. Its figures would wrongly look like a
  // change in the generator's load.
  const starts = all.filter((start, number) => number === 0 || durationMs - start >= (start - (all[number - 1] as number)) / 2);
  if (starts.length < 2) return [];
  // Plot each interval at its middle. It lasts until the next one starts.
  const at = starts.map((start, number) => seconds((start + Math.min(durationMs, starts[number + 1] ?? durationMs)) / 2));
  const of = (label: string, value: (moment: GeneratorMoment) => number | undefined) =>
    generators.map(({ generator, moments }, number): ChartSeries => {
      const byStart = new Map(moments.map((moment) => [moment.atMs, moment]));
      return {
        label: generators.length === 1 ? label : `${label}, generator ${generator}`,
        colour: seriesStyle(label.startsWith('event') && generators.length === 1 ? 1 : number).colour,
        style: label.startsWith('event') ? 'dashed' : 'line',
        values: starts.map((start) => rounded(value(byStart.get(start) ?? NO_MOMENT))),
      };
    });
  const onAxis = (all: readonly ChartSeries[]) => all.map((each) => ({ ...each, values: each.values.map(onLog) }));
  return [
    {
      ...late,
      at,
      series: onAxis([
        ...of('started late, max', ({ lagMax }) => lagMax),
        ...of('event loop late, max', ({ eventLoopDelay }) => eventLoopDelay?.max),
      ]),
    },
    { ...common, title: 'CPU of the generator', unit: 'cores', scale: 'linear', at, series: of('cores', ({ cpu }) => cpu) },
  ];
}

/** Returns a chart for each metric that members report. */
export function memberCharts({ memberMetrics = [] }: Pick<ScenarioResult, 'memberMetrics'>, group: number): ChartData[] {
  return memberMetrics
    .filter(({ at }) => at.length > 1)
    .map(({ name, kind, at, series: all }) => ({
      title: name,
      x: 'time',
      unit: kind,
      scale: 'linear',
      height: 130,
      group,
      at: at.map(seconds),
      series: all.map(({ member, labels, values }, number) => ({
        label: labels === undefined ? member : `${member} ${labels}`,
        ...seriesStyle(number),
        values: values.map((value) => rounded(value ?? undefined)),
      })),
    }));
}

/** Returns the chart of fsyncs. Empty without simulated disks. */
export function fsyncCharts({ simulatedDisks }: ScenarioResult, group: number): ChartData[] {
  if (simulatedDisks === undefined) return [];
  const series = simulatedDisks.members.map(({ member, timeline }) => ({ member, values: timeline }));
  return memberCharts({ memberMetrics: [{ name: 'Fsyncs a second', kind: 'per second', at: simulatedDisks.at, series }] }, group);
}

type GeneratorMoment = Partial<GeneratorInstrument['moments'][number]>;
const NO_MOMENT: GeneratorMoment = {};

const PHASE_COLOURS: Record<(typeof PHASES)[number], ColourName> = {
  warmup: 'e',
  baseline: 'a',
  fault: 'b',
  recovery: 'c',
  after: 'd',
};

function series(
  label: string,
  colour: ColourName,
  style: ChartSeries['style'],
  points: readonly Point[],
  value: (point: Point) => number | null,
): ChartSeries {
  return { label, colour, style, values: points.map(value) };
}

/** Returns the largest value among a point's seconds. The maximum is used because percentiles cannot be averaged. */
export function worst({ seconds: all }: Point, name: 'p50' | 'p95' | 'p99' | 'max' | 'lagMax'): number | null {
  const values = all.flatMap((second) => (name === 'max' || name === 'lagMax' ? second[name] : percentileOf(second, name)) ?? []);
  return values.length === 0 ? null : onLog(Math.max(...values));
}

export function rate({ seconds: all }: Point, count: (second: Second) => number): number {
  return roundNumber(perSecond(sum(all, count), all.length * 1_000));
}

export function onLog(ms: number | null | undefined): number | null {
  return ms === null || ms === undefined ? null : roundNumber(Math.max(MIN_MS, ms));
}

function rounded(value: number | undefined): number | null {
  return value === undefined ? null : roundNumber(value);
}

function toMs(us: number | undefined): number | undefined {
  return us === undefined ? undefined : us / 1_000;
}

function seconds(ms: number): number {
  return roundNumber(ms / 1_000);
}

// Aligns the members' resource use and runtime figures with the run's clock, for the result.

import { sum } from '../../../runtime/sum.ts';
import type { MemberSeries } from '../metrics/member-series.ts';
import type { MachineUse, MemberFigure, MemberResources } from '../../result/parts/members.ts';
import type { MachineReading } from './resource-watch.ts';
import { findHeapLanguage, runtimeFigures } from '../metrics/runtime-figures.ts';
import type { UsageSeries } from './usage-series.ts';

export interface RunTimes {
  readonly startedWallMs: number;
  readonly durationMs: number;
}

/** Maximum number of points that the result keeps. */
const MAX_POINTS = 600;
/**
 * An interval is left out if it ends less than this time after the load's start, or more than this time after the load's end.
 * Most of such an interval lies outside the load.
 */
const EDGE_MS = 500;

/** When intervals are merged, these figures keep their maximum. All others keep their mean. */
const PEAKS: ReadonlySet<string> = new Set<MemberFigure>([
  'memoryBytes',
  'processes',
  'threads',
  'openFiles',
  'heapBytes',
  'gcPauseMs',
  'eventLoopDelayMs',
  'poolUsed',
  'poolLimit',
  'poolWaiting',
]);

/** Returns each member's resource figures at full resolution. `thinned` reduces them for the result. */
export function resourcesOf(
  used: ReadonlyMap<string, UsageSeries>,
  reported: readonly MemberSeries[],
  serviceOf: (member: string) => string,
  { startedWallMs, durationMs }: RunTimes,
): MemberResources[] {
  const members = new Set([...used.keys(), ...reported.map(({ member }) => member)]);
  return [...members].flatMap((member) => {
    const series = used.get(member);
    const intervals = (series?.intervals ?? [])
      .map(({ wallMs, figures }) => ({ atMs: Math.round(wallMs - startedWallMs), figures }))
      .filter(({ atMs }) => atMs >= EDGE_MS && atMs <= durationMs + EDGE_MS);
    const at =
      intervals.length > 0
        ? intervals.map(({ atMs }) => atMs)
        : Array.from({ length: Math.round(durationMs / 1_000) }, (_, second) => (second + 1) * 1_000);
    const figures: MemberResources['figures'] = {};
    for (const [place, interval] of intervals.entries())
      for (const [figure, value] of Object.entries(interval.figures))
        (figures[figure as MemberFigure] ??= at.map(() => null))[place] = value;
    const ownMetrics = reported.filter((each) => each.member === member);
    for (const own of ownMetrics)
      for (const [figure, values] of Object.entries(runtimeFigures(own, at))) figures[figure as MemberFigure] ??= values;
    if (Object.keys(figures).length === 0) return [];
    const limits = series?.limits;
    const hasLimits = limits !== undefined && Object.keys(limits).length > 0;
    const language = ownMetrics.map(findHeapLanguage).find((each) => each !== undefined);
    const optional = { ...(language !== undefined && { language }), ...(hasLimits && { limits }) };
    return [{ member, service: serviceOf(member), source: series?.source ?? 'metrics', at, figures, ...optional }];
  });
}

/** Joins the intervals of a long run, and rounds the values. */
export function thinned(resources: MemberResources): MemberResources {
  const each = Math.ceil(resources.at.length / MAX_POINTS);
  const figures = Object.entries(resources.figures).map(([figure, values = []]) => [
    figure,
    groupsOf(values, each).map((group) => {
      const known = group.filter((value) => value !== null);
      if (known.length === 0) return null;
      return rounded(PEAKS.has(figure) ? Math.max(...known) : sum(known) / known.length);
    }),
  ]);
  const at = groupsOf(resources.at, each).map((group) => group.at(-1) as number);
  return { ...resources, at, figures: Object.fromEntries(figures) as MemberResources['figures'] };
}

export function machineUseOf(
  readings: readonly MachineReading[],
  { startedWallMs, durationMs }: RunTimes,
): MachineUse | undefined {
  let [last] = readings;
  if (last === undefined) return undefined;
  const use: MachineUse = { cores: last.cores, at: [], busyCores: [] };
  const shortestMs = Math.max(EDGE_MS, durationMs / MAX_POINTS);
  for (const reading of readings) {
    const [atMs, ms] = [Math.round(reading.wallMs - startedWallMs), reading.wallMs - last.wallMs];
    if (ms < shortestMs || atMs > durationMs + EDGE_MS) continue;
    use.at.push(atMs);
    use.busyCores.push(rounded(Math.min(use.cores, Math.max(0, ((reading.busySeconds - last.busySeconds) * 1_000) / ms))));
    last = reading;
  }
  return use.at.length === 0 ? undefined : use;
}

function groupsOf<T>(all: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, at) => all.slice(at * size, (at + 1) * size));
}

function rounded(value: number): number {
  return value >= 1_000 ? Math.round(value) : Number(value.toFixed(3));
}

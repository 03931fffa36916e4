// Joins the rows of one result that the other result has as a single row, because only that run has learned their slugs.

import { sum } from '../../../runtime/sum.ts';
import { routeKey } from '../../observe/calls/call.ts';
import type { RequestFigures } from '../../result/parts/requests.ts';
import { listSlugPatterns } from '../../result/routes/slugs.ts';
import type { ScenarioResult, Statistic } from '../../result/schema.ts';
import { summariseTimes } from '../../result/parts/latency.ts';
import { mergeTimes } from '../../result/statistics/merge-times.ts';

interface Named {
  readonly load?: string | undefined;
  readonly name?: string | undefined;
}

/** Returns `scenario` with the names that `other` has for the same requests. */
export function alignRoutes(scenario: ScenarioResult, other: ScenarioResult): ScenarioResult {
  const names = findOtherNames(scenario, other);
  if (names.size === 0) return scenario;
  const rename = <Row extends Named>(row: Row): Row => ({ ...row, name: names.get(keyOf(row)) ?? row.name });
  const group = <Row extends Named>(rows: readonly Row[]): Row[][] => [...Map.groupBy(rows.map(rename), keyOf).values()];
  // The counts of several routes are not those of their mix.
  const keepUnmixed = <Row extends Named>(rows: readonly Row[]): Row[] =>
    group(rows).flatMap((all) => (all.length > 1 ? [] : all));
  const { requests, calls, survey, network } = scenario;
  const steps = (scenario.steps ?? []).map((cell) => ({ ...cell, operation: rename(nameCell(cell)).name }));
  return {
    ...scenario,
    steps,
    requests: group(requests).flatMap((rows) => joinRows(rows, steps)),
    calls: calls && { ...calls, routes: keepUnmixed(calls.routes) },
    survey: survey && { ...survey, routes: keepUnmixed(survey.routes) },
    network: network?.map((each) => ({
      ...each,
      statuses: each.statuses?.map((row) => ({ ...row, name: rename({ load: each.load, name: row.name }).name })),
    })),
  };
}

function findOtherNames({ steps = [], routes }: ScenarioResult, other: ScenarioResult): Map<string, string> {
  const inOther = new Set(other.steps?.map(nameCell).map(keyOf));
  const records = new Map(routes.map((route) => [keyOf(route), route]));
  const names = new Map<string, string>();
  for (const row of steps.map(nameCell)) {
    const route = records.get(keyOf(row));
    if (route === undefined || inOther.has(keyOf(row))) continue;
    const candidates = listSlugPatterns(route).map(({ name }) => name);
    const name = candidates.find((each) => inOther.has(keyOf({ ...row, name: each })));
    if (name !== undefined) names.set(keyOf(row), name);
  }
  return names;
}

/** Adds up the figures that a comparison reads. */
function joinRows(rows: readonly RequestFigures[], steps: readonly Statistic[]): readonly RequestFigures[] {
  const [first] = rows;
  if (first === undefined || rows.length === 1) return rows;
  const times = mergeTimes(steps.filter((cell) => keyOf(nameCell(cell)) === keyOf(first)));
  return [
    {
      load: first.load,
      name: first.name,
      count: sum(rows, ({ count }) => count),
      failed: sum(rows, ({ failed }) => failed),
      perSecond: sum(rows, ({ perSecond }) => perSecond),
      okPerSecond: sum(rows, ({ okPerSecond }) => okPerSecond),
      inWarmUp: sum(rows, ({ inWarmUp }) => inWarmUp),
      timed: times.count,
      ...(times.count > 0 && { responseTime: summariseTimes(times) }),
    },
  ];
}

function nameCell({ load, operation }: Statistic): { readonly load: string; readonly name: string } {
  return { load, name: operation };
}

function keyOf({ load = '', name = '' }: Named): string {
  return routeKey({ load, name });
}

// Compares the survey's table of routes with the journal.

import type { RouteCalls } from '../../../src/harness/result/parts/calls.ts';
import type { SurveyedRoute } from '../../../src/harness/result/parts/survey.ts';
import type { Journal, JournalEntry } from '../model/outcome.ts';
import { type Application, flattenSteps, resolveName } from '../model/trial.ts';
import { type Mistake, namesRoute } from './mistake.ts';

/** The work of a real framework hides less computing than this. */
const CLEAR_CPU_MS = 20;

export function checkRoutes(application: Application, rows: readonly SurveyedRoute[], { requests }: Journal): Mistake[] {
  return [...Map.groupBy(requests, ({ route }) => route)].flatMap(([route, served]): Mistake[] => {
    const [row, ...others] = rows.filter(({ name }) => namesRoute(name, application, route));
    const detail = `${resolveName(application, route)} among ${rows.map(({ name }) => name).join(', ')}`;
    if (row === undefined) return [{ category: 'wrong figure', check: 'no row names the route', detail, route }];
    if (others.length > 0) return [{ category: 'wrong figure', check: 'the route has several rows', detail, route }];
    return [
      ...checkCounts(row, served, writesToRedis(application, route)),
      ...checkCpu(row, served, resolveName(application, 'api')),
    ].map((each) => ({
      ...each,
      route,
    }));
  });
}

/** Checks `calls.routes` of run.json, which `compare` and `history` read. */
export function checkStoredCounts(application: Application, rows: readonly RouteCalls[], { requests }: Journal): Mistake[] {
  return [...Map.groupBy(requests, ({ route }) => route)].flatMap(([route, served]): Mistake[] => {
    const row = rows.find(({ name, open }) => open === undefined && namesRoute(name, application, route));
    if (row === undefined) return [];
    const statements = row.samples?.statements.map(([value]) => value) ?? [NaN];
    const isRight =
      [row.calls.min, row.calls.max].every((total) => served.some((each) => each.statements + each.calls === total)) &&
      statements.every((value) => served.some((each) => each.statements === value));
    const detail = `run.json gives ${row.name} up to ${row.calls.max} calls and ${statements.join(' or ')} statements, which no request made`;
    return isRight ? [] : [{ category: 'wrong figure', check: 'stored count', detail, route }];
  });
}

/** Redis answers a write with a number, which one may count as a row or not. */
function writesToRedis({ routes, database }: Application, key: string): boolean {
  const { job, work = [] } = routes.find((route) => route.key === key) ?? {};
  return job !== undefined || (database === 'redis' && flattenSteps(work).some(({ kind }) => kind === 'write'));
}

/** The survey sees only some of the requests, so each end of its range must be the count of some request. */
function checkCounts({ name, figures, open }: SurveyedRoute, served: readonly JournalEntry[], skipsRows: boolean): Mistake[] {
  if (figures === undefined) return [{ category: 'open figure', check: 'no count', detail: `${name}: ${open}` }];
  for (const quantity of ['statements', 'rows', 'calls'] as const) {
    if (quantity === 'rows' && skipsRows) continue;
    const truths = [...new Set(served.map((each) => each[quantity]))];
    // Every link here can be read, so a count may be absent only if the application made none.
    const { min, max } = figures[quantity] ?? { min: 0, max: 0 };
    const isRight =
      open === undefined ? truths.includes(min) && truths.includes(max) : truths.some((each) => min <= each && each <= max);
    const detail = `Windtunnel counted ${min} to ${max} ${quantity} for ${name} (${open ?? 'exact'}), but the application made ${truths.join(' or ')}`;
    if (!isRight) return [{ category: 'wrong figure', check: 'count', detail }];
  }
  return open === undefined ? [] : [{ category: 'open figure', check: 'only a range', detail: `${name}: ${open}` }];
}

function checkCpu({ name, figures }: SurveyedRoute, served: readonly JournalEntry[], api: string): Mistake[] {
  const measuredMs = figures?.cpuMs?.[api];
  const leastMs = Math.min(...served.map(({ cpuMs }) => cpuMs));
  const longestMs = Math.max(...served.map(({ ms }) => ms));
  if (measuredMs === undefined || leastMs < CLEAR_CPU_MS || (measuredMs >= leastMs / 2 && measuredMs <= 3 * longestMs)) return [];
  return [
    { category: 'wrong figure', check: 'CPU time', detail: `${name} has ${measuredMs} ms, but computed for ${leastMs} ms` },
  ];
}

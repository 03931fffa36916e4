// Compares the survey's table of routes with the journal.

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
    const { min, max } = figures[quantity];
    const isRight =
      open === undefined ? truths.includes(min) && truths.includes(max) : truths.some((each) => min <= each && each <= max);
    const detail = `${name} has ${min} to ${max} ${quantity} (${open ?? 'exact'}), but made ${truths.join(' or ')}`;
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

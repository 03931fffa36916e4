// The result of a run with many surveyed routes, for the tests of reports.

import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { flowRun, rowOf } from './flow-run.ts';

export const LONG_QUERY = `SELECT ${Array.from({ length: 40 }, (_, at) => `"item"."column_${at}"`).join(', ')} FROM "item" WHERE "<b>" < ?`;

const exactly = (value: number) => ({ min: value, median: value, max: value });

/** Route number N takes N ms. Route 2 fails under load, and the last one has an N+1 query. */
export function surveyedRun(count: number, prefix = 'GET /route/'): Run {
  const run = flowRun();
  const routes = Array.from({ length: count }, (_, at) => ({
    id: { load: 'shop', name: `${prefix}${at + 1}` },
    ms: at + 1,
    queries: at + 1 === count ? 24 : 1,
  }));
  const query = { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', name: LONG_QUERY } as const;
  const scenario: ScenarioResult = {
    ...(run.scenarios[0] as ScenarioResult),
    faults: [],
    requests: [rowOf(undefined, 50 * count, 5, 20), ...routes.map(({ id, ms }) => rowOf(id.name, 50, ms === 2 ? 5 : 0, ms))],
    survey: {
      durationMs: 900,
      rounds: 3,
      routes: routes.map(({ id, ms, queries }) => {
        const counts = { statements: exactly(queries), rows: exactly(1), calls: exactly(0), repeats: queries };
        return { ...id, sent: 3, failed: 0, figures: { timeMs: exactly(ms), cpuMs: { api: 3, db: 4 }, ...counts, links: [] } };
      }),
    },
    calls: {
      dependencies: [],
      byName: [],
      routes: routes.map(({ id, ms, queries }) => ({
        ...id,
        requests: 3,
        calls: exactly(queries),
        byName: [{ ...query, calls: exactly(queries), responseBytes: exactly(90) }],
        example: { durationMs: ms, calls: [{ index: 0, startMs: 0, durationMs: 1 }] },
      })),
    },
    diagnosis: {
      summary: '',
      notKnown: [],
      findings: routes.slice(-1).map(({ id }) => ({
        kind: 'n-plus-one',
        headline: `N+1 query in ${id.name}: 24 times`,
        sentence: '`api` repeats a query.',
        evidence: [],
        routes: [id],
        link: { to: 'calls', member: 'api' },
      })),
    },
  };
  return { ...run, command: ['run'], scenarios: [scenario] };
}

// Lists the statements that one commit has sent in each route, with their plans and their typical rows.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { StatementUse } from '../../../../compare/plans/lost-bound.ts';
import { readSqlShape } from '../../../../links/protocols/sql-shape.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted, routeKey } from '../../../../observe/calls/call.ts';
import { type PlanBook, planKey, type PlanReading } from '../../../../result/plans/statement-plan.ts';
import type { PassReading } from '../counts/counted-routes.ts';

export interface SentStatement extends StatementUse {
  readonly to: string;
  /** The name of the route. Undefined for a statement of a timer, or of a request that was not counted. */
  readonly route: string | undefined;
  /** Undefined if the database was not asked. */
  readonly reading: PlanReading | undefined;
  /** Whether each of the route's calls of it failed. Default false. */
  readonly hasFailed?: boolean;
}

/** The statements by `planKey`, for each `routeKey`. Those of no route have the key ''. */
export type StatementsByRoute = ReadonlyMap<string, ReadonlyMap<string, SentStatement>>;

export function listSentStatements({ single, unpaced, jobs = [], plans = new Map() }: PassReading): StatementsByRoute {
  const requests = Map.groupBy([...single, ...(unpaced?.single ?? []), ...jobs], routeKey);
  const byRoute = new Map([...requests].map(([key, own]) => [key, listOfRoute(own, plans)]));
  // Tests that share a process with the server send statements of their own between the requests.
  if (single.some(({ hostPid }) => hostPid !== undefined)) return byRoute;
  const inRoutes = new Set([...byRoute.values()].flatMap((statements) => [...statements.keys()]));
  const others = new Map<string, SentStatement>();
  for (const [key, { to, name }] of plans) {
    if (inRoutes.has(key)) continue;
    others.set(key, { to, name, ...findPlan(key, plans), route: undefined, rows: 0, routeRows: 0, responseBytes: undefined });
  }
  return byRoute.set('', others);
}

function listOfRoute(requests: readonly SingleRequest[], plans: PlanBook): Map<string, SentStatement> {
  const uses = requests.flatMap((request) => {
    const statements = request.calls.filter((call) => call.kind === 'statement' && isCounted(call));
    const routeRows = countRows(statements);
    return [...Map.groupBy(statements, planKey)].map(([key, calls]) => ({ key, calls, request, routeRows }));
  });
  const sent = new Map<string, SentStatement>();
  for (const [key, own] of Map.groupBy(uses, (use) => use.key)) {
    const call = own[0]?.calls[0];
    if (call === undefined || !readSqlShape(call.name).findsRows) continue;
    const sizes = own.flatMap(({ request }) => request.responseBytes ?? []);
    sent.set(key, {
      to: call.to,
      name: call.name,
      ...findPlan(key, plans),
      route: own[0]?.request.name,
      hasFailed: own.every(({ calls }) => calls.every(({ error }) => error !== undefined)),
      rows: findTypical(own.map(({ calls }) => countRows(calls))),
      routeRows: findTypical(own.map(({ routeRows }) => routeRows)),
      responseBytes: sizes.length === 0 ? undefined : findTypical(sizes),
    });
  }
  return sent;
}

function findPlan(key: string, plans: PlanBook): Pick<SentStatement, 'reading' | 'plan' | 'limit'> {
  const { reading, limit } = plans.get(key) ?? {};
  return { reading, limit, plan: reading?.kind === 'read' ? reading.plan : undefined };
}

function countRows(calls: readonly Call[]): number {
  return sum(calls, ({ rows = 0 }) => rows);
}

function findTypical(values: readonly number[]): number {
  return quantileOf(values, 0.5);
}

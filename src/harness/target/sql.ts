// Translates planned operations into SQL for Windtunnel's smart client, and its answers into
// Jepsen outcomes. The checkers rely on what is reported as certain.

import { assert, known } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { Tracer } from '../../telemetry/tracer.ts';
import type { ClientAccess } from '../../system/rpc/access.ts';
import { type ConnectedClient, createClient } from '../../system/rpc/client.ts';
import type { ClientMetricsOptions } from '../../system/rpc/client-metrics.ts';
import { RpcError } from '../../system/rpc/errors.ts';
import { type Answer, isRead, type PlannedOperation, type Target } from '../load/operation.ts';
import { keepsData, type ValidScenario, type ValidWorkload } from '../scenario/valid-scenario.ts';
import type { SqlDatabase } from '../scenario/workloads/databases.ts';
import { workloadKind } from '../scenario/workloads/registry.ts';
import { call } from './call.ts';

export interface SqlTargetOptions {
  /** host:port of at least one node's gRPC server. */
  readonly endpoints: readonly string[];
  /** Default: no TLS and no token. */
  readonly access?: ClientAccess;
  /** Suffix of the tables' names. Default: none. */
  readonly namespace?: string;
  readonly scenario: Pick<ValidScenario, 'loads' | 'operationTimeoutMs'>;
  /** Who serves reads: the leader, or every node in turn. Default 'any'. */
  readonly reads?: 'leader' | 'any';
  readonly clock: Clock;
  readonly random: Random;
  readonly tracer?: Tracer | undefined;
  /** Receives the client's metrics. Default: none are kept. */
  readonly metrics?: ClientMetricsOptions | undefined;
}

export interface SqlTarget extends Target {
  readonly client: ConnectedClient;
}

/** Time for the cluster to become ready before the load. */
const SETUP_TIMEOUT_MS = 30_000;

/** Connects and creates what the workloads need. @throws RpcError */
export async function connectSqlTarget({
  endpoints,
  access,
  namespace = '',
  reads = 'any',
  scenario,
  clock,
  random,
  tracer,
  metrics,
}: SqlTargetOptions): Promise<SqlTarget> {
  const timeoutMs = scenario.operationTimeoutMs;
  const client = await createClient({ ...access, endpoints, reads, timeoutMs, clock, random, tracer, metrics }).connect();
  const table = (name: string) => `${name}${namespace}`;
  try {
    const statements = new Set(Object.values(scenario.loads).flatMap(({ workload }) => setupOf(workload, table)));
    for (const statement of statements) await client.execute(statement, [], { timeoutMs: SETUP_TIMEOUT_MS });
  } catch (error) {
    await client.disconnect();
    throw error;
  }
  return {
    client,
    invoke: (operation, signal, limitMs) => {
      const options = { signal, ...(limitMs !== undefined && { timeoutMs: limitMs }) };
      const execute: SqlDatabase['execute'] = async (text, params = []) => {
        const { results } = await client.execute(text, params, options);
        return { rows: results[0]?.rows ?? [], rowsAffected: results[0]?.rowsAffected ?? 0 };
      };
      return invoke({ table, execute }, operation);
    },
    async close() {
      await client.disconnect('the scenario is over');
    },
  };
}

function setupOf(workload: ValidWorkload, table: SqlDatabase['table']): readonly string[] {
  if (workload.kind === 'sql') return workload.setup;
  return keepsData(workload) ? (workloadKind(workload.kind).checked?.sql?.tables(table, workload) ?? []) : [];
}

async function invoke(database: SqlDatabase, operation: PlannedOperation): Promise<Answer> {
  try {
    if (operation.kind === 'call') {
      const support = known(workloadKind(operation.workload).checked?.sql, `${operation.workload} has a client for SQL`);
      return await call(support.client(database), operation, String);
    }
    assert(operation.kind === 'sql', `not for SQL: ${operation.kind}`);
    await database.execute(operation.sql, operation.params);
    return { outcome: 'ok' };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    // A failed read changed nothing, whatever the reason.
    const definite = isRead(operation) || !error.maybeApplied;
    // The code of a user's statement says too little: 'constraint', but not which one.
    const message = operation.kind === 'sql' && { message: error.message };
    return { outcome: definite ? 'fail' : 'info', code: error.code, ...message };
  }
}

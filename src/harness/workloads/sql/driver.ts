// Translates planned operations into SQL for Windtunnel's smart client, and its answers into
// Jepsen outcomes. The checkers rely on what is reported as certain.

import { assert, known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import type { ClientAccess } from '../../../reference/rpc/access.ts';
import { type ConnectedClient, createClient, type ExecuteOptions, type QueryAnswer } from '../../../reference/rpc/client.ts';
import type { ClientMetricsOptions } from '../../../reference/rpc/client-metrics.ts';
import { RpcError } from '../../../reference/rpc/errors.ts';
import { type Answer, isRead, type PlannedOperation, type Target } from '../operation.ts';
import { keepsData, type ValidScenario, type ValidWorkload } from '../../scenario/valid-scenario.ts';
import type { Call } from '../action.ts';
import type { SqlDatabase } from '../checked/databases.ts';
import { workloadKind } from '../registry.ts';
import { call } from '../checked/call.ts';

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
  let caller: Caller | undefined;
  return {
    client,
    invoke: (operation, signal, limitMs = timeoutMs) => {
      if (caller?.options.signal !== signal || caller.options.timeoutMs !== limitMs)
        caller = new Caller(client, table, { signal, timeoutMs: limitMs });
      return invoke(caller, operation);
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

/** The database for operations with the same signal and timeout, as those of a load have. */
class Caller implements SqlDatabase {
  readonly table: SqlDatabase['table'];
  readonly execute: SqlDatabase['execute'];
  readonly options: Required<ExecuteOptions>;
  readonly #clients = new Map<Call['workload'], unknown>();

  constructor(client: ConnectedClient, table: SqlDatabase['table'], options: Required<ExecuteOptions>) {
    this.table = table;
    this.options = options;
    this.execute = (text, params = []) => client.execute(text, params, options).then(firstResult);
  }

  clientOf(workload: Call['workload']): unknown {
    if (!this.#clients.has(workload))
      this.#clients.set(workload, known(workloadKind(workload).checked?.sql, `${workload} has a client for SQL`).client(this));
    return this.#clients.get(workload);
  }
}

const firstResult = ({ results }: QueryAnswer) => results[0] ?? { rows: [], rowsAffected: 0 };

async function invoke(database: Caller, operation: PlannedOperation): Promise<Answer> {
  try {
    if (operation.kind === 'call') return await call(database.clientOf(operation.workload), operation, String);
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

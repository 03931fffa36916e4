// Translates planned operations into SQL for Windtunnel's smart client, and its answers into
// Jepsen outcomes. The checkers rely on what is reported as certain.

import { known } from '../../../runtime/assert.ts';
import { readAccess } from '../../../reference/rpc/access-files.ts';
import { type ConnectedClient, createClient, type ExecuteOptions, type QueryAnswer } from '../../../reference/rpc/client.ts';
import { RpcError } from '../../../reference/rpc/errors.ts';
import type { Call } from '../action.ts';
import { call } from '../checked/call.ts';
import type { SqlDatabase } from '../checked/databases.ts';
import type { Closable, Invoke, SharedContext } from '../driver.ts';
import type { Answer } from '../operation.ts';
import { isRead, workloadKind } from '../registry.ts';
import type { SqlAction } from './sql.ts';

export interface SqlStore extends SqlDatabase, Closable {
  /** Runs the statements that no other load has run. @throws RpcError */
  setUp(statements: readonly string[]): Promise<void>;
  readonly invoke: Invoke<Call | SqlAction>;
}

/** Time for the cluster to become ready before the load. */
const SETUP_TIMEOUT_MS = 30_000;

/** @throws RpcError */
export async function connectSql(context: SharedContext): Promise<SqlStore> {
  const { endpoints, names, namespace, reads = 'any', timeoutMs, clock, random, tracer, metrics: registry } = context;
  const access = await readAccess(context.access ?? {});
  const metrics = registry && { registry, nameOf: (endpoint: string) => names[endpoints.indexOf(endpoint)] ?? endpoint };
  const client = await createClient({ ...access, endpoints, reads, timeoutMs, clock, random, tracer, metrics }).connect();
  const table = (name: string) => `${name}${namespace}`;
  const done = new Set<string>();
  let caller: Caller | undefined;
  return {
    table,
    execute: (text, params = []) => client.execute(text, params).then(firstResult),
    async setUp(statements) {
      for (const statement of statements) {
        if (!done.has(statement)) await client.execute(statement, [], { timeoutMs: SETUP_TIMEOUT_MS });
        done.add(statement);
      }
    },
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

async function invoke(database: Caller, operation: Call | SqlAction): Promise<Answer> {
  try {
    if (operation.kind === 'call') return await call(database.clientOf(operation.workload), operation, String);
    await database.execute(operation.sql, operation.params);
    return { outcome: 'ok' };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    // A failed read changed nothing, whatever the reason.
    const definite = isRead(operation) || !error.maybeApplied;
    // The code of a user's statement says too little: 'constraint', but not which one.
    const message = operation.kind !== 'call' && { message: error.message };
    return { outcome: definite ? 'fail' : 'info', code: error.code, ...message };
  }
}

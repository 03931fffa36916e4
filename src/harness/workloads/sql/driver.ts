// Translates planned operations into SQL for the client of Windtunnel's reference cluster, and its responses into Jepsen
// outcomes. The checkers trust every failure that is reported as definite.

import { known } from '../../../runtime/assert.ts';
import { readAccess } from '../../../reference/rpc/access-files.ts';
import { type ClientOptions, createClient, type ExecuteOptions, type QueryAnswer } from '../../../reference/rpc/client.ts';
import { RpcError } from '../../../reference/rpc/errors.ts';
import type { Call } from '../action.ts';
import { call, findOperation } from '../checked/call.ts';
import type { CheckedParts } from '../checked/client-operation.ts';
import type { SqlDatabase } from '../checked/databases.ts';
import type { Closable, Invoke, SharedContext } from '../driver.ts';
import { connectClientOfCommit, type SqlClient } from './client-of-commit.ts';
import type { SqlAction } from './sql.ts';

export interface SqlStore extends SqlDatabase, Closable {
  /** Runs setup statements, such as `create table`, and skips those that another load has already run. @throws RpcError */
  setUp(statements: readonly string[]): Promise<void>;
  /** Runs a statement of the `sql` workload. */
  readonly invoke: Invoke<SqlAction>;
  /** Returns the function that carries out the operations of one checked workload. */
  invoker<Valid>(parts: CheckedParts<Valid>): Invoke<Call>;
}

/** Time for the cluster to become ready before the load. */
const SETUP_TIMEOUT_MS = 30_000;

/** @throws RpcError */
export async function connectSql(context: SharedContext): Promise<SqlStore> {
  const { endpoints, names, namespace, reads = 'any', timeoutMs, clock, random, tracer, metrics: registry } = context;
  const access = await readAccess(context.access ?? {});
  const metrics = registry && { registry, nameOf: (endpoint: string) => names[endpoints.indexOf(endpoint)] ?? endpoint };
  const { client, RpcError: ClientError } = await connectClient(context, {
    ...access,
    endpoints,
    reads,
    timeoutMs,
    clock,
    random,
    tracer,
    metrics,
  });
  const table = (name: string) => `${name}${namespace}`;
  const done = new Set<string>();
  const database = (options: ExecuteOptions): SqlDatabase => ({
    table,
    execute: (text, params = []) => client.execute(text, params, options).then(firstResult),
  });
  return {
    ...database({}),
    async setUp(statements) {
      for (const statement of statements) {
        if (!done.has(statement)) await client.execute(statement, [], { timeoutMs: SETUP_TIMEOUT_MS });
        done.add(statement);
      }
    },
    async invoke({ sql, params, isRead = false }, signal, limitMs = timeoutMs) {
      try {
        await client.execute(sql, params, { signal, timeoutMs: limitMs });
        return { outcome: 'ok' };
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        // Keep the message, because the code alone says too little about a user's statement: the code 'constraint' does not say
        // which constraint.
        return { ...toAnswer(error, isRead), message: error.message };
      }
    },
    invoker({ sql, operations }) {
      const support = known(sql, 'a valid workload has a client for SQL');
      // Cache the last client. The operations of a load have the same signal and timeout, so they can share one client.
      let last: { readonly signal: AbortSignal; readonly limitMs: number; readonly client: unknown } | undefined;
      return async (operation, signal, limitMs = timeoutMs) => {
        if (last?.signal !== signal || last.limitMs !== limitMs)
          last = { signal, limitMs, client: support.client(database({ signal, timeoutMs: limitMs })) };
        try {
          return await call(operations, last.client, operation, String);
        } catch (error) {
          if (!(error instanceof ClientError)) throw error;
          return toAnswer(error, findOperation(operations, operation).isRead === true);
        }
      };
    },
    async close() {
      await client.disconnect('the scenario is over');
    },
  };
}

async function connectClient({ clientModules }: SharedContext, options: ClientOptions): Promise<SqlClient> {
  if (clientModules !== undefined) return connectClientOfCommit(clientModules, options);
  return { client: await createClient(options).connect(), RpcError };
}

const firstResult = ({ results }: QueryAnswer) => results[0] ?? { rows: [], rowsAffected: 0 };

/** Converts an error to an outcome. A failed read changed nothing, whatever the reason. */
function toAnswer({ code, maybeApplied }: RpcError, isRead: boolean): { outcome: 'fail' | 'info'; code: string } {
  return { outcome: maybeApplied && !isRead ? 'info' : 'fail', code };
}

// Loads the reference client of another commit, so that each side of a gate has its own retries, breaker and pool.

import { pathToFileURL } from 'node:url';
import type * as Client from '../../../reference/rpc/client.ts';
import { toBinary } from '../../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../../telemetry/context.ts';
import { currentAnyContext, type withContext } from '../../../telemetry/current-context.ts';
import type { DistributedMetrics } from '../../../telemetry/metrics.ts';
import type { ClientModules } from '../../systems/system-kind.ts';

export interface SqlClient {
  readonly client: Pick<Client.ConnectedClient, 'execute' | 'disconnect'>;
  /** Each copy of the client has its own class of errors. */
  readonly RpcError: typeof Client.RpcError;
}

const load = (path: string): Promise<unknown> => import(pathToFileURL(path).href);

/** @throws that commit's RpcError */
export async function connectClientOfCommit(modules: ClientModules, options: Client.ClientOptions): Promise<SqlClient> {
  const { createClient, RpcError } = (await load(modules.client)) as typeof Client;
  const context = (await load(modules.context)) as { readonly withContext: typeof withContext };
  const registries = (await load(modules.metrics)) as { readonly DistributedMetrics: typeof DistributedMetrics };
  // The commit may count metrics that this one does not know. They cost their time, and nobody reads them.
  const metrics = options.metrics && { ...options.metrics, registry: new registries.DistributedMetrics() };
  const client = await createClient({ ...options, metrics }).connect();
  return {
    RpcError,
    client: {
      execute(sql, params, call) {
        const caller = currentAnyContext();
        if (caller === undefined) return client.execute(sql, params, call);
        // The commit has its own AsyncLocalStorage, and would not see the generator's trace.
        const binary = caller instanceof DistributedContext ? toBinary(caller) : caller;
        return context.withContext(binary, () => client.execute(sql, params, call));
      },
      disconnect: (reason) => client.disconnect(reason),
    },
  };
}

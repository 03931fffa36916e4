// Connects to a system under test, and chooses the driver for each workload.

import { known } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { Tracer } from '../../telemetry/tracer.ts';
import { readAccess } from '../../reference/rpc/access-files.ts';
import type { DistributedMetrics } from '../../telemetry/metrics.ts';
import type { Target } from '../workloads/operation.ts';
import { workloadsWithFunctions } from '../scenario/discover.ts';
import type { FunctionContext } from '../workloads/inputs.ts';
import { keepsData, type ValidScenario } from '../scenario/valid-scenario.ts';
import { factsOf } from '../systems/registry.ts';
import type { SystemAddresses } from '../systems/system-kind.ts';
import { connectEtcdTarget } from '../workloads/checked/etcd-driver.ts';
import { FunctionTarget } from '../workloads/function/driver.ts';
import { prepareAutocannon } from '../workloads/http/autocannon.ts';
import { addressBook } from '../workloads/checked/client-functions.ts';
import { connectGrpc } from '../workloads/grpc/driver.ts';
import { prepareHttp } from '../workloads/http/driver.ts';
import { connectSqlTarget } from '../workloads/sql/driver.ts';
import { UserClients } from '../workloads/checked/user-clients.ts';

export interface TargetAddresses extends Omit<SystemAddresses, 'names'> {
  /** Names of the nodes at `endpoints`. Default: their addresses. */
  readonly names?: readonly string[];
  /** Suffix for the names of the run's tables and keys. Default: none. */
  readonly namespace?: string;
}

export interface ConnectOptions extends TargetAddresses {
  readonly scenario: ValidScenario;
  readonly clock: Clock;
  readonly random: Random;
  /** Equal in all generators, so that each operation has its own draws. Default: `random`. */
  readonly functionRandom?: Random;
  /** Whether this generator's clients set up the system. Only one does. Default true. */
  readonly preparesSystem?: boolean;
  readonly tracer?: Tracer | undefined;
  /** Receives the smart client's metrics. Default: none are kept. */
  readonly metrics?: DistributedMetrics;
}

/**
 * Connects with what the scenario's workloads need, and creates their data. Several generators may
 * do so at once.
 * @throws RpcError or EtcdError if the system cannot be prepared; ScenarioError if a workload does
 * not fit the target or the scenario's module cannot be loaded again
 */
export async function connectTarget(options: ConnectOptions): Promise<Target> {
  const { scenario, endpoints, httpEndpoints, clock, functionRandom: random = options.random } = options;
  const workloads = await workloadsWithFunctions(scenario);
  const http = prepareHttp({ ...options, workloads, random });
  const grpc = await connectGrpc({ ...options, workloads, random });
  const onDemand = new DatabaseOnDemand(options);
  const needsDatabase = Object.values(scenario.loads).some(({ workload }) => keepsData(workload));
  // Functions connect on demand, because they may not execute anything.
  const database = needsDatabase ? await onDemand.connected() : undefined;
  const services = options.services ?? { system: httpEndpoints.length > 0 ? httpEndpoints : endpoints };
  const clients = await UserClients.prepare({
    workloads,
    scenario,
    services,
    httpEndpoints,
    namespace: options.namespace ?? '',
    preparesSystem: options.preparesSystem ?? true,
    clock,
    random,
    tracer: options.tracer,
  });
  const context = {
    address: addressBook(services),
    endpoints,
    httpEndpoints,
    execute: async (...statement: Parameters<Database['execute']>) => (await onDemand.connected()).execute(...statement),
  };
  const functions = new FunctionTarget({ workloads, context, clock, random });
  return {
    invoke(operation, signal, timeoutMs) {
      switch (operation.kind) {
        case 'function':
          return functions.invoke(operation, signal);
        case 'http':
          return http.invoke(operation, signal, timeoutMs);
        case 'grpc':
          return grpc.invoke(operation, signal, timeoutMs);
        default:
          if (operation.kind === 'call' && clients.has(operation.load)) return clients.invoke(operation, signal, timeoutMs);
          return known(database, `nothing is connected for ${operation.kind}`).invoke(operation, signal, timeoutMs);
      }
    },
    send: http.send,
    answerOfPausing: (operation) => (operation.kind === 'function' ? functions.answerOfPausing(operation) : undefined),
    saturate: prepareAutocannon(options),
    loads: clients.fitted(scenario.loads),
    async close() {
      await clients.close();
      http.close();
      grpc.close();
      await onDemand.close();
    },
  };
}

/** The driver that keeps the data of the checked workloads. */
interface Database extends Target {
  readonly execute: FunctionContext['execute'];
}

function connectDatabase(options: ConnectOptions): Promise<Database> {
  return factsOf(options.scenario.system).store?.protocol === 'etcd' ? connectEtcd(options) : connectSql(options);
}

async function connectSql(options: ConnectOptions): Promise<Database> {
  const { metrics: registry, endpoints, names = endpoints } = options;
  const nameOf = (endpoint: string) => names[endpoints.indexOf(endpoint)] ?? endpoint;
  const access = await readAccess(options.access ?? {});
  const { client, ...target } = await connectSqlTarget({ ...options, access, metrics: registry && { registry, nameOf } });
  return {
    ...target,
    async execute(text, params = []) {
      const { results } = await client.execute(text, params);
      return { rows: results[0]?.rows ?? [] };
    },
  };
}

async function connectEtcd(options: ConnectOptions): Promise<Database> {
  const target = await connectEtcdTarget(options);
  const problem = 'execute needs a target that speaks SQL, and this one is etcd: use the endpoints of the context';
  return {
    invoke: target.invoke,
    close: () => target.close(),
    execute: () => Promise.reject(Object.assign(new Error(problem), { code: 'no-sql', maybeApplied: false })),
  };
}

/** Connects on first use. After a failure, the next use tries again. */
class DatabaseOnDemand {
  readonly #options: ConnectOptions;
  #database: Promise<Database> | undefined;

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  connected(): Promise<Database> {
    this.#database ??= connectDatabase(this.#options).catch((error: unknown) => {
      this.#database = undefined;
      throw error;
    });
    return this.#database;
  }

  async close(): Promise<void> {
    await this.#database?.then(
      (database) => database.close(),
      () => {},
    );
  }
}

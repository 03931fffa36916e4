// Connects the driver of each load to the system under test.

import { known } from '../../runtime/assert.ts';
import type { Random } from '../../runtime/random.ts';
import { workloadsWithFunctions } from '../scenario/discover.ts';
import { keepsData, type ValidLoad, type ValidScenario } from '../scenario/valid-scenario.ts';
import { factsOf } from '../systems/registry.ts';
import type { SystemAddresses } from '../systems/system-kind.ts';
import type { Closable, Driver, DriverContext, Invoke, SharedContext } from '../workloads/driver.ts';
import { workloadKind } from '../workloads/registry.ts';

export interface RunAddresses extends Omit<SystemAddresses, 'names'> {
  /** Names of the members at `endpoints`. Default: their addresses. */
  readonly names?: readonly string[];
  /** Suffix for the names of the run's tables and keys. Default: none. */
  readonly namespace?: string;
}

export interface ConnectOptions extends RunAddresses, Pick<SharedContext, 'clock' | 'random' | 'tracer' | 'metrics'> {
  readonly scenario: ValidScenario;
  /** See DriverContext. Default: `random`. */
  readonly functionRandom?: Random;
  /** Default true. */
  readonly preparesSystem?: boolean;
}

/** The drivers of one generator. */
export interface Drivers {
  /** Hands an operation to the driver of its load. */
  readonly invoke: Invoke;
  readonly byLoad?: ReadonlyMap<string, Driver>;
  /** The scenario's loads without operations that their clients lack. */
  readonly loads?: ValidScenario['loads'];
  /** Never rejects. */
  close(): Promise<void>;
}

/**
 * Connects the drivers, which create their data. Several generators may do so at once.
 * @throws RpcError or EtcdError if the system cannot be prepared; ScenarioError if a workload does
 * not fit the system or the scenario's module cannot be loaded again
 */
export async function connectDrivers({ scenario, ...options }: ConnectOptions): Promise<Drivers> {
  const written = await workloadsWithFunctions(scenario);
  const { functionRandom = options.random, preparesSystem = true, names = options.endpoints, namespace = '' } = options;
  const common = { ...options, names, namespace, timeoutMs: scenario.operationTimeoutMs };
  const connections = new SharedConnections(common);
  const context = { ...common, functionRandom, preparesSystem, store: factsOf(scenario.system).store, shared: connections.get };
  const byLoad = new Map<string, Driver>();
  const close = async () => {
    await Promise.all([...byLoad.values()].map(async (driver) => driver.close?.()));
    await connections.close();
  };
  const loads = { ...scenario.loads };
  // The `setup` of a user's client may need the tables of other loads.
  const inOrder = Object.entries(loads).toSorted(([, a], [, b]) => Number(keepsData(b.workload)) - Number(keepsData(a.workload)));
  try {
    for (const [name, load] of inOrder) {
      const { workload, executor } = load;
      const driver = await workloadKind(workload.kind).connect(workload, { ...context, load: name, executor }, written.get(name));
      byLoad.set(name, driver);
      const { without = [] } = driver;
      if (without.length > 0) loads[name] = { ...load, workload: { ...workload, without } } as ValidLoad;
    }
  } catch (error) {
    await close();
    throw error;
  }
  const invoke: Invoke = (operation, signal, timeoutMs) =>
    known(byLoad.get(operation.load), 'every load has a driver').invoke(operation, signal, timeoutMs);
  return { invoke, byLoad, loads, close };
}

/** Connects on first use. After a failure, the next use tries again. */
class SharedConnections {
  readonly #context: SharedContext;
  readonly #made = new Map<unknown, Promise<Closable>>();

  constructor(context: SharedContext) {
    this.#context = context;
  }

  readonly get: DriverContext['shared'] = <T extends Closable>(connect: (context: SharedContext) => T | Promise<T>) => {
    if (!this.#made.has(connect)) {
      const made = (async () => connect(this.#context))();
      this.#made.set(connect, made);
      made.catch(() => this.#made.delete(connect));
    }
    return this.#made.get(connect) as Promise<T>;
  };

  async close(): Promise<void> {
    await Promise.allSettled([...this.#made.values()].map(async (made) => (await made).close()));
  }
}

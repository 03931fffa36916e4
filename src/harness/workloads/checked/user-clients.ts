// Manages the user's clients: one for each virtual user, replaced when it may be broken.

import { setMaxListeners } from 'node:events';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import { asParentOfUserSpans } from '../../../telemetry/user-spans.ts';
import type { Answer } from '../operation.ts';
import { ScenarioError } from '../../options/options.ts';
import { hasFunctions, isChecked, type ValidLoad, type ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Call } from '../action.ts';
import type { ClientContext, ClientFactory, ClientLife } from './client.ts';
import { workloadKind } from '../registry.ts';
import type { Workload } from '../inputs.ts';
import { call, definitionOf } from './call.ts';
import { addressBook, missingIn } from './client-functions.ts';
import { ClientHttp, SharedHttp } from './client-http.ts';
import { failureOf, isDefinite, StackTraces, wasNotSent } from '../function-errors.ts';
import { DEADLINE_EXCEEDED } from '../http/answer.ts';
import { OutOfTime, within } from '../within.ts';

export interface UserClientsOptions {
  /** Workloads that have functions, by load. */
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly scenario: ValidScenario;
  /** host:port of the members, by service. */
  readonly services: Readonly<Record<string, readonly string[]>>;
  readonly httpEndpoints: readonly string[];
  /** See TargetAddresses. */
  readonly namespace: string;
  /** Whether this generator calls `setup`. */
  readonly preparesSystem: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly tracer?: Tracer | undefined;
}

/** Time limit for creating a client and running its `setup`, before the load. */
const SETUP_TIMEOUT_MS = 30_000;
/** Time limit for closing all clients at the end. */
const CLOSE_TIMEOUT_MS = 2_000;
/** User number of the client that reads everything back. */
const NOBODY = -1;
/** Answer for an abandoned operation. */
const GIVEN_UP: Answer = { outcome: 'fail', code: DEADLINE_EXCEEDED };

export class UserClients {
  readonly #loads = new Map<string, ClientsOfLoad>();
  readonly #http: SharedHttp;

  private constructor(options: UserClientsOptions) {
    const { workloads, scenario, clock, httpEndpoints, tracer } = options;
    this.#http = new SharedHttp(clock, httpEndpoints, tracer);
    for (const [load, { workload }] of Object.entries(scenario.loads))
      if (isChecked(workload) && hasFunctions(workload)) {
        const { client } = workloads.get(load) as { readonly client: ClientFactory<object> };
        this.#loads.set(load, new ClientsOfLoad(load, client, this.#http, options));
      }
  }

  /** Learns the functions of each load's clients, and sets up the system. @throws ScenarioError */
  static async prepare(options: UserClientsOptions): Promise<UserClients> {
    const clients = new UserClients(options);
    try {
      for (const load of clients.#loads.values()) await load.prepare();
    } catch (error) {
      await clients.close();
      throw error;
    }
    return clients;
  }

  /** Annotates each load with the functions that its clients lack. */
  fitted(loads: ValidScenario['loads']): ValidScenario['loads'] {
    return Object.fromEntries(
      Object.entries(loads).map(([name, load]) => {
        const without = this.#loads.get(name)?.missing ?? [];
        return [name, without.length === 0 ? load : ({ ...load, workload: { ...load.workload, without } } as ValidLoad)];
      }),
    );
  }

  has(load: string): boolean {
    return this.#loads.has(load);
  }

  invoke(operation: Call & { readonly load: string }, signal: AbortSignal, timeoutMs?: number): Promise<Answer> {
    return known(this.#loads.get(operation.load), `the load ${operation.load} has clients`).invoke(operation, signal, timeoutMs);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#loads.values()].map((load) => load.close()));
    this.#http.close();
  }
}

interface Live {
  readonly client: object & ClientLife;
  /** Ends the client's requests and closes it. */
  readonly discard: () => void;
}

class ClientsOfLoad {
  readonly #load: string;
  readonly #make: ClientFactory<object>;
  readonly #http: SharedHttp;
  readonly #options: UserClientsOptions;
  readonly #usualTimeoutMs: number;
  readonly #address: (service?: string) => string;
  readonly #stacks = new StackTraces();
  /** By user. After an operation was given up, its user may have two clients at work. */
  readonly #idle = new Map<number, Live>();
  readonly #all = new Set<Live>();
  readonly #closing = new Set<Promise<unknown>>();
  missing: readonly string[] = [];

  constructor(load: string, make: ClientFactory<object>, http: SharedHttp, options: UserClientsOptions) {
    this.#load = load;
    this.#make = make;
    this.#http = http;
    this.#options = options;
    this.#usualTimeoutMs = options.scenario.operationTimeoutMs;
    this.#address = addressBook(options.services);
  }

  async prepare(): Promise<void> {
    const { scenario, clock, preparesSystem } = this.#options;
    const workload = known(scenario.loads[this.#load], 'a load').workload;
    const { checked } = workloadKind(workload.kind);
    const parts = known(checked, 'only checked workloads have clients');
    const path = `loads.${this.#load}.workload.client`;
    const prepare = async () => {
      const live = await this.#connect(NOBODY);
      this.missing = missingIn(live.client, parts, path);
      this.#idle.set(NOBODY, live);
      if (!preparesSystem) return;
      await live.client.setup?.();
      for (const [name, prepareWith] of Object.entries(parts.preparations))
        if (!this.missing.includes(name)) await prepareWith(live.client, workload, this.#nameOf);
    };
    try {
      await within({ clock, timeoutMs: SETUP_TIMEOUT_MS }, prepare);
    } catch (error) {
      if (error instanceof ScenarioError) throw error;
      const { code, message } = failureOf(error);
      const reason = error instanceof OutOfTime ? `it took longer than ${formatDuration(SETUP_TIMEOUT_MS)}` : message || code;
      throw new ScenarioError([`${path} could not be made ready: ${reason}`], { cause: error });
    }
  }

  async invoke(operation: Call, signal: AbortSignal, timeoutMs = this.#usualTimeoutMs): Promise<Answer> {
    const { user = NOBODY } = operation;
    const { isRead = false } = definitionOf(operation);
    let live = this.#idle.get(user);
    this.#idle.delete(user);
    let isCalled = false;
    let isGivenUp = false;
    const giveUp = () => {
      isGivenUp = true;
      live?.discard();
    };
    const carryOut = async () => {
      live ??= await this.#connect(user);
      if (isGivenUp) live.discard();
      else isCalled = true;
      return isCalled ? call(live.client, operation, this.#nameOf) : GIVEN_UP;
    };
    try {
      const limits = { clock: this.#options.clock, timeoutMs, signal, giveUp };
      const answer = await within(limits, () => asParentOfUserSpans(carryOut));
      this.#giveBack(user, live);
      return answer;
    } catch (error) {
      const failure = failureOf(error);
      // Only such an error proves that the connection still works.
      if (isDefinite(error)) this.#giveBack(user, live);
      else live?.discard();
      const stack = this.#stacks.first(this.#load, failure, error);
      const changedNothing = isRead || !isCalled || failure.outcome === 'fail' || wasNotSent(error);
      return { ...failure, outcome: changedNothing ? 'fail' : 'info', ...(stack !== undefined && { stack }) };
    }
  }

  async close(): Promise<void> {
    for (const live of this.#all) live.discard();
    await within({ clock: this.#options.clock, timeoutMs: CLOSE_TIMEOUT_MS }, () => Promise.all(this.#closing)).catch(() => {});
  }

  #giveBack(user: number, live: Live | undefined): void {
    if (live === undefined || !this.#all.has(live)) return;
    if (this.#idle.has(user)) live.discard();
    else this.#idle.set(user, live);
  }

  readonly #nameOf = (key: number): string => {
    const { namespace } = this.#options;
    return namespace === '' ? String(key) : `${namespace.slice(1)}-${key}`;
  };

  async #connect(user: number): Promise<Live> {
    const { services, namespace, random } = this.#options;
    const abort = new AbortController();
    setMaxListeners(0, abort.signal);
    const http = new ClientHttp(this.#http, abort.signal);
    const context: ClientContext = {
      address: this.#address,
      addresses: services,
      http,
      user,
      run: namespace.slice(1),
      random: random.fork(`${this.#load}/client/${user}`),
      signal: abort.signal,
    };
    const client = await this.#make(context);
    if (typeof client !== 'object' || client === null)
      throw new ScenarioError([`loads.${this.#load}.workload.client must return an object with a function for each operation`]);
    const live: Live = {
      client,
      discard: () => {
        if (!this.#all.delete(live)) return;
        abort.abort(new Error('the client is no longer used'));
        http.cancel();
        this.#close(client);
      },
    };
    this.#all.add(live);
    return live;
  }

  /** Ignores errors. A broken connection may be the reason for closing the client. */
  #close(client: ClientLife): void {
    const closing = (async () => client.close?.())().catch(() => {});
    this.#closing.add(closing);
    void closing.then(() => this.#closing.delete(closing));
  }
}

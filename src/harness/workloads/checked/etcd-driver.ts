// Translates planned operations for an etcd cluster, and its responses into Jepsen outcomes. Each register, set element, bank
// account and whole list is stored under one key. An append or a transfer reads, writes if nothing has changed since, and
// otherwise tries again. The checkers trust every failure that is reported as definite: see etcd-errors.ts.

import { known } from '../../../runtime/assert.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { backoffDelays } from '../../../reference/retry/backoff.ts';
import {
  type Compare,
  EtcdEndpoint,
  type EtcdCallOptions,
  type KeyValue,
  type TxnResponse,
} from '../../systems/kinds/etcd/api/etcd-api.ts';
import { EtcdError } from '../../systems/kinds/etcd/api/etcd-errors.ts';
import type { Call } from '../action.ts';
import type { Invoke, KnownMember, MemberReader, SharedContext } from '../driver.ts';
import type { CheckedParts } from './client-operation.ts';
import type { KeyValueStore } from './databases.ts';
import { call } from './call.ts';
import { placesOf } from './members.ts';

/** Time for the cluster to become ready before the load. */
const SETUP_TIMEOUT_MS = 30_000;
/** Keys per page of a final read. A response of this size is far below the size limit. */
const PAGE = 10_000;
const BACKOFF = { baseMs: 20, capMs: 200 };

/**
 * Connects, and resolves once the cluster serves reads.
 * @throws EtcdError
 */
export async function connectEtcd(context: SharedContext): Promise<EtcdStore> {
  const store = new EtcdStore(context);
  try {
    await store.waitUntilItServes();
  } catch (error) {
    store.close();
    throw error;
  }
  return store;
}

interface Limits {
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

class EtcdStore {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #prefix: string;
  readonly #usualTimeoutMs: number;
  readonly #endpoints: readonly EtcdEndpoint[];
  readonly #context: SharedContext;
  /** Stores that each read from a single member. */
  readonly #ofMembers: EtcdStore[] = [];
  #turn = 0;

  constructor(context: SharedContext) {
    const { endpoints, namespace, timeoutMs, clock, random } = context;
    this.#context = context;
    this.#clock = clock;
    this.#random = random;
    this.#prefix = `windtunnel${namespace}/`;
    this.#usualTimeoutMs = timeoutMs;
    this.#endpoints = endpoints.map((address) => new EtcdEndpoint(address, clock));
  }

  async waitUntilItServes(): Promise<void> {
    await this.#call(true, this.#setupLimits(), (endpoint, options) => endpoint.range({ key: this.#key('') }, options));
  }

  /** Creates the keys that a workload needs. Several callers may do so at the same time. @throws EtcdError */
  async prepare<Valid>({ etcd, preparations }: CheckedParts<Valid>, workload: Valid): Promise<void> {
    const client = etcd?.(this.#store(this.#setupLimits()));
    for (const prepare of Object.values(preparations)) await prepare(client, workload, String);
  }

  #setupLimits(): Limits {
    return { deadlineMs: this.#clock.now() + SETUP_TIMEOUT_MS };
  }

  /** Returns the function that carries out the operations of one workload. */
  invoker<Valid>({ etcd, operations }: CheckedParts<Valid>): Invoke<Call> {
    const makeClient = known(etcd, 'a valid workload has a client for etcd');
    return async (operation, signal, timeoutMs = this.#usualTimeoutMs) => {
      try {
        const client = makeClient(this.#store({ deadlineMs: this.#clock.now() + timeoutMs, signal }));
        return await call(operations, client, operation, String);
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        return { outcome: error.maybeApplied ? 'info' : 'fail', code: error.code };
      }
    };
  }

  /** Returns a reader for each member. A member serves a read from its own copy, once that copy has caught up with the leader. */
  memberReaders<Valid>(parts: CheckedParts<Valid>, members: readonly KnownMember[]): MemberReader[] {
    return placesOf({ etcd: this.#context.endpoints }, members).map(({ name, address }) => {
      const store = new EtcdStore({ ...this.#context, endpoints: [address] });
      this.#ofMembers.push(store);
      return { name, invoke: store.invoker(parts), wasReached: () => true };
    });
  }

  close(): void {
    for (const store of this.#ofMembers) store.close();
    for (const endpoint of this.#endpoints) endpoint.close();
  }

  /** Returns a store whose calls all end by the deadline of `limits`. */
  #store(limits: Limits): KeyValueStore {
    return {
      get: async (key) => decodeValueIfFound(await this.#read(this.#key(key), limits)),
      put: (key, value) => this.#put(this.#key(key), value, limits),
      replace: (key, from, to) => {
        const holds: Compare = { key: this.#key(key), result: 'EQUAL', target: 'VALUE', value: Buffer.from(from) };
        return this.#writeIf([holds], [[this.#key(key), Buffer.from(to)]], limits);
      },
      list: (prefix) => this.#readAll(prefix, limits),
      change: (names, decide) =>
        this.#change(
          names.map((name) => this.#key(name)),
          decide,
          limits,
        ),
    };
  }

  /**
   * Reads the keys, lets `decide` compute new values, and writes them if the keys have not changed since. Retries on conflict.
   */
  async #change(keys: readonly Uint8Array[], decide: Parameters<KeyValueStore['change']>[1], limits: Limits): Promise<boolean> {
    for (const delayMs of backoffDelays(BACKOFF, this.#random)) {
      const found = await this.#readTogether(keys, limits);
      const decided = decide(found.map(decodeValueIfFound));
      if (decided === undefined) return false;
      const same = keys.map((key, at) => unchanged(key, found[at]?.modRevision));
      const writes = keys.flatMap((key, at): [Uint8Array, Uint8Array][] => {
        const value = decided[at];
        return value === undefined ? [] : [[key, Buffer.from(value)]];
      });
      if (await this.#writeIf(same, writes, limits)) return true;
      if (!(await this.#pause(delayMs, limits))) break;
    }
    throw new EtcdError('conflict', 'concurrent writes kept conflicting until the deadline', { maybeApplied: false });
  }

  async #put(key: Uint8Array, value: string, limits: Limits): Promise<void> {
    await this.#call(false, limits, (endpoint, options) => endpoint.put({ key, value: Buffer.from(value) }, options));
  }

  /** Writes if all comparisons hold. Resolves with whether they did. */
  async #writeIf(compare: readonly Compare[], writes: readonly [Uint8Array, Uint8Array][], limits: Limits): Promise<boolean> {
    const request = { compare, success: writes.map(([key, value]) => ({ requestPut: { key, value } })) };
    const answer = await this.#call(false, limits, (endpoint, options) => endpoint.txn(request, options));
    return answer.succeeded === true;
  }

  async #read(key: Uint8Array, limits: Limits): Promise<KeyValue | undefined> {
    const { kvs = [] } = await this.#call(true, limits, (endpoint, options) => endpoint.range({ key }, options));
    return kvs[0];
  }

  /** Reads all keys at the same moment. */
  async #readTogether(keys: readonly Uint8Array[], limits: Limits): Promise<(KeyValue | undefined)[]> {
    const [first, ...others] = keys;
    if (first !== undefined && others.length === 0) return [await this.#read(first, limits)];
    const request = { compare: [], success: keys.map((key) => ({ requestRange: { key } })) };
    const { responses = [] }: TxnResponse = await this.#call(true, limits, (endpoint, options) => endpoint.txn(request, options));
    return keys.map((_, at) => responses[at]?.responseRange?.kvs?.[0]);
  }

  /** Reads all values whose keys have this prefix, in the order of the keys. All pages are read at the same revision. */
  async #readAll(name: string, limits: Limits): Promise<string[]> {
    const values: string[] = [];
    let key = this.#key(name);
    const rangeEnd = endOf(key);
    let revision: string | undefined;
    for (;;) {
      const request = { key, rangeEnd, limit: PAGE, ...(revision !== undefined && { revision }) };
      const { header, kvs = [], more } = await this.#call(true, limits, (endpoint, options) => endpoint.range(request, options));
      for (const each of kvs) values.push(valueOf(each));
      const last = kvs.at(-1);
      if (more !== true || last === undefined) return values;
      revision ??= header?.revision;
      key = Buffer.concat([last.key, Buffer.of(0)]);
    }
  }

  /**
   * Calls the endpoints in turn until one responds. Retries only if nothing was applied or the call is repeatable, because a
   * second attempt could apply the operation again.
   */
  async #call<T>(
    repeatable: boolean,
    limits: Limits,
    attempt: (endpoint: EtcdEndpoint, options: EtcdCallOptions) => Promise<T>,
  ): Promise<T> {
    const { deadlineMs, signal } = limits;
    const delays = backoffDelays(BACKOFF, this.#random);
    let previous: EtcdError | undefined;
    for (;;) {
      const timeoutMs = deadlineMs - this.#clock.now();
      try {
        if (timeoutMs <= 0)
          throw new EtcdError('expired', 'the operation timed out before its request was sent', { maybeApplied: false });
        return await attempt(this.#next(), { timeoutMs, signal });
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        const again = error.retryable && (repeatable || !error.maybeApplied);
        if (again && (await this.#pause(delays.next().value, limits))) {
          previous = error;
          continue;
        }
        // The deadline may cut off the last attempt. The attempt before it then names the real cause.
        const cause = previous === undefined || previous.code === error.code ? '' : `; previous attempt: ${previous.message}`;
        // Report a failed read as "not applied", whatever the reason. This also holds for the read with which an update begins,
        // because the update has not written anything yet.
        throw new EtcdError(error.code, error.message + cause, { maybeApplied: error.maybeApplied && !repeatable, cause: error });
      }
    }
  }

  /** Waits before a retry. Resolves with false at once if the pause would pass the deadline, or when `signal` is aborted. */
  async #pause(delayMs: number, { deadlineMs, signal }: Limits): Promise<boolean> {
    if (this.#clock.now() + delayMs >= deadlineMs) return false;
    return sleep(this.#clock, delayMs, signal).then(
      () => true,
      () => false,
    );
  }

  /** Returns the next endpoint in turn, and prefers those that are connected. */
  #next(): EtcdEndpoint {
    const all = this.#endpoints;
    const inTurn = all.map((_, at) => known(all[(this.#turn + at) % all.length], 'an endpoint'));
    const connected = inTurn.map((endpoint) => endpoint.connected);
    const chosen = Math.max(0, connected.indexOf(true));
    this.#turn = (this.#turn + chosen + 1) % all.length;
    return known(inTurn[chosen], 'an endpoint');
  }

  #key(name: string): Uint8Array {
    return Buffer.from(`${this.#prefix}${name}`);
  }
}

/**
 * Returns a comparison that holds if the key has not changed.
 * @param revision '0' or undefined if the key does not exist
 */
function unchanged(key: Uint8Array, revision: string | undefined): Compare {
  return { key, result: 'EQUAL', target: 'MOD', modRevision: revision ?? '0' };
}

function valueOf({ value = Buffer.of() }: KeyValue): string {
  return Buffer.from(value).toString();
}

function decodeValueIfFound(found: KeyValue | undefined): string | undefined {
  return found && valueOf(found);
}

/** Returns the first key that sorts after all keys with this prefix. */
function endOf(prefix: Uint8Array): Uint8Array {
  const end = Buffer.from(prefix);
  end[end.length - 1] = known(end.at(-1), 'a prefix is not empty') + 1;
  return end;
}

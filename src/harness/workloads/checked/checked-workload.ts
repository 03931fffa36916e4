// Defines checked workloads, whose results are recorded and verified. A built-in client or the user's client makes the calls.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import type { HistoryHeader } from '../../history/event.ts';
import type { Check } from '../checks.ts';
import { options as strictOptions } from '../../options/options.ts';
import type { Call } from '../action.ts';
import { AwaitedWrites } from './awaited-writes.ts';
import type { ClientFactory } from './client.ts';
import { GRPC_STATUSES } from '../grpc/status-names.ts';
import { sqlErrorCodes } from '../sql/sql.ts';
import { type CheckedParts, type ClientOperation, type Preparation, REFUSALS } from './client-operation.ts';
import type { KeyValueStore, SqlSupport } from './databases.ts';
import type { AnyWorkloadKind, Plan, PlanContext, WorkloadKind } from '../workload-kind.ts';

export interface CheckedData {
  /** Whether a function in the scenario's module makes the clients. */
  readonly hasClient?: boolean;
  /** Functions that the client lacks. Known once the first client has been created. */
  readonly without?: readonly string[];
}

type Written = { readonly kind: string; readonly client?: ClientFactory<object> };
type PlannedCall = Pick<Call, 'operation' | 'key' | 'value' | 'pauseMs'>;
type Options<Shape extends z.ZodRawShape> = z.output<z.ZodObject<Shape>>;

export interface WorkloadDefinition<Kind extends string, Shape extends z.ZodRawShape, Client> {
  /** Name, such as 'registers'. Custom kinds have a '-' in their names: 'shop-stock'. */
  readonly kind: Kind;
  /** One line that says what the operations do and what is checked. */
  readonly summary: string;
  /** Options other than `kind` and `client`. */
  readonly options: Shape;
  /** The operations, keyed by their names in statistics and histories. */
  readonly operations: Readonly<Record<string, ClientOperation<Client>>>;
  readonly preparations?: Readonly<Record<string, Preparation<Client, Options<Shape>>>>;
  /** Makes the guard of a user's client, for operations that remove data. Default: none. */
  readonly guard?: CheckedParts<never, Client>['guard'];
  /** Names of the options that describe the objects in the system. All loads of this kind must agree on them. Default: none. */
  readonly sharedOptions?: readonly (string & keyof Shape)[];
  /** Returns the names of the operations that a workload with these options can run. Default: all. */
  readonly operationNames?: (workload: Options<Shape>) => string[];
  /**
   * Tables and client with which the workload runs on Windtunnel's own cluster. Default: the workload needs a user's client
   * there.
   */
  readonly sql?: SqlSupport<Client, Options<Shape>>;
  /** Makes the client with which the workload runs on etcd. */
  readonly etcd?: (store: KeyValueStore) => Client;
  /** The history header, whose model selects the checker. Default: no checker. */
  readonly history?: (workload: Options<Shape>) => HistoryHeader;
  /** Returns how long a sound system may refuse every operation, in milliseconds, as while a lock is held. Default 0. */
  readonly refusesForMs?: (workload: Options<Shape>) => number;
  /** Further checks, by name. */
  readonly checks?: Readonly<Record<string, Check>>;
  readonly plan: (workload: Options<Shape> & CheckedData, context: PlanContext) => Plan<PlannedCall>;
}

/** A checked workload's descriptor. InputOf infers the option types from `Shape` and `Client`. */
export interface CheckedWorkload<Kind extends string, Shape extends z.ZodRawShape, Client> extends AnyWorkloadKind {
  readonly kind: Kind;
  readonly shape: Shape;
  readonly madeBy?: ClientFactory<Client>;
}

/** The options that users write for a kind of workload. */
export type InputOf<Descriptor> =
  Descriptor extends CheckedWorkload<infer Kind, infer Shape, infer Client>
    ? { readonly kind: Kind } & { readonly [Option in keyof Shape]?: z.input<Shape[Option]> } & {
        /**
         * Makes the client, an object with an async function for each operation. Default: a built-in client, if the workload has
         * one for the system. See docs/guides/correctness.md.
         */
        readonly client?: ClientFactory<Client>;
      }
    : never;

/**
 * Defines a kind of checked workload.
 * @example
 * ```ts
 * import { defineWorkload } from '@windtunnel/harness/scenario';
 * const call = (client: { stock(): Promise<number> }) => client.stock();
 * export const stock = defineWorkload({
 *   kind: 'read-stock',
 *   summary: 'reads the stock, which is never negative',
 *   options: {},
 *   operations: { stock: { usage: 'stock()', call, found: (value) => value } },
 *   plan: () => ({ next: () => ({ operation: 'stock' }) }),
 *   checks: { notNegative: (history) => history.filter(({ output }) => output < 0) },
 * });
 * ```
 */
export function defineWorkload<const Kind extends string, Shape extends z.ZodRawShape, Client>(
  definition: WorkloadDefinition<Kind, Shape, Client>,
): CheckedWorkload<Kind, Shape, Client> {
  type Valid = Options<Shape> & CheckedData;
  const { kind, summary, options, operations, preparations = {}, sharedOptions = [], sql, etcd, checks = {} } = definition;
  const history = definition.history ?? (() => ({ model: 'own' }));
  const refusesForMs = definition.refusesForMs ?? (() => 0);
  const client = () =>
    z.custom<ClientFactory<Client>>((value) => typeof value === 'function', 'must be a function that returns a client');
  const checked = {
    operations,
    guard: definition.guard,
    preparations,
    sharedOptions,
    sql,
    etcd,
    history,
    refusesForMs,
    checks,
  } as unknown as CheckedParts<Valid>;
  const descriptor: WorkloadKind<Written, Valid & { readonly client?: unknown }, Valid, Call> = {
    describes: 'workload',
    kind,
    summary,
    schema: deferred(() => strictOptions({ kind: z.literal(kind), ...options, client: client().optional() })),
    valid: ({ client: made, ...same }) => ({ ...same, ...(made !== undefined && { hasClient: true }) }) as unknown as Valid,
    operationNames: definition.operationNames ?? (() => Object.keys(operations)),
    hasFunctions: ({ hasClient }) => hasClient === true,
    keepsData: ({ hasClient }) => hasClient !== true,
    problems(path, workload, { store }) {
      const isIdle =
        'mix' in workload && Object.values<number>(workload['mix'] as object as never).every((weight) => weight === 0);
      const hasClient = workload.hasClient === true || (store !== undefined && definition[store.protocol] !== undefined);
      return [
        ...(isIdle ? [`${path}.mix must have at least one weight above 0`] : []),
        ...(hasClient ? [] : [withoutClient(path)]),
      ];
    },
    files: undefined,
    secretOptions: [],
    async errorCodes({ hasClient }, { isMeant, store }) {
      // A user's client may throw any error code, so the possible codes cannot be listed. The exception is a refusal, such as a
      // failed compare-and-set, which has the same code with every client.
      if (hasClient === true && !REFUSALS.some(isMeant)) return undefined;
      if (store?.protocol !== 'etcd') return sqlErrorCodes();
      return {
        listed: (await import('../../systems/kinds/etcd/api/etcd-errors.ts')).ETCD_CODES,
        unlisted: GRPC_STATUSES.slice(1),
      };
    },
    requestSpan: undefined,
    plan(workload, context) {
      const plan = definition.plan(workload, context);
      const writes = new AwaitedWrites(checked.history(workload).model);
      return {
        next: (user) => ({ kind: 'call', workload: kind, user: context.numberInLoad(user), ...plan.next(user) }),
        learn(action, outcome, found) {
          if (outcome === 'ok') writes.add(action, found);
          plan.learn?.(action, outcome, found);
        },
        finalReads: () =>
          writes.attachTo(plan.finalReads?.() ?? []).map((planned) => ({ kind: 'call', workload: kind, ...planned })),
      };
    },
    async connect(workload, context, written) {
      const make = written?.client;
      if (make !== undefined) return (await import('./user-clients.ts')).connectUserClients(workload, context, checked, make);
      if (context.store?.protocol === 'etcd') {
        const store = await context.shared((await import('./etcd-driver.ts')).connectEtcd);
        await store.prepare(checked, workload);
        return { invoke: store.invoker(checked), members: (members) => store.memberReaders(checked, members) };
      }
      const store = await context.shared((await import('../sql/driver.ts')).connectSql);
      await store.setUp(sql?.tables(store.table, workload) ?? []);
      return { invoke: store.invoker(checked) };
    },
    checked,
  };
  const withoutClient = (path: string) => {
    const usages = Object.values(operations).flatMap(({ isOptional, usage }) => (isOptional === true ? [] : [usage]));
    const needed = [...new Set(usages)].join(', ');
    const known =
      sql === undefined && etcd === undefined
        ? 'there is none for this kind'
        : `Windtunnel has one for ${sql === undefined ? '' : 'its own nodes and '}etcd only (--endpoint host:port, or external() with a protocol)`;
    return `${path}.client is missing: it must be a function that returns an object with ${needed}; ${known}`;
  };
  return { ...descriptor, shape: options } as unknown as CheckedWorkload<Kind, Shape, Client>;
}

/**
 * Returns the number in a value that a system stores as number, text or null.
 * @example
 * ```ts
 * import { numberFrom } from '@windtunnel/harness/scenario';
 * const found = numberFrom('42'); // 42
 * ```
 */
export function numberFrom(value: unknown): unknown {
  if (value === undefined || value === null) return null;
  if (typeof value === 'bigint' || (typeof value === 'string' && /^-?\d{1,16}$/.test(value))) return Number(value);
  return value;
}

/**
 * Applies `numberFrom` to each element of a list or a set.
 * @example
 * ```ts
 * import { numbersFrom } from '@windtunnel/harness/scenario';
 * const found = numbersFrom(new Set(['1', '2'])); // [1, 2]
 * ```
 */
export function numbersFrom(value: unknown): unknown {
  if (value === undefined || value === null) return null;
  return value instanceof Set || Array.isArray(value) ? [...(value as Iterable<unknown>)].map(numberFrom) : value;
}

export function firstColumn(rows: readonly (readonly unknown[])[]): unknown[] {
  return rows.map(([value]) => value);
}

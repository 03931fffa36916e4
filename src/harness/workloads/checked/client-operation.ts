import type { HistoryHeader } from '../../history/event.ts';
import type { Call } from '../action.ts';
import type { Check } from '../checks.ts';
import type { KeyValueStore, SqlSupport } from './databases.ts';

interface CallArguments<Value> extends Pick<Call, 'awaited' | 'patienceMs'> {
  /** Name under which the system stores the object that the operation works on, such as a register's key. */
  readonly key: string;
  readonly value: Value;
  /** Returns the name under which the system stores the object with this number, for operations on several objects. */
  readonly nameOf: (key: number) => string;
}

export interface ClientOperation<Client> {
  /** Signature of the call, for messages: 'write(key, value)', or 'add(delta) or increment()'. */
  readonly usage: string;
  // oxlint-disable-next-line typescript/no-explicit-any -- the plan knows the type.
  readonly call: (client: Client, call: CallArguments<any>) => Promise<unknown>;
  /** Name of the operation's function in the history. Default: the name of the operation. */
  readonly recordedAs?: string;
  /** Whether the operation only reads. Such an operation has changed nothing, whatever its outcome. */
  readonly isRead?: boolean;
  /** Whether the history counts `pauseMs` as part of the operation. Default: the operation begins with the call. */
  readonly includesPause?: boolean;
  /** Whether a client may lack this function. The operation is then never planned. */
  readonly isOptional?: boolean;
  /** Converts the client's result to the value that the history records. Absent if the result has no content. */
  readonly found?: (answer: unknown, nameOf: CallArguments<unknown>['nameOf']) => unknown;
  /** Error code to record if the client returns false, which means that a condition did not hold and nothing changed. */
  readonly refusal?: Refusal;
  /** Code under which statistics count the result false as refused. Unlike with `refusal`, the history records an `ok`. */
  readonly refusedAs?: 'lock-held' | 'stale-token';
  /** Whether the operation relies on the client's session, so that the history must say when the run has closed the client. */
  readonly needsSession?: boolean;
}

/** The operations of a workload, by name. */
export type ClientOperations<Client = unknown> = Readonly<Record<string, ClientOperation<Client>>>;

/** Returns the names of the client functions that can carry out an operation. A client needs one of them. */
export function functionsOf({ usage }: Pick<ClientOperation<never>, 'usage'>): string[] {
  return [...usage.matchAll(/(\w+)\(/g)].map(([, name = '']) => name);
}

/** Error codes of refusals: a condition did not hold, and nothing went wrong. The last code is for users' own workloads. */
export const REFUSALS = ['cas-mismatch', 'insufficient-funds', 'transaction-aborted', 'condition-not-met'] as const;
type Refusal = (typeof REFUSALS)[number];

/** Creates the objects that the operations need, such as accounts, by calling an optional function of the client. */
export type Preparation<Client, Options> = (
  client: Client,
  workload: Options,
  nameOf: (key: number) => string,
) => Promise<unknown>;

/** Stands between some operations and a user's client, to protect data that is not the run's. */
export interface ClientGuard<Client> {
  /** Replacements for the `call` of operations, by the operation's name. */
  readonly calls: Readonly<Record<string, ClientOperation<Client>['call']>>;
  /** Sentences for the notes of the run. */
  readonly notes: () => string[];
  close(): void;
}

export interface CheckedParts<Valid, Client = unknown> {
  readonly operations: ClientOperations<Client>;
  readonly guard: ((run: { readonly namespace: string }) => ClientGuard<Client>) | undefined;
  /** The preparations, keyed by the names of the client's functions. */
  readonly preparations: Readonly<Record<string, Preparation<Client, Valid>>>;
  /** Names of the options that describe the objects in the system. All loads of this kind must agree on them. */
  readonly sharedOptions: readonly string[];
  /**
   * `sql` and `etcd` are the built-in clients for those systems. If such a client is undefined, the workload needs a user's
   * client there.
   */
  readonly sql: SqlSupport<Client, Valid> | undefined;
  readonly etcd: ((store: KeyValueStore) => Client) | undefined;
  /** The history header, whose model selects the checker. */
  history(workload: Valid): HistoryHeader;
  /** Returns how long a sound system may refuse every operation, in milliseconds. */
  refusesForMs(workload: Valid): number;
  /** Further checks, by name. */
  readonly checks: Readonly<Record<string, Check>>;
}

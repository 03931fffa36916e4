// Database interfaces that Windtunnel's built-in clients use.

/** A cluster with Windtunnel's SQL interface. */
export interface SqlDatabase {
  /** Returns a table's name in this run. */
  readonly table: (name: string) => string;
  /** Runs a statement. On failure, the error says whether the statement may have been applied. */
  readonly execute: (
    sql: string,
    params?: readonly (number | string | null)[],
  ) => Promise<{ readonly rows: readonly (readonly unknown[])[]; readonly rowsAffected: number }>;
}

export interface SqlSupport<Client, Options> {
  /** Statements that create the tables. They may run several times. */
  readonly tables: (table: SqlDatabase['table'], workload: Options) => readonly string[];
  readonly client: (database: SqlDatabase) => Client;
}

/** An etcd cluster. Values are text. */
export interface KeyValueStore {
  readonly get: (key: string) => Promise<string | undefined>;
  readonly put: (key: string, value: string) => Promise<void>;
  /** Writes `to` if the current value is `from`. Resolves with whether it wrote. */
  readonly replace: (key: string, from: string, to: string) => Promise<boolean>;
  /** Values of all keys with this prefix, at one moment, in the order of the keys. */
  readonly list: (prefix: string) => Promise<string[]>;
  /**
   * Replaces the values of keys in one transaction. `decide` returns the new values, with undefined for keys that keep their
   * value. If `decide` returns nothing, nothing changes, and the result is false.
   */
  readonly change: (
    keys: readonly string[],
    decide: (values: readonly (string | undefined)[]) => readonly (string | undefined)[] | undefined,
  ) => Promise<boolean>;
}

/** Formats a number up to 2^53 as text that sorts in the same order. */
export function ordered(value: number | string): string {
  return String(value).padStart(16, '0');
}

/** A fixed parameter, or a number that is new for each operation. */
export type SqlParameter =
  | number
  | string
  | null
  | {
      /** A random integer between these bounds, both included. */
      readonly integer: readonly [low: number, high: number];
    }
  | {
      /** An integer that no other operation of the run has. */
      readonly unique: true;
    };

export interface SqlStatement {
  /** Name in statistics and thresholds. Default 'sql' and the position: 'sql1'. */
  readonly name?: string;
  /** The statement, with a `?` for each parameter. */
  readonly sql: string;
  /** Values of the parameters: fixed ones, or objects for numbers that change each time. */
  readonly params?: readonly SqlParameter[];
  /** How often the statement is chosen, relative to the others, > 0. Default 1. */
  readonly weight?: number;
}

/** Runs SQL statements that you supply, and measures their speed. The workload does not check their results. */
export interface SqlWorkload {
  readonly kind: 'sql';
  /** Statements to run once, in order, before the load. */
  readonly setup?: readonly string[];
  /** One or more statements. Each operation runs one of them. */
  readonly statements: readonly SqlStatement[];
}

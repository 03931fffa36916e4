// The rules of faults on databases, and the data that links report about them. A command of Redis is a statement too.

export type StatementRule =
  /** Writes fail on the connections that were open when the rule was applied. */
  | { readonly action: 'read-only' }
  /** Statements that name the table wait until `durationMs` after the rule was applied. The server waits, so it must know the time. */
  | { readonly action: 'lock'; readonly table: string; readonly durationMs: number };

/** `lost`: the write was committed, and the link dropped the reply that said so. */
export type StatementFault = 'lost' | 'refused' | 'blocked';

export interface StatementCounters extends Record<StatementFault, number> {
  /** The statement without its values. */
  readonly name: string;
  readonly tables: readonly string[];
  calls: number;
  writes: number;
  /** Blocked statements that the server ended with an error, as after a timeout or a cancellation. */
  timedOut: number;
}

/** `linkStatement` in the schema of details.json describes the fields. */
export interface RecordedStatement {
  readonly from: string;
  readonly to: string;
  readonly protocol: string;
  readonly name: string;
  readonly tables: string[];
  readonly connection: number;
  readonly drivers?: string[];
  readonly startMs: number;
  endMs?: number | undefined;
  readonly digest?: string | undefined;
  isCumulative?: boolean;
  error?: string | undefined;
  fault?: StatementFault;
}

// Workloads with users' own requests as plain data, with defaults and durations in milliseconds.

/** A fixed parameter, or a number that is new for each operation. */
export type SqlParameter =
  | number
  | string
  | null
  /** An integer, both bounds included. */
  | { readonly integer: readonly [low: number, high: number] }
  /** An integer that no other operation of the run has. */
  | { readonly unique: true };

export interface ValidSqlStatement {
  readonly name: string;
  readonly sql: string;
  readonly params: readonly SqlParameter[];
  readonly weight: number;
}

export interface ValidSql {
  readonly kind: 'sql';
  readonly setup: readonly string[];
  readonly statements: readonly ValidSqlStatement[];
}

export interface ValidHttp {
  readonly kind: 'http';
  readonly url: string;
  /** Undefined for the target's HTTP servers. */
  readonly service?: string | undefined;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | { readonly base64: string } | undefined;
  /** Undefined for 200 to 299. */
  readonly expectStatus: readonly number[] | undefined;
  /** Whether a function in the scenario's module makes each request. */
  readonly isMade?: boolean | undefined;
  /** Whether a function in the scenario's module judges the answers. */
  readonly isChecked?: boolean | undefined;
  /** Undefined to use the scenario's timeout. */
  readonly timeoutMs?: number | undefined;
  /** Maximum connections per endpoint. Undefined for as many as needed. */
  readonly connections?: number | undefined;
  /** Limit for a body that the check receives. Undefined for the default. */
  readonly maxAnswerBytes?: number | undefined;
  readonly http2?: boolean | undefined;
  readonly tls?: ValidTls | undefined;
  /** Path of a unix socket to connect to instead of the URL's host. */
  readonly socketPath?: string | undefined;
}

export interface ValidGrpc {
  readonly kind: 'grpc';
  /** Undefined to ask the server. */
  readonly proto?: string | undefined;
  readonly importPaths: readonly string[];
  readonly method: string;
  /** Undefined for the target's gRPC servers. */
  readonly service?: string | undefined;
  /** Undefined if a function in the scenario's module makes each request. */
  readonly request: Readonly<Record<string, unknown>> | readonly Readonly<Record<string, unknown>>[] | undefined;
  readonly metadata: Readonly<Record<string, string>>;
  /** Whether a function in the scenario's module judges the replies. */
  readonly isChecked: boolean;
  readonly replies?: number | undefined;
  /** Undefined to use the scenario's timeout. */
  readonly timeoutMs: number | undefined;
  readonly connections?: number | undefined;
  /** Undefined for no encryption. */
  readonly tls: ValidTls | undefined;
}

/** Paths, not contents, because results contain the scenario and must not contain private keys. */
export interface ValidTls {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly insecure: boolean;
  readonly serverName?: string | undefined;
}

/** The function is not data, so its callers load the scenario's module. */
export interface ValidFunction {
  readonly kind: 'function';
}

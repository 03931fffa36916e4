import type { ValidGrpc, ValidHttp } from './valid-requests.ts';

/**
 * One call of a client's function in a checked workload. Keys count from 0. Values are integers
 * that no other operation of the run has.
 */
export interface Call {
  readonly kind: 'call';
  /** Workload kind, such as 'registers'. */
  readonly workload: string;
  /** Operation name, such as 'read'. */
  readonly operation: string;
  readonly key?: number;
  /** The argument as in the history: a number, or [from, to] for a cas. */
  readonly value?: unknown;
  /** Number of the virtual user in the load, from 0. Absent for the final reads. */
  readonly user?: number;
}

export type Action =
  | Call
  | {
      readonly kind: 'sql';
      readonly operation: string;
      readonly sql: string;
      readonly params: readonly (number | string | null)[];
    }
  | {
      readonly kind: 'http';
      readonly operation: string;
      readonly request: ValidHttp;
      /** Number in the load, from 0. Always 0 if all requests are the same, like `user`. */
      readonly iteration: number;
      readonly user: number;
    }
  | {
      readonly kind: 'grpc';
      readonly operation: string;
      readonly request: ValidGrpc;
      /** Number in the load, from 0. */
      readonly iteration: number;
      readonly user: number;
    }
  | { readonly kind: 'function'; readonly operation: string; /** From 0, in the load. */ readonly iteration: number };

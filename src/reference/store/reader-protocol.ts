// Protocol between a reader process and its parent. Messages begin with their length (4 bytes,
// little-endian). A request has the number of its reads, and for each the SQL, the number of
// parameters and the parameters. Each read that runs gets an answer at once: one of the bytes
// below, then an outcome, or the message of a failure after which the process ends. The first
// answer says that the reader is ready, and has no outcome.

import type { SqlValue } from './bytes.ts';

export interface Read {
  readonly sql: string;
  readonly params: readonly SqlValue[];
}

/** `last`: the reader drops the rest of the request. `more`: it goes on with the next read. */
export const READER_ANSWER = { last: 0, failure: 1, more: 2 } as const;

// The scenario's option `resilience`, which only `windtunnel resilience` reads.

import { z } from 'zod';
import { options, text } from '../options/options.ts';

export interface ResilienceOptions {
  /** Dependencies without which operations must still succeed: 'cache' for all operations, or 'cache=GET /price' for one. */
  readonly optional?: readonly string[];
  /** Known weaknesses that do not fail the command: 'hangs', 'hangs:db', 'hangs:api:db:silent' or 'hangs:db=GET /orders'. */
  readonly accept?: readonly string[];
}

export const resilienceOptions = options({
  optional: z.array(text("a dependency such as 'cache' or 'cache=GET /price'"), 'must be a list').default([]),
  accept: z.array(text("a weakness such as 'hangs' or 'hangs:db'"), 'must be a list').default([]),
});

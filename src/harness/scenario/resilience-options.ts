// The scenario's option `resilience`, which only `windtunnel resilience` reads.

import { z } from 'zod';
import type { ValidFault } from '../faults/fault-kind.ts';
import { fault } from '../faults/fault-options.ts';
import type { Fault } from '../faults/kinds/registry.ts';
import { matching, options, text } from '../options/options.ts';

export interface ResilienceOptions<Kind extends string = never> {
  /** Dependencies without which operations must still succeed: 'cache' for all operations, or 'cache=GET /price' for one. */
  readonly optional?: readonly string[];
  /**
   * Known weaknesses that do not fail the command: 'hangs', 'hangs:db', 'hangs:api:db:silent' or 'hangs:db=GET /orders'.
   * @remarks 'untested:db:reset' and 'untested=GET /orders' allow a failure or an operation to stay undecided.
   */
  readonly accept?: readonly string[];
  /**
   * Failure tests of your own by name, each with its faults.
   * @remarks The command chooses when the first fault begins, and `at` sets how much later the others do.
   */
  readonly rows?: Readonly<Record<string, readonly Fault<Kind>[]>>;
}

export interface ValidResilience extends Required<Omit<ResilienceOptions, 'rows'>> {
  readonly rows?: Readonly<Record<string, readonly ValidFault[]>> | undefined;
}

const MAX_ROWS = 100;
const MAX_FAULTS = 20;
const FAULTS = `must be a list of 1 to ${MAX_FAULTS} faults`;

export const resilienceOptions = options({
  optional: z.array(text("a dependency such as 'cache' or 'cache=GET /price'"), 'must be a list').default([]),
  accept: z.array(text("a weakness such as 'hangs' or 'hangs:db'"), 'must be a list').default([]),
  rows: z
    .record(
      matching(/^[a-z][a-z0-9-]{0,62}$/, "a name of lower case letters, digits and '-'"),
      z.array(fault, FAULTS).min(1, FAULTS).max(MAX_FAULTS, FAULTS),
      "must be an object with a name for each failure test, of lower case letters, digits and '-'",
    )
    .refine((rows) => Object.keys(rows).length <= MAX_ROWS, `must have at most ${MAX_ROWS} failure tests`)
    .optional(),
});

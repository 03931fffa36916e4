// Matches the statements of two results, whose names may differ although the statement is the same.

import { shortenStatement } from '../../../telemetry/statement-names.ts';

/** Returns a function that gives a statement of either result the name under which the two are compared. */
export function matchStatements(namesOfBoth: readonly string[]): (name: string) => string {
  const all = new Set(namesOfBoth);
  // A result that has reached its limit of size has shortened some names.
  return (name) => {
    const short = shortenStatement(name);
    return all.has(short) ? short : name;
  };
}

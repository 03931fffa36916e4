// Matches the statements of a new result with those of an older version, which left out long lists of columns, cut names at
// 160 characters, and gave all scripts of Redis one name.

import { shortenStatement } from '../../../telemetry/statement-names.ts';

const OLD_LIMITS = { name: 160, columns: 30 };

/**
 * Returns a function that gives a statement of either result the name under which the two are compared. Statements that an older
 * result has merged are merged in the other one too.
 */
export function matchStatements(namesOfBoth: readonly string[]): (name: string) => string {
  const asEval = (name: string): string => name.replace(/^EVALSHA/, 'EVAL');
  const all = new Set(namesOfBoth.map(asEval));
  // A result that has reached its limit of size has shortened some names.
  return (name) =>
    [nameAsOlderVersions(name), shortenStatement(name)].find((each) => each !== name && all.has(each)) ?? asEval(name);
}

function nameAsOlderVersions(name: string): string {
  const text = name
    .replace(/^((?:EVAL|FCALL)(?:_RO)?) \w+$/, '$1 ?')
    .replace(/^(select )(.*?)( from )/i, (all, select: string, columns: string, from: string) =>
      columns.length > OLD_LIMITS.columns && !/\bselect\b/i.test(columns) ? `${select}...${from}` : all,
    );
  return text.length <= OLD_LIMITS.name ? text : `${text.slice(0, OLD_LIMITS.name - 1).toWellFormed()}…`;
}

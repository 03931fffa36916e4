// Lets a matrix of version 0.20 be compared with a later one, which may have several columns for one of its own.

import type { Resilience } from '../../result/documents/resilience.ts';

/** Returns `older` with a copy of a column for each column of `newer` that formerly had its name. */
export function splitFormerColumns(older: Resilience, newer: Resilience): Resilience {
  if (older.formerNames !== undefined || newer.formerNames === undefined) return older;
  const byFormerName = Map.groupBy(newer.formerNames, ({ formerName }) => formerName);
  const listColumns = (column: string): string[] => {
    const parts = byFormerName.get(column)?.map(({ name }) => name) ?? [];
    return parts.length === 0 || newer.operations.includes(column) ? [column, ...parts] : parts;
  };
  const split = <Entry extends { readonly operation?: string | undefined }>(entries: readonly Entry[]): Entry[] =>
    entries.flatMap((entry) =>
      entry.operation === undefined ? [entry] : listColumns(entry.operation).map((operation) => ({ ...entry, operation })),
    );
  return {
    ...older,
    operations: older.operations.flatMap(listColumns),
    leftOut: older.leftOut && split(older.leftOut),
    rows: older.rows.map((row) => ({ ...row, cells: split(row.cells), weaknesses: split(row.weaknesses) })),
  };
}

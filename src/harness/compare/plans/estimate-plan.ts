// Estimates a plan from a statement's text and the indexes of its tables, for a statement that its database could not explain.

import { findBestReads, hasValueFor, listOrderIndexes, type Lookup } from '../../links/plans/best-reads.ts';
import type { SqlShape } from '../../links/protocols/sql-shape.ts';
import { isSameName, type StatementPlan, type TableIndex } from '../../result/plans/statement-plan.ts';

/** The estimate knows nothing of views, types and collations. Compare it only with another estimate. */
export function estimatePlan(shape: SqlShape, indexes: readonly TableIndex[]): StatementPlan {
  const scans = shape.tables.map(({ alias, table }) => ({
    alias,
    // The catalogue may spell the name in another case than the statement.
    table: indexes.find((index) => isSameName(index.table, table))?.table ?? table,
  }));
  const lookups: Lookup[] = [];
  for (const { alias, table } of scans) {
    for (const index of indexes.filter((each) => each.table === table)) {
      if (hasValueFor(index, shape)) lookups.push({ alias, index: index.name, needs: [] });
      for (const partner of listJoinPartners(shape, alias, index)) lookups.push({ alias, index: index.name, needs: [partner] });
    }
  }
  const [first] = scans;
  if (first === undefined || shape.order === undefined) return { reads: findBestReads(scans, lookups, shape), indexes };
  const [ofOrder] = listOrderIndexes(shape, indexes);
  if (ofOrder?.table === first.table && shape.limits > 0 && !shape.hasWhere)
    lookups.push({ alias: first.alias, index: ofOrder.name, needs: [] });
  const order = { table: ofOrder?.table ?? first.table, index: ofOrder?.name };
  return { reads: findBestReads(scans, lookups, shape), order, indexes };
}

/** Returns the aliases whose columns must equal the first key of the index. */
function listJoinPartners({ joins }: SqlShape, alias: string, { columns: [key = ''] }: TableIndex): string[] {
  const partners: string[] = [];
  for (const [own, other] of joins.flatMap((pair) => [pair, pair.toReversed()])) {
    if (own === undefined || other?.alias === undefined) continue;
    if (isSameName(own.alias ?? alias, alias) && isSameName(own.column, key)) partners.push(other.alias);
  }
  return partners;
}

/** Returns an index that HEAD lacks, that no other one replaces, and whose first key the statement mentions outside its result. */
export function findDroppedIndex(
  { access }: SqlShape,
  base: readonly TableIndex[],
  head: readonly TableIndex[],
): TableIndex | undefined {
  const words = new Set(access.split(/[^\w$]+/));
  const isReplaced = ({ table, columns }: TableIndex): boolean =>
    head.some((each) => each.table === table && columns.every((key, at) => key === each.columns[at]));
  const isMentioned = ({ columns: [key = ''] }: TableIndex): boolean =>
    key
      .toLowerCase()
      .split(/[^\w$]+/)
      .some((word) => word !== '' && words.has(word));
  return base.find((index) => !isReplaced(index) && isMentioned(index));
}

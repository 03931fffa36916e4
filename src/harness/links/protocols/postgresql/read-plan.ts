// Turns PostgreSQL's EXPLAIN (VERBOSE, FORMAT JSON) into a `StatementPlan`. Its conditions may have values, and are not kept.

import {
  countWholeReads,
  type RowOrder,
  type StatementPlan,
  type TableIndex,
  type TableRead,
} from '../../../result/plans/statement-plan.ts';
import { findBestReads, hasValueFor, listOrderIndexes, type Lookup, type Scan } from '../../plans/best-reads.ts';
import { readSqlShape, type SqlShape } from '../sql-shape.ts';
import { listJoinIndexes } from './join-indexes.ts';
import {
  type Comparison,
  listAliases,
  type PlanColumn,
  readComparisons,
  splitCondition,
  withHashedStrings,
  withoutValues,
} from './plan-conditions.ts';

const CONDITIONS = ['Index Cond', 'Recheck Cond', 'Filter', 'Join Filter', 'Hash Cond', 'Merge Cond'] as const;

export interface PlanNode extends Readonly<Partial<Record<(typeof CONDITIONS)[number], string>>> {
  readonly 'Node Type': string;
  readonly 'Parent Relationship'?: string;
  readonly 'Join Type'?: string;
  readonly 'Relation Name'?: string;
  readonly Schema?: string;
  readonly Alias?: string;
  readonly 'Index Name'?: string;
  readonly Strategy?: string;
  readonly 'Subplan Name'?: string;
  readonly Output?: readonly string[];
  readonly Plans?: readonly PlanNode[];
}

export interface ExplainedStatement {
  readonly name: string;
  /** The plan with the fewest whole reads, and the one with the fewest sorts. */
  readonly forLookups: PlanNode;
  readonly forOrder: PlanNode;
  /** The rows of `INDEX_QUERY`. */
  readonly indexRows: readonly string[];
}

interface CatalogIndex extends TableIndex {
  readonly beginsWithVarchar: boolean;
  /** The first key, after `withHashedStrings`. */
  readonly firstKey: string;
}

/** A node with its place in the plan. */
interface PlacedNode {
  readonly node: PlanNode;
  /** The number of subqueries and outer joins around it. Values pass only inwards. */
  readonly depth: number;
  /** The first node of the innermost of these, or of the plan. */
  readonly scope: PlanNode;
  /** Whether a LIMIT ends it after the first rows, none of which a condition drops. */
  readonly isLimited: boolean;
}

interface PlanScan extends Scan, PlacedNode {
  readonly indexes: readonly CatalogIndex[];
}

/** The parameter of this query is the result of `listRelations`, in JSON. */
export const INDEX_QUERY = `SELECT json_build_object(
  'table', (SELECT relname FROM pg_class WHERE oid = indrelid),
  'name', (SELECT relname FROM pg_class WHERE oid = indexrelid),
  'columns', ARRAY(SELECT pg_get_indexdef(indexrelid, key, true) FROM generate_series(1, indnkeyatts) key),
  'isUnique', indisunique AND indpred IS NULL,
  'beginsWithVarchar', (SELECT atttypid = 'varchar'::regtype FROM pg_attribute WHERE attrelid = indrelid AND attnum = indkey[0]),
  'definition', pg_get_indexdef(indexrelid))
FROM pg_index WHERE indisvalid AND indrelid = ANY (ARRAY(SELECT to_regclass(name)::oid FROM json_array_elements_text($1::json) name))
ORDER BY indisunique DESC, indnkeyatts, indexrelid`;

const TABLE_SCAN = /^(?:Seq|Index|Index Only|Bitmap Heap) Scan$/;
const SYSTEM_SCHEMA = /^(?:pg_catalog|information_schema)$/;
/** These nodes need all their input before they return a row. */
const BLOCKING = /^(?:Sort|Hash|SetOp)$/;
/** An index of all rows whose first key is a column in its usual collation. */
const ORDINARY_INDEX = /^btree \([^ ,()]+(?: DESC| NULLS \w+)*[,)](?!.* WHERE )/;

/** Returns the quoted names of the tables that a plan reads. */
export function listRelations(root: PlanNode): string[] {
  const quote = (name = ''): string => `"${name.replaceAll('"', '""')}"`;
  return [...new Set(listScans(root, []).map(({ node }) => `${quote(node.Schema)}.${quote(node['Relation Name'])}`))];
}

/** @throws if a reply has another form than PostgreSQL's */
export function readPlan({ name: sql, forLookups, forOrder, indexRows }: ExplainedStatement): StatementPlan {
  const shape = readSqlShape(sql);
  const catalog = indexRows.map(parseIndex);
  const scans = listScans(forLookups, catalog);
  const inOrder = listScans(forOrder, catalog);
  // The planner may answer min() and max() by a scan of its own, under another alias.
  const isAlike = scans.length === inOrder.length && scans.every(({ alias }) => inOrder.some((each) => each.alias === alias));
  const lookups = [...deriveLookups(forLookups, scans, shape), ...scans.flatMap(listChosenLookups)];
  const candidates = [
    findBestReads(scans, isAlike ? [...lookups, ...inOrder.flatMap(listChosenLookups)] : lookups, shape),
    findBestReads(inOrder, [...deriveLookups(forOrder, inOrder, shape), ...inOrder.flatMap(listChosenLookups)], shape),
  ];
  const reads = candidates.reduce((best, each) => (countWholeReads(each) < countWholeReads(best) ? each : best));
  const joins = listJoinIndexes(scans, listConditions(forLookups).map(withHashedStrings));
  return { reads, order: findOrder(shape, forOrder, inOrder, reads), joins, indexes: catalog.map(toTableIndex) };
}

/** @param indexRows the rows of `INDEX_QUERY` @throws like `readPlan` */
export function readIndexes(indexRows: readonly string[]): TableIndex[] {
  return indexRows.map(parseIndex).map(toTableIndex);
}

function toTableIndex({ table, name, columns, isUnique, definition }: CatalogIndex): TableIndex {
  return { table, name, columns, isUnique, definition };
}

function parseIndex(row: string): CatalogIndex {
  const index = JSON.parse(row) as CatalogIndex;
  return {
    ...index,
    columns: index.columns.map(withoutValues),
    firstKey: withHashedStrings(index.columns[0] ?? ''),
    definition: withHashedStrings(index.definition.slice(index.definition.indexOf(' USING ') + ' USING '.length)),
  };
}

function isSubquery({ 'Parent Relationship': relationship }: PlanNode): boolean {
  return relationship === 'InitPlan' || relationship === 'SubPlan';
}

function isInput(node: PlanNode): boolean {
  return !isSubquery(node) && node['Parent Relationship'] !== 'Inner';
}

function hasFilter(node: PlanNode): boolean {
  return (
    (node.Filter ?? node['Join Filter']) !== undefined || (node.Plans ?? []).some((each) => !isSubquery(each) && hasFilter(each))
  );
}

function listNodes(node: PlanNode, depth = 0, isLimited = false, scope = node): PlacedNode[] {
  const { 'Node Type': type, 'Join Type': join = '' } = node;
  const needsAllRows = BLOCKING.test(type) || (type === 'Aggregate' && node.Strategy !== 'Sorted');
  const limitsInput = type === 'Limit' ? !hasFilter(node) : isLimited && !needsAllRows;
  const optionalSide = /^(?:Left|Anti)$/.test(join) ? 'Inner' : join.startsWith('Right') ? 'Outer' : '';
  const below = (node.Plans ?? []).flatMap((child) => {
    const isInner = isSubquery(child) || child['Parent Relationship'] === optionalSide;
    return listNodes(child, depth + Number(isInner), limitsInput && isInput(child), isInner ? child : scope);
  });
  return [{ node, depth, scope, isLimited }, ...below];
}

function listScans(root: PlanNode, indexes: readonly CatalogIndex[]): PlanScan[] {
  return listNodes(root).flatMap((placed) => {
    const { 'Node Type': type, 'Relation Name': table = '', Alias: alias = table, Schema: schema = '' } = placed.node;
    if (!TABLE_SCAN.test(type) || SYSTEM_SCHEMA.test(schema)) return [];
    return { ...placed, alias, table, indexes: indexes.filter((each) => each.table === table) };
  });
}

function listConditions(root: PlanNode): string[] {
  return listNodes(root).flatMap(({ node }) => CONDITIONS.flatMap((name) => node[name] ?? []));
}

/** Returns the lookup that the planner has chosen for a scan, unless that reads its whole index. */
function listChosenLookups(scan: PlanScan): Lookup[] {
  const { node, alias, isLimited } = scan;
  const isWalk = node['Index Name'] !== undefined && node['Index Cond'] === undefined;
  const index = isWalk && isLimited ? node['Index Name'] : findNarrowingIndex(node, scan);
  const needs = listAliases(withoutValues(node['Index Cond'] ?? node['Recheck Cond'] ?? '')).filter((each) => each !== alias);
  return index === undefined ? [] : [{ alias, index, needs }];
}

/** @param node the scan, or a part of its bitmap */
function findNarrowingIndex(node: PlanNode, scan: PlanScan): string | undefined {
  const used = scan.indexes.find(({ name }) => name === node['Index Name']);
  if (used === undefined) {
    const parts = (node.Plans ?? []).filter(isInput).map((child) => findNarrowingIndex(child, scan));
    return node['Node Type'] === 'BitmapOr' && parts.includes(undefined) ? undefined : parts.find((each) => each !== undefined);
  }
  // A partial index has only rows that the statement asks for.
  if (used.definition.includes(' WHERE ')) return used.name;
  if (node['Index Cond'] === undefined) return undefined;
  if (!used.definition.startsWith('btree') || used.columns.length === 1) return used.name;
  // A condition on a later key alone reads the whole index.
  const words = new Set(withoutValues(node['Index Cond']).split(/[^\w$.\x80-\uffff]+/));
  const firstKey = (used.columns[0] ?? '').split(/[^\w$\x80-\uffff]+/);
  return firstKey.some((column) => words.has(`${scan.alias}.${column}`)) ? used.name : undefined;
}

/** Returns the lookups that the plan's conditions allow on ordinary indexes, whichever way the planner has chosen. */
function deriveLookups(root: PlanNode, scans: readonly PlanScan[], shape: SqlShape): Lookup[] {
  const byAlias = new Map(scans.map((scan) => [scan.alias, scan]));
  const findIndex = ({ alias, column }: PlanColumn): CatalogIndex | undefined =>
    byAlias.get(alias)?.indexes.find(({ columns, definition }) => columns[0] === column && ORDINARY_INDEX.test(definition));
  const read = (condition: string): Comparison[] =>
    splitCondition(condition, 'AND').flatMap((each) =>
      readComparisons(each, (column) => findIndex(column)?.beginsWithVarchar !== false),
    );
  const toLookups = ({ left, needs }: Comparison): Lookup[] => {
    const depthOf = (alias: string): number => byAlias.get(alias)?.depth ?? Infinity;
    const index = findIndex(left);
    return index === undefined || needs.some((each) => depthOf(each) > depthOf(left.alias))
      ? []
      : [{ alias: left.alias, index: index.name, needs }];
  };
  const conditions = listConditions(root).map(withoutValues);
  if (shape.words.has('exists')) conditions.push(...restoreHashedConditions(root));
  const ofAlternatives = conditions
    .flatMap((condition) => splitCondition(condition, 'AND'))
    .map((condition) => splitCondition(condition, 'OR'))
    .filter((branches) => branches.length > 1)
    .flatMap((branches) => {
      const [first = [], ...others] = branches.map((branch) =>
        read(branch)
          .flatMap(toLookups)
          .filter(({ needs }) => needs.length === 0),
      );
      return first.filter(({ alias }) => others.every((lookups) => lookups.some((each) => each.alias === alias)));
    });
  const lookups = [...addTransitive(conditions.flatMap(read)).flatMap(toLookups), ...ofAlternatives];
  return lookups.sort((a, b) => a.needs.length - b.needs.length);
}

/** If a table is small, the planner answers EXISTS from a hash of all its rows. The columns that it would look up are then the output. */
function restoreHashedConditions(root: PlanNode): string[] {
  const hashed = new Set(Array.from(JSON.stringify(root).matchAll(/hashed (SubPlan \w+)/g), ([, name]) => name));
  return listNodes(root)
    .filter(({ node }) => hashed.has(node['Subplan Name']))
    .flatMap(({ node }) => (node.Output ?? []).map((column) => `(${withoutValues(column)} = ?)`));
}

/** If three columns must be equal, a plan shows only two of their pairs. */
function addTransitive(comparisons: readonly Comparison[]): Comparison[] {
  const further = comparisons.flatMap(({ left, right }) =>
    comparisons
      .filter((next) => next.left.alias === right?.alias && next.left.column === right.column && next.right !== undefined)
      .filter((next) => next.right?.alias !== left.alias)
      .map((next) => ({ ...next, left })),
  );
  return [...comparisons, ...further];
}

function findOrder(
  shape: SqlShape,
  root: PlanNode,
  scans: readonly PlanScan[],
  reads: readonly TableRead[],
): RowOrder | undefined {
  if (shape.order === undefined) return undefined;
  const path: PlanNode[] = [];
  for (let node: PlanNode | undefined = root; node !== undefined; node = node.Plans?.find(isInput)) path.push(node);
  const first = scans.find(({ node }) => path.includes(node));
  if (first === undefined) return undefined;
  const index = path.some((node) => node['Node Type'] === 'Sort') ? undefined : first.node['Index Name'];
  if (index !== undefined && listChosenLookups(first).length > 0) return { table: first.table, index };
  const both = listOrderIndexes(shape, first.indexes).find(
    (each) => hasValueFor(each, shape) && !each.definition.includes(' WHERE '),
  );
  // An index that has only the order is of no use if another one finds the rows.
  return { table: first.table, index: both?.name ?? (countWholeReads(reads) > 0 ? index : undefined) };
}

// Reads the plan of a SQLite statement from a copy of its schema. Source: "EXPLAIN QUERY PLAN" in SQLite's manual.

import { attempt } from '../../../runtime/attempt.ts';
import { maskSqlValues } from '../../../telemetry/sql-values.ts';
import { splitStatements } from '../../links/protocols/split-statements.ts';
import { readSqlShape, type SqlShape, type TableUse } from '../../links/protocols/sql-shape.ts';
import { isSameName, joinPlans, type PlanReading, type RowOrder, type TableRead } from '../../result/plans/statement-plan.ts';
import { type PlanStep, PRIMARY_KEY, SchemaCopy, SQLITE_DIALECT } from './schema-copy.ts';
import type { StatementText } from './statement-log.ts';

/** One loop of a plan over a table or an index. */
interface Access {
  readonly table: string;
  /** Undefined for an index that SQLite builds for this statement, from the whole table. */
  readonly index: string | undefined;
  /** 'end' is the form for min() and max(), which SQLite prints even if it must read all rows. */
  readonly kind: 'lookup' | 'walk' | 'end';
  readonly isOutermost: boolean;
}

const LOOP =
  /^(?<verb>SCAN|SEARCH) (?:main\.)?(?<alias>.+?)(?: EXISTS)?(?: USING (?<using>.+?))?(?<keys> \(.+\))?(?: LEFT-JOIN)?$/;
const IN_OPERATOR = /^USING (?:INDEX (?<index>.+)|ROWID SEARCH ON TABLE (?<table>.+)) FOR IN-OPERATOR$/;
const SORT = 'USE TEMP B-TREE FOR ORDER BY';

const copies = new WeakMap<readonly string[], SchemaCopy>();

/** Never throws. */
export function readSqlitePlan({ sql, schema }: StatementText): PlanReading {
  if (schema === undefined) return { kind: 'unread', reason: 'the schema of its SQLite database could not be read' };
  const copy = copies.get(schema) ?? attempt(() => new SchemaCopy(schema));
  if (copy === undefined) return { kind: 'unread', reason: 'this build of Node has no SQLite' };
  copies.set(schema, copy);
  const parts = splitStatements(Buffer.from(sql).toString('latin1'), SQLITE_DIALECT);
  const reading = joinPlans(
    parts.map(({ text, name }) => readOne(Buffer.from(text, 'latin1').toString(), readSqlShape(name), copy)),
  );
  if (reading.kind === 'read') return reading;
  const tables = parts.flatMap(({ name }) => readSqlShape(name).tables).flatMap(({ table }) => copy.findTable(table) ?? []);
  return { ...reading, indexes: [...new Set(tables)].flatMap((table) => copy.listIndexes(table)) };
}

function readOne(sql: string, shape: SqlShape, copy: SchemaCopy): PlanReading {
  const steps = attempt(() => copy.explain(sql));
  if (steps === undefined)
    return {
      kind: 'unread',
      reason: 'a copy of the schema lacks something that it uses, such as a temporary or attached table, or an extension',
    };
  const accesses = listAccesses(steps, shape, copy);
  const tables = [...new Set(accesses.map(({ table }) => table))];
  if (tables.some((table) => copy.failedIndexes.some((definition) => definition.includes(table))))
    return { kind: 'unread', reason: 'an index of its table could not be copied' };
  const indexes = tables.flatMap((table) => copy.listIndexes(table));
  const first = accesses.find(({ isOutermost }) => isOutermost);
  const isSorted = steps.some(({ parent, detail }) => parent === 0 && detail === SORT);
  const order = first && shape.order && findOrder(first, isSorted, shape);
  const endsEarly = order?.index !== undefined && shape.limits > 0 && !shape.hasWhere && !shape.words.has('group');
  const reads = accesses.map((access): TableRead => {
    const { table, index, kind } = access;
    const [key = ''] = indexes.find((each) => each.table === table && each.name === index)?.columns ?? [];
    const isFound = kind === 'lookup' || (access === first && endsEarly) || (kind === 'end' && asksForEnd(sql, key));
    return isFound && index !== undefined ? { table, isWhole: false, index } : { table, isWhole: true };
  });
  return { kind: 'read', plan: { reads, order, indexes } };
}

function findOrder(first: Access, isSorted: boolean, { order }: SqlShape): RowOrder {
  return isSorted ? { table: order?.[0]?.table ?? first.table } : { table: first.table, index: first.index };
}

function asksForEnd(sql: string, column: string): boolean {
  const asked = sql.replaceAll(/["`]/g, '').matchAll(/\b(?:min|max)\s*\(\s*(?:\w+\.)?(\w+)\s*\)/gi);
  return [...asked].some(([, name = '']) => isSameName(name, column));
}

/** Leaves out the loops over subqueries and virtual tables. */
function listAccesses(steps: readonly PlanStep[], shape: SqlShape, copy: SchemaCopy): Access[] {
  const ofViews = copy.views.flatMap((sql) => readSqlShape(maskSqlValues(sql, SQLITE_DIALECT)).tables);
  const unused = [...shape.tables];
  const accesses: Access[] = [];
  for (const { parent, detail } of steps) {
    const listed = IN_OPERATOR.exec(detail)?.groups;
    const { verb, alias, using = '', keys } = LOOP.exec(detail)?.groups ?? {};
    const named = listed?.['index'] ?? /^(?:COVERING )?INDEX (.+)/.exec(using)?.[1];
    const ofIndex = named === undefined ? undefined : copy.findTableOfIndex(named);
    const written = alias === undefined ? listed?.['table'] : resolveAlias(alias, ofIndex, unused, [...shape.tables, ...ofViews]);
    const table = ofIndex ?? (written && copy.findTable(written));
    if (table === undefined) continue;
    const index = using.startsWith('AUTOMATIC') ? undefined : (named ?? PRIMARY_KEY);
    accesses.push({ table, index, kind: classify(verb, keys), isOutermost: parent === 0 && listed === undefined });
  }
  return accesses;
}

function classify(verb: string | undefined, keys: string | undefined): Access['kind'] {
  if (verb === 'SCAN') return 'walk';
  return verb === 'SEARCH' && keys === undefined ? 'end' : 'lookup';
}

/** Subqueries may give one alias to different tables, so each use in `unused` is taken once, in the order of the text. */
function resolveAlias(alias: string, ofIndex: string | undefined, unused: TableUse[], all: readonly TableUse[]): string {
  const fits = (use: TableUse): boolean => isSameName(use.alias, alias) && isSameName(use.table, ofIndex ?? use.table);
  const at = unused.findIndex(fits);
  const [use = all.find(fits)] = at < 0 ? [] : unused.splice(at, 1);
  return use?.table ?? alias;
}

// Compares each statement of HEAD with the same statement of BASE, or with the one that it has replaced in its route.

import { findIndexLoss, type IndexLoss, listNewWholeReads } from '../../../../compare/plans/compare-plans.ts';
import { estimatePlan, findDroppedIndex } from '../../../../compare/plans/estimate-plan.ts';
import { listJoinedLists } from '../../../../compare/plans/joined-lists.ts';
import { type BoundLoss, findBoundLoss } from '../../../../compare/plans/lost-bound.ts';
import { pairStatements, type Replacement } from '../../../../compare/plans/pair-statements.ts';
import { findWeakerLookup } from '../../../../compare/plans/weaker-lookup.ts';
import { readSqlShape } from '../../../../links/protocols/sql-shape.ts';
import { isSameName, planKey, type StatementPlan, type TableIndex } from '../../../../result/plans/statement-plan.ts';
import type { SentStatement, StatementsByRoute } from './sent-statements.ts';

export type PlanOutcome =
  | { readonly kind: 'lost bound'; readonly problem: BoundLoss; readonly base: SentStatement }
  | { readonly kind: 'lost index'; readonly loss: IndexLoss; readonly base: SentStatement }
  /** Neither a plan nor the indexes of its tables tell whether it has lost one. `reason` can follow 'because'. */
  | { readonly kind: 'unread'; readonly reason: string }
  /** In both commits, other connections cannot see one of its tables. Its other tables have lost no index. */
  | { readonly kind: 'private table' }
  /** The statement always failed in BASE, which therefore has no plan for it. */
  | { readonly kind: 'failed' }
  | {
      readonly kind: 'held';
      /** The tables that only HEAD reads whole, although it has lost no index for them. */
      readonly newWholeReads: readonly string[];
      /** A dropped index in whose place the statement has a weaker one. */
      readonly dropped: TableIndex | undefined;
    };

export interface ComparedStatement {
  readonly head: SentStatement;
  readonly outcome: PlanOutcome;
  /** The lists that the statement joins side by side. Empty unless no statement of its route joins as many in BASE. */
  readonly newLists: readonly string[];
}

const NOT_ASKED = 'the database was not asked. Only the plans of the first 5,000 different queries are read';

/** Returns an entry for each statement of each route of HEAD. */
export function compareStatements(base: StatementsByRoute, head: StatementsByRoute): ComparedStatement[] {
  const inBase = indexStatements(base);
  const inHead = indexStatements(head);
  const isNewIn = (route: string, key: string): boolean => base.get(route)?.has(key) !== true;
  const withNewSender = new Set([...head].flatMap(([route, own]) => [...own.keys()].filter((key) => isNewIn(route, key))));
  return [...head].flatMap(([route, after]) => {
    const before = base.get(route) ?? new Map<string, SentStatement>();
    const removed = [...before.values()].filter((each) => !after.has(planKey(each)));
    const added = [...after.values()].filter((each) => !before.has(planKey(each)));
    // If both commits know both texts, a cache or a branch has chosen between them.
    const pairs = pairStatements(removed, added).filter(
      (pair) => !inHead.has(planKey(pair.base)) || !inBase.has(planKey(pair.head)),
    );
    const mostLists = Math.max(1, ...[...before.values()].map((each) => listLists(each).length));
    return [...after.values()].map((statement): ComparedStatement => {
      const unchanged = before.get(planKey(statement));
      // The highest limit may be that of a route which has only begun to send this statement.
      const hasOtherLimit = withNewSender.has(planKey(statement)) && statement.rows <= (unchanged?.rows ?? 0);
      const pair = unchanged
        ? { base: unchanged, head: hasOtherLimit ? { ...statement, limit: undefined } : statement, isEdit: false }
        : pairs.find((each) => each.head === statement);
      const same = inBase.get(planKey(statement));
      const lists = same === undefined ? listLists(statement) : [];
      return { head: statement, outcome: compare(statement, same, pair), newLists: lists.length > mostLists ? lists : [] };
    });
  });
}

function listLists({ name, plan }: SentStatement): string[] {
  return plan === undefined ? [] : listJoinedLists(name, plan);
}

function indexStatements(byRoute: StatementsByRoute): Map<string, SentStatement> {
  return new Map([...byRoute.values()].flatMap((statements) => [...statements]));
}

/** @param same the same text in any route of BASE */
function compare(
  head: SentStatement,
  same: SentStatement | undefined,
  pair: Replacement<SentStatement> | undefined,
): PlanOutcome {
  const problem = pair && findBoundLoss(pair.base, pair.head);
  if (pair !== undefined && problem !== undefined) return { kind: 'lost bound', problem, base: pair.base };
  const counterparts = [same, pair?.isEdit === true ? pair.base : undefined].filter((each) => each !== undefined);
  for (const base of counterparts) {
    const outcome = base.plan && head.plan ? comparePlans(base, head, base.plan, head.plan) : compareEstimates(base, head);
    if (outcome !== undefined) return outcome;
  }
  const [first] = counterparts;
  if (head.plan === undefined || (first !== undefined && first.plan === undefined))
    return { kind: 'held', newWholeReads: [], dropped: undefined };
  return {
    kind: 'held',
    newWholeReads: listNewWholeReads(first?.plan, head.plan),
    dropped: first?.plan && findWeakerLookup(first.plan, head.plan, readSqlShape(head.name))?.dropped,
  };
}

/** Returns undefined if HEAD has lost no index. */
function comparePlans(
  base: SentStatement,
  head: SentStatement,
  before: StatementPlan,
  after: StatementPlan,
): PlanOutcome | undefined {
  const shape = readSqlShape(head.name);
  const isSameAccess = readSqlShape(base.name).access === shape.access;
  const loss = findIndexLoss({ base: before, head: after, isSameAccess, shape });
  return loss && { kind: 'lost index', loss, base };
}

/** Like `comparePlans`, if a database could not explain its statement. */
function compareEstimates(base: SentStatement, head: SentStatement): PlanOutcome | undefined {
  const why = head.plan === undefined ? explainUnread(head, 'HEAD') : explainUnread(base, 'BASE');
  const inBase = listIndexes(base);
  const inHead = listIndexes(head);
  if (base.hasFailed === true && inBase === undefined) return { kind: 'failed' };
  if (inBase === undefined || inHead === undefined || isLate(base) !== isLate(head)) return { kind: 'unread', reason: why };
  const shape = readSqlShape(head.name);
  // A table that is gone has no indexes, which must not look like dropped ones.
  const isComparable = ({ table }: TableIndex): boolean =>
    isLate(head) ? inHead.some((index) => index.table === table) : shape.tables.some((use) => isSameName(use.table, table));
  const before = inBase.filter(isComparable);
  const after = inHead.filter(isComparable);
  const lost = comparePlans(base, head, estimatePlan(readSqlShape(base.name), before), estimatePlan(shape, after));
  if (lost !== undefined) return lost;
  const dropped = findDroppedIndex(shape, before, after);
  if (dropped === undefined) return isLate(head) ? { kind: 'private table' } : undefined;
  return { kind: 'unread', reason: `HEAD does not have the index ${dropped.name} on ${dropped.table}, and ${why}` };
}

function isLate({ reading }: SentStatement): boolean {
  return reading?.kind === 'unread' && reading.isLate === true;
}

function listIndexes({ reading }: SentStatement): readonly TableIndex[] | undefined {
  return reading?.kind === 'read' ? reading.plan.indexes : reading?.indexes;
}

function explainUnread({ reading }: SentStatement, commit: string): string {
  return reading?.kind === 'unread' ? `in ${commit}, ${reading.reason}` : NOT_ASKED;
}

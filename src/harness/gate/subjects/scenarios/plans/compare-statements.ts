// Compares each statement of HEAD with the same statement of BASE, or with the one that it has replaced in its route.

import { findIndexLoss, type IndexLoss, listNewWholeReads } from '../../../../compare/plans/compare-plans.ts';
import { listJoinedLists } from '../../../../compare/plans/joined-lists.ts';
import { type BoundLoss, findBoundLoss } from '../../../../compare/plans/lost-bound.ts';
import { pairStatements, type Replacement } from '../../../../compare/plans/pair-statements.ts';
import { findWeakerLookup } from '../../../../compare/plans/weaker-lookup.ts';
import { readSqlShape } from '../../../../links/protocols/sql-shape.ts';
import { planKey, type TableIndex } from '../../../../result/plans/statement-plan.ts';
import type { SentStatement, StatementsByRoute } from './sent-statements.ts';

export type PlanOutcome =
  | { readonly kind: 'lost bound'; readonly problem: BoundLoss; readonly base: SentStatement }
  | { readonly kind: 'lost index'; readonly loss: IndexLoss; readonly base: SentStatement }
  /** `reason` can follow 'because'. */
  | { readonly kind: 'unread'; readonly reason: string }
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
      const pair = unchanged
        ? { base: unchanged, head: statement, isEdit: false }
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
  const problem = pair && findBoundLoss(pair.base, head);
  if (pair !== undefined && problem !== undefined) return { kind: 'lost bound', problem, base: pair.base };
  if (head.plan === undefined) return describeUnread(head, 'HEAD');
  const counterparts = [same, pair?.isEdit === true ? pair.base : undefined].filter((each) => each !== undefined);
  const shape = readSqlShape(head.name);
  for (const base of counterparts) {
    if (base.plan === undefined) return describeUnread(base, 'BASE');
    const isSameAccess = readSqlShape(base.name).access === shape.access;
    const loss = findIndexLoss({ base: base.plan, head: head.plan, isSameAccess, shape });
    if (loss !== undefined) return { kind: 'lost index', loss, base };
  }
  const before = counterparts[0]?.plan;
  return {
    kind: 'held',
    newWholeReads: listNewWholeReads(before, head.plan),
    dropped: before && findWeakerLookup(before, head.plan, shape)?.dropped,
  };
}

function describeUnread({ reading }: SentStatement, commit: string): PlanOutcome {
  return { kind: 'unread', reason: reading?.kind === 'unread' ? `in ${commit}, ${reading.reason}` : NOT_ASKED };
}

// Turns the plans of both commits into rows of the gate. One dropped index can reach every route, so a row stands for a table.

import { namesInShort } from '../../../../../runtime/numbers.ts';
import { shortenStatement } from '../../../../../telemetry/statement-names.ts';
import { readSqlShape } from '../../../../links/protocols/sql-shape.ts';
import type { GateCause, PlanChange } from '../../../../result/documents/causes.ts';
import type { GateRow, PlanRow } from '../../../../result/documents/rows.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import { planKey } from '../../../../result/plans/statement-plan.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import type { PassReadings } from '../counts/counted-routes.ts';
import { type ComparedStatement, compareStatements } from './compare-statements.ts';
import { listSentStatements, type SentStatement } from './sent-statements.ts';
import { COUNT_MEASURE, nameScenarioRow } from '../scenario-rows.ts';

export interface JudgedPlans {
  readonly subjects: readonly PlanRow[];
  /** One for each statement that no row names. */
  readonly questions: readonly Question[];
  readonly notes: readonly string[];
}

interface Loss {
  readonly lost: PlanRow['plan']['lost'];
  readonly base: SentStatement;
  readonly head: SentStatement;
  readonly change: Omit<PlanChange, 'routes'>;
}

const TOPIC = 'query plan';
const MAX_CAUSES = 3;
const MAX_NOTED = 3;

/** @param counts the rows of the counts */
export function judgePlans(scenario: string, readings: PassReadings, counts: readonly GateRow[]): JudgedPlans {
  const compared = compareStatements(listSentStatements(readings.base), listSentStatements(readings.head));
  const risen = counts.flatMap((row) => (row.type === 'count' && row.verdict === 'slower' ? row.counted : []));
  // A second row for the same rows would need a second entry in accepted.json.
  const hasRow = ({ lost, head }: Loss): boolean =>
    lost === 'bound' && risen.some(({ quantity, route }) => quantity === 'rows' && route === head.route);
  const losses = compared.flatMap(describeLoss);
  const byRow = Map.groupBy(
    losses.filter((loss) => !hasRow(loss)),
    ({ lost, change }) => `${lost} ${change.table}`,
  );
  const failed = new Set(losses.map(({ head }) => planKey(head)));
  const others = [...Map.groupBy(compared, ({ head }) => planKey(head))].filter(([key]) => !failed.has(key));
  const ofStatements = others.flatMap(([, own]) => own.find(({ outcome }) => outcome.kind === 'unread') ?? own[0] ?? []);
  return {
    subjects: [...byRow.values()].flatMap((own) => toSubject(scenario, own)),
    questions: ofStatements.map((each) => toQuestion(scenario, each)),
    notes: [...noteDropped(ofStatements), ...noteWholeReads(ofStatements), ...noteLists(ofStatements)],
  };
}

function describeLoss({ head, outcome }: ComparedStatement): Loss[] {
  if (outcome.kind === 'lost index') {
    const { problem, table, index, isDropped } = outcome.loss;
    const lostIndex = { name: index.name, table: index.table, columns: [...index.columns], isDropped };
    return [{ lost: 'index', base: outcome.base, head, change: { effect: problem, table, lostIndex } }];
  }
  if (outcome.kind !== 'lost bound') return [];
  const table = readSqlShape(head.name).tables[0]?.table ?? '';
  return [{ lost: 'bound', base: outcome.base, head, change: { effect: outcome.problem, table } }];
}

/** @param losses those of one kind and one table */
function toSubject(scenario: string, losses: readonly Loss[]): PlanRow[] {
  const [first] = losses;
  if (first === undefined) return [];
  const { lost } = first;
  const { table } = first.change;
  const causes = [...Map.groupBy(losses, ({ head }) => planKey(head)).values()].flatMap(toCause);
  const label = { experiment: makeId(scenario), part: makeId('table', table), figure: `queries without ${lost}` };
  return [
    {
      type: 'plan',
      ...nameScenarioRow({ topic: TOPIC, name: makeId(scenario, lost, 'of', table) }, label),
      ...COUNT_MEASURE,
      measure: 'plan',
      verdict: 'slower',
      base: 0,
      head: causes.length,
      // An entry of accepted.json then accepts no more statements than it was written for.
      ratio: 1 + causes.length,
      plan: { table, lost },
      causes: causes.sort((a, b) => (b.plan?.routes.length ?? 0) - (a.plan?.routes.length ?? 0)).slice(0, MAX_CAUSES),
    },
  ];
}

/** @param losses those of one statement, in each of its routes */
function toCause(losses: readonly Loss[]): GateCause[] {
  const routes = [...new Set(losses.flatMap(({ head }) => head.route ?? []))];
  return losses.slice(0, 1).map(({ base, head, change }) => ({
    kind: 'statement',
    name: head.name,
    service: head.to,
    unit: 'rows',
    base: base.rows,
    head: head.rows,
    plan: { ...change, routes },
  }));
}

function toQuestion(scenario: string, { head, outcome }: ComparedStatement): Question {
  const asked = { topic: TOPIC, name: makeId(scenario, `${head.to}:`, shortenStatement(head.name)) };
  if (outcome.kind === 'private table')
    return { ...asked, answer: 'outside the scope', reason: 'it uses a table that is temporary or never committed' };
  if (outcome.kind === 'failed') return { ...asked, answer: 'outside the scope', reason: 'it always failed in BASE' };
  if (outcome.kind !== 'unread') return { ...asked, answer: 'held' };
  const reason = `the plan of ${shortenStatement(head.name)} could not be compared, because ${outcome.reason}`;
  // A timer may send its statement for the first time when no connection is left to ask on.
  if (head.route === undefined && head.reading?.kind === 'unread' && head.reading.indexes === undefined)
    return { ...asked, answer: 'outside the scope', reason };
  return { ...asked, answer: 'not answered', reason, remedy: 'Compare it with EXPLAIN by hand.' };
}

function noteDropped(statements: readonly ComparedStatement[]): string[] {
  const byIndex = new Map<string, string>();
  for (const { head, outcome } of statements) {
    if (outcome.kind !== 'held' || outcome.dropped === undefined) continue;
    const { name, table, columns } = outcome.dropped;
    const query = `A query${head.route === undefined ? '' : ` of ${head.route}`}`;
    const index = `HEAD does not have the index ${name} on ${table} (${columns.join(', ')})`;
    byIndex.set(
      index,
      `${index}. ${query} falls back on another one, which may find many more rows: ${shortenStatement(head.name)}`,
    );
  }
  return [...byIndex.values()];
}

function noteWholeReads(statements: readonly ComparedStatement[]): string[] {
  const notes = statements.flatMap(({ head, outcome }) => {
    if (outcome.kind !== 'held' || outcome.newWholeReads.length === 0) return [];
    const place = head.route === undefined ? '' : ` of ${head.route}`;
    return `A query${place} reads all of ${namesInShort(outcome.newWholeReads)}, which is new in HEAD: ${shortenStatement(head.name)}`;
  });
  const more = notes.length - MAX_NOTED;
  return more > 1 ? [...notes.slice(0, MAX_NOTED), `${more} more queries newly read a whole table.`] : notes;
}

function noteLists(statements: readonly ComparedStatement[]): string[] {
  const widest = statements.filter(({ newLists }) => newLists.length > 0).sort((a, b) => b.newLists.length - a.newLists.length);
  return widest.slice(0, MAX_NOTED).map(({ head, newLists }) => {
    const place = head.route === undefined ? '' : ` of ${head.route}`;
    return `A query${place} newly joins ${newLists.length} lists side by side (${namesInShort(newLists)}), so its rows are the product of their lengths. Load long lists with separate queries: ${shortenStatement(head.name)}`;
  });
}

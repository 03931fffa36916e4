// Compares the ledger and the weaknesses with the rows that the database holds.

import type { LedgerResult } from '../../../src/harness/result/parts/ledger.ts';
import type { Journal } from '../model/outcome.ts';
import type { Application } from '../model/trial.ts';
import { type Mistake, namesTable } from './mistake.ts';

interface TableBalance {
  readonly route: string;
  readonly table: string;
  readonly accepted: number;
  readonly rows: number;
  readonly distinct: number;
}

function balanceTables({ routes }: Application, { requests, stored }: Journal): TableBalance[] {
  return routes.flatMap(({ key: route, job = [] }) => {
    const accepted = requests.filter((each) => each.route === route).length;
    const tables = new Set(job.flatMap((step) => (step.kind === 'write' ? step.table : [])));
    return [...tables].map((table) => ({
      route,
      table,
      accepted,
      rows: stored[table]?.length ?? 0,
      distinct: new Set(stored[table]).size,
    }));
  });
}

export function checkLedger(application: Application, ledger: LedgerResult | undefined, journal: Journal): Mistake[] {
  return balanceTables(application, journal).flatMap(({ route, table, accepted, rows }): Mistake[] => {
    const entry = ledger?.entries.find(({ effect }) => namesTable(effect.name, application, table));
    if (entry === undefined) return [{ category: 'open figure', check: 'no entry in the ledger', detail: table, route }];
    const detail = `${entry.done} of ${entry.expected} writes are done, but ${accepted} requests left ${rows} rows`;
    return entry.done === rows && entry.expected === accepted
      ? []
      : [{ category: 'wrong figure', check: 'ledger', detail, route }];
  });
}

export function checkWeaknesses(
  application: Application,
  weaknesses: readonly string[],
  journals: readonly Journal[],
): Mistake[] {
  const balances = journals.flatMap((journal) => balanceTables(application, journal));
  const happened: Readonly<Record<string, boolean>> = {
    'repeated-work': balances.some(({ rows, distinct }) => rows > distinct),
    'unfinished-work': balances.some(({ accepted, distinct }) => accepted > distinct),
  };
  return weaknesses
    .filter((kind) => happened[kind] !== true)
    .map((kind) => ({ category: 'wrong figure', check: 'a weakness that the rows do not show', detail: kind }));
}

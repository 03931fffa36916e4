// The costs of a cluster as points of a history. Its own counters are left out, because they only explain.

import type { Trend, TrendUnit } from '../../result/documents/trends.ts';
import { nameAccount } from '../../result/parts/costs.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { listCosts } from '../figures/cost-rows.ts';

export interface RecordedCost {
  readonly metric: string;
  readonly unit: TrendUnit;
  readonly value: number;
  readonly cost: NonNullable<Trend['cost']>;
}

/** @param isTimed whether the load arrived as planned. Single operations and the idle second do not depend on that */
export function listRecordedCosts({ costs }: ScenarioResult, isTimed: boolean): RecordedCost[] {
  if (costs?.isCluster !== true) return [];
  const accounts = costs.accounts.filter(({ kind }) => isTimed || kind === 'operation' || kind === 'idle');
  return accounts.flatMap((account) =>
    listCosts(account).flatMap(({ kind, figure, operations, name, unit, cost }): RecordedCost[] => {
      if (figure === 'counter') return [];
      const metric = `${nameAccount(account)}: ${name}`;
      return [{ metric, unit: unit === 'count' ? 'per operation' : unit, value: cost.value, cost: { kind, figure, operations } }];
    }),
  );
}

import { sum } from '../../../../runtime/sum.ts';
import type { Failure } from '../../../result/schema.ts';

/** Adds up failures by their code and outcome, the most frequent first. */
export function sumByCode(failures: readonly Failure[]): Pick<Failure, 'code' | 'outcome' | 'count'>[] {
  const groups = [...Map.groupBy(failures, ({ code, outcome }) => `${outcome} ${code}`).values()];
  const sums = groups.flatMap((same) =>
    same.slice(0, 1).map(({ code, outcome }) => ({ code, outcome, count: sum(same, ({ count }) => count) })),
  );
  return sums.sort((a, b) => b.count - a.count || a.code.localeCompare(b.code));
}

// Applies --timed, with which a quick gate times a few benchmarks, and judges the others by their counts alone.

import { known } from '../../../../runtime/assert.ts';
import { sum } from '../../../../runtime/sum.ts';
import { matchesThreshold } from '../../lists/thresholds.ts';
import type { ChangeEffects } from '../../trees/affected.ts';
import type { ReachedChanges } from '../../trees/reached-changes.ts';
import { BenchmarkProcessError } from './benchmark-process.ts';
import type { BenchmarkList, CommonBenchmark } from './benchmarks.ts';

/** The value of --timed that lets the gate choose. No id or glob is a single word, because each has a '/' or a '*'. */
export const AUTO = 'auto';

/** Assumed CPU time of the rounds that decide an unchanged benchmark: some twenty, of 0.8 to 1.4 s each. */
const DECISION_MS = 20_000;

/** Worth of a suite that has no chosen benchmark yet, beside the worth 1 of a change's best benchmark. It only breaks ties. */
const SUITE_WORTH = 0.001;

/** @param timed ids or globs; undefined selects all that have an operation */
export function isTimedBy(
  timed: readonly string[] | undefined,
  { id, isCountOnly }: Pick<CommonBenchmark, 'id' | 'isCountOnly'>,
): boolean {
  return isCountOnly !== true && (timed?.some((benchmark) => benchmark === AUTO || matchesThreshold(id, { benchmark })) ?? true);
}

/** @throws BenchmarkProcessError for an entry that selects nothing, because its benchmark would go untimed unnoticed */
export function checkTimed(
  timed: readonly string[],
  { both, added, broken }: Pick<BenchmarkList, 'both' | 'added' | 'broken'>,
): void {
  // The benchmarks of a broken file are unknown, and the gate reports that file.
  if (broken.length > 0) return;
  const all = [...both, ...added.map((id) => ({ id }))];
  const stray = timed.find((entry) => entry !== AUTO && !all.some((each) => isTimedBy([entry], each)));
  if (stray !== undefined)
    throw new BenchmarkProcessError(
      `--timed '${stray}' matches no selected benchmark that can be timed. Give a whole id such as 'orders/total', a glob such as 'orders/*', or '${AUTO}'`,
    );
}

/**
 * Chooses the benchmarks for `--timed auto`: those that the flag also names, those about which the trial runs tell nothing, and as many
 * others as the budget can decide. A slowdown of a function shows best in the benchmark that calls it most often. Each choice halves the worth of the changes that it
 * covers, so that every change gets a benchmark before one gets many. A trial run that took more than twice as long in HEAD adds
 * to a benchmark's worth.
 * @param cpuBudgetMs the budget, times the cores that are free
 */
export function chooseTimed<Each extends Pick<CommonBenchmark, 'id'>>(
  affected: readonly Each[],
  { reached, ranked, ratios }: Pick<ChangeEffects, 'reached' | 'ranked' | 'ratios'>,
  timed: readonly string[],
  cpuBudgetMs: number,
): readonly Each[] {
  const worth = weighChanges(affected, reached);
  const named = timed.filter((entry) => entry !== AUTO);
  const chosen = new Set(affected.filter((each) => isTimedBy(named, each)));
  const suspicion = ({ id }: Each): number => Math.max(0, Math.log2(ratios.get(id) ?? 1) - 1);
  const score = (candidate: Each): number =>
    suspicion(candidate) +
    sum([...known(worth.get(candidate), 'each is weighed')], ([change, share]) => {
      const covered = sum([...chosen], (each) => Number(worth.get(each)?.has(change)));
      return share / 2 ** covered;
    });
  while (chosen.size < Math.min(affected.length, Math.max(1, Math.round(cpuBudgetMs / DECISION_MS)))) {
    const scored = affected.filter((each) => !chosen.has(each)).map((each) => ({ each, score: score(each) }));
    chosen.add(known(scored.sort((a, b) => b.score - a.score)[0], 'one is left').each);
  }
  return affected.filter((each) => chosen.has(each) || !ranked.has(each.id));
}

/** Returns each benchmark's rate of calls for each change that it calls, as a share of the highest rate. */
function weighChanges<Each extends Pick<CommonBenchmark, 'id'>>(
  affected: readonly Each[],
  reached: ReadonlyMap<string, ReachedChanges>,
): Map<Each, Map<string, number>> {
  const listRates = ({ id }: Each): [string, number][] => [...(reached.get(id) ?? [])].filter(([, rate]) => rate > 0);
  const highest = new Map(affected.flatMap(listRates).sort(([, one], [, other]) => one - other));
  return new Map(
    affected.map((each) => {
      const shares = new Map(listRates(each).map(([change, rate]) => [change, rate / known(highest.get(change), change)]));
      return [each, shares.set(`suite ${each.id.slice(0, each.id.indexOf('/'))}`, SUITE_WORTH)];
    }),
  );
}

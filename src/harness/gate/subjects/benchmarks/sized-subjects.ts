// Measures the sized benchmarks of both commits. The first round takes a whole file in one process for each side.

import { isDeepStrictEqual } from 'node:util';
import { known } from '../../../../runtime/assert.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import { type GateRow, findRatio, isMeasured } from '../../../result/documents/rows.ts';
import type { Threshold } from '../../lists/thresholds.ts';
import type { CommonBenchmark } from './benchmarks.ts';
import { askEach } from './file-outcomes.ts';
import { judgeSized, needsRound, type SizedRound } from './judge-sized.ts';
import type { Projects, Side } from './paired-round.ts';
import { withoutValues } from './benchmark-rows.ts';

/** Time for the calls of one benchmark. Later rounds are longer, so that V8's compiler has done its work on both sides. */
const FIRST_ROUND_MS = 100;
const LATER_ROUND_MS = 300;

/** A gate that fails anyway confirms no more than this many regressions. One cause often moves dozens of benchmarks. */
const MAX_CONFIRMED = 3;

export interface SizedOptions extends Pick<Surroundings, 'clock' | 'signal'> {
  readonly projects: Projects;
  readonly thresholds: readonly Threshold[];
  /** Whether a row fails the gate, after the team's lists. */
  readonly fails: (subject: GateRow) => boolean;
  readonly onStep: (step: string) => void;
}

interface SizedSeries {
  readonly benchmark: CommonBenchmark;
  readonly rounds: SizedRound[];
  error?: string;
}

/** @throws the signal's reason */
export async function compareSized(benchmarks: readonly CommonBenchmark[], options: SizedOptions): Promise<GateRow[]> {
  const all = benchmarks.map((benchmark): SizedSeries => ({ benchmark, rounds: [] }));
  await playRound(all, FIRST_ROUND_MS, options);
  const isOpen = (series: SizedSeries): boolean =>
    series.error === undefined && hasSameSizes(series) && needsRound(series.benchmark.id, series.rounds, options.thresholds);
  const findWorst = (series: SizedSeries): number =>
    Math.max(
      ...describe(series, options)
        .filter(isMeasured)
        .flatMap((row) => findRatio(row) ?? []),
    );
  // The second round dismisses most of the noise, and shares its processes as the first does.
  await playRound(all.filter(isOpen), LATER_ROUND_MS, options);
  let confirmed = 0;
  for (const series of all.filter(isOpen).sort((a, b) => findWorst(b) - findWorst(a))) {
    if (confirmed === MAX_CONFIRMED) break;
    while (isOpen(series)) await playRound([series], LATER_ROUND_MS, options);
    if (describe(series, options).some(options.fails)) confirmed++;
  }
  return all.flatMap((series) => (isOpen(series) ? describeOvertaken(series) : describe(series, options)));
}

async function playRound(all: readonly SizedSeries[], timeBudgetMs: number, options: SizedOptions): Promise<void> {
  const benchmarks = all.map(({ benchmark }) => benchmark);
  const measure = (side: Side) => askEach(side, benchmarks, { do: 'measure-sizes', timeBudgetMs }, options.projects, options);
  const [inBase, inHead] = await awaitAll([measure('base'), measure('head')]);
  for (const series of all) {
    const base = known(inBase.get(series.benchmark.id), 'BASE has an outcome for each');
    const head = known(inHead.get(series.benchmark.id), 'HEAD has an outcome for each');
    if (base.sized !== undefined && head.sized !== undefined) series.rounds.push({ base: base.sized, head: head.sized });
    else series.error = known(base.error ?? head.error, 'an outcome without figures has an error');
  }
}

function hasSameSizes({ rounds }: SizedSeries): boolean {
  return rounds.every(({ base, head }) => isDeepStrictEqual(base.sizes, head.sizes));
}

function describe(series: SizedSeries, { thresholds }: SizedOptions): GateRow[] {
  const { benchmark, rounds, error } = series;
  const { id, edited } = benchmark;
  if (error !== undefined) return [withoutValues(id, { verdict: 'failed', reason: error })];
  if (hasSameSizes(series)) return judgeSized(id, rounds, thresholds).map((each) => ({ ...each, ...(edited && { edited }) }));
  const { base, head } = known(rounds[0], 'a round has shown the sizes');
  const reason = `its sizes are ${base.sizes.join(' and ')} in BASE, but ${head.sizes.join(' and ')} in HEAD`;
  const remedy = "Measure HEAD's benchmarks on both commits with --suites head, or give the benchmark a new name.";
  return [withoutValues(id, { verdict: 'undecided', reason, remedy })];
}

function describeOvertaken({ benchmark }: SizedSeries): GateRow {
  const reason = 'it seems to have changed too, but other regressions have ended the measuring';
  return withoutValues(benchmark.id, { verdict: 'undecided', reason, overtaken: true });
}

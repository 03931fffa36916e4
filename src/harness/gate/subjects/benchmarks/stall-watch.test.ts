import { expect, test } from 'vitest';
import { medianOf } from '../../../../runtime/median.ts';
import { Random } from '../../../../runtime/random.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { subjectsOf } from '../../../compare/rounds/judge-series.ts';
import type { Experiment } from '../../../compare/rounds/experiment.ts';
import { playRounds } from '../../../compare/rounds/play-rounds.ts';
import { samplesFor } from './paired-round.ts';
import { meanOf } from '../../../../runtime/sum.ts';
import { StallWatch } from './stall-watch.ts';

const SAMPLE_MS = 3;

/** Gates a simulated benchmark. HEAD stalls after every `periodMs` of work, which raises its mean by `share`. */
async function gate(seed: number, periodMs: number, share: number) {
  const random = new Random(seed);
  const watch = new StallWatch();
  let longRounds = 0;
  const sample = (count: number, stallMs: number) => {
    const warmUpMs = 100 + 100 * random.float();
    const stallsUntil = (at: number) => Math.floor((warmUpMs + at * SAMPLE_MS) / periodMs);
    const speed = 1 + 0.01 * random.float();
    return Array.from(
      { length: count },
      (_, at) => speed * SAMPLE_MS * (1 + 0.03 * random.float()) + stallMs * (stallsUntil(at + 1) - stallsUntil(at)),
    );
  };
  const time = { unit: 'ns', better: 'lower' } as const;
  const experiment: Experiment = {
    kind: 'microbenchmark',
    id: 'cache/get',
    metrics: [
      { id: 'cache/get', measure: 'time', ...time },
      { id: 'cache/get mean', measure: 'mean', leastChange: Math.log(1.15), ...time },
    ],
    async play() {
      longRounds += Number(watch.samplingMs !== undefined);
      const count = samplesFor({ sampleMs: SAMPLE_MS }, watch.samplingMs);
      const [base, head] = [sample(count, 0), sample(count, share * periodMs)];
      watch.record({ base, head });
      return [medianOf, meanOf].map((of) => ({ base: of(base), head: of(head) }));
    },
  };
  const around = { clock: new VirtualClock(), signal: new AbortController().signal, onProgress() {} };
  const series = await playRounds([experiment], { ...around, budgetMs: 1e6, cores: [], random });
  const isSlower = subjectsOf(series, 'the budget').some(({ verdict }) => verdict === 'slower');
  return { isSlower, longRounds, rounds: series[0]?.first.length };
}

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

test.each([60, 120, 200, 266, 300])('a stall every %d ms that raises the mean by a fifth is found', async (periodMs) => {
  const gates = await Promise.all(SEEDS.map((seed) => gate(seed, periodMs, 0.2)));
  expect(gates.filter(({ isSlower }) => isSlower)).toHaveLength(SEEDS.length);
});

test('unchanged code has one long round, and still ends early', async () => {
  for (const seed of SEEDS) {
    const { rounds, ...rest } = await gate(seed, 100, 0);
    expect(rest).toEqual({ isSlower: false, longRounds: 1 });
    expect(rounds).toBeLessThan(10);
  }
});

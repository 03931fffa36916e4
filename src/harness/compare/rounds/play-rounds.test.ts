import { availableParallelism } from 'node:os';
import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import {
  type Experiment,
  ExperimentError,
  DisturbedError,
  type Metric,
  type Pair,
  type RoundKind,
  ViolationError,
} from './experiment.ts';
import { subjectsOf } from './judge-series.ts';
import { playRounds, type PlayOptions } from './play-rounds.ts';
import { judgeMetrics } from './round-needs.ts';
import { needing } from '../../../runtime/testing/loud-skips.ts';
import { findOpenFigures, hasRegression } from '../../gate/gate-verdict.ts';

const clock = () => new VirtualClock();

function options(over: Partial<PlayOptions> = {}): PlayOptions {
  return {
    budgetMs: 3_600_000,
    cores: [0, 1],
    random: new Random(1),
    clock: clock(),
    signal: new AbortController().signal,
    onProgress: () => {},
    ...over,
  };
}

type Play = (which: RoundKind, round: number) => readonly Pair[];

/** An experiment whose rounds take `tookMs`. */
class FakeExperiment implements Experiment {
  readonly kind = 'scenario';
  readonly id: string;
  readonly metrics: readonly Metric[];
  readonly played: RoundKind[] = [];
  readonly #play: Play;
  readonly #clock: VirtualClock | undefined;

  constructor(id: string, play: Play, better: readonly Metric['better'][] = ['lower'], onClock?: VirtualClock) {
    this.id = id;
    this.metrics = better.map((each, at) => ({ id: `${id} ${at}`, measure: 'time', unit: 'ms', better: each }));
    this.#play = play;
    this.#clock = onClock;
  }

  async play(which: RoundKind): Promise<readonly Pair[]> {
    this.played.push(which);
    this.#clock?.advance(1_000);
    return Promise.resolve(this.#play(which, this.played.length));
  }
}

/** Noise of about 1 %, the same in every run. */
const noise = new Random(7);
const about = (value: number) => value * (1 + 0.01 * (noise.float() - 0.5));
const times =
  (factor: number): Play =>
  () => [{ base: about(10), head: about(10 * factor) }];

test('rounds end as soon as they are enough', async () => {
  const slower = new FakeExperiment('slower', times(1.2));
  await playRounds([slower], options({ isEnough: ([series]) => series?.first.length === 2 }));
  expect(slower.played).toEqual(['first', 'first']);
});

test.each([
  ['command', 0],
  ['scenario', 4],
] as const)('if a slowdown is repeated elsewhere, a %s gets %d rounds of a rerun', async (kind, rerunRounds) => {
  const slower = Object.assign(new FakeExperiment('slower', times(3)), { kind });
  const series = await playRounds([slower], options({ isRepeatedElsewhere: true }));
  expect(series[0]?.rerun).toHaveLength(rerunRounds);
  expect(subjectsOf(series, 'the budget')).toMatchObject([{ verdict: 'slower' }]);
});

test('what is the same needs seven rounds, what is slower among two twenty, and ten fresh ones to confirm it', async () => {
  const [same, slower] = [new FakeExperiment('same', times(1)), new FakeExperiment('slower', times(1.2))];
  const series = await playRounds([same, slower], options());
  expect(series.map(({ metric, first, rerun }) => [metric.id, first.length, rerun.length])).toEqual([
    ['same 0', 7, 0],
    ['slower 0', 20, 10],
  ]);
  expect(series[1]?.base).toHaveLength(30);
});

test('where more is better, less is slower: it is confirmed, and more is not', async () => {
  const of = (factor: number) => new FakeExperiment(`times ${factor}`, times(factor), ['higher']);
  const series = await playRounds([of(0.8), of(1.2)], options());
  expect(series.map(({ rerun }) => rerun.length)).toEqual([10, 0]);
  // Recorded as HEAD / BASE.
  expect(Math.exp(series[0]?.first[0] ?? 0)).toBeCloseTo(0.8, 1);
});

test('all metrics of an experiment have the same rounds, until something can be said of each', async () => {
  let side = 1;
  const noisy = () => {
    side = -side;
    return { base: 10, head: 10 * (1 + 0.3 * side) };
  };
  const experiment = new FakeExperiment('two', () => [{ base: about(10), head: about(10) }, noisy()], ['lower', 'lower']);
  const series = await playRounds([experiment], options());
  expect(series.map(({ first }) => first.length)).toEqual([30, 30]);
});

/** Counts how many of forty gates pass a time whose rounds scatter by 40 %, as on a crowded machine. */
async function countPasses(factor: number, goesOn: boolean): Promise<number> {
  let passes = 0;
  for (let seed = 0; seed < 40; seed++) {
    const random = new Random(seed);
    const fake = new FakeExperiment('noisy', () => [{ base: 10, head: 10 * factor * Math.exp(random.float() - random.float()) }]);
    const metrics = [{ ...fake.metrics[0], leastChange: Math.log(1.1) }];
    const series = await playRounds([Object.assign(fake, { metrics })], {
      ...options(),
      findOpen: (soFar) => (goesOn ? findOpenFigures(subjectsOf(soFar, 'the budget'), {}) : []),
    });
    const [subject] = subjectsOf(series, 'the budget');
    passes += Number(subject?.verdict === 'same' || subject?.harmless === true);
  }
  return passes;
}

test('further rounds let unchanged code pass on a noisy machine, but no slowdown', { tags: 'heavy' }, async () => {
  expect(await countPasses(1, false)).toBeLessThan(36);
  expect(await countPasses(1, true)).toBe(40);
  expect(await countPasses(1.35, true)).toBe(0);
});

test('an experiment that fails is out, and the others are not; a wrong answer is told from a failure', async () => {
  const failing = new FakeExperiment('failing', (_, round) => {
    if (round === 3) throw new ExperimentError('BASE: no such thing');
    return [{ base: 1, head: 1 }];
  });
  const wrong = new FakeExperiment('wrong', () => {
    throw new ViolationError('HEAD gave wrong responses');
  });
  const series = await playRounds([failing, wrong, new FakeExperiment('same', times(1))], options());
  expect(series.map(({ first, error, violated }) => [first.length, error, violated])).toEqual([
    [2, 'BASE: no such thing', false],
    [0, 'HEAD gave wrong responses', true],
    [7, undefined, false],
  ]);
});

test('a round that was disturbed is played again, and an experiment that only is disturbed is given up', async () => {
  const once = new FakeExperiment('once', (which, round) => {
    if (round === 4) throw new DisturbedError('BASE: the generator was late');
    return times(1)(which, round);
  });
  const always = new FakeExperiment('always', () => {
    throw new DisturbedError('HEAD: the generator was late');
  });
  const [first, second] = await playRounds([once, always], options());
  expect([once.played.length, first?.first.length, first?.disturbed]).toEqual([8, 7, undefined]);
  expect([always.played.length, second?.error, second?.disturbed]).toEqual([5, undefined, 'HEAD: the generator was late']);
});

test('disturbances count in a row: a round between them begins anew', async () => {
  const often = new FakeExperiment('often', (which, round) => {
    if (round % 5 !== 0) throw new DisturbedError('BASE: the generator was late');
    return times(1)(which, round);
  });
  const [series] = await playRounds([often], options());
  expect([series?.first.length, often.played.length, series?.disturbed]).toEqual([7, 35, undefined]);
});

test('an error that is none of an experiment ends all', async () => {
  const broken = new FakeExperiment('broken', () => {
    throw new TypeError('a mistake of ours');
  });
  await expect(playRounds([broken], options())).rejects.toThrow('a mistake of ours');
});

test('when the budget is over, what was measured is the result; a share of it is kept for what is to be confirmed', async () => {
  const time = clock();
  const experiments = ['a', 'b'].map((id) => new FakeExperiment(id, times(1.2), ['lower'], time));
  const series = await playRounds(experiments, options({ clock: time, budgetMs: 10_000 }));
  expect(series.map(({ first }) => first.length).toSorted((a, b) => a - b)).toEqual([4, 5]);
});

test('when it is aborted, the round under way does not count, whatever it threw', async () => {
  const controller = new AbortController();
  const experiment = new FakeExperiment('aborted', (which, round) => {
    if (round < 3) return times(1)(which, round);
    controller.abort(new Error('Ctrl-C'));
    throw new ExperimentError('the cluster was stopped');
  });
  const [series] = await playRounds([experiment], options({ signal: controller.signal }));
  expect([experiment.played.length, series?.first.length, series?.error]).toEqual([3, 2, undefined]);
});

test('progress has one total of rounds, and the rest of the budget', async () => {
  const time = clock();
  const lines: string[] = [];
  const experiment = new FakeExperiment('timed', times(0.8), ['lower'], time);
  await playRounds(
    [experiment],
    options({ clock: time, budgetMs: 60_000, onProgress: ({ step, remainingMs }) => lines.push(`${step}: ${remainingMs}`) }),
  );
  expect(lines).toEqual(Array.from({ length: 10 }, (_, at) => `timed, round ${at + 1} of 30: ${60_000 - 1_000 * at}`));
});

test('what is huge needs four rounds and four fresh ones, beside what needs more', async () => {
  const experiments = [
    new FakeExperiment('huge', times(20)),
    new FakeExperiment('half', times(0.4)),
    new FakeExperiment('same', times(1)),
  ];
  const series = await playRounds(experiments, options());
  expect(series.map(({ first, rerun }) => [first.length, rerun.length])).toEqual([
    [4, 4],
    [4, 0],
    [7, 0],
  ]);
});

test('without anything to confirm, the whole budget is for first rounds', async () => {
  const time = clock();
  const series = await playRounds(
    [new FakeExperiment('faster', times(0.8), ['lower'], time)],
    options({ clock: time, budgetMs: 8_500 }),
  );
  expect(series[0]?.first).toHaveLength(9);
});

test('an experiment whose time agrees early stays while its memory is suspect', async () => {
  const experiment = (id: string, factor: number): Experiment => ({
    kind: 'microbenchmark',
    id,
    metrics: [
      { id, measure: 'time', unit: 'ns', better: 'lower' },
      { id: `${id} memory`, measure: 'retained', unit: 'bytes', better: 'lower', leastChange: Math.log(1.1) },
    ],
    play: async () => [...times(1)('first', 0), ...times(factor)('first', 0)],
  });
  const series = await playRounds([experiment('grown', 1.2), experiment('same', 1)], options());
  expect(series.map(({ first }) => first.length)).toEqual([10, 10, 7, 7]);
});

test.runIf(needing('two cores', availableParallelism() >= 2, 'sharing the machine among rounds'))(
  'first rounds share the machine, never a core; reruns and scenarios are alone',
  async () => {
    const running = new Set<number | undefined>();
    const seen: { id: string; which: string; round: number; beside: number; isOnBusyCore: boolean }[] = [];
    const experiment = (id: string, factor: number, needsOneCore: boolean): Experiment => ({
      kind: 'microbenchmark',
      id,
      needsOneCore,
      metrics: [{ id, measure: 'time', unit: 'ns', better: 'lower' }],
      async play(which, { core, spareCore }) {
        const round = seen.filter((each) => each.id === id).length + 1;
        const isOnBusyCore = running.has(core) || (spareCore !== undefined && running.size > 0);
        const entry = { id, which, round, beside: running.size, isOnBusyCore };
        seen.push(entry);
        running.add(core);
        await Promise.resolve();
        entry.beside = Math.max(entry.beside, running.size - 1);
        running.delete(core);
        return times(factor)(which, round);
      },
    });
    await playRounds(
      [...['a', 'b', 'c', 'd'].map((id) => experiment(id, 1.08, true)), experiment('wide', 1.2, false)],
      options(),
    );
    const shared = seen.filter(({ beside }) => beside > 0);
    expect(new Set(shared.map(({ id }) => id))).toEqual(new Set(['a', 'b', 'c', 'd']));
    expect(Math.max(...shared.map(({ round }) => round))).toBe(20);
    expect(new Set(shared.map(({ which }) => which))).toEqual(new Set(['first']));
    expect(seen.filter(({ isOnBusyCore }) => isOnBusyCore)).toEqual([]);
  },
);

test('memory that grew in each of ten rounds is judged then, among however many benchmarks; a time is not', () => {
  const grown = Array.from({ length: 10 }, () => Math.log(about(1.3)));
  const verdicts = (measure: Metric['measure']) => {
    const all = Array.from({ length: 100 }, (_, at) => ({
      metric: { id: `${at}`, measure, unit: 'bytes', better: 'lower', leastChange: Math.log(1.1) } as const,
      worsenings: at === 0 ? grown : Array.from({ length: 10 }, () => Math.log(about(1))),
    }));
    return [...judgeMetrics(all).values()].filter(({ verdict }) => verdict === 'slower').length;
  };
  expect([verdicts('prepared'), verdicts('time')]).toEqual([1, 0]);
});

describe('among many benchmarks', () => {
  /** Plays fifty benchmarks, of which the last has `factor`. Returns their ids in the order of their rounds, and the rows. */
  async function playMany(factor: number, over: { readonly trialRatio?: number; readonly isAccepted?: boolean } = {}) {
    const played: string[] = [];
    const experiments = Array.from({ length: 50 }, (_, at): Experiment => {
      const id = at === 49 ? 'slow' : `same-${at}`;
      return {
        kind: 'microbenchmark',
        id,
        trialRatio: at === 49 ? over.trialRatio : undefined,
        metrics: [{ id, measure: 'time', unit: 'ns', better: 'lower' }],
        play: async (which) => (played.push(id), times(at === 49 ? factor : 1)(which, 0)),
      };
    });
    const acceptances = over.isAccepted === true ? [{ benchmark: 'slow', ratio: 2 * factor, reason: 'wanted' }] : [];
    const isDecided: PlayOptions['isDecided'] = (soFar) => hasRegression(subjectsOf(soFar, 'the budget'), { acceptances });
    return { played, rows: subjectsOf(await playRounds(experiments, options({ isDecided })), 'the budget') };
  }

  test.each([
    [30, 8],
    [1.2, 30],
  ])(
    'one that is %d times as slow gets all rounds after its first, and the gate ends after %i of them',
    async (factor, rounds) => {
      const { played, rows } = await playMany(factor);
      expect(played.slice(played.indexOf('slow'))).toEqual(Array.from({ length: rounds }, () => 'slow'));
      expect(rows.at(-1)?.verdict).toBe('slower');
      expect(rows[0]).toMatchObject({ verdict: 'undecided', overtaken: true, reason: expect.stringContaining('another figure') });
    },
  );

  test('the one with the slowest trial is first', async () => {
    expect((await playMany(30, { trialRatio: 20 })).played).toHaveLength(8);
  });

  test('an accepted slowdown stops nothing', async () => {
    const { rows } = await playMany(30, { isAccepted: true });
    expect(rows.filter(({ verdict }) => verdict === 'same')).toHaveLength(49);
  });
});

test("the end of the budget ends a benchmark's round, and its row gives the factor of the trial", async () => {
  const time = clock();
  const endless: Experiment = {
    kind: 'microbenchmark',
    id: 'endless',
    trialRatio: 393,
    metrics: [{ id: 'endless', measure: 'time', unit: 'ns', better: 'lower' }],
    async play(_, { signal }) {
      time.advance(60_000);
      signal.throwIfAborted();
      return [{ base: 1, head: 1 }];
    },
  };
  const [row] = subjectsOf(await playRounds([endless], options({ clock: time, budgetMs: 60_000 })), 'the budget');
  expect(row).toMatchObject({
    verdict: 'undecided',
    reason: 'no round ended in time, but a trial call took 393 times as long in HEAD',
    remedy: expect.stringContaining('too few rounds'),
  });
});

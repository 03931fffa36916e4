// The rule on drawn rounds, whose truth is known. Counts what it promises for twelve benchmarks.

import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { nightly } from '../../../runtime/testing/nightly.ts';
import { type GateWord, type Judgement, judgeRounds, LOOKS } from './gate-rule.ts';
import { normal } from '../testing/recordings.ts';

/** Rounds of the same code differ by 2 % on a shared machine, and now and then by much more. */
const SCATTER = 0.02;

type Draw = (random: Random) => () => number;

const quiet: Draw = (random) => () => SCATTER * normal(random);
/** One round in twenty is disturbed, on either side, by a factor of up to two. */
const disturbed: Draw = (random) => () => (random.chance(0.05) ? 0.7 * (2 * random.float() - 1) : SCATTER * normal(random));
/** Cauchy's distribution, which has not even a mean. */
const heavy: Draw = (random) => () => (SCATTER * normal(random)) / Math.abs(normal(random));
/** Each round inherits a part of the drift of the one before. */
const drifting: Draw = (random) => {
  let drift = 0;
  return () => {
    drift = 0.3 * drift + SCATTER * normal(random);
    return drift;
  };
};

/** Judges as if every gate went on to its last look. */
function gate(random: Random, draw: Draw, changes: readonly number[]): Judgement[] {
  const rounds = LOOKS.at(-1)?.rounds ?? 0;
  const benchmarks = new Map(
    changes.map((change, at) => {
      const next = draw(random.fork(`benchmark ${at}`));
      return [`b${at}`, Array.from({ length: rounds }, () => Math.log(1 + change) + next())];
    }),
  );
  return [...judgeRounds(benchmarks).values()];
}

function words(gates: number, draw: Draw, changes: readonly number[]): Record<GateWord, number> {
  const random = new Random(2_026);
  const count = { slower: 0, faster: 0, same: 0, undecided: 0 };
  for (let at = 0; at < gates; at++) for (const { verdict } of gate(random.fork(`gate ${at}`), draw, changes)) count[verdict]++;
  return count;
}

const TWELVE_SAME = Array.from({ length: 12 }, () => 0);

describe('the same code twice', () => {
  test.each<[string, Draw]>([
    ['disturbed', disturbed],
    ...nightly<[string, Draw]>(['quiet', quiet], ['with heavy tails', heavy], ['drifting', drifting]),
  ])('gives no alarm more often than is promised: %s', (_, draw) => {
    const gates = 250;
    const { slower, faster } = words(gates, draw, TWELVE_SAME);
    // At most 0.5 % on each side, before the rerun, so more than 5 of 250 only in one such test of
    // a thousand. Drifting rounds exceed the level, but by less than the rerun corrects.
    expect(slower).toBeLessThanOrEqual(5);
    expect(faster).toBeLessThanOrEqual(5);
  });

  test('is called the same, not undecided, on a quiet machine', () => {
    const { same } = words(50, quiet, TWELVE_SAME);
    expect(same / 600).toBeGreaterThan(0.98);
  });
});

describe('a slowdown', () => {
  const others = Array.from({ length: 11 }, () => 0);
  test.each<[number, number]>([[0.05, 0.9], ...nightly<[number, number]>([0.1, 0.99], [0.2, 0.99])])(
    'of %d among twelve is found at least in %d of gates',
    (change, power) => {
      expect(words(100, quiet, [change, ...others]).slower).toBeGreaterThanOrEqual(100 * power);
      // Disturbed rounds cost some of that power.
      expect(words(100, disturbed, [change, ...others]).slower).toBeGreaterThanOrEqual(100 * (power - 0.05));
    },
  );

  test('of 2 % is not worth an alarm', () => {
    expect(words(100, quiet, [0.02, ...others]).slower).toBeLessThanOrEqual(5);
  });

  test('of 5 % is seldom called the same', () => {
    expect(words(200, (random) => () => 2 * quiet(random)(), [0.05]).same).toBeLessThanOrEqual(20);
  });

  test('mirrored is a speed-up', () => {
    expect(words(20, quiet, [-0.1]).faster).toBe(20);
  });
});

describe('looks', () => {
  const of = (rounds: readonly number[]) => judgeRounds(new Map([['b', rounds]])).get('b');
  const alternating = (level: number, size: number, count: number) =>
    Array.from({ length: count }, (_, at) => level + size * (1 + at / 1_000) * (at % 2 === 0 ? 1 : -1));

  test('for a change fall at 10, 20 and 30 rounds, and nowhere between', () => {
    expect(of([])).toEqual({ verdict: 'undecided', rounds: 0, measured: 0, estimate: undefined, pSlower: 1, pFaster: 1 });
    expect(of(alternating(0.2, 0.01, 9))).toMatchObject({ verdict: 'undecided', rounds: 0 });
    expect(of(alternating(0.2, 0.01, 10))).toMatchObject({ verdict: 'slower', rounds: 10 });
    expect(of(alternating(0, 0.2, 19))).toMatchObject({ verdict: 'undecided', rounds: 10 });
    const random = new Random(1);
    const noise = Array.from({ length: 30 }, () => 0.3 * normal(random));
    expect(of(noise)).toMatchObject({ verdict: 'undecided', rounds: 30 });
  });

  test('a verdict stands, whatever comes after it', () => {
    const rounds = [...alternating(0, 0.001, 10), ...alternating(0.5, 0.001, 20)];
    expect(of(rounds)).toMatchObject({ verdict: 'same', rounds: 7 });
  });

  test('a benchmark among many needs more rounds than one alone', () => {
    const slower = alternating(0.2, 0.01, 30);
    const many = new Map(Array.from({ length: 12 }, (_, at) => [`b${at}`, at === 0 ? slower : alternating(0, 0.01, 30)]));
    expect(judgeRounds(many).get('b0')).toMatchObject({ verdict: 'slower', rounds: 20 });
  });

  test('their shares make one whole', () => {
    expect(LOOKS.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1, 12);
  });
});

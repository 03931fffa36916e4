// The gate's rule for sized benchmarks. Regressions at size multiply a figure, so the rule looks for large factors in few rounds.
// Unchanged code needs one round. A figure that seems to have changed gets more, and noise can only add to each of them.

import { known } from '../../../../runtime/assert.ts';
import { medianOf } from '../../../../runtime/median.ts';
import type { SizedRow } from '../../../result/documents/rows.ts';
import {
  findSizedRatio,
  listSizedFigures,
  type SizedFigure,
  type SizedResult,
  withoutNoise,
} from '../../../result/parts/sized-benchmarks.ts';
import { leastChangeFor, type Threshold } from '../../lists/thresholds.ts';
import type { Side } from './paired-round.ts';
import { nameBenchmarkRow } from './benchmark-rows.ts';

export type SizedRound = Readonly<Record<Side, SizedResult>>;

/** A change is reported only after this many rounds, each with fresh processes. */
export const MAX_SIZED_ROUNDS = 5;

/**
 * The factor by which each figure must rise. The best CPU times of unchanged code stay within a factor of 1.3. A leak and a stall
 * are single readings, so they need more.
 */
const RULES = {
  'CPU time': { measure: 'cpu', factor: 1.5 },
  growth: { measure: 'growth', factor: 1.5 },
  memory: { measure: 'retained', factor: 1.5 },
  leak: { measure: 'leak', factor: 2 },
  stall: { measure: 'stall', factor: 2 },
} as const satisfies Record<SizedFigure['name'], Pick<SizedRow, 'measure'> & { factor: number }>;

/**
 * The first round is short, and may be off in either direction. A rise gets another round from this power of its factor on. A gain
 * needs the square, because missing one does no harm.
 */
const FIRST_ROUND_POWERS = { slower: 0.75, faster: 2 };

/** Most of a leak's noise is the engine warming up, which BASE shares. The gate can therefore resolve this share of it. */
const FINER_LEAKS = 1 / 8;

interface JudgedFigure extends Pick<SizedFigure, 'name' | 'unit'>, Readonly<Record<Side, number>> {
  /** ln(HEAD / BASE) of each round. */
  readonly rounds: readonly number[];
  /** ln(HEAD / BASE) of the figure. */
  readonly change: number;
  readonly leastChange: number;
}

/** Whether the rounds so far suggest a change that is not confirmed yet. @param rounds at least one */
export function needsRound(id: string, rounds: readonly SizedRound[], thresholds: readonly Threshold[]): boolean {
  if (rounds.length >= MAX_SIZED_ROUNDS) return false;
  const figures = judgeFigures(id, rounds, thresholds);
  return figures.some((figure) => {
    const power = rounds.length > 1 ? 1 : FIRST_ROUND_POWERS[figure.change > 0 ? 'slower' : 'faster'];
    return chooseVerdict({ ...figure, leastChange: power * figure.leastChange }, figures) !== 'same';
  });
}

/** Returns the row of the CPU time, and those of the other figures that have changed. @param rounds at least one */
export function judgeSized(id: string, rounds: readonly SizedRound[], thresholds: readonly Threshold[]): SizedRow[] {
  const figures = judgeFigures(id, rounds, thresholds);
  const { sizes } = known(rounds[0], 'there is a round').head;
  return figures.flatMap((figure): SizedRow | [] => {
    const { name, unit, base, head, change } = figure;
    const verdict = rounds.length < MAX_SIZED_ROUNDS ? 'same' : chooseVerdict(figure, figures);
    if (verdict === 'same' && name !== 'CPU time') return [];
    return {
      type: 'sized',
      ...nameBenchmarkRow(id, name),
      measure: RULES[name].measure,
      unit,
      better: 'lower',
      verdict,
      base,
      head,
      sizes,
      rounds: [...figure.rounds],
      ratio: Math.exp(change),
    };
  });
}

function chooseVerdict({ name, change, leastChange }: JudgedFigure, all: readonly JudgedFigure[]): 'slower' | 'faster' | 'same' {
  if (Math.abs(change) <= leastChange) return 'same';
  const cpu = known(all[0], 'the CPU time comes first');
  // The growth also rises if only the small size got faster, which is no regression.
  if (name === 'growth' && Math.sign(change) * cpu.change < leastChange / 2) return 'same';
  return change > 0 ? 'slower' : 'faster';
}

function listFigures(result: SizedResult): SizedFigure[] {
  return listSizedFigures({ ...result, leakResolutionBytes: FINER_LEAKS * result.leakResolutionBytes });
}

function judgeFigures(id: string, rounds: readonly SizedRound[], thresholds: readonly Threshold[]): JudgedFigure[] {
  // The short first round only decides whether there are others.
  const judged = rounds.length > 1 ? rounds.slice(1) : rounds;
  const readings = judged.map(({ base, head }) => ({ base: listFigures(base), head: listFigures(head) }));
  return known(readings[0], 'there is a round').base.map(({ name, unit }, at) => {
    const pairs = readings.map(({ base, head }) => ({ base: known(base[at], name), head: known(head[at], name) }));
    // Noise may raise or lower a quotient, so the growth has no best round.
    const pick = (side: Side): SizedFigure => {
      const sorted = pairs.map((pair) => pair[side]).sort((a, b) => a.value - b.value);
      return known(sorted[name === 'growth' ? (sorted.length - 1) >> 1 : 0], 'there is a round');
    };
    const changes = pairs.map(({ base, head }) => Math.log(findSizedRatio(base, head)));
    const allowed = [`${id} ${name}`, id].flatMap((listed) => leastChangeFor(listed, thresholds) ?? []);
    return {
      name,
      unit,
      base: withoutNoise(pick('base')),
      head: withoutNoise(pick('head')),
      rounds: changes,
      // The best rounds of both sides and the typical round must agree. The one that is nearer to no change counts.
      change: medianOf([0, Math.log(findSizedRatio(pick('base'), pick('head'))), medianOf(changes)]),
      leastChange: Math.max(Math.log(RULES[name].factor), ...allowed),
    };
  });
}

// The rule of a sweep: from the readings of one figure to its table.
//
// A variant is the best only if it is certainly better than each of the others. Any variant could lead by chance, in any table and
// at any test, so the level is divided among all of these (Bonferroni's inequality). Steps have a level of their own.

import { known } from '../../../runtime/assert.ts';
import type { Ranking, SweepRow, SweepStep, SweepTable, SweptVariant } from '../../result/documents/sweep.ts';
import { groupAlong } from '../../result/documents/sweep-groups.ts';
import { compareVariants, isSettled, type VariantDifference } from './difference.ts';
import type { VariantSeries } from './reading.ts';
import { summariseVariant, type VariantSummary } from './summarise-variant.ts';

export interface SweepDesign {
  readonly variants: readonly Pick<SweptVariant, 'choices'>[];
  /** The number of tables times the number of tests of each. */
  readonly tests: number;
  /** Whether the question is where a figure stepped, and not which variant is the best. */
  readonly seeksSteps: boolean;
}

export interface JudgedTable {
  readonly table: SweepTable;
  /** Whether more rounds would add nothing that matters. */
  readonly isSettled: boolean;
  /** For each setting, whether it has changed something. Undefined if no two of its values could be compared. */
  readonly effects: readonly (boolean | undefined)[];
}

/** Probability that a sweep of equal variants names a best one. Likewise for a step. */
const LEVEL = 0.02;

/** A ranked variant may fail this share of its requests, beyond the share that the thresholds accept of another variant. */
const MAX_FAILED_SHARE = 0.01;

/** Faults make every variant fail some requests. Beyond this share, the times are those of a minority, whatever the thresholds say. */
const MAX_ACCEPTED_SHARE = 0.5;

/** The claim that a setting changes nothing must not rest on a strict level, which few differences pass. */
const EFFECT_LEVEL = 0.025;

type Compare = (one: number, other: number, level: number) => VariantDifference | undefined;
type Neighbours = Pick<SweepStep, 'setting' | 'from' | 'to'>;

export function judgeVariants({ figure, readings }: VariantSeries, design: SweepDesign): JudgedTable {
  const byVariant = Map.groupBy(readings, ({ variant }) => variant);
  const readingsOf = (variant: number) => byVariant.get(variant) ?? [];
  const compare: Compare = (one, other, level) => compareVariants(readingsOf(one), readingsOf(other), level);
  const summaries = design.variants.map((_, variant) => summariseVariant(variant, readingsOf(variant)));
  const ranked = findRanked(summaries);
  const reference = ranked[0] ?? summaries.find(({ value = 0 }) => value > 0)?.variant;
  const rankLevel = LEVEL / (design.tests * Math.max(1, ranked.length));
  const besideReference = summaries.map(({ variant }) =>
    reference === undefined || variant === reference ? undefined : compare(variant, reference, rankLevel),
  );
  // A paired sample has the machine's speed of its own moment, so only the factor can relate it to the reference's figure.
  const isPaired = readings.some(({ sample }) => sample?.divisor !== undefined);
  const scale = isPaired && reference !== undefined ? summaries[reference]?.value : undefined;
  const rows = summaries.map((summary): SweepRow => {
    const difference = besideReference[summary.variant];
    return {
      ...summary,
      ...(summary.variant === reference && { factor: 1 }),
      ...(difference && toFactor(difference)),
      ...(difference && scale !== undefined && { value: scale * Math.exp(difference.estimate) }),
      isRanked: ranked.includes(summary.variant),
    };
  });
  const sign = figure.better === 'higher' ? 1 : -1;
  const { ranking, margins } = rank(ranked, sign, (one, other) => compare(one, other, rankLevel));
  const neighbours = listNeighbours(design, ranked);
  const stepLevel = LEVEL / (2 * design.tests * Math.max(1, neighbours.length));
  const steps: SweepStep[] = [];
  const changes = neighbours.map((pair) => compare(pair.to, pair.from, stepLevel));
  for (const [at, pair] of neighbours.entries()) {
    const change = changes[at];
    if (change?.isCertain === true) steps.push({ ...pair, ...toFactor(change) });
  }
  const questions = design.seeksSteps ? changes : [...margins, ...ranked.map((variant) => besideReference[variant])];
  const rounds = new Set(readings.map(({ round }) => round)).size;
  return {
    table: { ...figure, rounds, ...(reference !== undefined && { reference }), rows, ranking, steps },
    isSettled: questions.every((difference) => difference === undefined || isSettled(difference)),
    effects: findEffects(design, rows, compare),
  };
}

function toFactor({ estimate, low, high }: VariantDifference): Pick<SweepStep, 'factor' | 'interval'> {
  const interval: [number, number] = [Math.exp(low), Math.exp(high)];
  const isBounded = interval[0] > 0 && Number.isFinite(interval[1]);
  return { factor: Math.exp(estimate), ...(isBounded && { interval }) };
}

/** A variant that refuses requests responds quickly to the rest, so its times say nothing about its speed. */
function findRanked(summaries: readonly VariantSummary[]): number[] {
  const accepted = summaries.flatMap(({ problem, load }) => (problem === undefined ? (load?.failedShare ?? []) : []));
  const maxFailedShare = MAX_FAILED_SHARE + (accepted.length > 0 ? Math.min(MAX_ACCEPTED_SHARE, ...accepted) : 0);
  const ranked: number[] = [];
  for (const { variant, value = 0, problem, load } of summaries) {
    if (value === 0) continue;
    if (problem?.kind === 'violation' || problem?.kind === 'error') continue;
    if (load !== undefined && load.failedShare > maxFailedShare) continue;
    ranked.push(variant);
  }
  return ranked;
}

interface RankedVariants {
  readonly ranking: Ranking;
  /** The differences between the leader and the other variants. */
  readonly margins: readonly (VariantDifference | undefined)[];
}

/** @param sign 1 if a higher figure is better, and -1 otherwise */
function rank(
  ranked: readonly number[],
  sign: 1 | -1,
  compare: (one: number, other: number) => VariantDifference | undefined,
): RankedVariants {
  const [first] = ranked;
  if (first === undefined) return { ranking: { kind: 'none' }, margins: [] };
  if (ranked.length === 1) return { ranking: { kind: 'only', variant: first }, margins: [] };
  let leader = first;
  for (const variant of ranked) if (sign * (compare(variant, leader)?.estimate ?? 0) > 0) leader = variant;
  const others = ranked.filter((variant) => variant !== leader);
  const margins = others.map((variant) => compare(leader, variant));
  const isBeaten = (at: number): boolean => margins[at]?.isCertain === true && sign * margins[at].estimate > 0;
  const close = others.filter((_, at) => !isBeaten(at));
  if (close.length === 0) return { ranking: { kind: 'best', variant: leader }, margins };
  return { ranking: { kind: 'tie', variants: [leader, ...close].sort((a, b) => a - b) }, margins };
}

function listSettings({ variants }: SweepDesign): number[] {
  return [...known(variants[0], 'a sweep has variants').choices.keys()];
}

function listNeighbours(design: SweepDesign, ranked: readonly number[]): Neighbours[] {
  const neighbours: Neighbours[] = [];
  for (const setting of listSettings(design))
    for (const group of groupAlong(setting, design.variants)) {
      let from: number | undefined;
      for (const to of group.filter((variant) => ranked.includes(variant))) {
        if (from !== undefined) neighbours.push({ setting, from, to });
        from = to;
      }
    }
  return neighbours;
}

function findEffects(design: SweepDesign, rows: readonly SweepRow[], compare: Compare): (boolean | undefined)[] {
  const differs = (one: number, other: number): boolean | undefined => {
    if (rows[one]?.isRanked !== rows[other]?.isRanked) return true;
    const difference = compare(one, other, EFFECT_LEVEL);
    if (difference?.isCertain === true) return true;
    // An interval that still allows a doubling shows nothing either way.
    return difference !== undefined && Math.max(-difference.low, difference.high) < Math.LN2 ? false : undefined;
  };
  return listSettings(design).map((setting) => {
    const groups = groupAlong(setting, design.variants);
    const answers = groups.flatMap(([first = 0, ...rest]) => rest.map((variant) => differs(variant, first)));
    return mergeEffects(answers);
  });
}

/** A setting has an effect if any comparison shows one, and none if all that could be made show none. */
export function mergeEffects(answers: readonly (boolean | undefined)[]): boolean | undefined {
  if (answers.includes(true)) return true;
  return answers.includes(false) ? false : undefined;
}

// Condenses the readings of one variant into the figures of its row.

import { medianOf } from '../../../runtime/median.ts';
import { meanOf } from '../../../runtime/sum.ts';
import type { SweepRow, VariantLoad, VariantProblem } from '../../result/documents/sweep.ts';
import type { RoundReading } from './reading.ts';

export type VariantSummary = Omit<SweepRow, 'factor' | 'interval' | 'isRanked'>;

/** The most serious first. */
const PROBLEMS: readonly VariantProblem['kind'][] = ['violation', 'error', 'thresholds', 'undecided'];

export function summariseVariant(variant: number, readings: readonly RoundReading[]): VariantSummary {
  const samples = readings.flatMap(({ sample }) => sample?.value ?? []);
  const loads = readings.flatMap(({ load }) => load ?? []);
  const limits = readings.flatMap(({ limit }) => limit ?? []);
  const limit = limits.find(({ isAtLeast }) => isAtLeast) ?? limits.at(-1);
  const worst = findWorstReading(readings);
  const report = (worst ?? readings.at(-1))?.report;
  return {
    variant,
    samples,
    ...(samples.length > 0 && { value: medianOf(samples) }),
    ...(worst?.problem && { problem: withRounds(worst.problem, readings) }),
    ...(loads.length > 0 && { load: mergeLoads(loads) }),
    ...(limit && { limit }),
    ...(report !== undefined && { report }),
  };
}

function findWorstReading(readings: readonly RoundReading[]): RoundReading | undefined {
  for (const kind of PROBLEMS) {
    const found = readings.find(({ problem }) => problem?.kind === kind);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The reason of a broken threshold has the figures of one round, while the row has those of all. */
function withRounds(problem: VariantProblem, readings: readonly RoundReading[]): VariantProblem {
  const count = readings.filter((each) => each.problem?.kind === problem.kind).length;
  if (problem.kind !== 'thresholds' || count === readings.length) return problem;
  return { ...problem, reason: `in ${count} of ${readings.length} rounds: ${problem.reason}` };
}

function mergeLoads(loads: readonly VariantLoad[]): VariantLoad {
  const p50s = loads.flatMap(({ p50 }) => p50 ?? []);
  const p95s = loads.flatMap(({ p95 }) => p95 ?? []);
  return {
    ...(p50s.length > 0 && { p50: medianOf(p50s) }),
    ...(p95s.length > 0 && { p95: medianOf(p95s) }),
    okPerSecond: medianOf(loads.map(({ okPerSecond }) => okPerSecond)),
    // A median would hide a round in which everything failed.
    failedShare: meanOf(loads.map(({ failedShare }) => failedShare)),
  };
}

// Finds the rises that are small, but that every pair of fresh systems shows.
//
// The usual limits must allow for a heap that grows in steps, for a timer's messages, and for a machine whose speed
// changes. Two systems that run side by side share the machine, and a leak grows evenly. So samples of one look can be compared
// much more finely, if further looks rule out that one system was merely unlucky.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import type { CostRow } from '../../../../compare/figures/cost-rows.ts';
import { type CostRules, findCostLimit, findOwnRows, type JudgedCost } from './judge-costs.ts';

type Limits = Partial<Record<CostRow['figure'], { readonly factor: number; readonly allowance?: number }>>;

/** Samples of equal code differ by about half of these factors. The default allowance is that of the usual limit. */
const LIMITS: Readonly<Record<CostRow['kind'], Limits>> = {
  operation: {
    // The headers of small packets can be most of their bytes, so twice the data may add only a third.
    bytes: { factor: 4 / 3 },
    cpuMs: { factor: 1.25, allowance: 0.05 },
    // Resident memory moves in pages, of which 256 B are a few in a batch.
    memoryBytes: { factor: 1.5, allowance: 256 },
    aloneMs: { factor: 1.5, allowance: 1 },
  },
  idle: { cpuMs: { factor: 1.25, allowance: 5 } },
  load: { loadedMs: { factor: 1.5, allowance: 2 } },
  fault: {},
};

/** A young heap also grows evenly, in some systems and not in others. If it does in half, four looks agree once in 256 times. */
const CONFIRMING_LOOKS = 4;

/** @param looks the rows of each look by itself */
export function withSteadyRise(judged: JudgedCost, looks: readonly (readonly CostRow[])[], rules: CostRules): JudgedCost {
  const { row, trend } = judged;
  const usual = LIMITS[row.kind][row.figure];
  if (usual === undefined || trend === 'certain' || trend === 'fell') return judged;
  const { factor, allowance = judged.allowance } = usual;
  const limitOf = findCostLimit(row, { factor, allowance }, rules);
  const own = findOwnRows(row, looks);
  const hasRisen = ({ base, head }: CostRow): boolean =>
    head.value > limitOf(base.value) && quantileOf(head.samples, 0) > quantileOf(base.samples, 0.5);
  if (own.length === 0 || !own.every(hasRisen)) return judged;
  const certainty = own.length < CONFIRMING_LOOKS ? 'likely' : 'certain';
  return { ...judged, trend: certainty, limit: limitOf(row.base.value), allowance };
}

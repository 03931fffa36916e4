// The rule for costs: how far each figure may rise, and when samples make a rise certain. The gate, `compare` and `history` share it.

import { COST_WORDS, type CostAccount, type CostFigure } from '../../result/parts/costs.ts';
import { mannWhitney } from '../statistics/mann-whitney.ts';
import type { RecordedVerdict } from '../../result/documents/recorded-rows.ts';
import { findDirection } from './compare-samples.ts';

/** A figure has risen only if it exceeds the factor and also the allowances. */
interface CostLimit {
  readonly factor: number;
  /** For one operation, or for a whole fault. */
  readonly allowance: number;
  readonly idleAllowance?: number;
  /** The error of a whole sample, which its operations share: a heartbeat at its edge, a tick of the clock, or a step of a heap. */
  readonly error?: number;
}

/**
 * The factors of messages, pages and counters lie below 4/3, which is one more sync on the leader of three members. Bytes get more
 * room, for a new field. Elections take one to two timeouts by design, and CPU time depends on the neighbours.
 */
const LIMITS: Readonly<Record<CostFigure | 'counter', CostLimit>> = {
  bytes: { factor: 1.5, allowance: 64, idleAllowance: 1_024, error: 2_048 },
  messages: { factor: 1.3, allowance: 0.75, idleAllowance: 10, error: 12 },
  connections: { factor: 2, allowance: 0.1, idleAllowance: 1, error: 3 },
  diskBytes: { factor: 1.25, allowance: 512, idleAllowance: 16_384, error: 16_384 },
  cpuMs: { factor: 2, allowance: 0.1, idleAllowance: 30, error: 40 },
  memoryBytes: { factor: 3, allowance: 4_096, idleAllowance: Infinity, error: 4 * 2 ** 20 },
  logBytes: { factor: 2, allowance: 32, idleAllowance: 1_024, error: 4_096 },
  counter: { factor: 1.25, allowance: 0.25, idleAllowance: 2, error: 3 },
  aloneMs: { factor: 2, allowance: 2 },
  loadedMs: { factor: 3, allowance: 2 },
  unavailableMs: { factor: 1.5, allowance: 300 },
  longestGapMs: { factor: 1.5, allowance: 300 },
  responseMs: { factor: 3, allowance: 10 },
  elections: { factor: 1.25, allowance: 0.5 },
  catchUpBytes: { factor: 3, allowance: 32_768 },
  catchUpMs: { factor: 2, allowance: 500 },
};

/** Under load, the size of batches follows the machine's speed. An idle period has only a few heartbeats. */
const MIN_FACTORS: Readonly<Record<CostAccount['kind'], number>> = { operation: 1, idle: 1.5, load: 2, fault: 2 };

/** Six samples of each side reach this one-sided p if at most one pair of them is in the wrong order. */
const CERTAIN_P = 0.005;
/** Four samples of each side reach it if none is. */
const LIKELY_P = 0.02;

export interface CostScale {
  readonly kind: CostAccount['kind'];
  readonly figure: CostFigure | 'counter';
  /** The operations behind a sample. */
  readonly operations?: number | undefined;
  /** The largest error of the idle cost, which is the figure itself or was subtracted from it. */
  readonly idleError?: number | undefined;
}

/** Returns the smallest difference that is no error of the measurement. */
export function findAllowance({ kind, figure, operations = 1, idleError = 0 }: CostScale): number {
  const { allowance, idleAllowance = allowance, error = 0 } = LIMITS[figure];
  if (kind === 'fault' && figure === 'counter') return LIMITS.elections.allowance;
  return kind === 'idle' ? Math.max(idleAllowance, idleError) : Math.max(allowance, error / Math.max(1, operations), idleError);
}

/** Returns the highest value of HEAD that passes. @param factor replaces the figure's own */
export function costLimit(scale: CostScale, base: number, factor = findFactor(scale)): number {
  return Math.max(base * factor, base + findAllowance(scale));
}

export function findFactor({ kind, figure }: CostScale): number {
  const { factor, error } = LIMITS[figure];
  // The totals of a fault have no error of a sample, and do not depend on batches.
  return error === undefined ? factor : Math.max(factor, MIN_FACTORS[kind]);
}

/** Whether equal code gives nearly equal samples, whatever the machine and the garbage collector do. */
export function isSteadyCost(figure: CostScale['figure']): boolean {
  return figure === 'counter' || (figure !== 'memoryBytes' && figure !== 'elections' && COST_WORDS[figure].unit !== 'ms');
}

/** Returns the limit for runs that were recorded separately, with a sample or two each. A time or a heap may pass it twice over. */
export function recordedCostLimit(scale: CostScale, base: number): number {
  const limit = costLimit(scale, base);
  return isSteadyCost(scale.figure) || scale.figure === 'elections' ? limit : costLimit(scale, limit);
}

export function judgeRecordedCost(scale: CostScale, base: number, head: number): RecordedVerdict {
  return findDirection({ base, head }, (value) => recordedCostLimit(scale, value));
}

export type Certainty = 'certain' | 'likely' | 'possible';

/**
 * Says how sure it is that `higher` lies above `lower`. A fault that cannot be repeated has too few samples for a rank test. A steady
 * figure is then certain if all its samples exceed the limit twice over, and any figure is likely if they all exceed it.
 */
export function findCertainty(
  figure: CostScale['figure'],
  lower: readonly number[],
  higher: readonly number[],
  limitOf: (base: number) => number,
): { readonly certainty: Certainty; readonly p: number } {
  const p = mannWhitney(lower, higher) / 2;
  if (p <= CERTAIN_P) return { certainty: 'certain', p };
  const isRepeated = lower.length > 1 && higher.length > 1;
  if (isSteadyCost(figure) && isRepeated && Math.min(...higher) > limitOf(limitOf(Math.max(...lower))))
    return { certainty: 'certain', p };
  const isApart = isRepeated && Math.min(...higher) > limitOf(Math.max(...lower));
  return { certainty: p <= LIKELY_P || isApart ? 'likely' : 'possible', p };
}

// Decides whether a service is still making a call, and whether its end is worth waiting for.

import { largestOf } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import type { CallAccount } from './call-account.ts';
import type { CountSeries } from './count-series.ts';
import type { Ledger } from './ledger.ts';

/** A call has stopped after a silence of twice its longest recent pause, within these limits. */
const SILENCE_MS = { min: 1_000, max: 6_000 };
/** Fewer calls than this show no ratio. */
export const MIN_CALLS = 3;
/** Calls that are this far apart may be those of a timer that began late. */
const TIMER_GAP_MS = 900;
/** Longest wait for the unknown writes of a service that also serves requests. */
const SERVING_LIMIT_MS = 2_000;
const RATE_WINDOW_MS = 3_000;

export function isActive({ lastMs, gapsMs }: CountSeries, nowMs: number): boolean {
  return nowMs - lastMs < Math.min(SILENCE_MS.max, Math.max(SILENCE_MS.min, 2 * largestOf(gapsMs)));
}

/** Returns the time that further calls need at the recent rate, or at the mean rate if that is higher. */
export function predictMs(series: CountSeries, further: number, nowMs: number): number {
  const recent = (series.total - series.totalAt(nowMs - RATE_WINDOW_MS)) / RATE_WINDOW_MS;
  return further / Math.max(recent, series.total / Math.max(1, series.lastMs - series.firstMs));
}

export interface WaitState {
  readonly nowMs: number;
  readonly waitedMs: number;
  readonly limitMs: number;
}

/** Whether a call of unknown ratio goes on, and may reach the number of some route's requests in time. */
export function mayStillBalance(
  { call, calls, rows }: CallAccount,
  ledger: Ledger,
  { nowMs, waitedMs, limitMs }: WaitState,
): boolean {
  const counts = ledger.routes.map(({ accepted }) => accepted.total).filter((total) => total >= MIN_CALLS);
  const isWorker = ledger.roles.isWorker(call.from);
  if (rows.total < MIN_CALLS || counts.length === 0 || !isActive(calls, nowMs)) return false;
  if (!isWorker && calls.lastMs > nowMs - waitedMs + SERVING_LIMIT_MS) return false;
  const lacking = Math.min(...counts) - rows.total;
  const isSparse = rows.total === calls.total && medianOf(calls.gapsMs) >= TIMER_GAP_MS;
  if (isSparse) return counts.some((total) => rows.total <= total && rows.total >= 0.75 * total);
  return predictMs(rows, lacking, nowMs) <= (isWorker ? limitMs - waitedMs : SERVING_LIMIT_MS);
}

/**
 * Returns the time until which a worker's write must go on to show a backlog, because a delayed or batched write would have ended.
 * Undefined if it may be a timer's, which would have shown between the worker's start and the first request.
 */
export function findBacklogProofMs({ call, calls }: CallAccount, { roles, routes }: Ledger): number | undefined {
  const firstMs = Math.min(...routes.map(({ accepted }) => accepted.firstMs));
  const lastMs = Math.max(...routes.map(({ accepted }) => accepted.lastMs));
  if (calls.total < MIN_CALLS || calls.firstMs < firstMs || !roles.isWorker(call.from)) return undefined;
  const gapMs = (calls.lastMs - calls.firstMs) / (calls.total - 1);
  const idleMs = firstMs - (roles.connectedMs.get(call.from) ?? Infinity);
  return idleMs > 2 * gapMs ? lastMs + (calls.firstMs - firstMs) + RATE_WINDOW_MS : undefined;
}

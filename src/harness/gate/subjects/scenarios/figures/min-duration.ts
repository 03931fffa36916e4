// Turns the duration of --min-change, which is for one request, into the smallest change of each figure.

import { sum } from '../../../../../runtime/sum.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { executorOf } from '../../../../workloads/executors/registry.ts';
import type { Figure, SideRound } from './figure.ts';

/** Adds `ignoredShare` to a figure of BASE, if it is a time. */
export function allowDuration(figure: Figure, ms: number): Figure {
  const { value, rule } = figure;
  return ms > 0 && rule.unit === 'ms' && value !== undefined && value > 0 ? { ...figure, ignoredShare: ms / value } : figure;
}

/** Like `allowDuration`, for the time or the throughput of whole iterations. Each of their requests may take `ms` longer. */
export function allowDurationOverall(figure: Figure, ms: number, { loads }: ValidScenario, { result }: SideRound): Figure {
  if (ms === 0) return figure;
  const iterations = sum(result.loads ?? [], ({ ended }) => ended);
  const requests = result.requests?.[0]?.count ?? iterations;
  const iterationMs = iterations === 0 ? ms : ms * Math.max(1, requests / iterations);
  if (figure.rule.unit !== 'per second' || figure.value === undefined) return allowDuration(figure, iterationMs);
  // By Little's law, an iteration of a closed loop takes as long as its users divided by its throughput.
  const users = sum(Object.values(loads), (load) => executorOf(load).demand(load).users);
  return { ...figure, ignoredShare: (iterationMs * figure.value) / (1_000 * users) };
}

// Reads from the survey how fast each load goes as the user wrote it. By Little's law, the rate of a closed loop is its number of
// users divided by the time of an iteration.

import { medianOf } from '../../../../runtime/median.ts';
import { sum } from '../../../../runtime/sum.ts';
import { sizeOf } from '../../hunt/loads.ts';
import { tookMs } from '../operations.ts';
import type { Survey, SurveyRun } from '../survey.ts';
import { hasUniqueUsers, type ResilienceTarget, surveyRate } from '../variant.ts';

export interface LoadPace {
  readonly load: string;
  /** Iterations per second in the survey. */
  readonly lightRate: number;
  /** The calls of each operation in one iteration, by the operation's name. */
  readonly callsPerIteration: ReadonlyMap<string, number>;
  readonly requestsPerIteration: number;
  /** Present for a closed loop that the rows make an open one. Without a rate, its users send as fast as the machine allows. */
  readonly closedLoop?: { readonly users: number; readonly rate: number | undefined };
}

/** Users without pauses whose requests take less than this measure the machine. */
const MIN_REQUEST_MS = 25;
/** The times of calls are rounded, so a shorter pause is none. */
const MIN_PAUSE_MS = 2;

export function readPaces(target: ResilienceTarget, survey: Survey, { details, readyMs }: SurveyRun): LoadPace[] {
  return Object.entries(target.valid.loads).map(([name, load]): LoadPace => {
    const iterations = details.calls.filter((call) => call.load === name && call.kind !== 'step' && call.startMs >= readyMs);
    const count = Math.max(1, iterations.length);
    const callsPerIteration = new Map(
      survey.operations.filter((each) => each.load === name).map((each) => [each.name, each.calls.length / count]),
    );
    const requestsPerIteration = Math.max(1, sum([...callsPerIteration.values()]));
    const pace = { load: name, lightRate: surveyRate(load, target), callsPerIteration, requestsPerIteration };
    const { size: users, isOpen } = sizeOf(load);
    if (isOpen || target.rate !== undefined || hasUniqueUsers(load) || iterations.length === 0) return pace;
    // A workload's own pause follows its operation, and is not in the calls.
    const { pauseMs: afterMs = 0 } = load.workload as { readonly pauseMs?: number };
    const pauseMs = afterMs + sum(iterations, (call) => call.endMs - call.startMs - call.tookMs) / count;
    // Medians leave out the cold start.
    const byOperation = [...Map.groupBy(iterations, ({ operation }) => operation).values()];
    const workMs = sum(byOperation, (same) => same.length * medianOf(same.map((call) => call.tookMs))) / count;
    const isUnpaced = pauseMs < MIN_PAUSE_MS && tookMs(iterations, 0.25) < MIN_REQUEST_MS * requestsPerIteration;
    return { ...pace, closedLoop: { users, rate: isUnpaced ? undefined : (1_000 * users) / (pauseMs + workMs) } };
  });
}

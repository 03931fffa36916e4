// A model of a service with one queue, which gets the arrivals and retries that a variant asks for.

import type { Call } from '../../../result/documents/details.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { evenArrivals, rampingRate } from '../../../workloads/executors/schedule.ts';
import type { ValidStage } from '../../../workloads/executors/stages.ts';
import { DEADLINE_EXCEEDED } from '../../../workloads/http/answer.ts';

export interface QueueModel {
  /** Returns the requests that are served in a second. */
  readonly capacity: (atMs: number) => number;
  /** A request that would wait longer is refused. Default: the queue has no limit, and serves abandoned requests too. */
  readonly maxWaitMs?: number;
  /** Think time of each iteration. */
  readonly pauseMs?: number;
}

export function queueing({ capacity, maxWaitMs = Infinity, pauseMs = 0 }: QueueModel): (scenario: ValidScenario) => Call[] {
  return ({ loads, faults: [stall], operationTimeoutMs }) =>
    Object.entries(loads).flatMap(([load, options]) => {
      const { durationMs } = options;
      const startRate = Number(options['rate'] ?? options['startRate']);
      const stages = (options['stages'] as ValidStage[] | undefined) ?? [{ target: startRate, durationMs }];
      const nextArrival = evenArrivals(rampingRate(startRate, stages, 1_000));
      const calls: Call[] = [];
      const retries: { readonly atMs: number; readonly left: number }[] = [];
      let freeMs = 0;
      const serve = (startMs: number): Call => {
        const beginMs = Math.max(
          startMs,
          freeMs,
          stall !== undefined && startMs >= stall.atMs ? stall.atMs + stall.durationMs : 0,
        );
        const isRefused = beginMs - startMs > maxWaitMs;
        if (!isRefused) freeMs = beginMs + 1_000 / capacity(startMs);
        const tookMs = isRefused ? 1 : Math.min(freeMs - startMs, operationTimeoutMs);
        const error = isRefused ? 'HTTP_503' : tookMs === operationTimeoutMs ? DEADLINE_EXCEEDED : undefined;
        return { load, operation: 'GET', kind: 'request', startMs, endMs: startMs + tookMs + pauseMs, tookMs, error };
      };
      const attempt = ({ atMs, left }: (typeof retries)[number]): void => {
        const call = serve(atMs);
        calls.push(call);
        if (call.error !== undefined && left > 0) retries.push({ atMs: call.endMs, left: left - 1 });
      };
      for (let atMs = nextArrival(); atMs !== undefined; atMs = nextArrival()) {
        while ((retries[0]?.atMs ?? Infinity) <= atMs) retries.splice(0, 1).forEach(attempt);
        attempt({ atMs, left: Number(options['retries'] ?? 0) });
      }
      return calls;
    });
}

import type { ValidRampingArrivalRate } from '../workloads/executors/ramping-arrival-rate.ts';
import type { ScenarioData } from './valid-scenario.ts';

export interface RateStep {
  /** Arrivals per second, > 0. */
  readonly rate: number;
  readonly startMs: number;
  readonly endMs: number;
}

/** Returns a load's periods of constant rate after the warm-up. Adjacent periods with the same rate are one step. */
export function rateStepsOf(load: ValidRampingArrivalRate, { warmupMs }: Pick<ScenarioData, 'warmupMs'>): RateStep[] {
  const steps: RateStep[] = [];
  let [startMs, target] = [load.startTimeMs, load.startRate];
  for (const stage of load.stages) {
    const endMs = startMs + stage.durationMs;
    const rate = (stage.target * 1_000) / load.timeUnitMs;
    if (stage.target === target && rate > 0 && endMs > Math.max(startMs, warmupMs)) {
      const last = steps.at(-1);
      if (last !== undefined && last.rate === rate && last.endMs === startMs) steps[steps.length - 1] = { ...last, endMs };
      else steps.push({ rate, startMs: Math.max(startMs, warmupMs), endMs });
    }
    [startMs, target] = [endMs, stage.target];
  }
  return steps;
}

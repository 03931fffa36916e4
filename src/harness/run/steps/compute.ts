// The fourth step of a run: the observers turn what they have gathered into figures.

import type { Observation, ObservedEvidence, Observer } from '../observers/observer.ts';
import type { StoppedRun } from '../run-state.ts';

export interface ComputedRun extends StoppedRun {
  readonly observations: readonly Observation[];
  readonly evidence: ObservedEvidence;
}

export async function computeFigures(run: StoppedRun, observers: readonly Observer[]): Promise<ComputedRun> {
  run.measured.recorder.sampledInHook(run.generators.hooks.samples, run.measured.durationMs);
  const observations: Observation[] = [];
  let evidence: ObservedEvidence = {};
  for (const observer of observers) {
    const observation = (await observer.finish?.(run, evidence)) ?? {};
    observations.push(observation);
    evidence = { ...evidence, ...observation.evidence };
  }
  return { ...run, observations, evidence };
}

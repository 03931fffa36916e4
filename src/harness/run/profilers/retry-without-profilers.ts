// Repeats a step that failed with profilers on a system without them, so that a service is not blamed for a profiler. The caller
// says what a failure is, and judges the attempts.

import { type Death, findDeaths } from '../../faults/members/member-failures.ts';
import type { Obstacle } from '../../systems/sandbox/obstacles.ts';
import { hasProfilers, type StartedSystem } from '../started-system.ts';

export interface Attempt<Outcome> {
  readonly outcome: PromiseSettledResult<Outcome>;
  readonly deaths: readonly Death[];
  readonly hadProfilers: boolean;
  readonly obstacle: Obstacle | undefined;
}

/** Runs the step once, and passes its system to `onStart`. */
type RunStep<Outcome> = (onStart: (started: StartedSystem) => void) => Promise<Outcome>;

export interface RetriedStep<Outcome> {
  readonly run: RunStep<Outcome>;
  /** Gets each attempt when it has ended, and throws if the step must end at once. */
  readonly check?: (attempt: Attempt<Outcome>) => void;
  /** Describes the failure of the first attempt. Returns undefined if it has none that a profiler could cause. */
  readonly findCause: (first: Attempt<Outcome>) => string | undefined;
  /** Tells the user of the retry, and removes the first attempt from its way. */
  readonly beforeRetry: (cause: string, first: Attempt<Outcome>) => Promise<void> | void;
  readonly runWithoutProfilers: RunStep<Outcome>;
  readonly signal?: AbortSignal;
}

/** Returns the first attempt, and the second if there was one. Rejects only if `check` or `beforeRetry` throws. */
export async function retryWithoutProfilers<Outcome>(
  step: RetriedStep<Outcome>,
): Promise<{ readonly first: Attempt<Outcome>; readonly second?: Attempt<Outcome> }> {
  const first = await watch(step.run);
  step.check?.(first);
  if (!first.hadProfilers || step.signal?.aborted === true) return { first };
  const cause = step.findCause(first);
  if (cause === undefined) return { first };
  await step.beforeRetry(cause, first);
  const second = await watch(step.runWithoutProfilers);
  step.check?.(second);
  return { first, second };
}

async function watch<Outcome>(run: RunStep<Outcome>): Promise<Attempt<Outcome>> {
  let started: StartedSystem | undefined;
  const [outcome] = await Promise.allSettled([run((each) => (started = each))]);
  const deaths = findDeaths(started?.system.events ?? []);
  return { outcome, deaths, hadProfilers: hasProfilers(started), obstacle: started?.system.obstacle };
}

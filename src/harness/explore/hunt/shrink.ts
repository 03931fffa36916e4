// Makes a failing plan smaller while the same kind of failure remains. A real system does not fail
// every time, so a smaller plan that passed gets further chances, once all others have had theirs.

import { sum } from '../../../runtime/sum.ts';
import type { SearchSpace, Plan } from './plan.ts';
import { smallerPlans, type Step } from './smaller.ts';

/** What a run says about the failure that is being shrunk. */
export type Sighting =
  | { readonly outcome: 'same'; readonly atMs: number | undefined }
  | { readonly outcome: 'absent' | 'invalid' };

/** One failure may be luck. A step that only makes failures rarer would be taken too easily. */
const FAILURES_OF_GRADUAL_STEP = 2;
/** Accepted chance of giving up a step that fails as often as the plans before it. */
const OVERLOOKED = 0.15;
const PATIENCE = { least: 2, most: 8 };
/** An invalid run says nothing. It wears a step out only so that shrinking ends. */
const WEAR_OF_INVALID = 0.5;

/** Decides what to run next. It runs nothing itself. */
export class Shrinker {
  readonly #space: SearchSpace;
  #smallest: Plan;
  #failedAtMs: number | undefined;
  #steps: readonly Step[] = [];
  /** By label: runs without the failure. They outlast the plan, which is seldom the reason. */
  readonly #wear = new Map<string, number>();
  /** By label: runs of the steps from the current plan. */
  readonly #runs = new Map<string, { failed: number; passed: number }>();
  /** Of all plans that were taken. One imagined pass keeps the estimate below certainty. */
  readonly #taken = { failed: 1, passed: 1 };

  constructor(space: SearchSpace, failing: Plan, failedAtMs: number | undefined) {
    this.#space = space;
    this.#smallest = failing;
    this.#failedAtMs = failedAtMs;
    this.#findSteps();
  }

  get smallest(): Plan {
    return this.#smallest;
  }

  /** Undefined when no step is worth another run. */
  next(): Step | undefined {
    const wear = ({ label }: Step): number => this.#wear.get(label) ?? 0;
    const [freshest] = this.#steps.toSorted((a, b) => wear(a) - wear(b));
    return freshest !== undefined && wear(freshest) < this.#patience ? freshest : undefined;
  }

  /** Takes the outcome of the step that `next` returned. Returns whether it is the smallest now. */
  saw({ label, plan, isGradual, worth = 1 }: Step, sighting: Sighting): boolean {
    const runs = this.#runs.get(label) ?? { failed: 0, passed: 0 };
    this.#runs.set(label, runs);
    if (sighting.outcome !== 'same') {
      if (sighting.outcome === 'absent') runs.passed++;
      this.#wear.set(label, (this.#wear.get(label) ?? 0) + (sighting.outcome === 'absent' ? 1 : WEAR_OF_INVALID) / worth);
      return false;
    }
    if (++runs.failed < (isGradual ? FAILURES_OF_GRADUAL_STEP : 1)) return false;
    this.#taken.failed += runs.failed;
    this.#taken.passed += runs.passed;
    this.#smallest = plan;
    this.#failedAtMs = sighting.atMs;
    this.#runs.clear();
    this.#findSteps();
    return true;
  }

  /** Passes after which a step is given up. The rarer the failure, the more it takes. */
  get #patience(): number {
    // A step that has both failed and passed shows how rare the failure is, even if it is not taken.
    const all = [this.#taken, ...[...this.#runs.values()].filter((runs) => runs.failed > 0)];
    const failed = sum(all, (runs) => runs.failed);
    const passed = sum(all, (runs) => runs.passed);
    const passes = Math.ceil(Math.log(OVERLOOKED) / Math.log(passed / (failed + passed)));
    return Math.min(PATIENCE.most, Math.max(PATIENCE.least, passes));
  }

  #findSteps(): void {
    const steps = smallerPlans(this.#smallest, this.#space, this.#failedAtMs);
    this.#steps = steps.filter(({ plan }) => this.#space.problem(plan) === undefined);
  }
}

// Shrinks a failing plan while it still fails in the same way. A real system does not fail every time, so a smaller plan that
// passed is retried after all other candidates have been tried.

import { sum } from '../../../runtime/sum.ts';
import type { SearchSpace, Plan } from './plan.ts';
import { smallerPlans, type Step } from './smaller.ts';

/** Whether a run showed the failure that is being shrunk. */
export type Sighting =
  | { readonly outcome: 'same'; readonly atMs: number | undefined }
  | { readonly outcome: 'absent' | 'invalid' };

/**
 * A shrinking step that may only make the failure rarer (`Step.isGradual`) is accepted after its plan has failed this many times.
 * A single failure could be luck.
 */
const FAILURES_OF_GRADUAL_STEP = 2;
/**
 * Accepted probability of dropping a good shrinking step by bad luck. A step is good if its plan fails as often as the larger
 * plans did.
 */
const OVERLOOKED = 0.15;
const PATIENCE = { least: 2, most: 8 };
/**
 * Weight of an invalid run when the runs without the failure are counted (`#wear`). A run that passed has weight 1. An invalid
 * run proves nothing, but must count so that shrinking ends.
 */
const WEAR_OF_INVALID = 0.5;

/** Chooses the next plan to run. The caller runs it, and reports the outcome to `saw`. */
export class Shrinker {
  readonly #space: SearchSpace;
  #smallest: Plan;
  #failedAtMs: number | undefined;
  #steps: readonly Step[] = [];
  /**
   * Weighted count of runs without the failure, by the step's label. Counts are kept when the plan shrinks, because a step that
   * passed will probably pass on the smaller plan too.
   */
  readonly #wear = new Map<string, number>();
  /** Numbers of failed and passed runs for each step that was tried on the current smallest plan, by the step's label. */
  readonly #runs = new Map<string, { failed: number; passed: number }>();
  /** Run counts of all accepted plans. They start with one assumed pass, which keeps the estimated failure rate below 100 %. */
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

  /** Returns undefined when no step is worth another run. */
  next(): Step | undefined {
    const wear = ({ label }: Step): number => this.#wear.get(label) ?? 0;
    const [freshest] = this.#steps.toSorted((a, b) => wear(a) - wear(b));
    return freshest !== undefined && wear(freshest) < this.#patience ? freshest : undefined;
  }

  /** Records the outcome of the step that `next` returned. Returns whether its plan is now the smallest. */
  saw({ label, plan, isGradual, worth = 1 }: Step, sighting: Sighting): boolean {
    const runs = this.#runs.getOrInsert(label, { failed: 0, passed: 0 });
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

  /** Number of runs without the failure after which a shrinking step is dropped. The rarer the failure, the higher the number. */
  get #patience(): number {
    // Include steps that have failed at least once, even if not accepted: they also show how rare the failure is.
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

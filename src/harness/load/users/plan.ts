// Plans a load's operations as a seeded sequence, with values that reveal lost, stale and repeated
// writes.

import { assert } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';
import { type Share, WHOLE } from '../../workloads/executors/share.ts';
import { type ValidWorkload, workloadKind } from '../../workloads/registry.ts';
import type { Action } from '../../workloads/action.ts';
import type { Plan } from '../../workloads/workload-kind.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';

export interface OperationPlan {
  /**
   * Returns the next operation.
   * @param user index of its user among the users of this plan, from 0; default 0
   */
  next(user?: number): PlannedOperation;
  /** Receives the result of an operation of the plan. */
  learn(operation: PlannedOperation, answer: Answer): void;
  /** Reads of everything that operations may have changed; empty if the workload is not checked. */
  finalReads(): PlannedOperation[];
}

/** The position of a plan among all plans of the run. The plan uses it to derive integers >= 1 that no other plan uses. */
export interface UniqueValues {
  /** Index of the plan, from 0. */
  readonly index: number;
  /** Number of plans in the run: one per load and generator. */
  readonly of: number;
  /** The integers begin above this one, because the system already holds lower ones. Default 0. */
  readonly above?: number | undefined;
}

/**
 * Creates the plan of one load.
 * @param random decides the operations (but see registers.ts on the value that a compare-and-set expects)
 */
export function planOf(
  load: string,
  workload: ValidWorkload,
  random: Random,
  unique: UniqueValues,
  share: Share = WHOLE,
  iterationInLoad = (at: number): number => at * share.of + share.index,
): OperationPlan {
  assert(unique.index >= 0 && unique.index < unique.of, `plan ${unique.index} of ${unique.of}`);
  let taken = 0;
  const plan: Plan<Action> = workloadKind(workload.kind).plan(workload, {
    random,
    freshValue: () => (unique.above ?? 0) + taken++ * unique.of + unique.index + 1,
    ownKey: (at) => at * unique.of + unique.index,
    numberInLoad: (at) => at * share.of + share.index,
    iterationInLoad,
  });
  return {
    next: plan.every === undefined ? (user = 0) => ({ ...plan.next(user), load }) : always({ load, ...plan.every }),
    learn: (operation, answer) => plan.learn?.(operation, answer.outcome, answer.outcome === 'ok' ? answer.value : undefined),
    finalReads: () => (plan.finalReads?.() ?? []).map((action) => ({ load, ...action })),
  };
}

function always<T>(value: T): () => T {
  return () => value;
}

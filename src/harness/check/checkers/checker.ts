// Defines what a checker is. Each checker has its own file in this folder and a line in the registry.

import type { HistoryModel } from '../../history/event.ts';
import type { Consistency, ConsistencyModel } from '../../history/promises.ts';
import type { AcknowledgedWritesResult } from '../invariants/acknowledged-writes.ts';
import type { LinearizabilityOptions, LinearizabilityResult } from '../linearizability/linearizability.ts';
import { checkLinearizability } from '../linearizability/linearizability.ts';
import type { Model } from '../models/model.ts';
import type { Operation, OperationSink } from '../operation.ts';
import { OperationList } from '../operation.ts';
import type { OperationStore, Share } from '../linearizability/operation-store.ts';
import type { CheckerVerdict } from '../verdict.ts';
import { conclude } from '../conclude.ts';
import { Deadline } from '../deadline.ts';

export type CheckerResult = LinearizabilityResult | AcknowledgedWritesResult | CheckerVerdict;

export interface Question<Promised extends Consistency = ConsistencyModel> {
  readonly model: HistoryModel;
  readonly consistency: Promised;
  /** Possible initial values of the object. At least one. */
  readonly initial: readonly unknown[];
  readonly nilReadIsUnknown: boolean;
  /** The subset of keys that this thread stores and checks, if the checker supports it (`canShareKeys`). Default: all. */
  readonly share?: Share;
}

export type Limits = Omit<LinearizabilityOptions, 'model'>;

export interface Examination {
  readonly sink: OperationSink;
  /** Runs the model's own checker first, then others that apply. */
  readonly check: (limits: Limits) => Promise<CheckerResult[]>;
}

export interface Checker<Weaker extends Consistency = ConsistencyModel> {
  readonly model: HistoryModel;
  /** Checks linearizability. @throws HistoryStructureError for an impossible initial value */
  readonly examine: (question: Question) => Examination;
  /** Whether `examine` respects `share` and returns one linearizability result. Default: false. */
  readonly canShareKeys?: boolean;
  /** Checks weaker consistency models. Absent if the model supports only linearizability. */
  examineWeaker?(question: Question<Weaker>): Examination;
  /** The weaker guarantees that `examineWeaker` can check. Default: all consistency models. */
  readonly weaker?: readonly Weaker[];
}

/** Whether an operation has a usable result. False only for a successful read that returned nil. */
export function isAnswered({ f, outcome, output }: Operation): boolean {
  return outcome !== 'ok' || !f.startsWith('read') || (output ?? null) !== null;
}

export function linearizable(sink: OperationStore, models: readonly Model[]): Examination {
  const check = async (limits: Limits): Promise<CheckerResult[]> => {
    let latest: LinearizabilityResult | undefined;
    const deadline = new Deadline(limits);
    for (const model of models) {
      const result = await checkLinearizability(sink, { model, ...deadline.limitsLeft });
      if (result.verdict !== 'violated') return [result];
      // If several initial values are possible, report the violation of the value that stays consistent with the history longest.
      const isLater =
        latest?.verdict !== 'violated' ||
        result.explanation.stuck.operation.returnedAt > latest.explanation.stuck.operation.returnedAt;
      if (isLater) latest = result;
    }
    return latest === undefined ? [] : [latest];
  };
  return { sink, check };
}

export function listed(
  check: (operations: readonly Operation[], limits: Limits) => Promise<CheckerResult[]>,
  isWanted: (operation: Operation) => boolean = () => true,
): Examination {
  const sink = new OperationList();
  return { sink, check: (limits) => check(sink.operations.filter(isWanted), limits) };
}

export function undecidable(reason: string): Examination {
  const sink = new OperationList();
  const check = async (): Promise<CheckerResult[]> => {
    const operations = sink.operations.length;
    return [{ checker: 'linearizability', counts: { operations }, ...conclude(undefined, [{ unexamined: operations, reason }]) }];
  };
  return { sink, check };
}

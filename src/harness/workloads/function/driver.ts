// Calls the user's functions as operations.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { asParentOfUserSpans, belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { Answer, PlannedOperation } from '../operation.ts';
import type { FunctionContext, FunctionWorkload, Workload } from '../inputs.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { finishResponses } from './fetched-answer.ts';
import { FlowTimes } from './flow-times.ts';
import { failureOf, StackTraces } from '../function-errors.ts';

export interface FunctionTargetOptions {
  /** By load. */
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly context: Pick<FunctionContext, 'address' | 'endpoints' | 'httpEndpoints' | 'execute'>;
  readonly clock: Clock;
  readonly random: Random;
}

export type FunctionOperation = Extract<PlannedOperation, { kind: 'function' }>;

export class FunctionTarget {
  readonly #options: FunctionTargetOptions;
  readonly #flows = new Map<FunctionOperation, FlowTimes>();
  readonly #stacks = new StackTraces();
  /** Names of the steps, by load. */
  readonly #steps = new Map<string, Set<string>>();

  constructor(options: FunctionTargetOptions) {
    this.#options = options;
  }

  answerOfPausing(operation: FunctionOperation): Answer | undefined {
    const flow = this.#flows.get(operation);
    return flow?.isPausing === true ? { outcome: 'ok', ...flow.times } : undefined;
  }

  /** Every operation has its own random numbers, so that its draws do not depend on others. */
  async invoke(operation: FunctionOperation, signal: AbortSignal): Promise<Answer> {
    const { workloads, context, clock, random } = this.#options;
    const { load, iteration } = operation;
    const { run, maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = known(
      workloads.get(load),
      `the load ${load} has no function`,
    ) as FunctionWorkload;
    const flow = new FlowTimes(clock, { signal, keptBytes: maxAnswerBytes }, this.#stepsOf(load));
    this.#flows.set(operation, flow);
    try {
      const result = await asParentOfUserSpans(() =>
        run({
          ...context,
          // Spans that the function makes lie between those of the operation and of its calls.
          execute: (...statement) => belowUserSpan(() => context.execute(...statement)),
          random: random.fork(`${load}/${iteration}`),
          iteration,
          signal,
          step: (name, carryOut) => flow.step(name, carryOut),
          pause: (duration) => flow.pause(duration),
        }),
      );
      flow.finish();
      await finishResponses(result, { signal, keptBytes: undefined });
      return { outcome: 'ok', ...flow.times };
    } catch (error) {
      const failure = failureOf(error);
      const stack = this.#stacks.first(load, failure, error);
      return { ...failure, ...(stack !== undefined && { stack }), ...flow.times };
    } finally {
      this.#flows.delete(operation);
    }
  }

  #stepsOf(load: string): Set<string> {
    let steps = this.#steps.get(load);
    if (steps === undefined) this.#steps.set(load, (steps = new Set<string>()));
    return steps;
  }
}

// Calls the user's functions as operations.

import { asParentOfUserSpans, belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { NumberedAction } from '../action.ts';
import { addressBook, servicesOf } from '../addresses.ts';
import type { Driver, DriverContext } from '../driver.ts';
import type { Answer } from '../operation.ts';
import type { connectSql } from '../sql/driver.ts';
import type { FunctionContext, FunctionWorkload } from './inputs.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { finishResponses } from './fetched-answer.ts';
import { FlowTimes } from './flow-times.ts';
import { failureOf, StackTraces } from '../function-errors.ts';

export class FunctionDriver implements Driver<NumberedAction> {
  readonly #workload: FunctionWorkload;
  readonly #context: DriverContext;
  readonly #address: FunctionContext['address'];
  readonly #flows = new Map<NumberedAction, FlowTimes>();
  readonly #stacks = new StackTraces();
  readonly #stepNames = new Set<string>();
  #sql: Promise<{ readonly connectSql: typeof connectSql }> | undefined;

  constructor(workload: FunctionWorkload, context: DriverContext) {
    this.#workload = workload;
    this.#context = context;
    this.#address = addressBook(servicesOf(context));
  }

  answerOfPausing(operation: NumberedAction): Answer | undefined {
    const flow = this.#flows.get(operation);
    return flow?.isPausing === true ? { outcome: 'ok', ...flow.times } : undefined;
  }

  /** Every operation has its own random numbers, so that its draws do not depend on others. */
  async invoke(operation: NumberedAction, signal: AbortSignal): Promise<Answer> {
    const { load, endpoints, httpEndpoints, clock, functionRandom: random } = this.#context;
    const { run, maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = this.#workload;
    const { iteration } = operation;
    const flow = new FlowTimes(clock, { signal, keptBytes: maxAnswerBytes }, this.#stepNames);
    this.#flows.set(operation, flow);
    try {
      const result = await asParentOfUserSpans(() =>
        run({
          address: this.#address,
          endpoints,
          httpEndpoints,
          // Spans that the function makes lie between those of the operation and of its calls.
          execute: (...statement) => belowUserSpan(() => this.#execute(...statement)),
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

  /** Connects on demand, because most functions execute nothing. */
  async #execute(...statement: Parameters<FunctionContext['execute']>): ReturnType<FunctionContext['execute']> {
    const { store, shared } = this.#context;
    if (store?.protocol === 'etcd') {
      const problem = 'execute needs a system that speaks SQL, and this one is etcd: use the endpoints of the context';
      throw Object.assign(new Error(problem), { code: 'no-sql', maybeApplied: false });
    }
    const { execute } = await shared((await (this.#sql ??= import('../sql/driver.ts'))).connectSql);
    return { rows: (await execute(...statement)).rows };
  }
}

// Calls the user's functions as operations.

import { asParentOfUserSpans, belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { NumberedAction } from '../action.ts';
import { addressBook, servicesOf } from '../addresses.ts';
import type { UserClients } from '../clients/client-use.ts';
import type { ClientSource } from '../clients/clients.ts';
import type { Driver, DriverContext } from '../driver.ts';
import type { IterationContext } from '../inputs.ts';
import type { Answer } from '../operation.ts';
import type { connectSql } from '../sql/driver.ts';
import type { FlowContext, FunctionWorkload } from './inputs.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { finishResponses } from './fetched-answer.ts';
import { FlowTimes } from './flow-times.ts';
import { type OwnMetrics, ownMetrics } from './own-metrics.ts';
import { failureOf, isDefinite, StackTraces } from '../function-errors.ts';

export class FunctionDriver implements Driver<NumberedAction> {
  readonly #workload: FunctionWorkload;
  readonly #context: DriverContext;
  readonly #makeClients: () => UserClients;
  readonly #address: FlowContext['address'];
  readonly #metrics: OwnMetrics;
  readonly #flows = new Map<NumberedAction, { readonly flow: FlowTimes; readonly use: UserClients['use'] }>();
  readonly #stacks = new StackTraces();
  readonly #stepNames = new Set<string>();
  #sql: Promise<{ readonly connectSql: typeof connectSql }> | undefined;

  constructor(workload: FunctionWorkload, context: DriverContext, clients: ClientSource) {
    const { load, timeoutMs, measures } = context;
    this.#workload = workload;
    this.#context = context;
    this.#makeClients = () => clients({ load, timeoutMs, isFlow: true });
    this.#address = addressBook(servicesOf(context));
    this.#metrics = ownMetrics(load, measures);
  }

  answerOfPausing(operation: NumberedAction): Answer | undefined {
    const flow = this.#flows.get(operation)?.flow;
    return flow?.isPausing === true ? { outcome: 'ok', ...flow.times } : undefined;
  }

  cutOff(operation: NumberedAction): void {
    this.#flows.get(operation)?.use.cancel();
  }

  async invoke(operation: NumberedAction, signal: AbortSignal): Promise<Answer> {
    const { load, clock, users } = this.#context;
    const { run, maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = this.#workload;
    const flow = new FlowTimes(clock, { signal, keptBytes: maxAnswerBytes }, this.#stepNames);
    const clients = users.clientsOf(operation.user, this.#makeClients);
    const context = this.#contextOf(users.contextOf(operation), clients, flow, signal);
    const { use } = clients;
    use.mistake = undefined;
    this.#flows.set(operation, { flow, use });
    try {
      const result = await asParentOfUserSpans(() => run(context));
      flow.finish();
      if (use.mistake !== undefined) throw use.mistake;
      if (use.underWay.size > 0)
        throw new Error('the function returned before one of its requests had ended: await each request');
      if (result !== undefined) await finishResponses(result, { signal, keptBytes: undefined });
      return { outcome: 'ok', ...flow.times };
    } catch (error) {
      const isUnderWay = use.underWay.size > 0;
      // Otherwise a closed loop would begin requests without end.
      if (isUnderWay) await use.settle();
      // A promise that is taken for its answer causes a TypeError. Our own ones name their cause.
      const lacksAwait = isUnderWay && error instanceof TypeError && !isDefinite(error);
      const failure = failureOf(error, lacksAwait ? 'a request was still under way: is an await missing before it?' : undefined);
      const stack = this.#stacks.first(load, failure, error);
      return { ...failure, ...(stack !== undefined && { stack }), ...flow.times };
    } finally {
      this.#flows.delete(operation);
    }
  }

  /** Names each field, because spreading would take longer than the rest of a short flow. */
  #contextOf(
    { iteration, user, random, state, data, files, setup, token }: IterationContext,
    { http, grpc }: UserClients,
    flow: FlowTimes,
    signal: AbortSignal,
  ): FlowContext {
    const { endpoints, httpEndpoints } = this.#context;
    const { check, count, rate, trend } = this.#metrics;
    return {
      iteration,
      user,
      random,
      state,
      data,
      files,
      setup,
      token,
      http,
      grpc,
      check,
      count,
      rate,
      trend,
      address: this.#address,
      endpoints,
      httpEndpoints,
      execute: this.#executeBelow,
      signal,
      step: (name, carryOut) => flow.step(name, carryOut),
      pause: (duration) => flow.pause(duration),
    };
  }

  /** Spans that the function makes lie between those of the operation and of its calls. */
  readonly #executeBelow: FlowContext['execute'] = (...statement) => belowUserSpan(() => this.#execute(...statement));

  /** Connects on demand, because most functions execute nothing. */
  async #execute(...statement: Parameters<FlowContext['execute']>): ReturnType<FlowContext['execute']> {
    const { store, shared } = this.#context;
    if (store?.protocol === 'etcd') {
      const problem = 'execute needs a system that speaks SQL, and this one is etcd: use the endpoints of the context';
      throw Object.assign(new Error(problem), { code: 'no-sql', maybeApplied: false });
    }
    const { execute } = await shared((await (this.#sql ??= import('../sql/driver.ts'))).connectSql);
    return { rows: (await execute(...statement)).rows };
  }
}

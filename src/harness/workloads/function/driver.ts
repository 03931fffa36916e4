// Calls the user's functions as operations.

import type { AnyContext } from '../../../telemetry/current-context.ts';
import { asParentOfUserSpans, belowUserSpan } from '../../../telemetry/user-spans.ts';
import type { NumberedAction } from '../action.ts';
import { addressBook, servicesOf } from '../addresses.ts';
import type { UserClients } from '../clients/client-use.ts';
import type { ClientSource } from '../clients/clients.ts';
import { connectionOwnerOf } from '../clients/options.ts';
import type { Driver, DriverContext, FailureListener, ResolveAnswer } from '../driver.ts';
import type { IterationContext } from '../inputs.ts';
import type { Answer } from '../operation.ts';
import type { connectSql } from '../sql/driver.ts';
import type { FlowContext, FunctionWorkload } from './inputs.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { finishResponses } from './fetched-answer.ts';
import { FlowTimes } from './flow-times.ts';
import { OpenStreams } from './open-streams.ts';
import { type OwnMetrics, ownMetrics } from './own-metrics.ts';
import { reportUncaught } from '../error-sources.ts';
import { failureOf, isDefinite, StackTraces } from '../function-errors.ts';
import { Hints } from '../hints.ts';
import { LateFailures } from '../late-failures.ts';
import { handOver } from '../stray-errors.ts';
import { UserCall } from '../user-call.ts';

interface Iteration {
  readonly operation: NumberedAction;
  readonly flow: FlowTimes;
  readonly use: UserClients['use'];
  readonly call: UserCall;
  readonly signal: AbortSignal;
  readonly onStream: (response: Response) => void;
  hasReturned: boolean;
}

/** The outcome of an iteration without steps and pauses. */
const PLAIN_SUCCESS: Answer = { outcome: 'ok' };

/** Returns true once for an iteration. Its function may still return after its time limit. */
function takeReturn(iteration: Iteration): boolean {
  const isFirst = !iteration.hasReturned;
  iteration.hasReturned = true;
  return isFirst;
}

/** Without `verify`, nothing reads what flows acknowledge. */
const forget = (): void => {};

export class FunctionDriver implements Driver<NumberedAction> {
  readonly runsUserCode: boolean = true;
  readonly #workload: FunctionWorkload;
  readonly #context: DriverContext;
  readonly #makeClients: () => UserClients;
  /** The state of the clients that this driver has made, to close their connections. */
  readonly #uses = new Set<UserClients['use']>();
  readonly #closesAfterIteration: boolean;
  readonly #address: FlowContext['address'];
  readonly #hints: Hints;
  readonly #metrics: OwnMetrics;
  /** The running iteration of each user, by the user's number. */
  readonly #flows: (Iteration | undefined)[] = [];
  readonly #late: LateFailures<NumberedAction>;
  readonly #stopCatching: () => void;
  readonly #streams = new OpenStreams();
  readonly #stacks = new StackTraces();
  readonly #stepNames = new Set<string>();
  #sql: Promise<{ readonly connectSql: typeof connectSql }> | undefined;

  constructor(workload: FunctionWorkload, context: DriverContext, clients: ClientSource) {
    const { load, timeoutMs, measures } = context;
    this.#workload = workload;
    this.#context = context;
    this.#hints = new Hints(load);
    this.#makeClients = () => {
      const made = clients({ load, timeoutMs, isFlow: true, hints: this.#hints });
      this.#uses.add(made.use);
      return made;
    };
    this.#closesAfterIteration = connectionOwnerOf(context.clients) === 'iteration';
    this.#address = addressBook(servicesOf(context));
    this.#metrics = ownMetrics(load, measures);
    this.#late = new LateFailures(load, measures);
    this.#stopCatching = this.#late.catchStrayErrors();
  }

  answerOfPausing(operation: NumberedAction): Answer | undefined {
    const iteration = this.#iterationOf(operation);
    if (iteration === undefined || !(iteration.flow.isPausing || iteration.use.isOnlyListening)) return undefined;
    const { flow, use, call } = iteration;
    const error = use.mistake ?? call.error;
    return error === undefined ? { outcome: 'ok', ...flow.times } : this.#describeFailure(error, flow);
  }

  cutOff(operation: NumberedAction): void {
    const iteration = this.#iterationOf(operation);
    iteration?.call.end('closed');
    iteration?.use.cancel();
    if (iteration !== undefined) this.#uses.delete(iteration.use);
  }

  renewUser(user: number): () => void {
    return this.#context.users.renew(user);
  }

  watchFailures(listener: FailureListener<NumberedAction> | undefined): void {
    this.#late.watch(listener);
  }

  notes(): string[] {
    return [...this.#hints.notes(), ...this.#metrics.notes(), ...this.#late.notes()];
  }

  loadEnded(): void {
    this.#streams.close();
    // Leave the connections of a request that a user's timer has sent. `close` ends them.
    for (const use of this.#uses) if (use.underWay.size === 0) use.disconnect();
  }

  close(): void {
    this.#streams.close();
    for (const use of this.#uses) use.disconnect();
    this.#stopCatching();
  }

  invoke(operation: NumberedAction, signal: AbortSignal): Promise<Answer> {
    return new Promise((resolve) => this.iterate(operation, signal, resolve));
  }

  /** Runs one iteration. An async function would cost two more promises and their turns for each. */
  iterate(operation: NumberedAction, signal: AbortSignal, resolve: ResolveAnswer, trace?: AnyContext): void {
    const { clock, users, tracer, limitThinkTime } = this.#context;
    const { run, maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = this.#workload;
    const onStream = (response: Response) => this.#streams.add(operation, response);
    const flow = new FlowTimes(clock, { signal, keptBytes: maxAnswerBytes, onStream }, this.#stepNames, tracer, limitThinkTime);
    const clients = users.clientsOf(operation.user, this.#makeClients);
    const context = this.#contextOf(users.contextOf(operation), clients, flow, signal);
    const { use } = clients;
    const call = new UserCall((error) => this.#late.add(error, operation));
    const iteration: Iteration = { operation, flow, use, call, signal, onStream, hasReturned: false };
    use.iteration = operation;
    use.data = context.data;
    use.mistake = undefined;
    use.login.beginIteration();
    use.hasRetryableRequest = false;
    this.#late.began(operation);
    this.#flows[operation.user] = iteration;
    const onError = (error: unknown): void => {
      if (takeReturn(iteration)) resolve(this.#fail(iteration, error));
    };
    try {
      const result = Promise.resolve(call.run(() => asParentOfUserSpans(() => run(context)), trace));
      result.then((value) => takeReturn(iteration) && resolve(this.#finish(iteration, value)), onError);
      // V8 would allocate a function literal that is assigned to a property in the old generation (docs/internals.md).
      const onException = (): void => this.#limitAfterException(iteration, result, onError);
      call.onException = onException;
    } catch (error) {
      queueMicrotask(() => onError(error));
    }
  }

  /** An uncaught exception may keep the function's promise from ever settling. So the function then gets a time limit. */
  #limitAfterException({ use, call }: Iteration, result: Promise<unknown>, onError: (error: unknown) => void): void {
    const cancelTimer = this.#context.clock.schedule(this.#context.timeoutMs, () => {
      const { error } = call;
      call.end('closed');
      queueMicrotask(() => onError(error));
      use.cancel();
    });
    result.then(cancelTimer, cancelTimer);
  }

  /** Judges an iteration whose function has returned `result`. Returns a promise only if there is something to wait for. */
  #finish(iteration: Iteration, result: unknown): Answer | Promise<Answer> {
    const { flow, use, signal, onStream } = iteration;
    try {
      if (use.mistake !== undefined) throw use.mistake;
      flow.finish();
      if (use.underWay.size > 0)
        throw new Error('the function returned before one of its requests had ended: await each request');
    } catch (error) {
      return this.#fail(iteration, error);
    }
    const finished = result === undefined ? undefined : finishResponses(result, { signal, keptBytes: undefined, onStream });
    if (finished === undefined) return this.#verify(iteration);
    return finished.then(
      () => this.#verify(iteration),
      (error: unknown) => this.#fail(iteration, error),
    );
  }

  /** Looks for the errors that the function has not noticed. */
  #verify(iteration: Iteration): Answer | Promise<Answer> {
    const loss = iteration.use.closeIterationSockets();
    if (loss !== undefined) return this.#fail(iteration, loss);
    const verified = iteration.call.verify();
    if (verified === undefined) return this.#succeed(iteration);
    return verified.then(
      () => this.#succeed(iteration),
      (error: unknown) => this.#fail(iteration, error),
    );
  }

  #succeed(iteration: Iteration): Answer {
    iteration.call.end('succeeded');
    const answer = iteration.flow.isPlain ? PLAIN_SUCCESS : ({ outcome: 'ok', ...iteration.flow.times } as const);
    this.#release(iteration);
    return iteration.use.hasRetryableRequest ? { ...answer, hasRetryableRequest: true } : answer;
  }

  async #fail(iteration: Iteration, error: unknown): Promise<Answer> {
    const { flow, use, call } = iteration;
    try {
      const isUnderWay = use.underWay.size > 0;
      // Wait for the requests that are still in flight. Otherwise a closed loop would start an unbounded number of requests.
      if (isUnderWay) await use.settle();
      call.end('failed');
      // A TypeError while a request is in flight suggests a missing `await`: the function used a promise as if it were the
      // response. The clients' own TypeErrors are excluded, because they already name their cause.
      const lacksAwait = isUnderWay && error instanceof TypeError && !isDefinite(error);
      return this.#describeFailure(
        error,
        flow,
        lacksAwait ? 'a request was still in flight: is an await missing before it?' : undefined,
      );
    } finally {
      this.#release(iteration);
    }
  }

  #release({ operation, use }: Iteration): void {
    // An iteration that was cut off may end after its user has begun another.
    if (this.#iterationOf(operation) !== undefined) this.#flows[operation.user] = undefined;
    use.closeIterationSockets();
    if (this.#closesAfterIteration) use.connections?.close();
  }

  #iterationOf(operation: NumberedAction): Iteration | undefined {
    const iteration = this.#flows[operation.user];
    return iteration?.operation === operation ? iteration : undefined;
  }

  #describeFailure(error: unknown, flow: FlowTimes, hint?: string): Answer {
    reportUncaught(error, this.#context.load, this.#context.measures);
    const failure = failureOf(error, hint);
    const stack = this.#stacks.first(this.#context.load, failure, error);
    return { ...failure, ...(stack !== undefined && { stack }), ...flow.times };
  }

  /** Builds the flow's context. It lists each field, because an object spread would take longer than the rest of a short flow. */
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
      token: (renew, options) => handOver(token(renew, options)),
      http,
      grpc,
      check,
      acknowledge: this.#context.acknowledge ?? forget,
      count,
      rate,
      trend,
      address: this.#address,
      endpoints,
      httpEndpoints,
      execute: this.#executeBelow,
      signal,
      step: (name, carryOut) => handOver(flow.step(name, carryOut)),
      pause: (duration) => handOver(flow.pause(duration)),
    };
  }

  /** Runs a statement as a child of the user's current span, so that the user's spans lie between the operation and its calls. */
  readonly #executeBelow: FlowContext['execute'] = (...statement) => handOver(belowUserSpan(() => this.#execute(...statement)));

  /** Runs an SQL statement. Connects on demand, because most functions run no SQL. */
  async #execute(...statement: Parameters<FlowContext['execute']>): ReturnType<FlowContext['execute']> {
    const { store, shared } = this.#context;
    if (store?.protocol === 'etcd') {
      const problem =
        'execute needs a system that speaks SQL, and this one is etcd: use the endpoints of the context with an etcd client of your own';
      throw Object.assign(new Error(problem), { code: 'no-sql', maybeApplied: false });
    }
    const { execute } = await shared((await (this.#sql ??= import('../sql/driver.ts'))).connectSql);
    return { rows: (await execute(...statement)).rows };
  }
}

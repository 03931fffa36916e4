// Sends HTTP requests as operations, over persistent connections. Redirects are followed only if
// the workload says so.

import { errorMessage } from '../../../runtime/error-message.ts';
import { currentContext } from '../../../telemetry/current-context.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import type { Deadlines } from '../../../runtime/deadlines.ts';
import type { NumberedAction } from '../action.ts';
import { inTurn } from '../addresses.ts';
import { watchBody } from '../clients/reported-failure.ts';
import type { Caller, Driver, DriverContext, Invoke, Saturate } from '../driver.ts';
import { Hints } from '../hints.ts';
import { findMissingField } from '../users/missing-fields.ts';
import type { Answer } from '../operation.ts';
import { REQUEST_FAILED } from '../request-options.ts';
import { prepareAutocannon } from './autocannon.ts';
import type { HttpWorkload } from './inputs.ts';
import { onlyReads, type ValidHttp } from './options.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from './answer-limits.ts';
import { CANCELLED, unanswered } from './answer.ts';
import { httpCheck, isThenable } from './check.ts';
import type { HttpConnections } from './connections.ts';
import { type ExchangeContext, HttpExchange } from './exchange.ts';
import { fixedRequest, madeRequest, type Outgoing } from './outgoing.ts';
import { ReadExchange, shownExchange } from './read-exchange.ts';
import { createRedirectScope } from './redirect-scope.ts';
import { RedirectedOperation, type RedirectLimits, type StartExchange } from './redirected-operation.ts';
import { Sites } from './sites.ts';
import { urlsOf } from './request.ts';
import { HttpTransport } from './transport.ts';
import { UNAVAILABLE } from './survey-responses.ts';

interface Destination {
  readonly url: URL;
  readonly connections: HttpConnections;
  /** The request to send, unless a function makes each request. */
  readonly request: Outgoing;
}

/** Limit on the origins that redirects may lead to, because each origin keeps its connections. */
const MAX_ORIGINS = 100;

/** The driver of the `http` workload. It makes connections on demand. */
export class HttpDriver implements Driver<NumberedAction> {
  readonly saturate: Saturate | undefined;
  readonly #workload: ValidHttp;
  readonly #make: HttpWorkload['request'];
  readonly #users: DriverContext['users'];
  readonly #transcript: DriverContext['transcript'];
  readonly #surveyResponses: DriverContext['surveyResponses'];
  readonly #timeoutMs: number;
  readonly #context: ExchangeContext;
  readonly #transport: HttpTransport;
  readonly #next: () => Destination;
  readonly #redirects: RedirectLimits;
  readonly #hints: Hints;
  readonly #signals = new WeakSet<AbortSignal>();

  /** @throws ScenarioError */
  constructor(workload: ValidHttp, context: DriverContext, own: HttpWorkload | undefined) {
    const { load: name, timeoutMs, clock, tracer } = context;
    const { maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES } = workload;
    this.#transport = new HttpTransport(`loads.${name}.workload`, workload, clock);
    this.#workload = workload;
    this.#redirects = {
      isInScope: createRedirectScope(context, workload.redirectOrigins),
      isSameSite: new Sites(context).isSameSite,
    };
    this.#make = own?.request;
    this.#users = context.users;
    this.#transcript = context.transcript;
    this.#surveyResponses = context.surveyResponses;
    this.#timeoutMs = workload.timeoutMs ?? timeoutMs;
    this.#context = {
      clock,
      check: own?.check && httpCheck(own.check),
      watchBody: workload.allowErrors === true ? undefined : watchBody,
      verifiesEncoding: own?.check === undefined,
      maxAnswerBytes,
      loop: tracer?.loop,
    };
    const destinations = urlsOf(workload, context).map((url) => ({
      url,
      connections: this.#transport.connectionsTo(url.origin),
      request: fixedRequest(workload, url),
    }));
    this.#hints = new Hints(name);
    for (const { request } of this.#make === undefined ? destinations : []) this.#inspect(request);
    this.#next = inTurn(destinations);
    this.saturate = prepareAutocannon(workload, context);
  }

  readonly invoke: Invoke<NumberedAction> = (operation, signal, timeoutMs) =>
    new Promise((resolve) => {
      const context = currentContext();
      this.send(operation, { signal, traceparent: sentTraceparent(context), answered: resolve }, timeoutMs);
    });

  send(operation: NumberedAction, caller: Caller, timeoutMs = this.#timeoutMs): void {
    const { url, connections, request } = this.#next();
    if (this.#make === undefined) return this.#start(operation, request, connections, caller, timeoutMs);
    const refuse = (error: unknown) =>
      answerLater(caller, { outcome: 'fail', code: REQUEST_FAILED, message: errorMessage(error) });
    let data: object;
    const start = (made: unknown, to: Caller) => {
      let outgoing: Outgoing;
      try {
        outgoing = madeRequest(this.#workload, url, made);
      } catch (error) {
        return refuse(error);
      }
      const problem = findMissingField(outgoing.locateMissingValue(), data);
      if (problem !== undefined) return answerLater(to, { outcome: 'fail', ...problem });
      this.#inspect(outgoing);
      this.#start(operation, outgoing, connections, to, timeoutMs);
    };
    let made: unknown;
    try {
      const context = this.#users.contextOf(operation);
      data = context.data;
      made = this.#make(context);
    } catch (error) {
      return refuse(error);
    }
    if (!isThenable(made)) return start(made, caller);
    const { clock } = this.#context;
    const askedMs = clock.now();
    made.then((found) => start(found, afterPause(caller, clock.now() - askedMs)), refuse);
  }

  #start(operation: NumberedAction, given: Outgoing, connections: HttpConnections, caller: Caller, timeoutMs: number): void {
    const survey = this.#surveyResponses?.();
    const outgoing = given.withPath(survey?.divert(given));
    if (outgoing.method !== operation.operation) listUnder(outgoing.method, operation);
    if (caller.signal.aborted) {
      answerLater(caller, unanswered(outgoing, CANCELLED, false));
      return;
    }
    const substitute = survey?.substitute(outgoing);
    if (substitute === UNAVAILABLE) return answerLater(caller, unanswered(outgoing, `HTTP_${substitute.status}`, false));
    if (substitute !== undefined) return answerLater(caller, { outcome: 'ok' });
    this.#watch(caller.signal);
    const deadlines = this.#transport.deadlinesFor(timeoutMs);
    if (this.#workload.followRedirects === true)
      new RedirectedOperation(outgoing, caller, deadlines, this.#startExchange, this.#redirects).start();
    else this.#exchangeOf(deadlines, connections, outgoing, caller).start();
  }

  #exchangeOf(deadlines: Deadlines, connections: HttpConnections, outgoing: Outgoing, caller: Caller): HttpExchange {
    const reader = this.#surveyResponses?.()?.watch(outgoing);
    if (reader !== undefined)
      return Object.assign(new ReadExchange(this.#context, deadlines, connections, outgoing, caller), { readers: [reader] });
    if (this.#transcript === undefined) return new HttpExchange(this.#context, deadlines, connections, outgoing, caller);
    return shownExchange(this.#transcript, this.#context, deadlines, connections, outgoing, caller);
  }

  readonly #startExchange: StartExchange = (outgoing, caller, deadlines) => {
    if (!this.#transport.hasOrigin(outgoing.origin) && this.#transport.originCount >= MAX_ORIGINS)
      throw new Error(`redirects have led to more than ${MAX_ORIGINS} servers, the limit for one load`);
    const exchange = this.#exchangeOf(deadlines, this.#transport.connectionsTo(outgoing.origin), outgoing, caller);
    exchange.start();
    return exchange;
  };

  #inspect(outgoing: Outgoing): void {
    this.#hints.addMissingValue(outgoing.method, outgoing.findMissingValue());
  }

  notes(): string[] {
    return this.#hints.notes();
  }

  close(): void {
    this.#transport.close();
  }

  /** Cancels the requests of a signal when it aborts. One listener serves all of them. */
  #watch(signal: AbortSignal): void {
    if (this.#signals.has(signal)) return;
    this.#signals.add(signal);
    const cancel = () => {
      for (const exchange of this.#transport.listPending())
        if (exchange instanceof HttpExchange && exchange.signal === signal) exchange.cancel();
    };
    signal.addEventListener('abort', cancel, { once: true });
  }
}

/**
 * Names an operation after the HTTP method that the user's `request()` has chosen, because the method was not known when the
 * operation was planned. Changing the object is safe, because each such operation has its own object. That object is what gets
 * recorded, so the name also applies if the operation is cut off.
 */
function listUnder(method: string, operation: NumberedAction): void {
  Object.assign(operation, { operation: method, isRead: onlyReads(method) });
}

/**
 * Reports the wait for an async `request()`, such as for a token, as a pause, because that wait is not part of the server's
 * response time.
 */
function afterPause(caller: Caller, pausedMs: number): Caller {
  return {
    signal: caller.signal,
    traceparent: caller.traceparent,
    answered: (answer) => caller.answered({ ...answer, pausedMs }),
  };
}

function answerLater(caller: Caller, answer: Answer): void {
  queueMicrotask(() => caller.answered(answer));
}

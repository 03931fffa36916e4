// One request of a user's code. Its redirects are followed, judged and measured as one request.

import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { unanswered } from '../http/answer.ts';
import type { HttpConnections } from '../http/connections.ts';
import { decodeBodyText } from '../http/decoding.ts';
import type { BodyProblem } from '../http/body-watcher.ts';
import { hasPasswordField, isLoginRedirect } from '../http/login-page.ts';
import type { Outgoing } from '../http/outgoing.ts';
import { RedirectChain, type RequestTarget } from '../http/redirect-chain.ts';
import { MAX_REDIRECTS } from '../http/redirect-rules.ts';
import { type Measures, withTags } from '../measures.ts';
import { type Answer, isRetryable } from '../operation.ts';
import { nameIn } from '../tags.ts';
import { findMissingField } from '../users/missing-fields.ts';
import type { ClientUse } from './client-use.ts';
import { EventStream } from './event-stream.ts';
import { UNEXPECTED_REDIRECT, findRedirectProblem, isOrdinaryRedirect } from './expected-redirect.ts';
import { GRAPHQL_ERROR, GRAPHQL_HINT, findGraphqlError, hasGraphqlErrors, mentionsErrors } from './graphql.ts';
import { Hop, type HopOptions } from './hop.ts';
import type { StreamOptions } from './inputs.ts';
import { UNEXPECTED_MEDIA_TYPE, findMediaTypeProblem } from './media-type.ts';
import { findReportedFailure } from './reported-failure.ts';
import type { SharedHttp } from './shared-http.ts';
import { StreamTimes } from './stream-times.ts';
import type { Route } from '../../result/parts/routes.ts';

const STREAM_TIMEOUT_MS = 120_000;

export class ClientRequest implements HopOptions {
  readonly options: StreamOptions;
  readonly name: string | undefined;
  readonly timeout: HopOptions['timeout'];
  readonly maxAnswerBytes: number;
  readonly follows: boolean;
  stream: EventStream | undefined = undefined;
  /** The result of `describeIdentity` for the first hop. */
  identity = '';
  readonly #shared: SharedHttp;
  readonly #use: ClientUse;
  readonly #first: RequestTarget;
  readonly #route: Route | undefined;
  readonly #measures: Measures | undefined;
  readonly #maxRedirects: number;
  #startMs = Number.NaN;
  #chain: RedirectChain | undefined = undefined;
  #missingValue: string | undefined = undefined;
  #missingField: BodyProblem | undefined = undefined;
  #endsAtLogin = false;

  constructor(shared: SharedHttp, use: ClientUse, first: RequestTarget, options: StreamOptions, isStream: boolean) {
    const { clients, measures } = shared.context;
    this.#shared = shared;
    this.#use = use;
    this.#first = first;
    this.options = options;
    this.#measures = withTags(measures, options.tags);
    this.#route = use.isFlow ? shared.routes.identifyInFlow(first.method, first.url, options) : undefined;
    this.name = this.#route?.name ?? nameIn(options);
    const { maxAnswerBytes = DEFAULT_MAX_ANSWER_BYTES, redirects = use.isFlow ? MAX_REDIRECTS : 0 } = options;
    const timeout = options.timeout ?? (isStream ? STREAM_TIMEOUT_MS : undefined);
    this.timeout = use.chooseTimeout('http', timeout, clients?.http?.timeoutMs);
    this.maxAnswerBytes = maxAnswerBytes;
    this.#maxRedirects = redirects;
    this.follows = redirects > 0;
  }

  /** Starts the request's time. */
  begin(isStream: boolean): void {
    const { clock } = this.#shared.context;
    const times = isStream ? new StreamTimes(this.#measures, this.#use.load, this.name ?? this.#first.method, clock) : undefined;
    this.stream = times && new EventStream(this.options, times, this.maxAnswerBytes);
    this.#startMs = clock.now();
  }

  get target(): RequestTarget {
    return this.#chain?.target ?? this.#first;
  }

  /** Undefined until a response has redirected. */
  get redirectedTo(): URL | undefined {
    return this.#chain?.target.url;
  }

  sendHop(connections: HttpConnections, outgoing: Outgoing): Hop {
    if (this.#chain === undefined) {
      this.#missingValue = outgoing.findMissingValue();
      this.#missingField = findMissingField(outgoing.locateMissingValue(), this.#use.data);
    }
    const hop = new Hop(this.#shared, connections, outgoing, this);
    this.#use.underWay.add(hop);
    return hop;
  }

  /** Returns the outcome of the whole request, or undefined if a hop to the new `target` must follow. */
  endHop(hop: Hop, ofHop: Answer): Answer | undefined {
    const use = this.#use;
    use.underWay.delete(hop);
    const answer = this.#follow(hop, ofHop);
    if (answer === undefined) return undefined;
    const chain = this.#chain;
    use.mayHaveWritten ||=
      chain?.mayHaveWritten === true || answer.outcome === 'info' || (answer.outcome === 'ok' && this.target.method !== 'GET');
    use.mayHaveWritten ||= answer.outcome === 'fail' && (chain !== undefined || mayHaveActed(hop));
    return answer.outcome === 'ok' ? this.#judge(answer, hop) : answer;
  }

  /** Reports the request's measurements and hints. Returns its outcome as the user's code should see it. */
  record(hop: Hop, judged: Answer): Answer {
    const { name } = this;
    const use = this.#use;
    const answer = this.#chain && use.isFlow ? this.#withRedirects(judged, this.#chain, hop.outgoing) : judged;
    if (name !== undefined) this.#addHints(name, hop, answer);
    use.hasRetryableRequest ||= isRetryable(answer);
    if (name !== undefined && use.load !== undefined)
      this.#measures?.request(use.load, name, this.#startMs, hop.endMs, answer, undefined, this.#route, use.iteration);
    if (answer.outcome === 'ok' || this.#missingValue === undefined || use.hints !== undefined) return answer;
    return { ...answer, message: `${answer.message ?? answer.code}; ${this.#missingValue}` };
  }

  /** Adds the redirects to a request's measurements. Their end is named only if it may surprise the user. */
  #withRedirects(answer: Answer, chain: RedirectChain, last: Outgoing): Answer {
    const { method, url } = this.#first;
    const isOrdinary = !this.#endsAtLogin && isOrdinaryRedirect(method, url, chain.target.url);
    const isNamed = answer.outcome === 'ok' && this.options.expectRedirect === undefined && !isOrdinary;
    const redirected = isNamed ? chain.describe(last, this.#endsAtLogin) : { count: chain.count, place: undefined };
    return { ...answer, exchange: { ...answer.exchange, redirected } };
  }

  #follow({ location, status, outgoing }: Hop, answer: Answer): Answer | undefined {
    if (location === undefined) return this.#chain?.finish(answer) ?? answer;
    const { isInScope } = this.#shared;
    const { isSameSite } = this.#shared.sites;
    const policy = { maxRedirects: this.#maxRedirects, canResendBody: outgoing.canResendBody, isSameSite, isInScope };
    this.#chain ??= new RedirectChain(this.#first, policy);
    try {
      this.#chain.follow(status, location, answer.exchange ?? {});
      return this.#chain.endIfOutside(outgoing);
    } catch (error) {
      return this.#chain.fail(error);
    }
  }

  #addHints(name: string, { body, outgoing }: Hop, { outcome }: Answer): void {
    const { hints } = this.#use;
    if (hints === undefined) return;
    const { graphql, allowErrors } = this.options;
    hints.addMissingValue(name, this.#missingValue);
    if (this.stream?.hint !== undefined) hints.add(name, this.stream.hint);
    const mayHaveErrors = outcome === 'ok' && (graphql ?? allowErrors) === undefined && outgoing.callProtocol === 'graphql';
    if (mayHaveErrors && mentionsErrors(body) && hasGraphqlErrors(body.toString())) hints.add(name, GRAPHQL_HINT);
  }

  /** Judges a response with an expected status by its redirects and its body. */
  #judge(answer: Answer, hop: Hop): Answer {
    // A request that expects to be refused may send 'undefined' on purpose.
    const missingField = hop.status < 400 ? this.#missingField : undefined;
    const problem = this.#judgeRedirects(hop) ?? missingField ?? this.#judgeBody(hop);
    if (problem === undefined) return answer;
    const { code, message } = problem;
    const failure = { ...answer, ...unanswered(hop.outgoing, code, true, message) } as Exclude<Answer, { outcome: 'ok' }>;
    return this.#chain?.mayHaveWritten === true ? { ...failure, outcome: 'info' } : failure;
  }

  #judgeRedirects(hop: Hop): BodyProblem | undefined {
    const { expectRedirect } = this.options;
    const { method, url: first } = this.#first;
    const { identity } = this;
    const last = this.#chain?.target.url;
    if (expectRedirect === undefined) {
      this.#endsAtLogin = last !== undefined && isLoginRedirect(method, first, last, hasPasswordField(hop.body));
      if (this.#endsAtLogin) return this.#use.login.judge({ method, url: first, identity, end: 'login-page' });
      const isServed = last === undefined && hop.status < 300;
      return this.#use.login.judge({ method, url: first, identity, end: isServed ? 'served' : 'other' });
    }
    this.#use.login.judge({ method, url: first, identity, end: 'other' });
    const ownOrigin = last !== undefined && this.#shared.sites.isSameSite(first, last) ? last.origin : first.origin;
    const message = findRedirectProblem(expectRedirect, last, ownOrigin);
    return message === undefined ? undefined : { code: UNEXPECTED_REDIRECT, message };
  }

  #judgeBody(hop: Hop): BodyProblem | undefined {
    const { expectType, graphql, allowErrors } = this.options;
    const mismatch = expectType === undefined ? undefined : findMediaTypeProblem(expectType, hop);
    if (mismatch !== undefined) return { code: UNEXPECTED_MEDIA_TYPE, message: mismatch };
    if (graphql === true) {
      const message = findGraphqlError(decodeBodyText(hop.body, hop.headers));
      return message === undefined ? undefined : { code: GRAPHQL_ERROR, message };
    }
    // Hooks and the clients of checked workloads read an error themselves, for example as the refusal of a write.
    const isJudged = this.#use.isFlow && this.#use.load !== undefined && graphql !== false && allowErrors !== true;
    return isJudged && hop.status < 300 ? findReportedFailure(hop.outgoing, hop.headers, hop.body) : undefined;
  }
}

/**
 * Whether a server may have carried out a failed request, whatever its method, because some services write by GET. Frameworks
 * respond to a form with 302 or 303. A server may respond with 503 after a timeout of its own, while its query still runs.
 */
function mayHaveActed({ status, measured }: Hop): boolean {
  if (status === 0) return measured?.sendMs !== undefined;
  return status < 307 || (status >= 500 && status !== 501 && status !== 505);
}

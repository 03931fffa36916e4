// One request of a user's code. Its redirects are followed, judged and measured as one request.

import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { unanswered } from '../http/answer.ts';
import type { HttpConnections } from '../http/connections.ts';
import { decodeBodyText } from '../http/decoding.ts';
import type { Outgoing } from '../http/outgoing.ts';
import { RedirectChain, type RequestTarget } from '../http/redirect-chain.ts';
import { MAX_REDIRECTS } from '../http/redirect-rules.ts';
import { type Measures, withTags } from '../measures.ts';
import { type Answer, isRetryable } from '../operation.ts';
import { nameIn } from '../tags.ts';
import type { ClientUse } from './client-use.ts';
import { EventStream } from './event-stream.ts';
import { UNEXPECTED_REDIRECT, findRedirectProblem, isOrdinaryRedirect } from './expected-redirect.ts';
import { GRAPHQL_ERROR, GRAPHQL_HINT, findGraphqlError, hasUnjudgedErrors } from './graphql.ts';
import { Hop, type HopOptions } from './hop.ts';
import type { RequestOptions, StreamOptions } from './inputs.ts';
import { UNEXPECTED_MEDIA_TYPE, findMediaTypeProblem } from './media-type.ts';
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
  readonly #shared: SharedHttp;
  readonly #use: ClientUse;
  readonly #first: RequestTarget;
  readonly #route: Route | undefined;
  readonly #measures: Measures | undefined;
  readonly #maxRedirects: number;
  #startMs = Number.NaN;
  #chain: RedirectChain | undefined = undefined;
  #missingValue: string | undefined = undefined;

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
    if (this.#chain === undefined) this.#missingValue = outgoing.findMissingValue();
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
    const answer =
      this.#chain && use.isFlow ? withRedirects(judged, this.#chain, this.#first, this.options, hop.outgoing) : judged;
    if (name !== undefined) this.#addHints(name, hop);
    use.hasRetryableRequest ||= isRetryable(answer);
    if (name !== undefined && use.load !== undefined)
      this.#measures?.request(use.load, name, this.#startMs, hop.endMs, answer, undefined, this.#route, use.iteration);
    if (answer.outcome === 'ok' || this.#missingValue === undefined || use.hints !== undefined) return answer;
    return { ...answer, message: `${answer.message ?? answer.code}; ${this.#missingValue}` };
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

  #addHints(name: string, { body }: Hop): void {
    const { hints } = this.#use;
    if (hints === undefined) return;
    const { graphql, json } = this.options;
    hints.addMissingValue(name, this.#missingValue);
    if (this.stream?.hint !== undefined) hints.add(name, this.stream.hint);
    if (graphql === undefined && hasUnjudgedErrors(this.#first.url, json, body)) hints.add(name, GRAPHQL_HINT);
  }

  /** Applies the options `expectRedirect`, `expectType` and `graphql` to a response with an expected status. */
  #judge(answer: Answer, hop: Hop): Answer {
    const { expectRedirect, expectType, graphql } = this.options;
    if (expectRedirect === undefined && expectType === undefined && graphql !== true) return answer;
    const [firstUrl, chain] = [this.#first.url, this.#chain];
    const fail = (code: string, message: string): Answer => {
      const failure = { ...answer, ...unanswered(hop.outgoing, code, true, message) } as Exclude<Answer, { outcome: 'ok' }>;
      return chain?.mayHaveWritten === true ? { ...failure, outcome: 'info' } : failure;
    };
    if (expectRedirect !== undefined) {
      const last = chain?.target.url;
      const ownOrigin = last !== undefined && this.#shared.sites.isSameSite(firstUrl, last) ? last.origin : firstUrl.origin;
      const problem = findRedirectProblem(expectRedirect, last, ownOrigin);
      if (problem !== undefined) return fail(UNEXPECTED_REDIRECT, problem);
    }
    const mismatch = expectType === undefined ? undefined : findMediaTypeProblem(expectType, hop);
    if (mismatch !== undefined) return fail(UNEXPECTED_MEDIA_TYPE, mismatch);
    const error = graphql === true ? findGraphqlError(decodeBodyText(hop.body, hop.headers)) : undefined;
    return error === undefined ? answer : fail(GRAPHQL_ERROR, error);
  }
}

/** Adds the redirects to a request's measurements. Their end is named only if it may surprise the user. */
function withRedirects(
  answer: Answer,
  chain: RedirectChain,
  first: RequestTarget,
  options: RequestOptions,
  last: Outgoing,
): Answer {
  const isExpected = options.expectRedirect !== undefined || isOrdinaryRedirect(first.method, first.url, chain.target.url);
  const redirected = isExpected || answer.outcome !== 'ok' ? { count: chain.count, place: undefined } : chain.describe(last);
  return { ...answer, exchange: { ...answer.exchange, redirected } };
}

/**
 * Whether a server may have carried out a failed request, whatever its method, because some services write by GET. Frameworks
 * respond to a form with 302 or 303. A server may respond with 503 after a timeout of its own, while its query still runs.
 */
function mayHaveActed({ status, measured }: Hop): boolean {
  if (status === 0) return measured?.sendMs !== undefined;
  return status < 307 || (status >= 500 && status !== 501 && status !== 505);
}

// The `http` client of one virtual user. It returns promises, keeps cookies, and sends through an HttpTransport.

import { shownUrl } from '../../../runtime/hidden-values.ts';
import { isSecretName } from '../../../runtime/secret-names.ts';
import { currentContext } from '../../../telemetry/current-context.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import { markSource } from '../error-sources.ts';
import { CANCELLED } from '../http/answer.ts';
import { statusesOf } from '../http/options.ts';
import { Outgoing, sentBody } from '../http/outgoing.ts';
import { isContentHeader, mayLeaveOrigin } from '../http/redirect-rules.ts';
import type { RequestTarget } from '../http/redirect-chain.ts';
import type { Answer } from '../operation.ts';
import type { FlowWebSocket, WebSocketOptions } from '../websocket/inputs.ts';
import { ClientUse } from './client-use.ts';
import { ClientWebSocket } from './client-websocket.ts';
import { UserCookies } from './cookies.ts';
import { FORMATS } from './event-stream.ts';
import { IS_FORM_ACTION } from './form-action.ts';
import type { Hop } from './hop.ts';
import type { Cookies, FlowHttp, FlowReply, RequestOptions, StreamOptions, StreamReply } from './inputs.ts';
import { LOG_IN, type LoginClient, type LoginOptions } from './login/log-in.ts';
import { LoginSession } from './login/session.ts';
import { describeIdentity } from './login-watch.ts';
import { OPEN_WEBSOCKET, type WebSocketOpener } from './open-websocket.ts';
import { ClientReply, toTimings } from './reply.ts';
import { refuseUnknown, RequestError, unsendable, unsent } from './request-error.ts';
import { addHeaders, addQuery, bodyOf } from './request-parts.ts';
import type { SharedHttp } from './shared-http.ts';
import { CLIENT_PARTS, type ClientParts } from './client-parts.ts';
import { ClientRequest } from './client-request.ts';
import type { Grant } from './login/grant.ts';

const REQUEST_OPTIONS: ReadonlySet<string> = new Set<keyof RequestOptions>([
  'name',
  'tags',
  'query',
  'json',
  'form',
  'body',
  'headers',
  'expect',
  'redirects',
  'expectRedirect',
  'expectType',
  'graphql',
  'allowErrors',
  'timeout',
  'service',
  'maxAnswerBytes',
]);
const STREAM_OPTIONS: ReadonlySet<string> = new Set([
  ...REQUEST_OPTIONS,
  'method',
  'format',
  'events',
  'counts',
  'onEvent',
  'allowEmpty',
]);
const WEBSOCKET_OPTIONS: ReadonlySet<string> = new Set<keyof WebSocketOptions>([
  'name',
  'query',
  'headers',
  'service',
  'protocols',
  'heartbeat',
  'keepOpen',
  'timeout',
  'maxAnswerBytes',
]);

/** Methods that need no check and no change of case. */
const USUAL_METHODS: ReadonlySet<string> = new Set(['GET', 'POST', 'PUT', 'PATCH', 'DELETE']);
/** Limit on the origins that one user remembers. */
const MAX_NAMED_ORIGINS = 100;
const NO_OPTIONS: RequestOptions = {};

interface PreparedHop {
  readonly outgoing: Outgoing;
  /** The URL to which the cookies of the response belong. */
  readonly cookieUrl: string;
}

export class ClientHttp implements FlowHttp, WebSocketOpener, LoginClient {
  readonly headers: Record<string, string | undefined> = {};
  readonly #shared: SharedHttp;
  readonly #use: ClientUse;
  readonly #pools: Pick<SharedHttp, 'connectionsTo'>;
  readonly #jar = new UserCookies();
  /** A URL of each origin that the user's code has sent a request to. Only these origins get the user's headers with a form. */
  readonly #namedOrigins = new Map<string, URL>();
  #session: LoginSession | undefined = undefined;

  /** @param pools provides the connections. Default: those of the generator */
  constructor(shared: SharedHttp, use: ClientUse, pools: Pick<SharedHttp, 'connectionsTo'> = shared) {
    this.#pools = pools;
    this.#shared = shared;
    this.#use = use;
  }

  readonly request = (method: string, url: string, options = NO_OPTIONS): Promise<FlowReply> =>
    this.#use.keep(this.#send(method, url, options, false, replyOf));
  readonly get = (url: string, options?: RequestOptions) => this.request('GET', url, options);
  readonly put = (url: string, options?: RequestOptions) => this.request('PUT', url, options);
  readonly post = (url: string, options?: RequestOptions) => this.request('POST', url, options);
  readonly patch = (url: string, options?: RequestOptions) => this.request('PATCH', url, options);
  readonly delete = (url: string, options?: RequestOptions) => this.request('DELETE', url, options);

  readonly stream = (url: string, options: StreamOptions = NO_OPTIONS): Promise<StreamReply> => {
    const { json, form, body, method = (json ?? form ?? body) === undefined ? 'GET' : 'POST' } = options;
    return this.#use.keep(this.#send(method, url, options, true, streamReplyOf));
  };

  readonly cookies: Cookies = {
    get: (name, url = '/') => this.#jar.get(name, this.#cookieUrl(url)),
    set: (name, value, url = '/') => {
      const cookieUrl = this.#cookieUrl(url);
      if (this.#jar.get(name, cookieUrl) !== value) this.#use.login.forgetSession();
      this.#jar.set(name, value, cookieUrl);
    },
    clear: () => {
      this.#jar.clear();
      this.#use.login.reset();
    },
  };

  [CLIENT_PARTS](): ClientParts {
    return { shared: this.#shared, use: this.#use, pools: this.#pools };
  }

  async [LOG_IN](options: LoginOptions): Promise<void> {
    const shared = this.#shared;
    const { load, timeoutMs } = this.#use;
    const createClient = () => {
      const client = new ClientHttp(shared, new ClientUse({ load: undefined, timeoutMs, isFlow: true }));
      Object.assign(client.headers, this.headers);
      return client;
    };
    const session = shared.logins.get(load) ?? new LoginSession(options, shared.context.clock, createClient);
    shared.logins.set(load, session);
    await session.open();
    this.#session = session;
  }

  [OPEN_WEBSOCKET](given: string | URL, options: WebSocketOptions): Promise<FlowWebSocket> {
    if (this.#use.isCancelled) throw unsent('the WebSocket was not opened, because its operation was cancelled', CANCELLED);
    refuseUnknown(options, WEBSOCKET_OPTIONS);
    const url = new URL(this.#shared.urlOf(String(given).replace(/^ws(?=s?:)/i, 'http'), options.service));
    if (options.query !== undefined) addQuery(url, options.query);
    const headers = this.#headersOf({ method: 'GET', url, keepsBody: false, isForeign: false }, options, false);
    addCookies(headers, this.#jar.headerFor(this.#siteOf(url.origin, headers['host']), url.pathname));
    addHeaders(headers, { traceparent: headers['traceparent'] ?? sentTraceparent(currentContext()) });
    return this.#use.keep(new ClientWebSocket(this.#shared, this.#use, url, headers, options).open());
  }

  /** Rejects with RequestError. @param isRepeated whether the server has refused the login of this request before */
  async #send<T>(
    method: string,
    given: string,
    ownOptions: StreamOptions,
    isStream: boolean,
    reply: (hop: Hop, request: ClientRequest) => T,
    isRepeated = false,
  ): Promise<T> {
    // A whole URL may name another site, which must not get the login.
    const session = this.#session !== undefined && typeof given === 'string' && given.startsWith('/') ? this.#session : undefined;
    const grant = session?.takeGrant();
    const options = (grant && session?.authorize(ownOptions, grant)) ?? ownOptions;
    const first = this.#firstTarget(method, given, options, isStream);
    const request = new ClientRequest(this.#shared, this.#use, first, options, isStream);
    const { awaitTurn } = this.#shared.context;
    // A turn ends when its request is recorded. The requests of a login never are, and a repeated request still has its turn.
    if (awaitTurn !== undefined && request.name !== undefined && this.#use.load !== undefined && !isRepeated)
      await awaitTurn(isStream);

    request.begin(isStream);
    let hop: Hop;
    let answer: Answer | undefined;
    do {
      const { outgoing, cookieUrl } = this.#prepareHop(request, grant);
      hop = request.sendHop(this.#pools.connectionsTo(request.target.url.origin), outgoing);
      answer = request.endHop(hop, await hop.answer);
      this.#keepCookies(hop, cookieUrl);
    } while (answer === undefined);

    const response = { answer, status: hop.status, redirectedTo: request.redirectedTo, isRepeated };
    const renewal = grant && session?.review(grant, request.name ?? first.method, response, this.#use.hints);
    if (renewal !== undefined && (await renewal) && hop.outgoing.canResendBody)
      return this.#send(method, given, ownOptions, isStream, reply, true);

    answer = request.record(hop, answer);
    if (answer.outcome === 'ok') return reply(hop, request);
    const line = `${method} ${shownUrl(typeof given === 'string' ? given : hop.outgoing.line.url)}`;
    throw markSource(request.stream?.thrown?.error ?? new RequestError('Http', line, answer), 'uncaught-request', request.name);
  }

  /** Adds the user's headers and cookies to the request's next hop. */
  #prepareHop(request: ClientRequest, grant: Grant | undefined): PreparedHop {
    const { target, options, stream, redirectedTo } = request;
    if (this.#use.isCancelled) throw unsent('the request was not sent, because its operation was cancelled', CANCELLED);
    const { origin, pathname } = target.url;
    const headers = this.#headersOf(target, options, stream !== undefined);
    if (redirectedTo === undefined && target.isForeign) addHeaders(headers, withoutCredentials(options.headers));
    if (redirectedTo === undefined) request.identity = describeIdentity(headers);
    const site = this.#siteOf(origin, headers['host']);
    const cookieUrl = site + pathname;
    // A later response, such as that to a sign-up, must not replace the cookies of the login.
    for (const cookie in grant?.cookies) this.#jar.remove(cookieUrl, cookie);
    return { outgoing: this.#outgoingOf(target, options, headers, this.#jar.headerFor(site, pathname)), cookieUrl };
  }

  #keepCookies({ headers }: Hop, url: string): void {
    const cookies = headers['set-cookie'];
    if (cookies !== undefined && (this.#shared.context.clients?.http?.cookies ?? this.#use.isFlow))
      this.#jar.receive(cookies, url);
  }

  #firstTarget(method: string, given: string, options: StreamOptions, isStream: boolean): RequestTarget {
    if (options !== NO_OPTIONS) refuseUnknown(options, isStream ? STREAM_OPTIONS : REQUEST_OPTIONS);
    if (options.format !== undefined && !FORMATS.includes(options.format))
      throw unsendable(`the format of a stream must be one of ${FORMATS.join(', ')}, not '${options.format}'`);
    const { expectRedirect = true } = options;
    if (expectRedirect !== true && !/^(\/|https?:)/.test(expectRedirect))
      throw unsendable(
        "expectRedirect must be a path such as '/home', a whole URL or true; to forbid redirects, write redirects: 0",
      );
    if (isStream && options.counts !== undefined && typeof options.counts !== 'function')
      throw unsendable("counts must be a function, such as ({ event }) => event === 'token'");
    if (isStream && options.graphql === true) throw unsendable('a stream has no option graphql: look for errors in its events');
    const isUsual = USUAL_METHODS.has(method);
    if (!isUsual && !/^[A-Za-z-]+$/.test(method))
      throw unsendable(`the method of a request must be a word such as 'GET', not '${shownUrl(method)}'`);
    let url = this.#shared.urlOf(given, options.service);
    if (options.query !== undefined) addQuery((url = new URL(url)), options.query);
    return { method: isUsual ? method : method.toUpperCase(), url, keepsBody: true, isForeign: this.#isForeign(url, options) };
  }

  /** Whether a form leads to a site that the user's code has never named. Remembers the sites that it does name. */
  #isForeign(url: URL, options: RequestOptions): boolean {
    const named = this.#namedOrigins;
    if (IS_FORM_ACTION in options) return ![...named.values()].some((own) => this.#shared.sites.isSameSite(own, url));
    if (!named.has(url.origin) && named.size < MAX_NAMED_ORIGINS) named.set(url.origin, url);
    return false;
  }

  #headersOf({ url, isForeign, keepsBody }: RequestTarget, options: RequestOptions, isStream: boolean): Record<string, string> {
    const headers: Record<string, string> = {};
    if (!isForeign) {
      addHeaders(headers, this.#shared.context.clients?.http?.headers);
      addHeaders(headers, this.headers);
    }
    // Streams ask for no compression, because a server that compresses holds events back.
    if (isStream) addHeaders(headers, { 'accept-encoding': undefined, accept: 'text/event-stream, */*' });
    if (!isForeign) addHeaders(headers, options.headers);
    else if (keepsBody)
      addHeaders(
        headers,
        Object.fromEntries(
          Object.entries(options.headers ?? {}).filter(([name]) => isContentHeader(name) && mayLeaveOrigin(name)),
        ),
      );
    if (!keepsBody) for (const name of Object.keys(headers).filter(isContentHeader)) delete headers[name];
    if (url.username !== '')
      headers['authorization'] ??=
        `Basic ${Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString('base64')}`;
    return headers;
  }

  #outgoingOf(
    { method, url, keepsBody }: RequestTarget,
    options: RequestOptions,
    headers: Record<string, string>,
    cookies: string,
  ): Outgoing {
    const body = keepsBody ? bodyOf(options) : undefined;
    const { expect } = options;
    if (body?.type !== undefined) headers['content-type'] ??= body.type;
    // Set the length if it is known. Otherwise a stream is sent with chunked encoding, which WSGI servers and others do not read.
    if (body?.length !== undefined) headers['content-length'] ??= String(body.length);
    addCookies(headers, cookies);
    if (body === undefined && expect === undefined) return this.#shared.plainRequest(this, method, url, headers);
    return new Outgoing({
      method,
      expectStatus: expect === undefined ? undefined : ([expect].flat().flatMap(statusesOf) as number[]),
      transport: this.#shared.transport.options,
      origin: url.origin,
      path: url.pathname + url.search,
      headers,
      body: body === undefined ? null : sentBody(body),
    });
  }

  /** Returns the site that cookies belong to. A Host header that the user has set takes precedence. */
  #siteOf(origin: string, host: string | undefined): string {
    return host === undefined ? this.#shared.sites.siteOf(origin) : `${origin.slice(0, origin.indexOf('//'))}//${host}`;
  }

  #cookieUrl(given: string): string {
    const url = this.#shared.urlOf(given);
    const { host } = this.#headersOf({ method: 'GET', url, keepsBody: false, isForeign: false }, NO_OPTIONS, false);
    return this.#siteOf(url.origin, host) + url.pathname;
  }
}

function withoutCredentials(headers: RequestOptions['headers'] = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).filter(([name]) => !isSecretName(name.replaceAll('-', '_')) && !/^host$/i.test(name)),
  );
}

function addCookies(headers: Record<string, string>, cookies: string): void {
  if (cookies !== '') headers['cookie'] = headers['cookie'] === undefined ? cookies : `${headers['cookie']}; ${cookies}`;
}

function replyOf(hop: Hop): FlowReply {
  return new ClientReply(hop);
}

function streamReplyOf({ status, headers, outgoing, measured }: Hop, { stream }: ClientRequest): StreamReply {
  return { status, headers: { ...headers }, url: outgoing.line.url, timings: toTimings(measured), events: stream?.kept ?? [] };
}

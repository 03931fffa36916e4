// The state that all HTTP clients of a generator share: the transport, and the servers that paths go to.

import { shownUrl } from '../../../runtime/hidden-values.ts';
import { rememberPathTokens } from '../../../runtime/path-tokens.ts';
import { addressBook, inTurn, servicesOf } from '../addresses.ts';
import type { SharedContext } from '../driver.ts';
import type { HttpConnections } from '../http/connections.ts';
import { Outgoing } from '../http/outgoing.ts';
import { createRedirectScope, type RedirectScope } from '../http/redirect-scope.ts';
import { Sites } from '../http/sites.ts';
import { type Detour, HttpTransport } from '../http/transport.ts';
import type { LoginSession } from './login/session.ts';
import { unsendable } from './request-error.ts';
import { RequestCache } from './request-cache.ts';
import { RequestRoutes } from './request-routes.ts';

/** Size of each cache of parsed URLs. */
const MAX_URLS = 1_000;

/** Pass this factory to `DriverContext.shared`. @throws ScenarioError */
export const sharedHttp = (context: SharedContext): SharedHttp => new SharedHttp(context);

export class SharedHttp {
  readonly context: SharedContext;
  readonly transport: HttpTransport;
  readonly isInScope: RedirectScope;
  readonly sites: Sites;
  readonly routes = new RequestRoutes();
  /** The sessions of `logIn`, by load. */
  readonly logins = new Map<string | undefined, LoginSession>();
  readonly #nextBase: (() => string) | undefined;
  readonly #address: (service: string) => string;
  readonly #urls = new Map<string, URL | null>();
  /** The same URLs by base and path, which saves joining the two for each request. */
  readonly #urlsByBase = new Map<string, Map<string, URL>>();
  readonly #requests = new RequestCache();

  constructor(context: SharedContext) {
    const baseUrl = context.clients?.http?.baseUrl;
    const bases =
      baseUrl === undefined ? context.httpEndpoints.map((endpoint) => `http://${endpoint}`) : [baseUrl.replace(/\/+$/, '')];
    this.context = context;
    this.transport = new HttpTransport('clients.http', context.clients?.http ?? {}, context.clock);
    this.isInScope = createRedirectScope(context, context.clients?.http?.redirectOrigins);
    this.#nextBase = bases.length === 0 ? undefined : inTurn(bases);
    this.#address = addressBook(servicesOf(context));
    this.sites = new Sites(context);
  }

  /** Resolves a path or a whole URL. The result is cached and shared, so copy it before you change it. */
  urlOf(url: string, service?: string): URL {
    if (typeof url !== 'string') return this.urlOf(String(url), service);
    if (!url.startsWith('/')) {
      const whole = /^https?:\/\//i.test(url) ? this.parseUrl(url) : null;
      if (whole === null)
        throw unsendable(`'${shownUrl(url)}' is neither a path such as '/items' nor a URL with http:// or https://`);
      return whole;
    }
    const base = service === undefined ? this.#nextBase?.() : `http://${this.#address(service)}`;
    if (base !== undefined) return this.#urlsByBase.get(base)?.get(url) ?? this.#join(base, url);
    throw unsendable(
      `'${shownUrl(url)}' is a path, but the system has no HTTP endpoints: give a whole URL, or clients.http.baseUrl in a scenario`,
      'no-endpoint',
    );
  }

  #join(base: string, path: string): URL {
    const url = this.parseUrl(base + path) ?? new URL(base + path);
    const urls = this.#urlsByBase.get(base) ?? new Map<string, URL>();
    if (urls.size === MAX_URLS) urls.clear();
    this.#urlsByBase.set(base, urls.set(path, url));
    return url;
  }

  /** Returns a request without a body. The user's last request to this URL is reused if it is equal. */
  plainRequest(
    user: object,
    method: string,
    url: URL,
    headers: Readonly<Record<string, string>>,
    expectStatus?: readonly number[],
  ): Outgoing {
    const kept = this.#requests.find(user, method, url, headers, expectStatus);
    if (kept !== undefined) return kept;
    const { origin, pathname, search } = url;
    const outgoing = new Outgoing({
      method,
      expectStatus,
      transport: this.transport.options,
      origin,
      path: pathname + search,
      headers,
      body: null,
    });
    this.#requests.keep(user, url, headers, outgoing);
    return outgoing;
  }

  /** Parses a whole URL. The result is cached and shared. */
  parseUrl(text: string): URL | null {
    let url = this.#urls.get(text);
    if (url === undefined) {
      if (this.#urls.size === MAX_URLS) this.#urls.clear();
      this.#urls.set(text, (url = URL.parse(text)));
      if (url !== null) rememberPathTokens(url.pathname);
      // URL's getters make a new string each time, which every lookup in a Map must then hash again.
      if (url !== null) Object.defineProperties(url, { origin: { value: url.origin }, pathname: { value: url.pathname } });
    }
    return url;
  }

  /** Returns the connection pool of an origin. Every request calls this, so a subclass can see where requests go. */
  connectionsTo(origin: string, detour?: Detour): HttpConnections {
    return this.transport.connectionsTo(origin, detour);
  }

  close(): void {
    this.transport.close();
  }
}

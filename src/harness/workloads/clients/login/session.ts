// One login that many virtual users share, and the rules for renewing it.
//
// 1. At most one login is in progress.
// 2. Credentials that were refused and never worked are not sent again, because servers lock such accounts.
// 3. If a renewal fails, requests keep the old grant, so that each of them shows what the server does.

import { known } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { RENEW_AFTER } from '../../users/tokens.ts';
import type { FlowHttp, FlowReply, RequestOptions } from '../inputs.ts';
import { RequestError } from '../request-error.ts';
import { type Grant, readGrant } from './grant.ts';
import type { LoginOptions } from './log-in.ts';
import type { Answer } from '../../operation.ts';
import type { ClientUse } from '../client-use.ts';

const SCHEMES = ['Bearer', 'Token', '', 'JWT'];
const REFUSALS = new Set([400, 401, 403, 404, 405, 409, 415, 422]);
/** Pause after a renewal that failed or did not help. */
const RETRY_MS = 1_000;
/** The same for a request that has never succeeded, which the account is probably not allowed to send. */
const FORBIDDEN_RETRY_MS = 30_000;
const MAX_NAMES = 5_000;

interface ReviewedResponse {
  readonly answer: Answer;
  readonly status: number;
  readonly redirectedTo: URL | undefined;
  /** Whether the request was sent for the second time, with a new grant. */
  readonly isRepeated: boolean;
}

export class LoginSession {
  readonly #options: LoginOptions;
  readonly #clock: Clock;
  readonly #createClient: () => FlowHttp;
  readonly #name: string;
  readonly #requests = new Map<string, { hasSucceeded: boolean; retryAtMs: number }>();
  #grant: Grant | undefined;
  #scheme: string | undefined;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: Error; readonly retryAtMs: number } | undefined;
  #renewAtMs = Infinity;

  /** @param createClient returns a client without cookies, whose requests are not measured */
  constructor(options: LoginOptions, clock: Clock, createClient: () => FlowHttp) {
    this.#options = options;
    this.#clock = clock;
    this.#createClient = createClient;
    this.#name = options.name ?? 'authorization';
    const { token, scheme } = options;
    this.#scheme = scheme ?? ((options.in ?? 'header') === 'header' ? undefined : '');
    if (token) this.#grant = { token, scheme: scheme ?? '', cookies: {}, headers: {}, lifetimeMs: Infinity };
  }

  /** Resolves once there is a grant. Rejects with LOGIN_FAILED. */
  async open(): Promise<void> {
    if (this.#grant === undefined) await this.#renew();
    if (this.#grant === undefined) throw known(this.#failure, 'a login without a grant has failed').error;
  }

  /** Returns the grant for a request. One that is about to expire is renewed in the background. */
  takeGrant(): Grant {
    if (this.#clock.now() >= this.#renewAtMs) void this.#renew();
    return known(this.#grant, 'the session is open');
  }

  /** Adds a grant to the options of a request. The request's own headers win. */
  authorize<Options extends RequestOptions>(options: Options, { token, scheme, ...grant }: Grant): Options {
    const { in: place = 'header' } = this.#options;
    const carried = (where: string) =>
      place === where && token !== undefined ? { [this.#name]: scheme ? `${scheme} ${token}` : token } : {};
    const cookies = Object.entries({ ...carried('cookie'), ...grant.cookies }).map((pair) => pair.join('='));
    const headers = { ...options.headers };
    const cookie = cookies.concat(headers['cookie'] ?? []).join('; ');
    return {
      ...options,
      headers: { ...grant.headers, ...carried('header'), ...headers, ...(cookie !== '' && { cookie }) },
      ...(place === 'query' && { query: { ...carried('query'), ...options.query } }),
    };
  }

  /** Learns from the response to the request `name`. If it asks for a login, the promise says whether to repeat the request. */
  review(grant: Grant, name: string, response: ReviewedResponse, hints: ClientUse['hints']): Promise<boolean> | undefined {
    const { answer, status, redirectedTo, isRepeated } = response;
    const isRefused = answer.outcome !== 'ok' && asksForLogin(status, redirectedTo);
    if (isRefused && !isRepeated) return this.#replaceGrant(grant, name);
    if (answer.outcome === 'ok') this.#noteSuccess(name);
    if (isRefused) this.#noteSecondRefusal(name);
    else if (isRepeated)
      hints?.add(name, 'the server refused the login, so the flow logged in again and repeated the request', 'login');
    return undefined;
  }

  /** Resolves with whether there is a newer grant than the one with which the request `name` was refused. */
  async #replaceGrant(refused: Grant, name: string): Promise<boolean> {
    if (this.#options.token) return false;
    if (this.#grant === refused && this.#clock.now() >= (this.#requests.get(name)?.retryAtMs ?? -Infinity)) await this.#renew();
    return this.#grant !== refused;
  }

  #noteSuccess(name: string): void {
    if (this.#requests.size < MAX_NAMES) this.#requests.set(name, { hasSucceeded: true, retryAtMs: -Infinity });
  }

  /** Records that a new grant did not help the request `name`. */
  #noteSecondRefusal(name: string): void {
    const hasSucceeded = this.#requests.get(name)?.hasSucceeded ?? false;
    if (this.#requests.size < MAX_NAMES)
      this.#requests.set(name, { hasSucceeded, retryAtMs: this.#clock.now() + (hasSucceeded ? RETRY_MS : FORBIDDEN_RETRY_MS) });
  }

  /** Never rejects. */
  async #renew(): Promise<void> {
    if (this.#clock.now() < (this.#failure?.retryAtMs ?? -Infinity)) return;
    await (this.#pending ??= this.#logIn().finally(() => (this.#pending = undefined)));
  }

  async #logIn(): Promise<void> {
    const { register } = this.#options;
    const startMs = this.#clock.now();
    const isFirst = this.#grant === undefined;
    let registerError: unknown;
    const registerAndSend = async () => {
      await register?.(this.#createClient()).catch((error: unknown) => void (registerError = error));
      return this.#sendCredentials();
    };
    try {
      // A restart may have lost the account too.
      const reply = await (isFirst || register === undefined
        ? registerAndSend()
        : this.#sendCredentials().catch((error: unknown) =>
            isRefusal(error) ? registerAndSend() : Promise.reject(error as Error),
          ));
      const grant = readGrant(reply, this.#name.toLowerCase());
      if (grant === undefined)
        throw new NoGrantError(
          `${new URL(reply.url).pathname} responded with HTTP ${reply.status}, but with no token and no cookie: make sure that this is the login's route`,
        );
      this.#grant = { ...grant, scheme: grant.scheme ?? this.#scheme ?? (await this.#findScheme(grant)) };
      this.#renewAtMs = startMs + grant.lifetimeMs * RENEW_AFTER;
    } catch (error) {
      // A proxy responds with 404 until it has found its service.
      const isMissing = error instanceof RequestError && error.status === 404;
      const isFinal = isFirst && !isMissing && isRefusal(error) && (registerError === undefined || isRefusal(registerError));
      const message = [
        `the login failed${describe(error)}`,
        ...(registerError === undefined ? [] : [`the registration failed${describe(registerError)}`]),
        ...(isFinal && register === undefined ? ['check the credentials, and that the account exists'] : []),
      ].join('; ');
      this.#failure = {
        error: Object.assign(new Error(message), { code: 'LOGIN_FAILED', maybeApplied: false }),
        retryAtMs: isFinal ? Infinity : this.#clock.now() + RETRY_MS,
      };
    }
  }

  async #sendCredentials(): Promise<FlowReply> {
    const errors: unknown[] = [];
    for (const send of [this.#options.request].flat())
      try {
        return await send(this.#createClient());
      } catch (error) {
        errors.push(error);
        if (!isRefusal(error)) break;
      }
    // A form of the request that the server does not understand gets 400 or 415, which says less.
    throw errors.find((error) => !isRefusal(error) || (error as RequestError).status === 401) ?? errors[0];
  }

  /** A path that accepts the first scheme may need no login at all, so the other paths are tried too. */
  async #findScheme(grant: Grant): Promise<string | undefined> {
    if (grant.token === undefined) return undefined;
    const schemes = /^authorization$/i.test(this.#name) ? SCHEMES : ['', 'Bearer'];
    const http = this.#createClient();
    let isConclusive = true;
    for (const path of this.#options.probes ?? [])
      for (const scheme of schemes) {
        const reply = await http
          .get(path, this.authorize({ redirects: 0 }, { ...grant, scheme }))
          .catch((error: unknown) => void (isConclusive &&= isRefusal(error)));
        if (reply === undefined) continue;
        this.#scheme = scheme;
        if (scheme === schemes[0]) break;
        return scheme;
      }
    if (isConclusive) this.#scheme = schemes[0];
    return schemes[0];
  }
}

class NoGrantError extends Error {}

function isRefusal(error: unknown): boolean {
  return error instanceof NoGrantError || (error instanceof RequestError && REFUSALS.has(error.status ?? 0));
}

function describe(error: unknown): string {
  return `${error instanceof RequestError && !error.message.endsWith(error.code) ? ` with ${error.code}` : ''}: ${errorMessage(error)}`;
}

/** Whether a response asks for a login. Many frameworks use 403 for that, or redirect to their login page. */
function asksForLogin(status: number, redirectedTo: URL | undefined): boolean {
  return (
    status === 401 || status === 403 || (redirectedTo !== undefined && /\/(log|sign)[_-]?in\/?$/i.test(redirectedTo.pathname))
  );
}

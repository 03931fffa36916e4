// Sends a script's request with the connections of its flow. As in k6, a status throws nothing, and each redirect is a request of
// its own.

import { SETUP_FAILURE } from '../../../result/parts/script.ts';
import { sleep } from '../../../../runtime/clock.ts';
import { shownUrl } from '../../../../runtime/hidden-values.ts';
import type { RequestTimeout } from '../../../workloads/clients/client-use.ts';
import { Hop } from '../../../workloads/clients/hop.ts';
import { describeIdentity } from '../../../workloads/clients/login-watch.ts';
import { ANSWER_TOO_LARGE, RAISE_THE_LIMIT } from '../../../workloads/http/answer-limits.ts';
import { Outgoing } from '../../../workloads/http/outgoing.ts';
import {
  isContentHeader,
  mayLeaveOrigin,
  REDIRECTS,
  resolveLocation,
  staysAtOrigin,
} from '../../../workloads/http/redirect-rules.ts';
import type { Sites } from '../../../workloads/http/sites.ts';
import type { Answer } from '../../../workloads/operation.ts';
import type { ScriptRoute } from '../../addresses.ts';
import { findCertificate } from '../../tls-auth.ts';
import type { ScriptUser, UserHost } from '../../user.ts';
import { SCRIPT_TIMEOUT_MS } from '../../valid-script.ts';
import { REVISION, STORE } from './cookie-jar.ts';
import { ExpectedStatuses, type ScriptRequest } from './request.ts';
import { INVALID_URL } from './invalid-url.ts';
import { judgeResponse } from './judge-response.ts';
import { ScriptResponse, withOwnProperties } from './response.ts';

const MAX_BODY_BYTES = 128 * 2 ** 20;
const TOO_LARGE_ADVICE = "; responseType: 'none' or the option discardResponseBodies reads a body of any size";
const TIMEOUT_OPTION = 'the parameter timeout of the request';
const ANY_STATUS = new ExpectedStatuses([{ min: 200, max: 999 }]);
const TIMINGS = ['blocked', 'connecting', 'tls_handshaking', 'sending', 'waiting', 'receiving'] as const;
const DOT_SEGMENT = /\/(\.|%2e){1,2}([/?#]|$)/i;

/** Resolves with the last response. Rejects only if the script has asked for that with the option `throw`. */
export async function send(user: ScriptUser, first: ScriptRequest): Promise<ScriptResponse> {
  const host = user.requireRunning('a request');
  const { shared, use, pools, clock } = host;
  const { script } = user;
  const timeout: RequestTimeout = { ms: first.timeoutMs ?? host.timeoutMs ?? SCRIPT_TIMEOUT_MS, option: TIMEOUT_OPTION };
  const identity = `${first.jar[REVISION]} ${JSON.stringify(first.cookies)} ${describeIdentity(first.headers)}`;
  let firstUrl: URL | null = null;
  for (let request = first, redirects = 0; ; redirects++) {
    if (shared.context.awaitTurn !== undefined) await shared.context.awaitTurn();
    if (script.options.rps > 0) await user.pause(script.takeRequestSlot());
    if (user.hasEnded) return user.abandon();
    const url = /^https?:\/\//i.test(request.url) ? shared.parseUrl(request.url) : null;
    firstUrl ??= url;
    const given = request.name?.trim() || undefined;
    const route = given === undefined && url !== null ? shared.routes.identify(request.method, url, request.body) : undefined;
    const name = given ?? route?.name ?? `${request.method} (invalid URL)`;
    const startMs = clock.now();
    let hop: Hop | undefined;
    let answer: Answer;
    if (url === null) {
      // Yield to the event loop, or a script with a wrong address would block its thread.
      await sleep(clock, 1);
      answer = {
        outcome: 'fail',
        code: INVALID_URL,
        message: describeInvalidUrl(request.url),
      };
    } else {
      const headers = { ...request.headers };
      const way = routeRequest(user, host, request, url, headers);
      const outgoing = toOutgoing(user, host, request, url, headers, way);
      const body = request.responseType === 'none' ? 'never' : 'always';
      const options = {
        name,
        timeout,
        maxAnswerBytes: MAX_BODY_BYTES,
        follows: false,
        stream: undefined,
        keepsBody: body,
      } as const;
      hop = new Hop(shared, pools.connectionsTo(way.origin, way.detour), outgoing, options);
      use.underWay.add(hop);
      answer = await hop.answer;
      use.underWay.delete(hop);
      if (answer.outcome !== 'ok' && answer.code === ANSWER_TOO_LARGE)
        answer = { ...answer, message: `${answer.message?.replace(RAISE_THE_LIMIT, '')}${TOO_LARGE_ADVICE}` };
    }
    const endMs = hop?.endMs ?? clock.now();
    const response = new ScriptResponse(user, request, hop, answer, endMs - startMs);
    const isFollowed = redirects < request.redirects && REDIRECTS.has(response.status);
    if (answer.outcome === 'ok' && !isFollowed && hop !== undefined && url !== null)
      answer = judgeResponse(answer, hop, { method: first.method, first: firstUrl ?? url, last: url, identity, redirects }, use);
    if (!user.countRequest(host, name, startMs, endMs, answer, route)) return user.abandonIn(host);
    if (user.load === undefined) noteSetupFailure(user, request, response.status);
    if (script.series.watchesRequests) recordRequest(user, request, response, hop);
    if (response.status === 0 && script.options.throw)
      throw new Error(`${request.method} ${shownUrl(request.url)}: ${response.error}`);
    if (url === null || hop === undefined || response.status === 0) return withOwnProperties(response);
    const cookies = hop.headers['set-cookie'];
    if (cookies !== undefined) request.jar[STORE].receive(cookies, url.origin + url.pathname);
    const next = isFollowed ? redirected(request, url, hop, shared.sites) : undefined;
    if (next === undefined) {
      if (answer.outcome !== 'ok' && answer.code === `HTTP_${hop.status}`)
        user.statuses.watch(response, { name, code: answer.code });
      return withOwnProperties(response);
    }
    request = next;
  }
}

/** Returns where to connect, and adds the headers Host, Authorization and Cookie. A WebSocket begins in the same way. */
export function routeRequest(
  user: ScriptUser,
  { shared }: UserHost,
  request: ScriptRequest,
  url: URL,
  headers: Record<string, string>,
): ScriptRoute {
  const route = user.script.addresses.route(url, shared.context, user);
  const { origin } = route;
  const { tlsAuth } = user.script.options;
  if (tlsAuth.length > 0 && url.protocol === 'https:')
    shared.transport.chooseCertificate(origin, () => findCertificate(tlsAuth, url.hostname, user));
  if (origin !== url.origin) headers['host'] ??= url.host;
  if (url.username !== '')
    headers['authorization'] ??= `Basic ${Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString('base64')}`;
  const cookies = cookieHeader(request, url);
  if (cookies !== '') headers['cookie'] = headers['cookie'] === undefined ? cookies : `${headers['cookie']}; ${cookies}`;
  return route;
}

function toOutgoing(
  user: ScriptUser,
  { shared }: UserHost,
  request: ScriptRequest,
  url: URL,
  headers: Readonly<Record<string, string>>,
  { origin, detour }: ScriptRoute,
): Outgoing {
  const { method, body = null, expected } = request;
  const proxy = detour?.proxy;
  const expectStatus = (expected ?? ANY_STATUS).statuses;
  const path = writtenPath(request.url, url);
  if (body === null && proxy === undefined && origin === url.origin && path === url.pathname)
    return shared.plainRequest(user, method, url, headers, expectStatus);
  return new Outgoing({
    method,
    expectStatus,
    transport: proxy === undefined ? shared.transport.options : { ...shared.transport.options, proxy },
    origin,
    path: path + url.search,
    headers,
    body,
  });
}

/** Returns the path with its segments '.' and '..', which `URL` resolves and k6 sends. */
function writtenPath(written: string, url: URL): string {
  const path = DOT_SEGMENT.test(written) ? /^https?:\/\/[^/?#]*(\/[^?#]*)/i.exec(written)?.[1] : undefined;
  return path?.replaceAll(/[^!-~]+/g, (text) => encodeURIComponent(text.toWellFormed())) ?? url.pathname;
}

function cookieHeader({ jar, cookies }: ScriptRequest, url: URL): string {
  if (cookies.length === 0) return jar[STORE].headerFor(url.origin, url.pathname);
  const kept = jar[STORE].sentTo(url.href).filter(({ key }) => !cookies.some(({ name, replace }) => replace && name === key));
  return [...kept.map(({ key, value }) => `${key}=${value}`), ...cookies.map(({ name, value }) => `${name}=${value}`)].join('; ');
}

/** Returns the request that follows a redirect. Unlike in k6, another origin gets only headers that hold no secret. */
function redirected(
  request: ScriptRequest,
  from: URL,
  { status, headers, outgoing }: Hop,
  sites: Sites,
): ScriptRequest | undefined {
  const [location] = [headers['location']].flat();
  if (location === undefined || !/^https?:$/.test(URL.parse(location, from.href)?.protocol ?? '')) return undefined;
  const to = resolveLocation(location, from);
  const keepsBody = status >= 307;
  // The script's address may stand for any member of a service.
  const isTrusted = staysAtOrigin(from, to) || sites.isSameSite(new URL(outgoing.origin), to);
  const isKept = (name: string): boolean =>
    (keepsBody || !isContentHeader(name)) && (isTrusted || mayLeaveOrigin(name)) && (name !== 'host' || to.host === from.host);
  return {
    ...request,
    method: keepsBody || request.method === 'HEAD' ? request.method : 'GET',
    url: to.href,
    headers: Object.fromEntries(Object.entries(request.headers).filter(([name]) => isKept(name))),
    body: keepsBody ? request.body : undefined,
    cookies: isTrusted ? request.cookies : [],
  };
}

/** Notes the first failure in `setup`. No table has its requests, although a failed login makes all later ones fail. */
function noteSetupFailure(user: ScriptUser, { method, url, group, expected }: ScriptRequest, status: number): void {
  if (!group.startsWith('::setup') || expected?.statuses.includes(status) !== false || !user.script.isNewNote(SETUP_FAILURE))
    return;
  user.note(
    `${SETUP_FAILURE}: ${method} ${shownUrl(URL.parse(url)?.pathname ?? '')} got ${status === 0 ? 'no response' : `status ${status}`}`,
  );
}

function recordRequest(user: ScriptUser, request: ScriptRequest, response: ScriptResponse, hop: Hop | undefined): void {
  const { method, url, name = url, group, expected } = request;
  const { status, timings, error_code: errorCode } = response;
  const isExpected = expected?.statuses.includes(status);
  const tags = user.script.series.hasTags
    ? {
        method,
        url: name,
        name,
        group,
        status,
        proto: response.proto,
        expected_response: isExpected,
        error: response.error || undefined,
        error_code: errorCode || undefined,
        ...request.tags,
      }
    : undefined;
  user.record('http_reqs', 1, tags);
  if (isExpected !== undefined) user.record('http_req_failed', Number(!isExpected), tags);
  user.record('http_req_duration', timings.duration, tags);
  if (!user.script.series.watchesRequestDetails) return;
  for (const part of TIMINGS) user.record(TIMING_METRICS[part], timings[part], tags);
  user.record('data_sent', hop?.measured?.bytesSent ?? 0, tags);
  user.record('data_received', hop?.measured?.bytesReceived ?? 0, tags);
}

const TIMING_METRICS = Object.fromEntries(TIMINGS.map((part) => [part, `http_req_${part}`])) as Record<
  (typeof TIMINGS)[number],
  string
>;

function describeInvalidUrl(url: string): string {
  const problem = `'${shownUrl(url)}' is not a URL with http:// or https://`;
  return url.startsWith('undefined')
    ? `${problem}. It begins with a variable that is not set: if the script reads __ENV.NAME, add -e NAME=URL`
    : problem;
}

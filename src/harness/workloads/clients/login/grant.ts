// Finds the token, its lifetime and the cookies in the response to a login. Documents rarely describe that response correctly.

import { Cookie } from 'tough-cookie';
import { attempt } from '../../../../runtime/attempt.ts';
import { rememberCookie, rememberValue } from '../../../../runtime/hidden-values.ts';
import type { FlowReply } from '../inputs.ts';

const MAX_DEPTH = 4;
/** Endings of the path to a token, in lower case and without '_' and '-'. The most certain is first. */
const TOKEN_PATHS = [
  /access\.?(token|value)?$/,
  /(^|\.|auth|bearer|session|api)(token|jwt)(\.value)?$/,
  /token$/,
  /(^|\.)(bearer|authorization|(api)?key|session(id)?)$/,
];
const OTHER_TOKENS = /refresh|[cx]srf|reset|verif|remember|device/;
const TOKEN_HEADERS = ['authorization', 'x-auth-token', 'x-access-token', 'access-token'];
const TOKEN = /^(?:(Bearer|Token|JWT) )?([!-~]+)$/i;
const JWT = /^(?:\w+ )?eyJ[\w-]+\.([\w-]+)\.[\w-]*$/;
/** The headers in which Django, Angular's backends and Flask expect a copy of their CSRF cookies. */
const CSRF_HEADERS = new Map([
  ['csrftoken', 'x-csrftoken'],
  ['xsrf-token', 'x-xsrf-token'],
  ['csrf_access_token', 'x-csrf-token'],
  ['csrf_token', 'x-csrf-token'],
]);

export interface Grant {
  readonly token: string | undefined;
  /** The scheme that the server has put before the token. */
  readonly scheme?: string | undefined;
  readonly cookies: Readonly<Record<string, string>>;
  /** Headers that must accompany the cookies. */
  readonly headers: Readonly<Record<string, string>>;
  readonly lifetimeMs: number;
}

/** Returns undefined if the response has neither a token nor a cookie. From now on, results hide both. */
export function readGrant(reply: Pick<FlowReply, 'headers' | 'json' | 'text'>, headerName: string): Grant | undefined {
  const fields = listFields(attempt(() => reply.json() as unknown) ?? reply.text().trim(), []);
  const own = fields.filter(({ path }) => !OTHER_TOKENS.test(path)).toSorted((a, b) => a.depth - b.depth);
  const texts = own.flatMap(({ path, value }) => (typeof value === 'string' && TOKEN.test(value) ? [{ path, value }] : []));
  const [found = ''] = [
    ...[headerName, ...TOKEN_HEADERS].flatMap((name) => reply.headers[name] ?? []),
    ...[
      // A short `access` is a role, such as 'admin'.
      ...TOKEN_PATHS.flatMap((pattern) =>
        texts.filter(({ path, value }) => pattern.test(path) && (value.length > 11 || !path.endsWith('access'))),
      ),
      ...texts.filter(({ path, value }) => JWT.test(value) || (/^(data|result)?$/.test(path) && /^[\w.+/=|-]{16,}$/.test(value))),
    ].map(({ value }) => value),
  ];
  const [, scheme, token] = TOKEN.exec(found) ?? [];
  const cookies = [reply.headers['set-cookie'] ?? []]
    .flat()
    .flatMap((line) => Cookie.parse(line) ?? [])
    .filter(({ value }) => value !== '');
  if (token === undefined && cookies.length === 0) return undefined;

  if (token !== undefined) rememberValue('token', token);
  // A refresh token opens the account too.
  for (const { path, value } of fields)
    if (typeof value === 'string' && /(token|refresh)$/.test(path)) rememberValue('token', value);
  const headers: Record<string, string> = {};
  const csrf = fields.find(({ path }) => /csrf(token)?$/.test(path))?.value ?? reply.headers['x-csrf-token'];
  if (typeof csrf === 'string') rememberValue('token', (headers['x-csrf-token'] = csrf));
  for (const { key, value } of cookies) {
    rememberCookie(key, value);
    const header = CSRF_HEADERS.get(key.toLowerCase());
    if (header !== undefined) headers[header] = attempt(() => decodeURIComponent(value)) ?? value;
  }
  const seconds = [Number(own.find(({ path }) => path.endsWith('expiresin'))?.value), readJwtLifetime(token)];
  return {
    token,
    scheme,
    cookies: Object.fromEntries(cookies.map(({ key, value }) => [key, value])),
    headers,
    lifetimeMs: 1_000 * Math.min(...seconds.filter((each) => each > 0)),
  };
}

function listFields(value: unknown, keys: readonly string[]): { path: string; depth: number; value: unknown }[] {
  if (typeof value !== 'object' || value === null)
    return [{ path: keys.join('.').toLowerCase().replaceAll(/[_-]/g, ''), depth: keys.length, value }];
  return keys.length === MAX_DEPTH ? [] : Object.entries(value).flatMap(([key, each]) => listFields(each, [...keys, key]));
}

/** Returns seconds, or NaN. Both claims come from the server's clock, which may differ from ours. */
function readJwtLifetime(token = ''): number {
  const payload = Buffer.from(JWT.exec(token)?.[1] ?? '', 'base64url').toString();
  const claims = attempt(() => JSON.parse(payload) as { exp?: unknown; iat?: unknown } | null);
  return Number(claims?.exp) - Number(claims?.iat);
}

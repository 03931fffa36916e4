// The module `k6/http`.

import type { Exports } from '../../loading/instances.ts';
import type { ScriptUser } from '../../user.ts';
import { sendBatch } from './batch.ts';
import { FileData } from './body.ts';
import { CookieJar } from './cookie-jar.ts';
import {
  DEFAULT_STATUSES,
  ExpectedStatuses,
  NamedUrl,
  prepareRequest,
  type ScriptClient,
  type ScriptRequest,
} from './request.ts';
import { send } from './send.ts';

/** A script that compares a value with a missing constant, or sets an option to it, would get no error. */
const CONSTANTS = {
  SSL_3_0: 'ssl3.0',
  TLS_1_0: 'tls1.0',
  TLS_1_1: 'tls1.1',
  TLS_1_2: 'tls1.2',
  TLS_1_3: 'tls1.3',
  ...nameConstants('OCSP_STATUS', 'good revoked server_failed unknown'),
  ...nameConstants('OCSP_REASON', 'aa_compromise affiliation_changed ca_compromise certificate_hold cessation_of_operation'),
  ...nameConstants('OCSP_REASON', 'key_compromise privilege_withdrawn remove_from_crl superseded unspecified'),
};

function nameConstants(prefix: string, values: string): Record<string, string> {
  return Object.fromEntries(values.split(' ').map((value) => [`${prefix}_${value.toUpperCase()}`, value]));
}

/** A library that sends requests shares the module, and so its response callback, with the script. */
const modules = new WeakMap<ScriptUser, Exports>();

export function http(user: ScriptUser): Exports {
  const exports = modules.get(user) ?? createModule(user);
  modules.set(user, exports);
  return exports;
}

function createModule(user: ScriptUser): Exports {
  const prepare = (method: unknown, url: unknown, body: unknown, params: unknown): ScriptRequest =>
    prepareRequest(user, client, method, url, body, params);
  const request = (method: unknown, url: unknown, body?: unknown, params?: unknown): unknown => {
    const prepared = prepare(method, url, body, params);
    return user.block(() => send(user, prepared));
  };
  const client: ScriptClient = { expected: DEFAULT_STATUSES, request };
  const withBody = (method: string) => (url: unknown, body?: unknown, params?: unknown) => request(method, url, body, params);
  return {
    ...CONSTANTS,
    request,
    get: (url: unknown, params?: unknown) => request('GET', url, undefined, params),
    head: (url: unknown, params?: unknown) => request('HEAD', url, undefined, params),
    post: withBody('POST'),
    put: withBody('PUT'),
    patch: withBody('PATCH'),
    query: withBody('QUERY'),
    del: withBody('DELETE'),
    options: withBody('OPTIONS'),
    asyncRequest(method: unknown, url: unknown, body?: unknown, params?: unknown) {
      const response = send(user, prepare(method, url, body, params));
      user.track(response);
      // A promise of its own, so that a rejection that the script does not handle is still noticed.
      return response.then((value) => value);
    },
    batch: (requests: unknown) => sendBatch(user, requests, prepare),
    url: (parts: TemplateStringsArray, ...values: unknown[]) =>
      new NamedUrl(String.raw({ raw: parts }, ...values), parts.join('${}')),
    file: (data: unknown, filename?: string, type?: string) => new FileData(data, filename, type),
    cookieJar: () => (user.requireRunning('http.cookieJar'), user.jar),
    CookieJar,
    expectedStatuses: (...statuses: unknown[]) => new ExpectedStatuses(statuses),
    setResponseCallback(statuses: unknown) {
      client.expected = ExpectedStatuses.from(statuses);
    },
  };
}

// A local equivalent of the library httpx, written from its documentation.

import type { Exports } from '../loading/instances.ts';
import { http } from '../modules/http/http.ts';
import type { ScriptUser } from '../user.ts';

type Values = Record<string, unknown>;
type Params = Readonly<{ headers?: Values; tags?: Values; baseURL?: string }> | null | undefined;

interface BatchEntry {
  readonly method?: string;
  readonly url: string;
  readonly body?: unknown;
  readonly params?: Params;
}

const METHODS = ['Get', 'Head', 'Post', 'Put', 'Patch', 'Delete', 'Options', 'Trace'];

function merge(base: Params, own: Params): { headers: Values; tags: Values } {
  return { ...base, ...own, headers: { ...base?.headers, ...own?.headers }, tags: { ...base?.tags, ...own?.tags } };
}

type Send = (method: string, url: unknown, body?: unknown, params?: Params) => unknown;

/** The methods are those of a class, and the short ones call `request` or `asyncRequest`, so that a subclass can replace any. */
class Session {
  baseURL: string;
  k6params: ReturnType<typeof merge>;
  readonly #user: ScriptUser;

  constructor(user: ScriptUser, given: Params) {
    const { baseURL = '', ...others } = given ?? {};
    this.#user = user;
    this.baseURL = baseURL;
    this.k6params = merge(others, undefined);
  }

  request(...args: Parameters<Send>): unknown {
    return (http(this.#user)['request'] as Send)(...this.#complete(...args));
  }

  asyncRequest(...args: Parameters<Send>): unknown {
    return (http(this.#user)['asyncRequest'] as Send)(...this.#complete(...args));
  }

  batch(entries: readonly (string | BatchEntry | Parameters<Send>)[], shared?: Params): unknown {
    const requests = entries.map((entry) => {
      const [method = 'GET', url, body, params] =
        typeof entry === 'string'
          ? ['GET', entry]
          : Array.isArray(entry)
            ? entry
            : [entry.method, entry.url, entry.body, entry.params];
      return this.#complete(method, url, body, merge(shared, params));
    });
    return (http(this.#user)['batch'] as (requests: unknown) => unknown)(requests);
  }

  setBaseUrl(url: string): void {
    this.baseURL = url;
  }

  addHeader(name: string, value: unknown): void {
    this.k6params.headers[name] = value;
  }

  addHeaders(headers: Values): void {
    Object.assign(this.k6params.headers, headers);
  }

  clearHeader(name: string): void {
    delete this.k6params.headers[name];
  }

  addTag(name: string, value: unknown): void {
    this.k6params.tags[name] = value;
  }

  addTags(tags: Values): void {
    Object.assign(this.k6params.tags, tags);
  }

  clearTag(name: string): void {
    delete this.k6params.tags[name];
  }

  #complete(...[method, url, body, params]: Parameters<Send>): Parameters<Send> {
    if ('postRequestHook' in this)
      throw this.#user.refuse('postRequestHook of httpx is not available; override request() in a subclass');
    return [method, /^https?:\/\//i.test(String(url)) ? url : this.baseURL + String(url), body, merge(this.k6params, params)];
  }

  static {
    for (const method of METHODS)
      for (const [name, send] of [
        [method.toLowerCase(), 'request'],
        [`async${method}`, 'asyncRequest'],
      ] as const)
        Reflect.set(this.prototype, name, function (this: Session, url: unknown, body?: unknown, params?: Params) {
          return this[send](method.toUpperCase(), url, body, params);
        });
  }
}

export function httpx(user: ScriptUser): Exports {
  const entryClass = (method: string): unknown =>
    function (this: object, url: string, body: unknown, params: Params) {
      Object.assign(this, { method, url, body, params });
    };
  return {
    ...Object.fromEntries(METHODS.map((name) => [name, entryClass(name.toUpperCase())])),
    Httpx: class extends Session {
      constructor(params: Params) {
        super(user, params);
      }
    },
  };
}

// `http.batch`, which sends several requests at once.

import type { ScriptUser } from '../../user.ts';
import { NamedUrl, type ScriptRequest } from './request.ts';
import type { ScriptResponse } from './response.ts';
import { send } from './send.ts';

type Prepare = (method: unknown, url: unknown, body: unknown, params: unknown) => ScriptRequest;

function prepareEntry(entry: unknown, prepare: Prepare): ScriptRequest {
  if (Array.isArray(entry)) {
    if (entry.length < 2) throw new TypeError('a request of http.batch needs a method and a URL');
    return prepare(entry[0], entry[1], entry[2], entry[3]);
  }
  if (typeof entry !== 'object' || entry === null || entry instanceof NamedUrl)
    return prepare('GET', entry, undefined, undefined);
  const { method = 'GET', url, body, params } = entry as Readonly<Record<string, unknown>>;
  if (url === undefined) throw new TypeError('a request of http.batch needs a url');
  return prepare(method, url, /^(GET|HEAD)$/i.test(String(method)) ? undefined : body, params);
}

/** Returns the responses in the shape of `given`: as an array, or as an object with the same keys. */
export function sendBatch(user: ScriptUser, given: unknown, prepare: Prepare): unknown {
  if (typeof given !== 'object' || given === null) throw new TypeError('http.batch takes an array or an object of requests');
  const requests = Object.values(given).map((entry) => prepareEntry(entry, prepare));
  return user.block(async () => {
    const responses = await sendLimited(user, requests);
    return Array.isArray(given) ? responses : Object.fromEntries(Object.keys(given).map((key, at) => [key, responses[at]]));
  });
}

/** Sends the requests in order, as far as the options `batch` and `batchPerHost` allow. */
async function sendLimited(user: ScriptUser, requests: readonly ScriptRequest[]): Promise<ScriptResponse[]> {
  const { batch, batchPerHost } = user.script.options;
  const hosts = requests.map(({ url }) => URL.parse(url)?.host);
  const waiting = new Set(requests.keys());
  const running = new Map<number, Promise<void>>();
  const responses: ScriptResponse[] = [];
  const errors: unknown[] = [];
  while (waiting.size + running.size > 0) {
    for (const at of waiting) {
      if (batch > 0 && running.size >= batch) break;
      if (batchPerHost > 0 && [...running.keys()].filter((other) => hosts[other] === hosts[at]).length >= batchPerHost) continue;
      waiting.delete(at);
      const sent = send(user, requests[at] as ScriptRequest).then(
        (response) => void (responses[at] = response),
        (error: unknown) => void errors.push(error),
      );
      running.set(
        at,
        sent.finally(() => running.delete(at)),
      );
    }
    await Promise.race(running.values());
  }
  if (errors.length > 0) throw errors[0];
  return responses;
}

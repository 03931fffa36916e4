// Requests to the API server that can be aborted at any moment. The Kubernetes client's requests cannot be aborted while they
// connect, and its streams lose the server's reason for a refusal.

import { type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { ApiException } from '@kubernetes/client-node';
import type { ApiAccess } from './api-access.ts';

export interface ApiRequest {
  readonly path: string;
  /** HTTP method. Default GET. */
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** Request body, sent as JSON. */
  readonly body?: object;
  /** Aborts the request and its response stream. */
  readonly signal?: AbortSignal;
}

export function podsPath({ namespace }: ApiAccess): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;
}

/** Resolves when the response begins, whatever its status. The time limit does not cover the body. */
export async function ask(
  { config }: ApiAccess,
  { path, method = 'GET', headers, body, signal }: ApiRequest,
): Promise<IncomingMessage> {
  const url = new URL(`${config.getCurrentCluster()?.server}${path}`);
  const json = body && JSON.stringify(body);
  const ofBody = json === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(json) };
  const options: RequestOptions = { method, headers: { ...headers, ...ofBody } };
  await config.applyToHTTPSOptions(options);
  const deadline = config.deadline();
  const ended = AbortSignal.any([deadline.signal, ...(signal ? [signal] : [])]);
  return new Promise<IncomingMessage>((resolve, reject) => {
    (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, { ...options, signal: ended }, resolve)
      .on('error', (error) => reject(ended.aborted ? (ended.reason as Error) : error))
      .end(json);
  }).finally(deadline.met);
}

/** Returns the response stream. If the server refuses, rejects with an ApiException, like the Kubernetes client. */
export async function streamOf(access: ApiAccess, request: ApiRequest): Promise<IncomingMessage> {
  const answer = await ask(access, request);
  const { statusCode = 0 } = answer;
  if (statusCode < 300) return answer;
  throw new ApiException(statusCode, 'refused', await wholeOf(access, answer), {});
}

/** Returns the parsed response, with timestamps left as strings. Rejects like `streamOf`. */
export async function jsonOf<T>(access: ApiAccess, request: ApiRequest): Promise<T> {
  return JSON.parse(await wholeOf(access, await streamOf(access, request))) as T;
}

/** Whether the server refused the request with a status below 500, so that it had no effect. */
export function isRefusal(error: unknown): boolean {
  return error instanceof ApiException && error.code < 500;
}

function wholeOf({ config }: ApiAccess, answer: IncomingMessage): Promise<string> {
  const { signal, met } = config.deadline();
  signal.addEventListener('abort', () => answer.destroy(signal.reason as Error));
  return text(answer).finally(met);
}

// Requests to the API server that can be ended at any moment. The client's own cannot while they
// connect, and its streams lose the server's reason for a refusal.

import { type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { ApiException } from '@kubernetes/client-node';
import type { ApiAccess } from './api-access.ts';

export interface ApiRequest {
  readonly path: string;
  /** Default GET. */
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** It is sent as JSON. */
  readonly body?: object;
  /** Ends the request, and its stream. */
  readonly signal?: AbortSignal;
}

export function podsPath({ namespace }: ApiAccess): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`;
}

/** Resolves when the answer begins, whatever its status. Only that has a time limit. */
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

/** Rejects as the client does if the server refuses. */
export async function streamOf(access: ApiAccess, request: ApiRequest): Promise<IncomingMessage> {
  const answer = await ask(access, request);
  const { statusCode = 0 } = answer;
  if (statusCode < 300) return answer;
  throw new ApiException(statusCode, 'refused', await wholeOf(access, answer), {});
}

/** Times in the answer stay texts. Rejects as the client does. */
export async function jsonOf<T>(access: ApiAccess, request: ApiRequest): Promise<T> {
  return JSON.parse(await wholeOf(access, await streamOf(access, request))) as T;
}

/** Whether the server has answered, so that the request had no effect. */
export function isRefusal(error: unknown): boolean {
  return error instanceof ApiException && error.code < 500;
}

function wholeOf({ config }: ApiAccess, answer: IncomingMessage): Promise<string> {
  const { signal, met } = config.deadline();
  signal.addEventListener('abort', () => answer.destroy(signal.reason as Error));
  return text(answer).finally(met);
}

// Answers of the API server as streams: watches, logs, and what it fetches from pods. The client's
// own streams cannot be ended while they connect, and lose the server's reason for a refusal.

import { type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { ApiException } from '@kubernetes/client-node';
import type { ApiAccess } from './api-access.ts';

export interface StreamRequest {
  /** Below the pods of the namespace, such as '/api-0/log?follow=true'. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Ends the request, and its stream. */
  readonly signal: AbortSignal;
}

/** Resolves when the answer begins, whatever its status. Only that has a time limit. */
export async function askPods(
  { config, namespace }: ApiAccess,
  { path, headers, signal }: StreamRequest,
): Promise<IncomingMessage> {
  const server = config.getCurrentCluster()?.server;
  const url = new URL(`${server}/api/v1/namespaces/${encodeURIComponent(namespace)}/pods${path}`);
  const options: RequestOptions = { headers: { ...headers } };
  await config.applyToHTTPSOptions(options);
  const deadline = config.deadline();
  const ended = AbortSignal.any([signal, deadline.signal]);
  return new Promise<IncomingMessage>((resolve, reject) => {
    (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, { ...options, signal: ended }, resolve)
      .on('error', (error) => reject(ended.aborted ? (ended.reason as Error) : error))
      .end();
  }).finally(deadline.met);
}

/** Rejects as the client does, unless the status is 200. */
export async function streamOfPods(access: ApiAccess, request: StreamRequest): Promise<IncomingMessage> {
  const answer = await askPods(access, request);
  if (answer.statusCode === 200) return answer;
  throw new ApiException(answer.statusCode ?? 0, 'refused', await wholeOf(access, answer), {});
}

/** Reads a whole answer, within the time limit. */
export async function wholeOf({ config }: ApiAccess, answer: IncomingMessage): Promise<string> {
  const { signal, met } = config.deadline();
  signal.addEventListener('abort', () => answer.destroy(signal.reason as Error));
  return text(answer).finally(met);
}

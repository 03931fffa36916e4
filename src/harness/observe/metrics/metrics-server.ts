// Serves the harness's own /metrics, for a Prometheus that watches a run.

import { createServer } from 'node:http';
import { closeNow, type Listen, listen as listenHere } from '../../../runtime/listen.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Exposition } from '../../../telemetry/metrics.ts';

export type MetricsSource = (accept: string | undefined) => Promise<Exposition>;

export interface MetricsServer {
  readonly url: string;
  /** Provides the metrics to serve. Undefined before the first scenario starts. */
  source: MetricsSource | undefined;
  close(): Promise<void>;
}

export interface ListenAddress {
  /** Host name or address to listen on. Use a loopback address unless other machines need access. */
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
}

export class MetricsServerError extends ExpectedError {
  override readonly name = 'MetricsServerError';
}

/** @throws MetricsServerError */
export async function serveMetrics({ host, port }: ListenAddress, listen: Listen = listenHere): Promise<MetricsServer> {
  const state: { source: MetricsSource | undefined } = { source: undefined };
  const server = createServer((request, response) => {
    if (request.url?.split('?', 1)[0] !== '/metrics') {
      response
        .writeHead(404, { 'content-type': 'text/plain; charset=utf-8' })
        .end('not found: this server has only the path /metrics\n');
      return;
    }
    const nothing: Exposition = { contentType: 'text/plain; version=0.0.4; charset=utf-8', text: '' };
    (state.source?.(request.headers.accept) ?? Promise.resolve(nothing)).then(
      ({ contentType, text }) => response.writeHead(200, { 'content-type': contentType }).end(text),
      (error: unknown) => response.writeHead(500).end(`${errorMessage(error)}\n`),
    );
  });
  const at = (number: number) => `${host.includes(':') ? `[${host}]` : host}:${number}`;
  const actual = await listen(server, port, host).catch((error: Error) => {
    throw new MetricsServerError(
      `cannot serve metrics on ${at(port)}: ${error.message}. Choose another address with --metrics-port; port 0 picks a free one`,
      { cause: error },
    );
  });
  return Object.assign(state, {
    url: `http://${at(actual)}/metrics`,
    close: () => closeNow(server),
  });
}

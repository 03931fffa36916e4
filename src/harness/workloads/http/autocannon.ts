// Runs closed-loop HTTP loads with autocannon, which connects and sends. The harness paces and counts the requests.

import { createRequire } from 'node:module';
import { known } from '../../../runtime/assert.ts';
import { findCallProtocol } from '../clients/call-protocol.ts';
import { watchBody } from '../clients/reported-failure.ts';
import { autocannon as executor } from '../executors/autocannon.ts';
import { hasExecutor } from '../executors/executor-kind.ts';
import type { DriverContext, Saturate } from '../driver.ts';
import type { ValidHttp } from './options.ts';
import { type AutocannonClient, AutocannonConnection } from './autocannon-connection.ts';
import type { Headers } from './read-exchange.ts';
import { bytesOf, urlsOf } from './request.ts';
import { withUserAgent } from './user-agent.ts';

interface AutocannonOptions {
  readonly url: readonly string[];
  readonly connections: number;
  readonly pipelining: number;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  /** Duration of the run, in seconds. */
  readonly duration: number;
  /** Milliseconds between samples of autocannon's own statistics. A stop is delayed by at most this long. */
  readonly sampleInt: number;
  readonly skipAggregateResult: boolean;
  readonly setupClient: (client: AutocannonClient) => void;
}

interface AutocannonRun extends PromiseLike<unknown> {
  stop(): void;
}

/** Duration to give autocannon, close to the longest possible timer. The load ends when its connections are closed. */
const LONGEST_SECONDS = 2_000_000;

/** Returns undefined unless the load needs autocannon, which is slow to import. */
export function prepareAutocannon(request: ValidHttp, context: DriverContext): Saturate | undefined {
  if (context.executor !== executor.kind) return undefined;
  const { load: name, timeoutMs, clock } = context;
  // autocannon has no types.
  const autocannon = createRequire(import.meta.url)('autocannon') as (options: AutocannonOptions) => AutocannonRun;
  return async (load, begin, signal) => {
    const { connections, pipelining } = known(
      hasExecutor(load, executor) ? load : undefined,
      `the load ${name} is for autocannon`,
    );
    const { method, headers } = request;
    const sent = { callProtocol: findCallProtocol(request.url, bytesOf(request.body)) };
    const watch = (given: Headers) => (request.allowErrors === true ? undefined : watchBody(sent, given));
    const clients = new Set<AutocannonClient>();
    let left = connections;
    let run: AutocannonRun | undefined;
    const onClosed = () => {
      left--;
      if (left === 0) run?.stop();
    };
    const closeAll = () => {
      for (const client of clients) client.destroy();
    };
    run = autocannon({
      url: urlsOf(request, context).map(({ href }) => href),
      connections,
      pipelining,
      method,
      headers: withUserAgent(headers),
      body: bytesOf(request.body),
      duration: LONGEST_SECONDS,
      sampleInt: 100,
      skipAggregateResult: true,
      setupClient(client) {
        clients.add(client);
        new AutocannonConnection(client, { request, watchBody: watch, timeoutMs, clock, begin, onClosed }).attach();
      },
    });
    // Stop if all connections have closed already, which happens when there was nothing to send.
    if (left === 0) run.stop();
    signal.addEventListener('abort', closeAll, { once: true });
    if (signal.aborted) closeAll();
    await run;
    signal.removeEventListener('abort', closeAll);
  };
}

// Records how each load's requests used the network: the parts of their time, their bytes and their statuses.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { NetworkResult, Phase } from '../../../result/schema.ts';
import { countConnections, countTlsHandshakes } from '../../../workloads/operation.ts';
import type { Ended } from '../ended.ts';
import { RedirectCounts } from './redirect-counts.ts';
import { StatusCounts } from './status-counts.ts';
import type { Listener } from '../recorder.ts';
import { percentilesMs } from '../../../result/parts/latency.ts';

const PARTS = ['wait', 'connect', 'tls', 'firstByte', 'body'] as const satisfies readonly (keyof NetworkResult)[];

interface LoadNetwork {
  readonly times: Readonly<Record<(typeof PARTS)[number], LatencyHistogram>>;
  readonly redirects: RedirectCounts;
  readonly statuses: StatusCounts;
  readonly bytesBySecond: { readonly sent: number[]; readonly received: number[] };
  connections: number;
  tlsHandshakes: number;
  resent: number;
  bytesSent: number;
  bytesReceived: number;
}

/** Records network use by load. The times exclude the warm-up, except for those of new connections. */
export class NetworkRecorder implements Listener {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #loads = new Map<string, LoadNetwork>();

  constructor(phaseAt: (ms: number) => Phase) {
    this.#phaseAt = phaseAt;
  }

  ended({ load, operation, outcome, exchange, scheduledMs, atMs }: Ended): void {
    if (exchange === undefined) return;
    let network = this.#loads.get(load);
    if (network === undefined) {
      const times = Object.fromEntries(PARTS.map((part) => [part, new LatencyHistogram()])) as LoadNetwork['times'];
      this.#loads.set(
        load,
        (network = {
          times,
          redirects: new RedirectCounts(),
          statuses: new StatusCounts(),
          bytesBySecond: { sent: [], received: [] },
          connections: 0,
          tlsHandshakes: 0,
          resent: 0,
          bytesSent: 0,
          bytesReceived: 0,
        }),
      );
    }
    network.connections += countConnections(exchange);
    network.tlsHandshakes += countTlsHandshakes(exchange);
    network.resent += exchange.resent ?? 0;
    network.redirects.add(exchange.redirected);
    network.bytesSent += exchange.bytesSent ?? 0;
    network.bytesReceived += exchange.bytesReceived ?? 0;
    addToSecond(network.bytesBySecond.sent, atMs, exchange.bytesSent);
    addToSecond(network.bytesBySecond.received, atMs, exchange.bytesReceived);
    network.statuses.add(operation, exchange.status, outcome === 'ok', exchange.bytesReceived);
    const { times } = network;
    // A connection that was made took its time, whatever the response was. Most connections are made in the warm-up.
    if (exchange.connectMs !== undefined) times.connect.record(exchange.connectMs * 1_000);
    if (exchange.tlsMs !== undefined) times.tls.record(exchange.tlsMs * 1_000);
    // Only successes are timed, because a quick failure must not count as a fast response.
    if (outcome !== 'ok' || this.#phaseAt(scheduledMs) === 'warmup') return;
    if (exchange.waitMs !== undefined) times.wait.record(exchange.waitMs * 1_000);
    if (exchange.firstByteMs !== undefined) times.firstByte.record(exchange.firstByteMs * 1_000);
    if (exchange.bodyMs !== undefined) times.body.record(exchange.bodyMs * 1_000);
  }

  requestEnded(request: Ended): void {
    this.ended(request);
  }

  /** Returns a result for each load that has used the network. */
  results(): NetworkResult[] {
    const hasStatus = [...this.#loads.values()].some(({ statuses }) => statuses.hasStatus);
    return [...this.#loads].map(([load, { times, redirects, statuses, bytesBySecond, tlsHandshakes, ...counts }]) => ({
      load,
      ...counts,
      ...(tlsHandshakes > 0 && { tlsHandshakes }),
      bytesBySecond: structuredClone(bytesBySecond),
      ...statuses.result(hasStatus),
      ...redirects.result(),
      ...Object.fromEntries(PARTS.flatMap((part) => timesOf(part, times[part]))),
    }));
  }
}

function addToSecond(seconds: number[], atMs: number, bytes = 0): void {
  const second = Math.floor(atMs / 1_000);
  while (seconds.length <= second) seconds.push(0);
  (seconds[second] as number) += bytes;
}

function timesOf(part: string, times: LatencyHistogram) {
  const { count } = times;
  if (count === 0) return [];
  return [
    [part, { count, mean: times.mean / 1_000, ...percentilesMs(times, 'p50', 'p95', 'p99'), max: times.max / 1_000 }] as const,
  ];
}

// Records how each load's requests used the network: the parts of their time, and their bytes.

import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { NetworkResult, Phase } from '../../result/schema.ts';
import { countConnections, countTlsHandshakes } from '../../workloads/operation.ts';
import type { Ended } from './ended.ts';
import { RedirectCounts } from './redirect-counts.ts';
import type { Listener } from './recorder.ts';
import { percentilesMs } from '../../result/parts/latency.ts';

const PARTS = ['wait', 'connect', 'tls', 'firstByte', 'body'] as const satisfies readonly (keyof NetworkResult)[];

interface LoadNetwork {
  readonly times: Readonly<Record<(typeof PARTS)[number], LatencyHistogram>>;
  readonly redirects: RedirectCounts;
  connections: number;
  tlsHandshakes: number;
  resent: number;
  bytesSent: number;
  bytesReceived: number;
}

/** Records network use by load. The times exclude the warm-up. */
export class NetworkRecorder implements Listener {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #loads = new Map<string, LoadNetwork>();

  constructor(phaseAt: (ms: number) => Phase) {
    this.#phaseAt = phaseAt;
  }

  ended({ load, outcome, exchange, scheduledMs }: Ended): void {
    if (exchange === undefined) return;
    let network = this.#loads.get(load);
    if (network === undefined) {
      const times = Object.fromEntries(PARTS.map((part) => [part, new LatencyHistogram()])) as LoadNetwork['times'];
      this.#loads.set(
        load,
        (network = {
          times,
          redirects: new RedirectCounts(),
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
    // Only successes are timed, because a quick failure must not count as a fast response.
    if (outcome !== 'ok' || this.#phaseAt(scheduledMs) === 'warmup') return;
    const { times } = network;
    if (exchange.waitMs !== undefined) times.wait.record(exchange.waitMs * 1_000);
    if (exchange.connectMs !== undefined) times.connect.record(exchange.connectMs * 1_000);
    if (exchange.tlsMs !== undefined) times.tls.record(exchange.tlsMs * 1_000);
    if (exchange.firstByteMs !== undefined) times.firstByte.record(exchange.firstByteMs * 1_000);
    if (exchange.bodyMs !== undefined) times.body.record(exchange.bodyMs * 1_000);
  }

  requestEnded(request: Ended): void {
    this.ended(request);
  }

  dropped(): void {}

  /** Returns a result for each load that has used the network. */
  results(): NetworkResult[] {
    return [...this.#loads].map(([load, { times, redirects, tlsHandshakes, ...counts }]) => ({
      load,
      ...counts,
      ...(tlsHandshakes > 0 && { tlsHandshakes }),
      ...redirects.result(),
      ...Object.fromEntries(PARTS.flatMap((part) => timesOf(part, times[part]))),
    }));
  }
}

function timesOf(part: string, times: LatencyHistogram) {
  return times.count === 0 ? [] : [[part, { ...percentilesMs(times, 'p50', 'p99'), max: times.max / 1_000 }] as const];
}

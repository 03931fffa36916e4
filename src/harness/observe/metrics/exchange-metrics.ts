// Exposes how the loads use the network: their bytes, and the parts of their requests' time.

import type { LabelsOf } from '../../../telemetry/catalogue.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import type { SeriesReaders } from './series-readers.ts';

type Part = LabelsOf<'distributed_load_exchange_seconds_total'>['part'];

interface ExchangeMeter {
  readonly bytes: { sent: number; received: number };
  readonly partMs: Record<Part, number>;
  count: number;
}

export class ExchangeMetrics {
  readonly #registry: SeriesReaders;
  readonly #loads = new Map<string, ExchangeMeter>();

  constructor(registry: SeriesReaders) {
    this.#registry = registry;
  }

  add({ load, outcome, exchange }: Pick<Ended, 'load' | 'outcome' | 'exchange'>): void {
    if (exchange === undefined) return;
    const meter = this.#loads.get(load) ?? this.#addLoad(load);
    // A request that reuses a connection spends no time on connecting, and so on for the other parts.
    const { bytesSent = 0, bytesReceived = 0, waitMs = 0, connectMs = 0, tlsMs = 0, firstByteMs = 0, bodyMs = 0 } = exchange;
    const { bytes, partMs } = meter;
    bytes.sent += bytesSent;
    bytes.received += bytesReceived;
    // Only successes are timed: a failure must not count as a fast response.
    if (outcome !== 'ok') return;
    meter.count++;
    partMs.wait += waitMs;
    partMs.connect += connectMs;
    partMs.tls += tlsMs;
    partMs['first byte'] += firstByteMs;
    partMs.body += bodyMs;
  }

  #addLoad(load: string): ExchangeMeter {
    const partMs = { wait: 0, connect: 0, tls: 0, 'first byte': 0, body: 0 };
    const meter: ExchangeMeter = { bytes: { sent: 0, received: 0 }, partMs, count: 0 };
    for (const direction of ['sent', 'received'] as const)
      this.#registry.collect('distributed_load_bytes_total', { load, direction }, () => meter.bytes[direction]);
    for (const part of Object.keys(partMs) as Part[])
      this.#registry.collect('distributed_load_exchange_seconds_total', { load, part }, () => partMs[part] / 1_000);
    this.#registry.collect('distributed_load_exchanges_total', { load }, () => meter.count);
    this.#loads.set(load, meter);
    return meter;
  }
}

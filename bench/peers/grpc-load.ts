// A plain closed loop of calls with grpc-js: `grpc-load.ts HOST:PORT N WARM_UP_MS MS`. Prints a Measurement.

import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { LatencyHistogram } from '../../src/harness/result/statistics/histogram.ts';
import { known } from '../../src/runtime/assert.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import type { Measurement } from './result.ts';

const [address = '', ...numbers] = process.argv.slice(2);
const [n = 0, warmUpMs = 0, durationMs = 0] = numbers.map(Number);
const service = loadSync(join(import.meta.dirname, 'health.proto'))['grpc.health.v1.Health'] as ServiceDefinition;
const { path, requestSerialize, responseDeserialize } = known(service['Check'], 'the file has it');

const client = new Client(address, credentials.createInsecure());
const fromMs = systemClock.now() + warmUpMs;
const times = new LatencyHistogram();

function call(onEnd: () => void): void {
  const sentMs = systemClock.now();
  client.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, (error) => {
    if (error) throw error;
    const nowMs = systemClock.now();
    if (nowMs >= fromMs + durationMs) return onEnd();
    if (nowMs >= fromMs) times.record((nowMs - sentMs) * 1_000);
    call(onEnd);
  });
}

await Promise.all(Array.from({ length: n }, () => new Promise<void>(call)));
const measurement: Measurement = {
  perSecond: (times.count * 1_000) / durationMs,
  p50Ms: (times.percentile(50) ?? times.max) / 1_000,
  p99Ms: (times.percentile(99) ?? times.max) / 1_000,
};
process.stdout.write(JSON.stringify(measurement), () => process.exit());

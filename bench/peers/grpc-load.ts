// A plain closed loop of gRPC calls: `grpc-load.ts grpc-js|node:http2 HOST:PORT N WARM_UP_MS MS`.
// Prints a Measurement. Windtunnel is built on node:http2, so it cannot be faster than that.

import { connect } from 'node:http2';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { LatencyHistogram } from '../../src/harness/result/statistics/histogram.ts';
import { known } from '../../src/runtime/assert.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import type { Measurement } from './result.ts';

const [library, address = '', ...numbers] = process.argv.slice(2);
const [n = 0, warmUpMs = 0, durationMs = 0] = numbers.map(Number);
const service = loadSync(join(import.meta.dirname, 'empty.proto'))['peers.Empty'] as ServiceDefinition;
const { path, requestSerialize, responseDeserialize } = known(service['Call'], 'the file has it');

type Send = (onAnswer: () => void) => void;

function withGrpcJs(): Send {
  const client = new Client(address, credentials.createInsecure());
  return (onAnswer) =>
    void client.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, (error) => {
      if (error) throw error;
      onAnswer();
    });
}

function withHttp2(): Send {
  const session = connect(`http://${address}`);
  const headers = { ':method': 'POST', ':path': path, te: 'trailers', 'content-type': 'application/grpc' };
  const message = Buffer.alloc(5);
  return (onAnswer) => void session.request(headers).on('end', onAnswer).resume().end(message);
}

const send = library === 'grpc-js' ? withGrpcJs() : withHttp2();
const fromMs = systemClock.now() + warmUpMs;
const times = new LatencyHistogram();

function call(onEnd: () => void): void {
  const sentMs = systemClock.now();
  send(() => {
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

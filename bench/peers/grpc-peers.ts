// The generators of gRPC calls to compare. Each has all its calls on one connection.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { flagsOf, isInstalled, type Peer, printed, runWindtunnel, versionOfPackage } from './peers.ts';
import type { Measurement } from './result.ts';

const METHOD = 'grpc.health.v1.Health/Check';
const PROTO = join(import.meta.dirname, 'health.proto');

const windtunnel: Peer = {
  name: 'windtunnel',
  version: () => versionOfPackage('../..'),
  measure: (load) => runWindtunnel(['grpc', new URL(load.url).host, METHOD, '--proto', PROTO, ...flagsOf(load)], load),
};

const grpcJs: Peer = {
  name: 'grpc-js',
  version: () => versionOfPackage('@grpc/grpc-js'),
  async measure({ url, n, warmUpSeconds, seconds }) {
    const numbers = [n, warmUpSeconds * 1_000, seconds * 1_000].map(String);
    const args = [join(import.meta.dirname, 'grpc-load.ts'), new URL(url).host, ...numbers];
    return JSON.parse(await printed(process.execPath, args, warmUpSeconds + seconds)) as Measurement;
  },
};

const ghz: Peer = {
  name: 'ghz',
  // A ghz that `go install` has built calls its version 'dev', but Go has recorded that of the module.
  version: async () =>
    /^\s+mod\s+\S+\s+(\S+)/m.exec(await printed('sh', ['-c', 'go version -m "$(command -v ghz)"'], 1, '', [0, 1, 127]))?.[1] ??
    '',
  async measure({ url, n, warmUpSeconds, seconds }) {
    const call = ['--insecure', '--proto', PROTO, '--call', METHOD, '--disable-template-data', '--format', 'json'];
    const run = (duration: number) =>
      printed(
        'ghz',
        [...call, '--concurrency', String(n), '--duration', `${duration}s`, '--duration-stop', 'wait', new URL(url).host],
        duration,
      );
    await run(warmUpSeconds);
    return ofGhz(await run(seconds));
  },
};

export function ofGhz(output: string): Measurement {
  const { count, rps, latencyDistribution, statusCodeDistribution } = JSON.parse(output) as {
    readonly count: number;
    readonly rps: number;
    readonly latencyDistribution: readonly { readonly percentage: number; readonly latency: number }[] | null;
    readonly statusCodeDistribution: Readonly<Record<string, number>>;
  };
  const time = (percentile: number) =>
    (latencyDistribution?.find(({ percentage }) => percentage === percentile)?.latency ?? 0) / 1e6;
  const failed = count - (statusCodeDistribution['OK'] ?? 0);
  return { perSecond: rps, p50Ms: time(50), p99Ms: time(99), ...(failed !== 0 && { problem: `${failed} calls failed` }) };
}

const h2load: Peer = {
  name: 'h2load',
  version: async () => /nghttp2\/(\S+)/.exec(await printed('h2load', ['--version'], 1))?.[1] ?? '',
  async measure({ url, n, warmUpSeconds, seconds, folder }) {
    const message = join(folder, 'message.bin');
    writeFileSync(message, Buffer.alloc(5));
    const call = ['-d', message, '-H', 'content-type: application/grpc', '-H', 'te: trailers', url + METHOD];
    const load = ['-c1', `-m${n}`, `--warm-up-time=${warmUpSeconds}`, `--duration=${seconds}`];
    return ofH2load(await printed('h2load', [...load, ...call], warmUpSeconds + seconds));
  },
};

/** It prints no percentiles. */
export function ofH2load(output: string): Measurement {
  const failed = Number(/^requests:.* (\d+) failed/m.exec(output)?.[1]);
  return {
    perSecond: Number(/^finished in \S+ ([\d.]+) req\/s/m.exec(output)?.[1]),
    ...(failed !== 0 && { problem: `${failed} requests failed` }),
  };
}

export const GRPC_PEERS: readonly Peer[] = [windtunnel, grpcJs, ...[ghz, h2load].filter(isInstalled)];

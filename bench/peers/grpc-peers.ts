// The generators of gRPC calls to compare. Each has all its calls on one connection.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { flagsOf, isInstalled, type Peer, printed, runWindtunnel, versionOfPackage } from './peers.ts';
import type { Measurement } from './result.ts';

const METHOD = 'peers.Empty/Call';

const windtunnel: Peer = {
  name: 'windtunnel',
  version: () => versionOfPackage('../..'),
  measure: (load) =>
    runWindtunnel(
      ['grpc', new URL(load.url).host, METHOD, '--proto', join(import.meta.dirname, 'empty.proto'), ...flagsOf(load)],
      load,
    ),
};

const plainLoop = (name: string, version: Peer['version']): Peer => ({
  name,
  version,
  async measure({ url, n, warmUpSeconds, seconds }) {
    const numbers = [n, warmUpSeconds * 1_000, seconds * 1_000].map(String);
    const args = [join(import.meta.dirname, 'grpc-load.ts'), name, new URL(url).host, ...numbers];
    return JSON.parse(await printed(process.execPath, args, warmUpSeconds + seconds)) as Measurement;
  },
});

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

export const GRPC_PEERS: readonly Peer[] = [
  windtunnel,
  plainLoop('grpc-js', () => versionOfPackage('@grpc/grpc-js')),
  plainLoop('node:http2', () => Promise.resolve(process.versions.node)),
  ...[h2load].filter(isInstalled),
];

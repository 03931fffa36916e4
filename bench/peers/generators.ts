// Compares Windtunnel with other load generators, on this machine and against the same servers. They
// take many short turns, and each round begins with a different one, so that a busy minute affects all
// of them.

import { rmSync } from 'node:fs';
import { sleep, systemClock } from '../../src/runtime/clock.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { GRPC_PEERS } from './grpc-peers.ts';
import { isInstalled, type Load, type Peer, PEERS, undici, unpackPackage } from './peers.ts';
import { processorTimeOf } from './processor-time.ts';
import { addRound, type Contest, loadOf } from './result.ts';
import { startGoServer, startServers } from './servers.ts';
import { measureProcess, ONE_REQUEST } from './start.ts';
import { bareLoop, measurePart } from './measure-parts.ts';
import { PARTS } from './parts.ts';

export interface GeneratorOptions {
  readonly rounds: number;
  /** Half of the generators are JIT-compiled, which delays their slowest requests at first. */
  readonly warmUpSeconds: number;
  readonly seconds: number;
  /** Connections of the closed loop. */
  readonly connections: number;
  /** Requests per second of the open loops. */
  readonly rates: readonly number[];
}

export async function versionsOfGenerators(): Promise<Record<string, string>> {
  const versions = [...PEERS, ...GRPC_PEERS].map(async (peer) => [peer.name, await peer.version()] as const);
  return Object.fromEntries(await Promise.all(versions));
}

export async function compareGenerators(options: GeneratorOptions): Promise<Contest[]> {
  const { rounds, warmUpSeconds, seconds, connections, rates } = options;
  await using cleanup = new AsyncDisposableStack();
  const folder = makeTemporaryFolder('peers');
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
  const program = await unpackPackage(folder);
  const servers = await startServers(folder, cleanup);
  const go = await startGoServer(folder, cleanup);
  const [urls, pids] = [{ ...servers.urls, go: go?.url }, [...servers.pids, ...(go === undefined ? [] : [go.pid])]];
  const start: Contest = { loop: 'once', n: 1, peers: [] };
  const parts: Contest = { server: 'nginx', loop: 'parts', n: connections, peers: [] };
  const contests: Contest[] = [
    { loop: 'closed', n: connections, peers: [] },
    ...rates.map((rate): Contest => ({ loop: 'open', n: rate, peers: [] })),
    ...(['nginx', 'grpc', 'go'] as const).map((server): Contest => ({ server, loop: 'closed', n: connections, peers: [] })),
  ];
  // Otherwise the first one would meet a server that is still being compiled.
  await undici.measure({ url: urls.node, server: 'node', loop: 'closed', n: 32, warmUpSeconds: 1, seconds: 3, folder, program });
  for (let round = 0; round < rounds; round++) {
    for (const contest of contests) {
      const { server = 'node', loop, n } = contest;
      const [url, peers] = [urls[server], server === 'grpc' || server === 'go' ? GRPC_PEERS : [...PEERS, bareLoop]];
      if (url === undefined || loop === 'once' || loop === 'parts') continue;
      for (let turn = 0; turn < peers.length; turn++) {
        const peer = peers[(turn + round) % peers.length] as Peer;
        const load: Load = { url, server, loop, n, warmUpSeconds, seconds, folder, program };
        const measuring = peer.measure(load);
        if (measuring === undefined) continue;
        const [measured, cores] = await Promise.all([measuring, coresOfGenerator(load, pids)]);
        const { perSecond, problem } = measured;
        addRound(contest, peer.name, {
          ...(cores > 0 && perSecond > 0 && { processorUs: (1e6 * cores) / perSecond }),
          ...measured,
        });
        process.stderr.write(
          `round ${round + 1} of ${rounds}  ${loadOf(contest)}  ${peer.name}: ${Math.round(perSecond)}/s${problem === undefined ? '' : `, INVALID: ${problem}`}\n`,
        );
      }
    }
    if (urls.nginx !== undefined)
      for (const name of Object.keys(PARTS)) addRound(parts, name, await measurePart(name, urls.nginx, connections));
    // The start comes last, so that the runs before it have filled Node's cache of compiled code, as a user's first run does.
    for (const [name, argsOf] of isInstalled({ name: 'time' }) ? Object.entries(ONE_REQUEST) : [])
      addRound(start, name, await measureProcess(argsOf({ url: urls.node, folder, program }), folder));
  }
  return [...contests, parts, start].filter(({ peers }) => peers.length > 0);
}

/** Cores that all our descendants but the servers use in the measured seconds, less the first half. */
async function coresOfGenerator({ warmUpSeconds, seconds }: Load, servers: readonly number[]): Promise<number> {
  const usedMs = (): number => processorTimeOf([process.pid]) - processorTimeOf(servers);
  const watchedMs = seconds * 500;
  await sleep(systemClock, warmUpSeconds * 1_000 + watchedMs);
  const beforeMs = usedMs();
  await sleep(systemClock, watchedMs);
  return (usedMs() - beforeMs) / watchedMs;
}

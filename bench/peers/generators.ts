// Compares Windtunnel with other HTTP load generators, on this machine and against one server. They
// take turns, and each round begins with a different one, so that a busy minute affects all of
// them.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { type Load, PEERS, undici } from './peers.ts';
import { addRound, type Contest } from './result.ts';

/** Half of the generators are JIT-compiled, which delays their slowest requests at first. */
const WARM_UP_SECONDS = 10;

export interface GeneratorOptions {
  readonly rounds: number;
  readonly seconds: number;
  /** Connections of the closed loop. */
  readonly connections: number;
  /** Requests per second of the open loops. */
  readonly rates: readonly number[];
}

export async function versionsOfGenerators(): Promise<Record<string, string>> {
  return Object.fromEntries(await Promise.all(PEERS.map(async (peer) => [peer.name, await peer.version()] as const)));
}

async function startServer() {
  const server = spawn(process.execPath, [join(import.meta.dirname, 'ok-server.ts')], { stdio: ['pipe', 'pipe', 'inherit'] });
  const [port] = (await once(server.stdout, 'data')) as [Buffer];
  return { url: `http://127.0.0.1:${String(port).trim()}/`, stop: () => server.stdin.end() };
}

export async function compareGenerators({ rounds, seconds, connections, rates }: GeneratorOptions): Promise<Contest[]> {
  const contests: Contest[] = [
    { loop: 'closed', n: connections, peers: [] },
    ...rates.map((rate): Contest => ({ loop: 'open', n: rate, peers: [] })),
  ];
  const folder = makeTemporaryFolder('peers');
  const server = await startServer();
  try {
    // Otherwise the first one would meet a server that is still being compiled.
    await undici.measure({ url: server.url, loop: 'closed', n: 32, warmUpSeconds: 1, seconds: 3, folder });
    for (let round = 0; round < rounds; round++) {
      for (const contest of contests) {
        for (let turn = 0; turn < PEERS.length; turn++) {
          const peer = PEERS[(turn + round) % PEERS.length] as (typeof PEERS)[number];
          const { loop, n } = contest;
          const load: Load = { url: server.url, loop, n, warmUpSeconds: WARM_UP_SECONDS, seconds, folder };
          const measured = await peer.measure(load);
          if (measured === undefined) continue;
          addRound(contest, peer.name, measured);
          process.stderr.write(
            `round ${round + 1} of ${rounds}  ${loop} ${n}  ${peer.name}: ${Math.round(measured.perSecond)}/s${measured.problem === undefined ? '' : `, INVALID: ${measured.problem}`}\n`,
          );
        }
      }
    }
  } finally {
    server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
  return contests;
}

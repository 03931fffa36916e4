// What a private network costs, beside loopback and links: the time until five members run, and the
// throughput of Redis and of an HTTP server without a fault. The three take turns, each for a
// moment, so that the machine's drift favours none. Needs redis-server and redis-benchmark.
//
//   node bench/network/main.ts [ROUNDS]

import { mkdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { restartAs } from '../../src/runtime/restart.ts';
import { inNamespaces, isInside, tool } from '../../src/harness/systems/namespaces/namespaces.ts';
import { runTool } from '../../src/harness/systems/namespaces/run-tool.ts';
import { launchSystem } from '../../src/harness/systems/kinds/processes/launch.ts';
import { processes, processesSchema, type Service } from '../../src/harness/systems/kinds/processes/options.ts';
import type { RunningSystem } from '../../src/harness/systems/running-system.ts';
import { known } from '../../src/runtime/assert.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { freshSeed, Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

if (!isInside('network')) restartAs(inNamespaces(['network'], process.argv), {});

const autocannon = createRequire(import.meta.url)('autocannon') as (
  options: object,
) => Promise<{ readonly requests: { readonly total: number }; readonly duration: number }>;

const ROUNDS = Number(process.argv[2] ?? 25);
const WAYS = ['loopback', 'links', 'private'] as const;
type Way = (typeof WAYS)[number];

const SERVERS: Readonly<Record<string, Service>> = {
  redis: { command: ({ port }) => ['redis-server', '--port', String(port), '--protected-mode', 'no', '--save', ''] },
  http: { command: [process.execPath, '-e', "http.createServer((_, response) => response.end('ok')).listen(process.env.PORT)"] },
};

await using cleanup = new AsyncDisposableStack();
const folder = makeTemporaryFolder('bench-network');
cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));

function launch(way: Way, services: Readonly<Record<string, Service>>): Promise<RunningSystem> {
  const own = join(folder, way);
  mkdirSync(own, { recursive: true });
  return launchSystem({
    system: processesSchema.parse(processes(services, { network: way === 'private' ? way : 'links' })),
    systemId: `bench-${way}`,
    folder,
    dataFolder: own,
    logFolder: own,
    clock: systemClock,
    random: new Random(freshSeed()),
    links: way === 'loopback' ? undefined : { seed: 1 },
  });
}

/** Prints the median for each way, and the median of each round's ratio to loopback. */
async function compare(title: string, measure: (way: Way) => Promise<number>): Promise<void> {
  const values: Record<Way, number[]> = { loopback: [], links: [], private: [] };
  for (let round = 0; round < ROUNDS; round++)
    for (const way of round % 2 === 0 ? WAYS : WAYS.toReversed()) values[way].push(await measure(way));
  process.stdout.write(`${title}\n`);
  for (const way of WAYS) {
    const ratio = medianOf(values[way].map((value, round) => value / known(values.loopback[round], 'measured')));
    process.stdout.write(`  ${way.padEnd(9)}${medianOf(values[way]).toFixed(0).padStart(8)}  ${ratio.toFixed(2)} x loopback\n`);
  }
}

await compare('milliseconds until five members run, with their network', async (way) => {
  const startMs = systemClock.now();
  const system = await launch(way, { idle: { count: 5, command: ['sleep', '600'], ready: 'started' } });
  const tookMs = systemClock.now() - startMs;
  await system.stop();
  return tookMs;
});

const systems = new Map<Way, RunningSystem>();
for (const way of WAYS) {
  const system = await launch(way, SERVERS);
  cleanup.defer(() => system.stop());
  systems.set(way, system);
}
const endpointOf = (way: Way, member: string): string =>
  known(
    systems.get(way)?.members.find(({ id }) => id === member),
    'it runs',
  ).endpoint;

await compare('HTTP requests a second, 32 connections', async (way) => {
  const { requests, duration } = await autocannon({
    url: `http://${endpointOf(way, 'http')}`,
    connections: 32,
    duration: 0.5,
    sampleInt: 50,
  });
  return requests.total / duration;
});

await compare("Redis's GETs a second, 50 connections", async (way) => {
  const [host = '', port = ''] = endpointOf(way, 'redis').split(':');
  const table = await runTool([tool('redis-benchmark'), '-h', host, '-p', port, '-t', 'get', '-n', '20000', '--csv']);
  return Number(/"GET","([\d.]+)"/.exec(table)?.[1]);
});

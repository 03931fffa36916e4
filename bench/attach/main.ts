// Compares `attach` with Toxiproxy in a container, as Testcontainers' module runs it. Needs Linux, a Docker engine with the image
// node:26-bookworm-slim, and `toxiproxy-server` on the PATH or Go to build it. Usage: node bench/attach/main.ts [ROUNDS]

import { Console } from 'node:console';
import { Network, type StartedTestContainer } from 'testcontainers';
import { attach } from '../../src/harness/run/attach/attach.ts';
import { dockerEngine } from '../../src/harness/systems/docker/docker-engine.ts';
import { systemClock as clock } from '../../src/runtime/clock.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { type Measure, measureHere, measureIn, PORT, startServer } from './traffic.ts';
import { buildToxiproxy, PROXY_PORT, Toxiproxy } from './toxiproxy.ts';

const ROUNDS = Number(process.argv[2] ?? 3);
const DELAY_MS = 50;

/** The samples of each figure, for each way. */
const figures = new Map<string, Map<string, number[]>>();

function record(figure: string, way: string, value: number): void {
  const ways = figures.get(figure) ?? new Map<string, number[]>();
  figures.set(figure, ways.set(way, [...(ways.get(way) ?? []), value]));
}

async function timed<T>(figure: string, way: string, action: () => Promise<T>): Promise<T> {
  const startMs = clock.now();
  const result = await action();
  record(`${figure}, ms`, way, clock.now() - startMs);
  return result;
}

interface Way {
  readonly name: string;
  /** From one container to another. */
  readonly between: Measure;
  /** From this machine to a mapped port. */
  readonly mapped: Measure;
}

async function measureHealthy({ name, between, mapped }: Way): Promise<void> {
  record('between containers, MiB/s', name, await between('stream'));
  record('between containers, round trips/s', name, await between('rate'));
  record('at a mapped port, MiB/s', name, await mapped('stream'));
  record('at a mapped port, round trips/s', name, await mapped('rate'));
}

/** @param delay adds the delay to both directions, and resolves with a function that removes it */
async function measureDelayed({ name, between }: Way, delay: (ms: number) => Promise<() => Promise<unknown>>): Promise<void> {
  const healthyMs = await between('trip');
  const remove = await timed('until a delay is in force', name, () => delay(DELAY_MS));
  record(`a delay of ${DELAY_MS} ms, as measured`, name, ((await between('trip')) - healthyMs) / 2);
  await remove();
  const removeLong = await delay(100);
  record('8 MiB at a delay of 100 ms, ms', name, await between('download'));
  await removeLong();
}

const mappedTo = (container: StartedTestContainer, port: number): Measure =>
  measureHere(container.getHost(), container.getMappedPort(port));

await dockerEngine();
const program = await buildToxiproxy();
await using network = await new Network().start();
await using api = await startServer(network, 'api');
await using db = await startServer(network, 'db');
const direct = { between: measureIn(api, 'db', PORT), mapped: mappedTo(db, PORT) };

for (let round = 0; round < ROUNDS; round++) {
  await measureHealthy({ ...direct, name: 'direct' });
  {
    await using system = await timed('until ready', 'attach', () => attach({ api, db }));
    const way = { ...direct, name: 'attach' };
    await measureHealthy(way);
    await measureDelayed(way, async (ms) => {
      const fault = await system.inject({ kind: 'latency', between: ['api', 'db'], delay: `${ms}ms` });
      return () => fault.heal();
    });
    await timed('until a partition is in force', 'attach', () => system.inject({ kind: 'partition', between: ['api', 'db'] }));
  }
  await using proxy = await timed('until ready', 'Toxiproxy', () => Toxiproxy.start(program, network, `db:${PORT}`));
  const way = {
    name: 'Toxiproxy',
    between: measureIn(api, 'toxiproxy', PROXY_PORT),
    mapped: mappedTo(proxy.container, PROXY_PORT),
  };
  await measureHealthy(way);
  await measureDelayed(way, (ms) => proxy.addToxics('latency', { latency: ms }));
  await timed('until a partition is in force', 'Toxiproxy', () => proxy.addToxics('timeout', { timeout: 0 }));
}

process.stdout.write(`Medians of ${ROUNDS} rounds.\n`);
const medians = (ways: Map<string, number[]>): object =>
  Object.fromEntries([...ways].map(([way, samples]) => [way, Number(medianOf(samples).toFixed(1))]));
new Console(process.stdout).table(Object.fromEntries([...figures].map(([figure, ways]) => [figure, medians(ways)])));

// Compares the reference cluster with etcd: three nodes each, on loopback, without links, under the
// same loads, traced as in a run. Both run all the time and take turns. An idle one costs next to nothing, and a
// new one would be measured while it compiles. The reference cluster is also measured with larger
// values and with other numbers of nodes.

import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { runLoads } from '../../src/harness/load/users/run-loads.ts';
import { diskOf } from '../../src/harness/observe/resources/proc-files.ts';
import { LatencyHistogram } from '../../src/harness/result/statistics/histogram.ts';
import { etcd, reference, type System } from '../../src/harness/scenario/scenario.ts';
import { validateScenario } from '../../src/harness/scenario/validate.ts';
import type { RunningSystem } from '../../src/harness/systems/running-system.ts';
import { launchEtcd } from '../../src/harness/systems/kinds/etcd/launch.ts';
import { findProgram } from '../../src/harness/systems/members/find-program.ts';
import { childrenOf } from '../../src/harness/systems/members/process-family.ts';
import { launchProcesses } from '../../src/harness/systems/kinds/reference/as-processes.ts';
import { connectDrivers } from '../../src/harness/load/generators/connect.ts';
import { sleep, systemClock } from '../../src/runtime/clock.ts';
import { Random } from '../../src/runtime/random.ts';
import { sum } from '../../src/runtime/sum.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { mainThreadTimeOf, processorTimeOf } from './processor-time.ts';
import { addRound, type Contest, type Measurement, titleOf } from './result.ts';
import { OperationIds } from '../../src/harness/load/users/operation-ids.ts';
import { cryptoIds } from '../../src/telemetry/trace-ids.ts';
import { Tracing } from '../../src/telemetry/tracing.ts';

const NODES = 3;
const KEYS = 100;
/** Clients while the size of the values or of the cluster varies. */
const GROWTH_CLIENTS = 64;
/** The rate of the scenario `steady`, at which few operations share a message, and the users of `closed-loop`. */
const MIXED_LOADS = [
  { loop: 'closed', n: 16 },
  { loop: 'open', n: 250 },
] as const;
/** Lead-in before each measurement, to open connections and to let the previous load end. */
const LEAD_SECONDS = 0.5;

export interface StoreOptions {
  readonly rounds: number;
  readonly seconds: number;
  readonly clients: readonly number[];
  /** Sizes of values, in bytes. */
  readonly values: readonly number[];
  readonly nodes: readonly number[];
  /** Time of each load before the first round. */
  readonly warmUpSeconds: number;
}

interface Store {
  readonly name: 'windtunnel' | 'etcd';
  readonly system: System;
  readonly cluster: RunningSystem;
  /** Process ids of its nodes. */
  readonly processes: readonly number[];
}

/** Stores that this machine has. */
const STORES: readonly Store['name'][] = [
  'windtunnel',
  ...(findProgram('etcd', process.env['PATH'] ?? '', process.cwd()) === undefined ? [] : (['etcd'] as const)),
];

export function versionsOfStores(): Record<string, string> {
  if (!STORES.includes('etcd')) return {};
  const printed = execFileSync('etcd', ['--version'], { encoding: 'utf8' });
  return { etcd: /etcd Version: (\S+)/.exec(printed)?.[1] ?? '' };
}

export async function compareStores(options: StoreOptions): Promise<Contest[]> {
  const contests = contestsOf([
    ...options.clients.map((n) => ({ n })),
    ...options.values.map((valueBytes) => ({ n: GROWTH_CLIENTS, valueBytes })),
  ]);
  contests.push(...MIXED_LOADS.map((load): Contest => ({ ...load, operation: 'mixed', peers: [] })));
  await play(contests, STORES, NODES, options);
  for (const nodes of options.nodes.filter((count) => count !== NODES)) {
    const further = contestsOf([{ n: GROWTH_CLIENTS, nodes }]);
    await play(further, ['windtunnel'], nodes, options);
    contests.push(...further);
  }
  return contests;
}

function contestsOf(loads: readonly Pick<Contest, 'n' | 'valueBytes' | 'nodes'>[]): Contest[] {
  return (['write', 'read'] as const).flatMap((operation) =>
    loads.map((load): Contest => ({ loop: 'closed', operation, ...load, peers: [] })),
  );
}

/** Starts the stores, and adds all rounds to the contests. */
async function play(contests: readonly Contest[], names: typeof STORES, nodes: number, options: StoreOptions): Promise<void> {
  const { rounds, seconds, warmUpSeconds } = options;
  const folder = makeTemporaryFolder('peers');
  const stores: Store[] = [];
  try {
    for (const name of names) stores.push(await start(name, nodes, join(folder, name)));
    const storesOf = (contest: Contest) => stores.filter(({ name }) => name === 'windtunnel' || contest.valueBytes === undefined);
    // Each load warms up, because a compiler discards its work when it meets a new kind of load.
    for (const contest of contests) for (const store of storesOf(contest)) await measure(store, contest, warmUpSeconds);
    for (let round = 1; round <= rounds; round++) {
      for (const contest of contests) {
        for (const store of storesOf(contest)) {
          const measured = await measure(store, contest, seconds);
          addRound(contest, store.name, measured);
          process.stderr.write(
            `round ${round} of ${rounds}  ${titleOf(contest)}  ${store.name}: ${Math.round(measured.perSecond)}/s\n`,
          );
        }
      }
      stores.reverse();
    }
  } finally {
    await Promise.all(stores.map(({ cluster }) => cluster.stop()));
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Reads find their values, because the writes of the same size come first. */
function workloadOf({ operation = 'write', valueBytes }: Contest): object {
  if (operation === 'mixed') return { kind: 'registers', keys: KEYS };
  if (valueBytes === undefined) return { kind: 'registers', keys: KEYS, mix: { [operation]: 1 } };
  const table = `values_${valueBytes}`;
  const key = { integer: [1, KEYS] };
  // SQLite does not write pages that stay the same, so the values must differ.
  const writes = Array.from('abcdefghijklmnop', (letter) => ({
    sql: `replace into ${table} values (?, ?)`,
    params: [key, letter.repeat(valueBytes)],
  }));
  return {
    kind: 'sql',
    setup: [`create table if not exists ${table} (key integer primary key, value text)`],
    statements: operation === 'write' ? writes : [{ sql: `select value from ${table} where key = ?`, params: [key] }],
  };
}

/** Returns a function that says how many cores were in use during the `seconds` since this call. */
function watchCores(processes: readonly number[]) {
  const read = () => {
    const { user, system } = process.cpuUsage();
    return [processorTimeOf(processes), (user + system) / 1_000, ...[process.pid, ...processes].map(mainThreadTimeOf)];
  };
  const beforeMs = read();
  return (seconds: number) => {
    const [nodes = 0, generator = 0, generatorThread = 0, ...threads] = read().map(
      (ms, at) => (ms - (beforeMs[at] ?? 0)) / seconds / 1_000,
    );
    return { nodes, generator, generatorThread, nodeThread: Math.max(...threads) };
  };
}

/** Returns the bytes that the kernel has charged these processes for writing to disk. All writing happens in a node's own process. */
function writtenBy(processes: readonly number[]): number {
  return sum(processes, (pid) => diskOf(pid)?.written ?? NaN);
}

async function start(name: Store['name'], nodes: number, folder: string): Promise<Store> {
  const options = {
    systemId: `peers-${name}`,
    nodes,
    dataFolder: folder,
    logFolder: join(folder, 'logs'),
    clock: systemClock,
    random: new Random(1),
  };
  const others = childrenOf(process.pid);
  const cluster = await (name === 'etcd'
    ? launchEtcd({ ...options, binary: 'etcd' })
    : launchProcesses({ ...options, tracing: { destination: undefined } }));
  const processes = childrenOf(process.pid).filter((pid) => !others.includes(pid));
  await cluster.roles.waitForLeader(30_000);
  const own = { nodes, links: false };
  return { name, system: name === 'etcd' ? etcd(own) : reference(own), cluster, processes };
}

async function measure({ name, system, cluster, processes }: Store, contest: Contest, seconds: number): Promise<Measurement> {
  const { loop, n } = contest;
  const pace =
    loop === 'open'
      ? { executor: 'constant-arrival-rate', rate: n, preAllocatedVUs: 50, maxVUs: 10 * n }
      : { executor: 'constant-vus', vus: n };
  const duration = `${LEAD_SECONDS + seconds}s`;
  const scenario = validateScenario(
    {
      name,
      description: 'One turn of a store.',
      system,
      warmup: 0,
      loads: { registers: { ...pace, duration, gracefulStop: '5s', workload: workloadOf(contest) } },
    },
    'bench:peers',
  );
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  const random = new Random(1);
  const tracer = name === 'etcd' ? undefined : (await Tracing.start({ resource: {} })).tracer;
  const target = await connectDrivers({ endpoints, httpEndpoints: [], scenario, clock: systemClock, random, tracer });
  const times = new LatencyHistogram();
  const failures = new Map<string, number>();
  const lead = sleep(systemClock, LEAD_SECONDS * 1_000).then(() => ({
    coresAfter: watchCores(processes),
    writtenBefore: writtenBy(processes),
  }));
  try {
    await runLoads({
      scenario,
      random,
      invoke: target.invoke,
      ids: tracer && new OperationIds(cryptoIds.traceId(), 0),
      recorder: {
        record(event) {
          if (event.type === 'invoke' || event.atMs < LEAD_SECONDS * 1_000) return;
          // A compare-and-set that found another value has done its work.
          if (event.type !== 'ok' && event.code !== 'cas-mismatch')
            failures.set(event.code ?? event.type, (failures.get(event.code ?? event.type) ?? 0) + 1);
          // Each client gets one more answer after the end, which is not part of the rate.
          else if (event.atMs < (LEAD_SECONDS + seconds) * 1_000) times.record((event.atMs - event.sentMs) * 1_000);
        },
        scheduled() {},
        dropped() {},
      },
    });
    const { coresAfter, writtenBefore } = await lead;
    const cores = coresAfter(seconds);
    const diskBytes = (writtenBy(processes) - writtenBefore) / times.count;
    const [p50, p99] = [times.percentile(50), times.percentile(99)];
    return {
      perSecond: times.count / seconds,
      ...(p50 !== undefined && { p50Ms: p50 / 1_000 }),
      ...(p99 !== undefined && { p99Ms: p99 / 1_000 }),
      ...(times.count > 0 && { processorUs: (cores.nodes * seconds * 1e6) / times.count }),
      ...(Number.isFinite(diskBytes) && { diskBytes }),
      cores,
      ...(failures.size > 0 && { problem: [...failures].map(([code, count]) => `${count} times ${code}`).join(', ') }),
    };
  } finally {
    await target.close();
  }
}

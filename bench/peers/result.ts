// The result of a comparison with others: every measurement, and tables for people.

import { z } from 'zod';
import { formatBytes, formatCount, formatRate } from '../../src/runtime/numbers.ts';
import { table } from '../../src/harness/report/text/layout/text.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { goalRows, rateRatioText } from './ratios.ts';

const ms = z.number().min(0);

const measurement = z.strictObject({
  perSecond: z.number().min(0).describe('Successes per second'),
  p50Ms: ms.optional().describe('From the actual send to the end of the answer, milliseconds'),
  p99Ms: ms.optional(),
  responseP50Ms: ms.optional().describe('From the instant at which the request was due; only Windtunnel says it'),
  responseP99Ms: ms.optional(),
  processorUs: z
    .number()
    .min(0)
    .optional()
    .describe('CPU time for one operation, microseconds: of the generator, or of all nodes of a store'),
  diskBytes: z
    .number()
    .min(0)
    .optional()
    .describe('Bytes that the kernel charges all nodes of a store for one operation, as written to disk'),
  memoryBytes: z.number().min(0).optional().describe('Peak resident memory of a run with one request'),
  allocatedBytes: z.number().min(0).optional().describe('Bytes that one request allocates on the heap; of the parts of a flow'),
  cores: z
    .strictObject({ nodes: z.number(), generator: z.number(), nodeThread: z.number(), generatorThread: z.number() })
    .optional()
    .describe("Cores in use by all nodes, the generator, the busiest node's main thread, and the generator's; of stores"),
  requests: z.int().min(0).optional().describe('Requests that Windtunnel says it has sent'),
  served: z.int().min(0).optional().describe('Requests that the server has counted'),
  connections: z.int().min(0).optional().describe('Connections that the server has accepted'),
  dropped: z.int().min(0).optional().describe('Requests that were due, and that Windtunnel has not sent'),
  problem: z.string().optional().describe('Why the numbers must not be used'),
});
export type Measurement = z.infer<typeof measurement>;

const server = z.enum(['node', 'nginx', 'grpc', 'go']);
export type Server = z.infer<typeof server>;

const SERVER_NAMES: Readonly<Record<Server, string>> = {
  node: 'Node',
  nginx: 'nginx',
  grpc: 'gRPC on nginx',
  go: 'gRPC on grpc-go',
};

const contest = z.strictObject({
  server: server.optional().describe('What load generators were compared on; absent for the Node server and for stores'),
  loop: z
    .enum(['closed', 'open', 'once', 'parts', 'constant', 'highest', 'requests'])
    .describe(
      "'once' is a whole process that sends one request, and 'parts' builds a flow up from a bare loop. 'constant' is a whole process at a constant rate, 'highest' the highest such rate for n seconds, and 'requests' the cost of each kind in n requests",
    ),
  operation: z
    .enum(['write', 'read', 'mixed'])
    .optional()
    .describe('What clients of a store did; absent when load generators were compared'),
  n: z.int().min(1).describe('Connections or clients of a closed loop; requests per second of an open one'),
  valueBytes: z.int().min(1).optional().describe('Size of the values of a store; absent for integers'),
  nodes: z.int().min(1).optional().describe('Size of the cluster; absent for three nodes'),
  peers: z.array(
    z.strictObject({ peer: z.string(), rounds: z.array(measurement).min(1).describe('In the order in which they were played') }),
  ),
});
export type Contest = z.infer<typeof contest>;

export function addRound({ peers }: Contest, name: string, measured: Measurement): void {
  const peer = peers.find((each) => each.peer === name);
  if (peer === undefined) peers.push({ peer: name, rounds: [measured] });
  else peer.rounds.push(measured);
}

export const peersSchema = z.strictObject({
  schema: z.literal('windtunnel-peers'),
  schemaVersion: z.literal(1),
  startedAt: z.iso.datetime(),
  commit: z.string().optional(),
  machine: z.strictObject({ cpuModel: z.string(), cores: z.int().min(1), platform: z.string(), nodeVersion: z.string() }),
  seconds: z.number().positive().describe('How long each measurement took, without its warm-up'),
  warmUpSeconds: z.number().positive().optional().describe('Seconds of load before each measurement'),
  versions: z.record(z.string(), z.string()),
  contests: z.array(contest),
});
export type PeersResult = z.infer<typeof peersSchema>;

/** For an even number of values, the lower middle one, which was really measured. */
export function lowerMedianOf(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? Number.NaN;
}

/** Medians, with the lowest and highest value in brackets. */
export function peersText({ contests, seconds, machine }: PeersResult): string {
  const rounds = Math.max(...contests.flatMap(({ peers }) => peers.map((peer) => peer.rounds.length)));
  const generators = contests.filter(({ operation }) => operation === undefined);
  const stores = contests.filter(({ operation }) => operation !== undefined);
  return [
    `Medians of ${rounds} rounds of ${seconds} s, lowest to highest in brackets; ${machine.cores} cores.`,
    '',
    ...(generators.length === 0 ? [] : ['Load generators, on servers that do no work:', '']),
    ...generators.flatMap((each) => [...generatorLines(each), '']),
    ...(goalRows(generators).length > 1 ? [...lines(goalRows(generators), 'lrrl'), ''] : []),
    ...[describeCounts(generators) ?? []].flat(),
    ...(stores.length === 0
      ? []
      : ['Stores of three nodes, on the same cores as the generator of the load:', '', ...storeLines(stores), '']),
    ...(besideEtcd(stores).length > 1 ? [...lines(besideEtcd(stores), 'rrrrrrr'), ''] : []),
  ].join('\n');
}

/** Names a contest of generators. */
export function loadOf({ server: on = 'node', loop, n }: Contest): string {
  if (loop === 'once') return 'a whole run with one request';
  if (loop === 'constant') return `a whole run at ${formatRate(n)}/s`;
  if (loop === 'highest') return `the highest constant rate, for ${n} s from the start`;
  if (loop === 'requests') return `one of ${formatCount(n)} requests or more`;
  return `${SERVER_NAMES[on]}, ${loop === 'closed' ? `closed loop, ${n} at a time` : `open loop, ${formatRate(n)}/s`}`;
}

/** Returns a heading, and a row for each generator's run with one request. */
export function startRows(each: Contest): string[][] {
  const rows = each.peers.map(({ peer }) => [
    peer,
    formatDuration(medianIn(each, peer, ({ processorUs }) => processorUs) / 1_000),
    formatBytes(medianIn(each, peer, ({ memoryBytes }) => memoryBytes)),
  ]);
  return [[loadOf(each), 'CPU time', 'peak memory'], ...rows];
}

/** Returns a heading and rows for a contest of whole commands, and undefined for any other. Rounds with a problem count too. */
export function commandRows(each: Contest): string[][] | undefined {
  type Column = readonly [heading: string, figure: (one: Measurement) => number | undefined, format: (value: number) => string];
  const rate: Column = ['requests/s', ({ perSecond }) => perSecond, formatRate];
  const cpu: Column = ['CPU time', ({ processorUs }) => processorUs, (us) => formatDuration(us / 1_000)];
  const p50: Column = ['p50', (one) => one.responseP50Ms ?? one.p50Ms, formatDuration];
  const p99: Column = ['p99', (one) => one.responseP99Ms ?? one.p99Ms, formatDuration];
  const connections: Column = ['connections', (one) => one.connections, formatCount];
  const byLoop: Partial<Record<Contest['loop'], Column[]>> = {
    constant: [rate, cpu, p50, p99, connections],
    highest: [rate],
    requests: [cpu, connections],
  };
  const columns = byLoop[each.loop];
  if (columns === undefined) return undefined;
  const rows = each.peers.map(({ peer, rounds }) => [
    peer,
    ...columns.map(([, figure, format]) => spread(rounds, figure, format)),
    problems(rounds),
  ]);
  return [[loadOf(each), ...columns.map(([heading]) => heading), 'rounds'], ...rows];
}

/** Says whether the server has counted as many requests as Windtunnel. Undefined if no server counted. */
export function describeCounts(contests: readonly Contest[]): string | undefined {
  const runs = contests.flatMap((each) =>
    each.peers.flatMap(({ peer, rounds }) => rounds.map((one) => ({ ...one, name: `${loadOf(each)}, ${peer}` }))),
  );
  const counted = runs.filter(({ requests, served }) => requests !== undefined && served !== undefined);
  if (counted.length === 0) return undefined;
  const wrong = counted.filter(({ requests, served }) => requests !== served);
  const details = wrong.map(({ name, requests, served }) => ` In ${name}, Windtunnel counted ${requests} and nginx ${served}.`);
  return `nginx counted as many requests as Windtunnel in ${counted.length - wrong.length} of ${counted.length} measurements.${details.join('')}`;
}

/** Returns a heading, and a row for each part of a flow. Other work only adds CPU time, so the lowest round is nearest to the cost. */
export function partRows(each: Contest): string[][] {
  const totals = each.peers.map(({ peer, rounds }) => ({
    peer,
    us: Math.min(...rounds.flatMap(({ processorUs }) => processorUs ?? [])),
    bytes: medianIn(each, peer, ({ allocatedBytes }) => allocatedBytes),
  }));
  const rows = totals.map(({ peer, us, bytes }, at) => {
    const before = totals[at - 1] ?? { us: 0, bytes: 0 };
    return [peer, `${(us - before.us).toFixed(1)}us`, `${us.toFixed(1)}us`, (bytes - before.bytes).toFixed(0), bytes.toFixed(0)];
  });
  return [['part of a flow', 'CPU time (best round)', 'in all', 'allocated bytes', 'in all'], ...rows];
}

function generatorLines(each: Contest): string[] {
  if (each.loop === 'parts') return lines(partRows(each), 'lrrrr');
  if (each.loop === 'once') return lines(startRows(each), 'lrr');
  const ofCommands = commandRows(each);
  if (ofCommands !== undefined) return lines(ofCommands, 'lrrrrrr');
  const rows = each.peers.map(({ peer, rounds }) => [
    peer,
    spread(rounds, ({ perSecond }) => perSecond, formatRate),
    spread(
      rounds,
      ({ processorUs }) => processorUs,
      (us) => formatDuration(us / 1_000),
    ),
    spread(rounds, ({ p50Ms }) => p50Ms, formatDuration),
    spread(rounds, ({ p99Ms }) => p99Ms, formatDuration),
    spread(rounds, ({ responseP50Ms }) => responseP50Ms, formatDuration),
    spread(rounds, ({ responseP99Ms }) => responseP99Ms, formatDuration),
    rateRatioText(each, peer),
    problems(rounds),
  ]);
  return lines(
    [
      [loadOf(each), 'requests/s', 'CPU time', 'p50', 'p99', 'p50 from schedule', 'p99 from schedule', 'ours / this', ''],
      ...rows,
    ],
    'lrrrrrrrl',
  );
}

/** Names a contest of stores. */
export function titleOf({ loop, operation, n, valueBytes, nodes }: Contest): string {
  if (operation === 'mixed') return `mixed, ${loop === 'open' ? `${n} a second` : `${n} clients`}`;
  const counted = (count: number | undefined, what: string) =>
    count === undefined ? [] : [`${count} ${what}${count === 1 ? '' : 's'}`];
  return [`${operation}s`, ...counted(n, 'client'), ...counted(valueBytes, 'byte'), ...counted(nodes, 'node')].join(', ');
}

/** The median of a peer's rounds that had no problem. NaN if there is none. */
export function medianIn(of: Contest | undefined, name: string, figure: (one: Measurement) => number | undefined): number {
  const rounds = of?.peers.find(({ peer }) => peer === name)?.rounds ?? [];
  return lowerMedianOf(rounds.filter(({ problem }) => problem === undefined).flatMap((one) => figure(one) ?? []));
}

/** A heading, and a row for each number of clients with which etcd was measured. */
export function besideEtcd(contests: readonly Contest[]): string[][] {
  const shared = contests.filter(({ operation, peers }) => operation !== 'mixed' && peers.some(({ peer }) => peer === 'etcd'));
  const cells = (operation: string, n: number) => {
    const found = shared.find((each) => each.operation === operation && each.n === n);
    const both = (figure: 'perSecond' | 'p50Ms') =>
      ['windtunnel', 'etcd'].map((name) => medianIn(found, name, (one) => one[figure]));
    const [ours = 0, theirs = 0] = both('perSecond');
    if (!Number.isFinite(ours / theirs)) return ['–', '–', '–'];
    return [
      `${formatRate(ours)} / ${formatRate(theirs)}`,
      `x${(ours / theirs).toFixed(1)}`,
      both('p50Ms')
        .map((each) => formatDuration(each))
        .join(' / '),
    ];
  };
  return [
    ['clients', 'writes/s: ours / etcd', 'ratio', 'p50', 'reads/s: ours / etcd', 'ratio', 'p50'],
    ...[...new Set(shared.map(({ n }) => n))].map((n) => [String(n), ...cells('write', n), ...cells('read', n)]),
  ];
}

/** One line per store, with those of a contest together. */
function storeLines(contests: readonly Contest[]): string[] {
  const rows = contests.flatMap((each) =>
    each.peers.map(({ peer, rounds }, at) => [
      at === 0 ? titleOf(each) : '',
      peer,
      spread(rounds, ({ perSecond }) => perSecond, formatRate),
      spread(rounds, ({ p50Ms }) => p50Ms, formatDuration),
      spread(rounds, ({ p99Ms }) => p99Ms, formatDuration),
      spread(
        rounds,
        ({ processorUs }) => processorUs,
        (us) => formatDuration(us / 1_000),
      ),
      spread(rounds, ({ diskBytes }) => diskBytes, formatBytes),
      problems(rounds),
    ]),
  );
  return lines(
    [['', '', 'operations/s', 'p50', 'p99', 'CPU time of the nodes, each', 'bytes to disk, each', ''], ...rows],
    'llrrrrrl',
  );
}

function lines(rows: readonly (readonly string[])[], align: string): string[] {
  return table(rows, { align, indent: 0, width: 200 });
}

export function problems(rounds: readonly Measurement[]): string {
  const count = rounds.filter(({ problem }) => problem !== undefined).length;
  return count === 0 ? '' : `INVALID in ${count}`;
}

function spread(
  all: readonly Measurement[],
  of: (one: Measurement) => number | undefined,
  format: (value: number) => string,
): string {
  const values = all.flatMap((one) => of(one) ?? []);
  if (values.length === 0) return '–';
  const median = format(lowerMedianOf(values));
  return values.length === 1 ? median : `${median} (${format(Math.min(...values))} – ${format(Math.max(...values))})`;
}

// Compares Windtunnel with other load generators, on this machine and against the same servers. They
// take many short turns, and each round begins with a different one, so that a busy minute affects all
// of them.

import { rmSync } from 'node:fs';
import { sleep, systemClock } from '../../src/runtime/clock.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { AT_RATE, findHighestRate, listRequestCommands, type Place } from './commands.ts';
import { refuse } from './flags.ts';
import { GRPC_PEERS } from './grpc-peers.ts';
import { isInstalled, type Load, type Peer, PEERS, undici, unpackPackage } from './peers.ts';
import { processorTimeOf } from './processor-time.ts';
import { addRound, type Contest, loadOf, type Measurement } from './result.ts';
import { type Nginx, startGoServer, startServers } from './servers.ts';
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

/** The CPU time of a whole command includes its start, so the duration is a part of the figure. */
const CONSTANT_RATE_SECONDS = 8;
const HIGHEST_RATE_SECONDS = 3;
/** Requests of each run that measures the CPU time of one kind of request. */
const REQUESTS = 20_000;

export async function versionsOfGenerators(): Promise<Record<string, string>> {
  const versions = [...PEERS, ...GRPC_PEERS].map(async (peer) => [peer.name, await peer.version()] as const);
  return Object.fromEntries(await Promise.all(versions));
}

/** Builds the package and starts the servers. `cleanup` gets the steps that undo that. */
async function prepare(cleanup: AsyncDisposableStack) {
  const folder = makeTemporaryFolder('peers');
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
  const program = await unpackPackage(folder);
  return { folder, program, servers: await startServers(folder, cleanup) };
}

/** Compares the generators of HTTP load on nginx. */
export async function compareGenerators(options: GeneratorOptions): Promise<Contest[]> {
  await using cleanup = new AsyncDisposableStack();
  const { folder, program, servers } = await prepare(cleanup);
  const { nginx } = servers;
  if (nginx === undefined || !isInstalled({ name: 'time' })) refuse('the comparison of generators needs nginx and GNU time');
  const place = { nginx, folder, program };
  const create = (loop: Contest['loop'], n: number): Contest => ({ server: 'nginx', loop, n, peers: [] });
  const closed = create('closed', options.connections);
  const constant = options.rates.map((rate) => create('constant', rate));
  const highest = create('highest', HIGHEST_RATE_SECONDS);
  const requests = create('requests', REQUESTS);
  const start: Contest = { loop: 'once', n: 1, peers: [] };
  for (let round = 0; round < options.rounds; round++) {
    await playLoads(closed, round, [...PEERS, bareLoop], { ...options, folder, program, url: nginx.url }, servers.pids, nginx);
    for (const contest of constant) await playConstantRate(contest, round, place);
    await playHighestRate(highest, round, place, closed);
    await playRequests(requests, round, place);
    // The start comes last, so that the runs before it have filled Node's cache of compiled code, as a user's first run does.
    for (const [name, argsOf] of inTurn(Object.entries(ONE_REQUEST), round))
      record(start, round, name, await measureProcess(argsOf({ url: nginx.url, folder, program }), folder));
  }
  return [...constant, highest, closed, requests, start];
}

/** Compares the clients of HTTP on a Node server, those of gRPC, and the parts of a flow. */
export async function compareClients(options: GeneratorOptions): Promise<Contest[]> {
  const { rounds, connections, rates } = options;
  await using cleanup = new AsyncDisposableStack();
  const { folder, program, servers } = await prepare(cleanup);
  const go = await startGoServer(folder, cleanup);
  const urls = { ...servers.urls, go: go?.url };
  const pids = [...servers.pids, ...(go === undefined ? [] : [go.pid])];
  const parts: Contest = { server: 'nginx', loop: 'parts', n: connections, peers: [] };
  const contests: Contest[] = [
    { loop: 'closed', n: connections, peers: [] },
    ...rates.map((rate): Contest => ({ loop: 'open', n: rate, peers: [] })),
    ...(['grpc', 'go'] as const).map((server): Contest => ({ server, loop: 'closed', n: connections, peers: [] })),
  ];
  // Otherwise the first one would meet a server that is still being compiled.
  await undici.measure({ url: urls.node, server: 'node', loop: 'closed', n: 32, warmUpSeconds: 1, seconds: 3, folder, program });
  for (let round = 0; round < rounds; round++) {
    for (const contest of contests) {
      const url = urls[contest.server ?? 'node'];
      const peers = contest.server === undefined ? PEERS : GRPC_PEERS;
      if (url !== undefined) await playLoads(contest, round, peers, { ...options, folder, program, url }, pids);
    }
    if (urls.nginx !== undefined)
      for (const name of Object.keys(PARTS)) addRound(parts, name, await measurePart(name, urls.nginx, connections));
  }
  return [...contests, parts].filter(({ peers }) => peers.length > 0);
}

/** Plays one round of a closed or an open loop, which is measured after its warm-up. */
async function playLoads(
  contest: Contest,
  round: number,
  peers: readonly Peer[],
  common: Omit<Load, 'server' | 'loop' | 'n'>,
  servers: readonly number[],
  nginx?: Nginx,
): Promise<void> {
  const load: Load = {
    ...common,
    server: contest.server ?? 'node',
    loop: contest.loop === 'open' ? 'open' : 'closed',
    n: contest.n,
  };
  for (const peer of inTurn(peers, round)) {
    const addServed = await nginx?.watch();
    const measuring = peer.measure(load);
    if (measuring === undefined) continue;
    const [measured, cores] = await Promise.all([measuring, coresOfGenerator(load, servers)]);
    const { perSecond } = measured;
    const withCpu = { ...(cores > 0 && perSecond > 0 && { processorUs: (1e6 * cores) / perSecond }), ...measured };
    record(contest, round, peer.name, (await addServed?.(withCpu)) ?? withCpu);
  }
}

async function playConstantRate(contest: Contest, round: number, place: Place): Promise<void> {
  for (const [name, run] of inTurn(Object.entries(AT_RATE), round)) {
    const addServed = await place.nginx.watch();
    const measured = await addServed(await run(place, contest.n, CONSTANT_RATE_SECONDS));
    record(contest, round, name, { ...measured, processorUs: (measured.processorUs ?? NaN) / measured.served });
  }
}

/** @param closed has this round's rates in a closed loop, below which the search takes place */
async function playHighestRate(contest: Contest, round: number, place: Place, closed: Contest): Promise<void> {
  for (const [name, run] of inTurn(Object.entries(AT_RATE), round)) {
    // vegeta's rate in a closed loop is too far below the others to be worth the time of a search.
    if (name === 'vegeta') continue;
    const closedRate = closed.peers.find(({ peer }) => peer === name)?.rounds[round]?.perSecond ?? 0;
    const addServed = await place.nginx.watch();
    let requests: number | undefined;
    const perSecond = await findHighestRate(closedRate, async (rate) => {
      const measured = await run(place, rate, HIGHEST_RATE_SECONDS);
      if (measured.requests !== undefined) requests = (requests ?? 0) + measured.requests;
      return measured;
    });
    record(contest, round, name, await addServed({ perSecond, requests }));
  }
}

/** Measures the CPU time of one request. That of Windtunnel's start is measured by a run with one request, and subtracted. */
async function playRequests(contest: Contest, round: number, place: Place): Promise<void> {
  const start = await measureProcess(ONE_REQUEST.windtunnel({ ...place, url: place.nginx.url }), place.folder);
  for (const [name, run] of inTurn(Object.entries(listRequestCommands(contest.n)), round)) {
    const addServed = await place.nginx.watch();
    const { count, ...ofCommand } = await run(place);
    const measured = await addServed(ofCommand);
    const startUs = name.endsWith('h2load') ? 0 : (start.processorUs ?? NaN);
    record(contest, round, name, { ...measured, processorUs: Math.max(0, (measured.processorUs ?? NaN) - startUs) / count });
  }
}

function inTurn<T>(all: readonly T[], round: number): T[] {
  return all.map((_, turn) => all[(turn + round) % all.length] as T);
}

function record(contest: Contest, round: number, name: string, measured: Measurement): void {
  const { perSecond, problem } = measured;
  addRound(contest, name, measured);
  const invalid = problem === undefined ? '' : `, INVALID: ${problem}`;
  process.stderr.write(`round ${round + 1}  ${loadOf(contest)}  ${name}: ${Math.round(perSecond)}/s${invalid}\n`);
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

// `windtunnel cluster`: a cluster for experiments that keeps its data, and its operator's commands.

import { writeWhole } from '../../harness/result/storage/whole-file.ts';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { formatBytes } from '../../runtime/numbers.ts';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { aborted } from 'node:util';
import { systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { launchProcesses } from '../../harness/systems/kinds/reference/as-processes.ts';
import type { NodeCluster } from '../../harness/systems/kinds/reference/node-cluster.ts';
import type { ClusterEvent } from '../../harness/systems/kinds/reference/node-process.ts';
import { listTimingFlags } from '../../reference/node/timing.ts';
import type { AccessFiles } from '../../reference/rpc/access-files.ts';
import type { MemberChange } from '../../reference/rpc/backend.ts';
import { changeMembers, transferLeadership } from '../../reference/rpc/cluster-client.ts';
import { prepareTls } from '../cluster/cluster-access.ts';
import { bringBack } from '../cluster/cluster-restart.ts';
import { readTiming, TIMING_OPTIONS } from '../cluster/timing-options.ts';
import { type CommandDefinition, flag, type Invocation, type OptionSpecs, text, wholeNumber } from '../command.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';
import {
  ACCESS_OPTIONS,
  clusterOf,
  DEFAULT_DATA_FOLDER,
  ENDPOINTS_FILE,
  type RunningCluster,
} from '../cluster/running-cluster.ts';

const DEFAULT_NODES = 3;
const DEFAULT_PORT = 7_401;

const OPTIONS = {
  nodes: {
    short: 'n',
    placeholder: 'N',
    description: 'how many nodes, 1 to 9',
    defaultText: String(DEFAULT_NODES),
  },
  voters: {
    placeholder: 'N',
    description: 'how many of them start as voters; the others wait to be added',
    defaultText: 'all',
  },
  data: {
    short: 'd',
    placeholder: 'DIR',
    description: 'where the nodes keep their data',
    defaultText: DEFAULT_DATA_FOLDER,
  },
  port: {
    short: 'p',
    placeholder: 'PORT',
    description: 'gRPC port of the first node; the other nodes and then their HTTP ports follow it',
    defaultText: String(DEFAULT_PORT),
  },
  tls: { description: 'encrypt everything, and require a token from clients' },
  ...TIMING_OPTIONS,
  ...ACCESS_OPTIONS,
} satisfies OptionSpecs;

type ClusterInvocation = Invocation<typeof OPTIONS>;

export const cluster: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `'up' starts the cluster. The other actions change a running cluster:
  transfer [NODE]  NODE leads from now on, or whichever node is best prepared: no write waits for an election timeout
  add NODE         NODE gets the data, and does not vote
  promote NODE     NODE votes from now on; waits until it has caught up
  remove NODE      NODE leaves the cluster, even if it leads; its process keeps running and can be added again

--tls makes certificates and a token in DIR/tls; 'windtunnel query' finds them by itself, but you must pass them to other clients.

Examples:
  windtunnel cluster up
  windtunnel cluster up --nodes 5 --voters 3
  windtunnel cluster add n4 && windtunnel cluster promote n4
  windtunnel query "create table t (k text primary key, v)"
  curl -s localhost:7404/query --json '{"query": "select * from t"}'`,
  run(invocation) {
    const [verb, node, ...more] = invocation.positionals;
    if (verb === 'up' && node === undefined) return up(invocation);
    if (verb === 'transfer' && more.length === 0) return transfer(invocation, node);
    if ((verb === 'add' || verb === 'promote' || verb === 'remove') && node !== undefined && more.length === 0)
      return change(invocation, { verb, node });
    const given = verb === undefined ? '' : `, not '${invocation.positionals.join(' ')}'`;
    throw new UsageError(`cluster takes 'up', 'transfer [NODE]', or 'add', 'promote' or 'remove' and a NODE${given}`);
  },
};

/** Time limit for `cluster transfer`, `add`, `promote` and `remove`, which normally take a fraction of a second. */
const OPERATOR_TIMEOUT_MS = 10_000;

async function transfer(invocation: ClusterInvocation, to: string | undefined): Promise<number> {
  const options = { ...(await clusterOf(invocation)), timeoutMs: OPERATOR_TIMEOUT_MS, clock: systemClock };
  const { leader, term } = await transferLeadership(options, to);
  process.stdout.write(`${leader} leads in term ${term}\n`);
  // The transfer has failed if a node other than the requested one won the election.
  return to === undefined || to === leader ? EXIT.passed : EXIT.error;
}

async function change(invocation: ClusterInvocation, change: MemberChange): Promise<number> {
  const options = { ...(await clusterOf(invocation)), timeoutMs: OPERATOR_TIMEOUT_MS, clock: systemClock };
  const { voters, learners } = await changeMembers(options, change);
  const others = learners.length === 0 ? '' : `; without a vote: ${learners.toSorted().join(', ')}`;
  process.stdout.write(`voters: ${voters.toSorted().join(', ')}${others}\n`);
  return EXIT.passed;
}

async function up(invocation: ClusterInvocation): Promise<number> {
  const nodes = wholeNumber(invocation, 'nodes', 1, 9) ?? DEFAULT_NODES;
  const voters = wholeNumber(invocation, 'voters', 1, nodes) ?? nodes;
  const firstPort = wholeNumber(invocation, 'port', 1, 65_535 - 2 * nodes + 1) ?? DEFAULT_PORT;
  const timingFlags = listTimingFlags(readTiming(invocation));
  const data = resolve(text(invocation, 'data') ?? DEFAULT_DATA_FOLDER);
  const tls = flag(invocation, 'tls') ? await prepareTls(data, systemClock) : undefined;
  await mkdir(data, { recursive: true });
  const isNew = await refuseOtherSize(data, nodes);
  const print = (line: string) => process.stdout.write(`${line}\n`);
  using interruption = catchInterrupts(() => print('\nstopping the nodes'));
  const running = await launchProcesses({
    systemId: 'local',
    nodes,
    voters,
    dataFolder: data,
    logFolder: join(data, 'logs'),
    firstPort,
    clock: systemClock,
    random: new Random(freshSeed()),
    nodeArguments: [...(tls?.nodeArguments ?? []), ...timingFlags],
    tracing: { destination: undefined },
    // A new cluster needs all nodes to start: until all nodes have responded, a new cluster cannot be told from a cluster that
    // has lost its data.
    onFailedStart: isNew ? undefined : (_, error) => print(`${error.message}\nThe other nodes serve without it.`),
  });
  try {
    await serve(running, data, tls?.access, interruption.signal, print);
  } finally {
    await running.stop();
    await rm(join(data, ENDPOINTS_FILE), { force: true });
  }
  print('stopped');
  return EXIT.passed;
}

async function serve(
  running: NodeCluster,
  data: string,
  access: Required<AccessFiles> | undefined,
  signal: AbortSignal,
  print: (line: string) => void,
): Promise<void> {
  const found: RunningCluster = { nodes: running.members, pid: process.pid, access };
  await writeFile(join(data, ENDPOINTS_FILE), JSON.stringify(found, null, 2));
  if (!signal.aborted) await running.roles.waitForLeader(30_000);
  const leader = running.roles.leader();
  for (const node of running.members) {
    const role = node.id === leader ? 'leader  ' : isRunning(running, node.id) ? 'follower' : 'down    ';
    print(`${node.id}  ${role}  grpc ${node.endpoint}  http http${access ? 's' : ''}://${node.httpEndpoint}`);
  }
  for (const event of running.reports.all) tellOfRecovery(event, print);
  if (access) print(`clients need the authority in ${access.ca} and the token in ${access.tokenFile}`);
  print(`data and logs in ${data}; Ctrl-C stops the cluster`);
  const restarting = new Set<string>();
  const unsubscribe = running.reports.on((event) => {
    if (event.type === 'role' && event.role === 'leader') print(`${event.member} leads in term ${event.term}`);
    tellOfRecovery(event, print);
    if (event.type === 'exited' && !event.expected && !signal.aborted && !restarting.has(event.member)) {
      // Restart the node, because users may kill a node on purpose to watch the cluster recover.
      print(`${event.member} ended (${event.how}); starting it again`);
      restarting.add(event.member);
      const options = { restart: (node: string) => running.processes.restart(node), print, clock: systemClock, signal };
      void bringBack(event.member, options).then(() => restarting.delete(event.member));
    }
  });
  await aborted(signal, signal);
  unsubscribe();
}

function isRunning({ events }: NodeCluster, node: string): boolean {
  const last = events.findLast((event) => event.member === node && (event.type === 'started' || event.type === 'exited'));
  return last?.type === 'started';
}

function tellOfRecovery(event: ClusterEvent, print: (line: string) => void): void {
  if (event.type === 'recovering')
    print(`${event.member} has lost its data; it can vote in elections again once it has copied the data from the other nodes`);
  if (event.type === 'rejoined') print(`${event.member} has copied all data, and can vote in elections again`);
  if (event.type === 'got-snapshot') {
    const { member: node, from, bytes, seconds } = event;
    print(
      `${node} was too far behind to catch up from the log, so it copied the database of ${from}, ${formatBytes(bytes)} in ${seconds.toFixed(1)} s`,
    );
  }
}

/**
 * Refuses a node count that differs from the count recorded in the data folder, because starting with another count would lose
 * writes. Returns whether the cluster is new.
 */
async function refuseOtherSize(data: string, nodes: number): Promise<boolean> {
  const path = join(data, 'cluster.json');
  const before = await readFile(path, 'utf8').catch(() => undefined);
  if (before === undefined) {
    // Write the file atomically. Otherwise a full disk could leave an empty file, which no later start could read.
    await writeWhole(path, (file) => file.writeFile(JSON.stringify({ nodes })));
    return true;
  }
  const size = jsonObjectIn(before)?.['nodes'];
  if (typeof size !== 'number')
    throw new UsageError(`${path} is damaged: delete that file, and start the cluster with the same --nodes as before`);
  if (size !== nodes) {
    throw new UsageError(
      `${data} holds the data of a cluster of ${size} nodes, not ${nodes}; use --nodes ${size}, or another --data folder`,
    );
  }
  return false;
}

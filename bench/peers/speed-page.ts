// Makes the parts of docs/performance.md that come from a result.

import { formatBytes, formatRate } from '../../src/runtime/numbers.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { goalRows, rateRatioText } from './ratios.ts';
import {
  besideEtcd,
  commandRows,
  type Contest,
  describeCounts,
  loadOf,
  lowerMedianOf,
  type Measurement,
  medianIn,
  type PeersResult,
  problems,
  startRows,
  titleOf,
} from './result.ts';

type Cores = NonNullable<Measurement['cores']>;

/** A resource that is used to this share counts as saturated. */
const SATURATED = 0.8;

/** Names the resource that is nearest to its limit, if it is saturated. */
export function limitOf({ nodes, generator, nodeThread, generatorThread }: Cores, cores: number): string {
  const most = Math.max((nodes + generator) / cores, nodeThread, generatorThread);
  if (most < SATURATED) return 'no core or thread';
  if (most === nodeThread) return "a node's main thread";
  return most === generatorThread ? "the generator's thread" : "the machine's cores";
}

/**
 * Replaces the page's part for each subject that the result has.
 * @param file path of the result, from the root of the repository
 */
export function withResult(page: string, result: PeersResult, file: string): string {
  const { machine, seconds, warmUpSeconds } = result;
  const warmUp = warmUpSeconds === undefined ? '' : ` --warm-up ${warmUpSeconds}`;
  for (const [subject, partOf] of Object.entries({ generators: generatorsPart, clients: generatorsPart, stores: storesPart })) {
    const contests = result.contests.filter((contest) => subjectOf(contest) === subject);
    if (contests.length === 0) continue;
    const rates = contests
      .flatMap(({ loop, operation, n }) => ((loop === 'open' || loop === 'constant') && operation === undefined ? [n] : []))
      .join();
    const rounds = subject === 'stores' ? '' : ` --rounds ${contests[0]?.peers[0]?.rounds.length}`;
    const method = `\`npm run bench:peers -- ${subject}${rates && ` --rates ${rates}`}${rounds} --seconds ${seconds}${warmUp} --docs\` wrote this part from \`${file}\`. All programs share ${machine.cores} cores (${machine.cpuModel}) and one disk. The figures are medians of ${contests[0]?.peers[0]?.rounds.length} rounds.`;
    const marked = new RegExp(`(?<=<!-- ${subject} -->\n)[^]*(?=<!-- /${subject} -->)`);
    page = page.replace(marked, () => `${method}\n\n${partOf({ ...result, contests })}`);
  }
  return page;
}

function subjectOf({ operation, server, loop }: Contest): 'generators' | 'clients' | 'stores' {
  if (operation !== undefined) return 'stores';
  return loop === 'once' || (server === 'nginx' && loop !== 'parts') ? 'generators' : 'clients';
}

/** Has INVALID rounds too: a closed loop that saturates the generator is what is measured here. */
function generatorsPart({ contests }: PeersResult): string {
  const starts = contests.filter(({ loop }) => loop === 'once');
  const rows = contests
    .filter(({ loop }) => loop === 'closed' || loop === 'open')
    .flatMap((contest) => {
      const { peers } = contest;
      const medianOf = (name: string, figure: 'perSecond' | 'processorUs' | 'p50Ms' | 'p99Ms' | 'responseP99Ms'): number =>
        lowerMedianOf(peers.find(({ peer }) => peer === name)?.rounds.flatMap((one) => one[figure] ?? []) ?? []);
      return peers.map(({ peer, rounds }, at) => [
        at === 0 ? loadOf(contest) : '',
        peer,
        formatRate(medianOf(peer, 'perSecond')),
        rateRatioText(contest, peer),
        ...[
          medianOf(peer, 'processorUs') / 1_000,
          medianOf(peer, 'p50Ms'),
          medianOf(peer, 'p99Ms'),
          medianOf(peer, 'responseP99Ms'),
        ].map((ms) => (Number.isNaN(ms) ? '–' : formatDuration(ms))),
        problems(rounds),
      ]);
    });
  const heading = ['load', 'generator', 'requests/s', 'ours / this', 'CPU time', 'p50', 'p99', 'p99 from the schedule', 'rounds'];
  // The page is for users, so it shows the ratios without the goals.
  const ratios = goalRows(contests).map((cells) => cells.slice(0, 2));
  const ofCommands = contests.map(commandRows).filter((each) => each !== undefined);
  const tables = [ratios, [heading, ...rows], ...ofCommands, ...starts.map(startRows)].map(markdown);
  return `${[...tables, describeCounts(contests) ?? []].flat().join('\n\n')}\n`;
}

function storesPart({ contests: stores, machine, versions }: PeersResult): string {
  const heading = ['load', 'operations/s', 'cores: all nodes', 'busiest main thread of a node', 'generator', 'limit'];
  // The plot has the other sizes of values and clusters.
  const usual = stores.filter(({ valueBytes, nodes }) => valueBytes === undefined && nodes === undefined);
  return `### Beside etcd ${versions['etcd'] ?? '(not installed)'}

Both have three nodes, sync each write before they acknowledge it, and serve linearizable reads on every node, without leases. Each client sends its next request when it has the response. A request reads or writes one small integer, under one of 100 keys.

${markdown(besideEtcd(stores))}

The clients differ. Ours puts waiting requests into one message, while etcd gets one call of grpc-js for each, which takes cores from its nodes. So compare the CPU time of the nodes as well. With many clients, some wait in the busy generator, and p50 leaves out that wait.

${markdown([['load', 'CPU time of the nodes: ours / etcd', 'range of the ratio of the rates'], ...stores.flatMap(detailsOf)])}

${diskPart(stores)}### How the cost grows

![Operations per second and CPU time per operation, by clients, size of the values and nodes](performance.svg)

More clients make an operation cheaper, because they share messages, syncs and transactions. Every node stores every write, so a write costs more with each node. Only one node runs a read.

### What saturates first

The limit is the resource that is used most, if that is ${SATURATED * 100} % or more. A thread can use one core, and nodes and generator together can use all. If nothing reaches that share, the processes also wait for the disk or for each other.

${markdown([heading, ...usual.map((contest) => usageOf(contest, machine.cores))])}
`;
}

/** Returns a section with the bytes to disk, or nothing if the result has none. */
function diskPart(stores: readonly Contest[]): string {
  const rows: string[][] = [];
  for (const contest of stores) {
    const bytes = ['windtunnel', 'etcd'].map((name) => medianIn(contest, name, (one) => one.diskBytes));
    if (contest.operation === 'read' || bytes.every(Number.isNaN)) continue;
    rows.push([titleOf(contest), ...bytes.map((each) => (Number.isNaN(each) ? '–' : formatBytes(each)))]);
  }
  if (rows.length === 0) return '';
  return `### Bytes to disk

These are the bytes that Linux charges all nodes for one operation. A durable write needs one synced page of 4 KiB on each node, unless writes share their syncs.

${markdown([['load', 'ours', 'etcd'], ...rows])}

`;
}

/** Returns a row if etcd took part. */
function detailsOf(contest: Contest): string[][] {
  const names = ['windtunnel', 'etcd'];
  const [ours, theirs] = names.map((name) => contest.peers.find(({ peer }) => peer === name)?.rounds);
  if (ours === undefined || theirs === undefined) return [];
  const times = names.map((name) => `${medianIn(contest, name, (one) => one.processorUs).toFixed(0)}us`);
  const ratios = ours.map(({ perSecond }, round) => perSecond / (theirs[round]?.perSecond ?? NaN));
  return [[titleOf(contest), times.join(' / '), `x${Math.min(...ratios).toFixed(1)}–${Math.max(...ratios).toFixed(1)}`]];
}

function usageOf(contest: Contest, available: number): string[] {
  const perSecond = medianIn(contest, 'windtunnel', (one) => one.perSecond);
  const cores = contest.peers.find(({ peer }) => peer === 'windtunnel')?.rounds.find((one) => one.perSecond === perSecond)?.cores;
  if (cores === undefined) return [titleOf(contest), '–', '–', '–', '–', 'operations failed'];
  const used = [cores.nodes, cores.nodeThread, cores.generator].map((each) => each.toFixed(2));
  return [titleOf(contest), formatRate(perSecond), ...used, limitOf(cores, available)];
}

function markdown([heading = [], ...rows]: readonly (readonly string[])[]): string {
  return [heading, heading.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

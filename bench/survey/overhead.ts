// Compares the figures of `windtunnel run compose.yaml` with those of wrk and autocannon after a plain `docker compose up`.
// Every turn gets a fresh system, and each round begins with a different turn.

import { basename, dirname, join } from 'node:path';
import { systemClock } from '../../src/runtime/clock.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { poll } from '../../src/runtime/wait.ts';
import { autocannon, flagsOf, type Load, type Peer, runWindtunnel, wrk } from '../peers/peers.ts';
import { estimateRatio, formatRatio } from '../peers/ratios.ts';
import type { Measurement } from '../peers/result.ts';

/** A closed loop on the shop in `folder`. */
export type ShopLoad = Omit<Load, 'url'>;

type Turn = (path: string, load: ShopLoad) => Promise<Measurement>;

const PEERS = [wrk, autocannon];
const TOLERANCE = 0.05;
/** Time that a run may take for its two systems and its survey, before it is killed. */
const OTHER_SECONDS = 300;
const START_TIMEOUT_MS = 60_000;

async function measurePlain(peer: Peer, path: string, load: ShopLoad): Promise<Measurement> {
  const project = basename(dirname(load.folder)).toLowerCase();
  const compose = (...args: string[]) => runProgram(['docker', 'compose', '-p', project, ...args], { cwd: load.folder });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => void (await compose('down', '--volumes')));
  await compose('up', '--detach');
  const url = `http://${(await compose('port', 'api', '3000')).trim()}${path}`;
  const responds = () =>
    fetch(url).then(
      ({ ok }) => ok,
      () => false,
    );
  if (!(await poll(systemClock, { timeoutMs: START_TIMEOUT_MS, intervalMs: 100 }, responds)))
    throw new Error(`${url} did not respond`);
  return (await peer.measure({ ...load, url })) ?? { perSecond: 0, problem: `${peer.name} has only closed loops` };
}

function withWindtunnel(...flags: string[]): Turn {
  return (path, load) =>
    runWindtunnel(['run', join(load.folder, 'compose.yaml'), '--url', path, ...flagsOf(load), ...flags], {
      ...load,
      seconds: load.seconds + OTHER_SECONDS,
    });
}

/** Returns a heading, and two rows for each path. @param hasCombined adds turns with `--passes combined` */
export async function measureOverhead(
  paths: readonly string[],
  load: ShopLoad,
  { rounds, hasCombined }: { readonly rounds: number; readonly hasCombined: boolean },
): Promise<string[][]> {
  const turns: [name: string, turn: Turn][] = [
    ...PEERS.map((peer): [string, Turn] => [peer.name, measurePlain.bind(undefined, peer)]),
    ['run', withWindtunnel()],
  ];
  if (hasCombined) turns.push(['run --passes combined', withWindtunnel('--passes', 'combined')]);
  const rows = [['route', 'figure', ...turns.map(([name]) => name), ...PEERS.map(({ name }) => `run / ${name}`)]];
  for (const path of paths) {
    const columns = turns.map(([name, turn]) => ({ name, turn, measured: [] as Measurement[] }));
    for (let round = 0; round < rounds; round++) {
      const first = round % columns.length;
      for (const { name, turn, measured } of [...columns.slice(first), ...columns.slice(0, first)]) {
        const { perSecond, p50Ms, problem } = await turn(path, load);
        measured.push({ perSecond, p50Ms });
        const figures = `${Math.round(perSecond)}/s, median ${p50Ms} ms${problem === undefined ? '' : `, INVALID: ${problem}`}`;
        process.stderr.write(`round ${round + 1} of ${rounds}  ${path}  ${name}: ${figures}\n`);
        if (!(perSecond > 0)) throw new Error(`no request of ${name} succeeded`);
      }
    }
    const cells = (field: 'perSecond' | 'p50Ms', digits: number) =>
      compareWithPeers(
        columns.map(({ measured }) => measured.map((one) => one[field] ?? NaN)),
        digits,
      );
    rows.push([path, 'requests a second', ...cells('perSecond', 0)], [path, 'median, ms', ...cells('p50Ms', 2)]);
  }
  return rows;
}

/** Returns a cell for each column, and the ratio of `run` to each peer. The goal is decided only by a whole interval. */
function compareWithPeers(columns: readonly (readonly number[])[], digits: number): string[] {
  const [min, max] = [1 - TOLERANCE, 1 + TOLERANCE];
  const ratios = columns.slice(0, PEERS.length).map((ofPeer) => {
    const ratio = estimateRatio(columns[PEERS.length] ?? [], ofPeer);
    const [low = 0, high = Infinity] = ratio?.interval ?? [];
    return `${formatRatio(ratio)}, ${low >= min && high <= max ? 'reached' : high < min || low > max ? 'missed' : 'undecided'}`;
  });
  return [...columns.map((values) => medianOf(values).toFixed(digits)), ...ratios];
}

// What a simulated disk costs: the rate of Redis with `appendfsync everysec` on it and on the real
// disk, in turns, and the memory of its process. Run `node bench/disk/main.ts`.

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fsyncSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { SimulatedDisk } from '../../src/harness/systems/disk/simulated-disk.ts';
import { inNamespaces, isInside } from '../../src/harness/systems/namespaces/namespaces.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const ROUNDS = 5;
/** With one client, each request waits for a write of its own. That is the worst case. */
const LOADS = [
  { clients: 50, requests: 150_000 },
  { clients: 8, requests: 80_000 },
  { clients: 1, requests: 20_000 },
];
const MIB = 2 ** 20;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function withDisk(folder: string, use: (disk: SimulatedDisk, pid: number) => Promise<void>): Promise<void> {
  mkdirSync(folder);
  const disk = await SimulatedDisk.mount({ folder, onFailure: ({ message }) => print(message) });
  try {
    await use(disk, parseInt(readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8')));
  } finally {
    await disk.unmount();
  }
}

function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

async function redisRate(folder: string, { clients, requests }: (typeof LOADS)[number]): Promise<number> {
  const data = join(folder, 'redis');
  mkdirSync(data);
  const settings = ['--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes', '--appendfsync', 'everysec'];
  const server = spawn('redis-server', settings, { cwd: data, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(server, 'exit');
  try {
    for await (const line of createInterface(server.stdout)) if (line.includes('Ready to accept')) break;
    const load = ['-t', 'set', '-r', '100000', '-d', '100', '-c', `${clients}`, '-n', `${requests}`, '--csv'];
    const { stdout } = await promisify(execFile)('redis-benchmark', load);
    return Number(/"SET","([\d.]+)"/.exec(stdout)?.[1]);
  } finally {
    server.kill('SIGKILL');
    await ended;
    rmSync(data, { recursive: true });
  }
}

async function measureRates(real: string): Promise<void> {
  const simulated = join(real, 'rates');
  await withDisk(simulated, async (disk, pid) => {
    print(
      '| clients | real, SET/s | simulated, SET/s | ratio (least to most) | CPU of the disk for a write |\n|---|---|---|---|---|',
    );
    for (const load of LOADS) {
      const [writesBefore, cpuBeforeMs] = [(await disk.counts()).writes, cpuMs(pid)];
      const rounds: { plain: number; ours: number }[] = [];
      for (let round = 0; round < ROUNDS; round++)
        rounds.push({ plain: await redisRate(real, load), ours: await redisRate(simulated, load) });
      const writeUs = (1000 * (cpuMs(pid) - cpuBeforeMs)) / ((await disk.counts()).writes - writesBefore);
      const rates = [rounds.map(({ plain }) => plain), rounds.map(({ ours }) => ours)].map((each) => Math.round(medianOf(each)));
      const ratios = rounds.map(({ plain, ours }) => ours / plain);
      const [middle, least, most] = [medianOf(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2));
      print(`| ${load.clients} | ${rates.join(' | ')} | ${middle} (${least} to ${most}) | ${writeUs.toFixed(0)} µs |`);
    }
  });
}

async function measureMemory(parent: string): Promise<void> {
  const folder = join(parent, 'memory');
  await withDisk(folder, async (_disk, pid) => {
    const fd = openSync(join(folder, 'file'), 'w');
    const block = Buffer.alloc(MIB, 1);
    const step = (name: string, mebibytes: number, syncEvery = Infinity): void => {
      for (let at = 0; at < mebibytes; at++) {
        writeSync(fd, block, 0, MIB, at * MIB);
        if ((at + 1) % syncEvery === 0) fsyncSync(fd);
      }
      const residentKib = Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
      print(`| ${name} | ${Math.round(residentKib / 1024)} MiB |`);
      fsyncSync(fd);
    };
    print("\n| after | memory of the disk's process |\n|---|---|");
    step('mounting', 0);
    step('appending 512 MiB without an fsync', 512);
    step('overwriting them, with an fsync for each MiB', 512, 1);
    step('doing that again', 512, 1);
    step('overwriting 128 MiB without an fsync', 128);
    closeSync(fd);
  });
}

if (isInside('network')) {
  const folder = makeTemporaryFolder('bench-disk');
  try {
    await measureRates(folder);
    await measureMemory(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
} else {
  const [program, ...args] = inNamespaces(['network'], [process.execPath, import.meta.filename]);
  process.exitCode = spawnSync(program, args, { stdio: 'inherit' }).status ?? 1;
}

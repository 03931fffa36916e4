// Measures the memory that a large data file adds to a whole run with four generators. A run that
// exceeds its cap is killed, and the benchmark fails. It reads /proc, so it needs Linux.
// Run it with `node bench/data/main.ts [PROGRAM]`, where PROGRAM is another bin/windtunnel.js.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { attempt } from '../../src/runtime/attempt.ts';
import { every, systemClock } from '../../src/runtime/clock.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const PROGRAM = process.argv[2] ?? join(import.meta.dirname, '../../bin/windtunnel.js');
const REPORT_USAGE = "data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))";
const MIB = 2 ** 20;
const FILE_BYTES = 47 * MIB;
/** A file may add this many times its size. */
const MAX_FACTOR = 4;
const POLL_EVERY_MS = 20;

interface Sample {
  readonly name: string;
  readonly header: string;
  readonly row: (number: number) => string;
  readonly encoding?: 'utf16le';
}

const account = (n: number): string => `user${n}@shop.example,pw-${n * 7919},"Lovelace, Ada",${n % 1000}.5\n`;
const SAMPLES: readonly Sample[] = [
  { name: 'accounts.csv', header: 'email,password,name,credit\n', row: account },
  { name: 'short-rows.csv', header: 'id,n\n', row: (n) => `${10_000 + (n % 90_000)},${n % 10}\n` },
  { name: 'utf-16.csv', header: '\uFEFFemail,password,name,credit\n', row: account, encoding: 'utf16le' },
  { name: 'accounts.jsonl', header: '', row: (n) => `{"email":"user${n}@shop.example","password":"pw-${n * 7919}"}\n` },
];

/** Returns the number of rows. */
function writeSample(path: string, { header, row, encoding }: Sample): number {
  writeFileSync(path, header, encoding);
  let rows = 0;
  while (statSync(path).size < FILE_BYTES)
    appendFileSync(path, Array.from({ length: 5_000 }, () => row(rows++)).join(''), encoding);
  return rows;
}

/** Resolves with undefined if the run has exceeded `capBytes`. */
async function measureRun(folder: string, file: string | undefined, capBytes: number): Promise<NodeJS.ResourceUsage | undefined> {
  const data = file === undefined ? '' : `data: { row: { file: '${file}', order: 'random' } },`;
  writeFileSync(
    join(folder, 'data.scenario.ts'),
    `export default { name: 'data', description: 'Uses rows.', generators: 4, system: { kind: 'external' },
      loads: { rows: { executor: 'shared-iterations', vus: 4, iterations: 100_000, ${data}
        workload: { kind: 'function', run: async ({ data }) => void JSON.stringify(data) } } } };`,
  );
  const args = ['--import', REPORT_USAGE, PROGRAM, 'run', './data.scenario.ts', '--traces', 'off'];
  const child = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
  const stopPolling = every(systemClock, POLL_EVERY_MS, () => {
    const peakKib = /VmHWM:\s*(\d+)/.exec(attempt(() => readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? '')?.[1];
    if (Number(peakKib) * 1_024 > capBytes) child.kill('SIGKILL');
  });
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  stopPolling();
  if (child.killed) return undefined;
  // Generators that never wait are saturated, which makes a run invalid (96).
  if (child.exitCode !== 0 && child.exitCode !== 96) throw new Error(`the run failed: ${stderr}`);
  return JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage;
}

const cpuSeconds = ({ userCPUTime, systemCPUTime }: NodeJS.ResourceUsage): string =>
  ((userCPUTime + systemCPUTime) / 1e6).toFixed(1);

const folder = makeTemporaryFolder('bench');
try {
  const base = (await measureRun(folder, undefined, Infinity)) as NodeJS.ResourceUsage;
  const baseBytes = base.maxRSS * 1_024;
  process.stdout.write(`no file: ${Math.round(baseBytes / MIB)} MiB, ${cpuSeconds(base)} s of CPU time\n`);
  for (const sample of SAMPLES) {
    const rows = writeSample(join(folder, sample.name), sample);
    const usage = await measureRun(folder, sample.name, baseBytes + MAX_FACTOR * FILE_BYTES);
    const added = (usage?.maxRSS ?? 0) * 1_024 - baseBytes;
    const figures =
      usage &&
      `adds ${Math.round(added / MIB)} MiB, ${(added / FILE_BYTES).toFixed(1)} times its size; ${cpuSeconds(usage)} s of CPU time`;
    process.stdout.write(
      `${sample.name}, ${rows} rows: ${figures ?? `killed, because it added more than ${MAX_FACTOR} times its size`}\n`,
    );
    if (usage === undefined) process.exitCode = 1;
  }
} finally {
  rmSync(folder, { recursive: true });
}

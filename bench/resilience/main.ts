// `npm run bench:resilience -- [SYSTEM...]`: measures how long `windtunnel resilience` takes with all its rows.

import { globSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { listedMachineTimes } from '../../src/harness/observe/resources/listed-usage.ts';
import { RESILIENCE_FILE, resilienceSchema } from '../../src/harness/result/documents/resilience.ts';
import { readChecked } from '../../src/harness/result/storage/checked-json.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { startProgram } from '../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { unpackPackage } from '../peers/peers.ts';

interface Subject {
  readonly args: readonly string[];
  /** The goal on two cores. */
  readonly goalMs: number;
}

const here = (path: string): string => join(import.meta.dirname, path);
const SUBJECTS: Readonly<Record<string, Subject>> = {
  shop: { args: [here('../../examples/fragile-shop/shop.scenario.ts')], goalMs: 6 * 60_000 },
  compose: { args: [here('compose.yaml'), '--url', '/', '--service', 'gateway'], goalMs: 15 * 60_000 },
  processes: { args: [here('five.scenario.ts')], goalMs: 15 * 60_000 },
};

/** Returns a line with the figures. A matrix that does not pass is kept, because its time says little. */
async function measure(name: string, { args, goalMs }: Subject, program: string): Promise<string> {
  const folder = makeTemporaryFolder('resilience');
  const before = listedMachineTimes();
  const command = [process.execPath, program, 'resilience', ...args, '--results', folder] as const;
  const { code } = await startProgram(command, { stdio: ['ignore', process.stderr, 'inherit'] }).ended;
  const cpuSeconds = listedMachineTimes().busySeconds - before.busySeconds;
  const [file] = globSync(join(folder, '*', '*', RESILIENCE_FILE));
  if (code !== 0 || file === undefined) {
    process.exitCode = 1;
    return `${name}: exit code ${code}, see ${folder}`;
  }
  const { rows, elapsedMs } = await readChecked(file, resilienceSchema, 'matrix');
  const runs = globSync(join(folder, '**', 'run.json')).length;
  await rm(folder, { recursive: true, force: true });
  const machine = `${cpuSeconds.toFixed(0)} s of CPU time on all ${availableParallelism()} cores`;
  return `${name}: ${rows.length} rows, ${runs} runs, ${formatDuration(elapsedMs)} (goal ${formatDuration(goalMs)}), ${machine}`;
}

const { positionals } = parseArgs({ allowPositionals: true });
await using cleanup = new AsyncDisposableStack();
const packed = cleanup.adopt(makeTemporaryFolder('package'), (folder) => rm(folder, { recursive: true, force: true }));
const program = await unpackPackage(packed);
for (const name of positionals.length > 0 ? positionals : ['shop', 'compose']) {
  const subject = SUBJECTS[name];
  if (subject === undefined) throw new Error(`the system must be one of ${Object.keys(SUBJECTS).join(', ')}, not '${name}'`);
  process.stdout.write(`${await measure(name, subject, program)}\n`);
}

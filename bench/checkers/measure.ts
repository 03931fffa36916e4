// Measures `windtunnel check` on long histories of `lock` and `log`: CPU time and peak memory
// of the whole command. Run it with `node bench/checkers/measure.ts [OPERATIONS]`.

import { spawnSync } from 'node:child_process';
import { appendFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Interleaving } from '../../src/harness/check/testing/interleave.ts';
import { simulateLock } from '../../src/harness/check/testing/simulated-lock.ts';
import { simulateLog } from '../../src/harness/check/testing/simulated-log.ts';
import { Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const operations = Number(process.argv[2] ?? 1_000_000);
if (!Number.isSafeInteger(operations) || operations < 100)
  throw new RangeError(`OPERATIONS must be at least 100, not ${process.argv[2]}`);

/** One key each, which is the most work. Every record is polled by two consumers, and once more. */
const SIMULATIONS = {
  lock: (common: Interleaving) => simulateLock({ ...common, operations, clients: 2, leaseMs: 100, stalls: 0 }),
  log: (common: Interleaving) => simulateLog({ ...common, operations, producers: 2, consumers: 2, bugRate: 0 }),
};

const PROGRAM = join(import.meta.dirname, '../../bin/windtunnel.js');
const REPORT_USAGE = "data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))";

function record(path: string, model: keyof typeof SIMULATIONS): void {
  writeFileSync(path, `${JSON.stringify({ windtunnel: 'history', version: 1, model })}\n`);
  const lines: string[] = [];
  const flush = () => appendFileSync(path, lines.splice(0).join(''));
  SIMULATIONS[model]({
    random: new Random(1),
    stepMs: 1,
    failRate: 0.001,
    onEvent(event) {
      if (lines.push(`${JSON.stringify(event)}\n`) === 10_000) flush();
    },
  });
  flush();
}

const folder = makeTemporaryFolder('bench');
try {
  for (const model of ['lock', 'log'] as const) {
    const path = join(folder, `${model}.jsonl`);
    record(path, model);
    const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', REPORT_USAGE, PROGRAM, 'check', path], {
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error(`a correct ${model} did not pass: ${stdout}${stderr}`);
    const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage;
    const figures = `${((userCPUTime + systemCPUTime) / 1e6).toFixed(1)} s of CPU time, ${Math.round((maxRSS * 1_024) / 1e6)} MB at most`;
    process.stdout.write(
      `${model}: ${figures}, for a file of ${Math.round(statSync(path).size / 1e6)} MB\n${stdout.replace(`${path}: `, '  ')}`,
    );
  }
} finally {
  rmSync(folder, { recursive: true });
}

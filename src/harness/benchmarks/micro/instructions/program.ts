// Child process that counts the instructions of one benchmark. Started under callgrind as `node program.ts JOB`. Only batches of
// calls (stretches) are counted, so nothing needs to be subtracted for loading and compiling. callgrind is switched off while the
// benchmark loads, which is several times faster.

import { closeSync, existsSync, openSync, readSync, writeFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers';
import { known } from '../../../../runtime/assert.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { describeEnd, startProgram } from '../../../../runtime/program.ts';
import { batchOf, countAwaited, primeLoops } from '../batch.ts';
import { loadBenchmark } from '../load.ts';
import type { ReadyBenchmark } from '../ready-benchmark.ts';
import { ANSWER_FILE, type CountAnswer, type CountJob, DUMP_FILE, VGDB_PREFIX } from './protocol.ts';
import { countUntilSteady } from './stretches.ts';

// Keep the real `process.exit`, because vitest replaces it.
const exit = process.exit.bind(process);
const job = JSON.parse(known(process.argv[2], 'the job is the argument')) as CountJob;
const collectGarbage = known(globalThis.gc, 'node runs with --expose-gc');

/** Buffer for the start of a callgrind dump file, which has the instruction total after the command line. */
const head = Buffer.alloc(16 * 1_024);
let dumps = 0;

/** callgrind numbers its dumps from 1, and the main thread is 01. */
function pathOfDump(number: number): string {
  return join(job.folder, `${DUMP_FILE}.${number}-01`);
}

function instructionsOf(batch: () => unknown): number {
  // Empty V8's young generation first, so that each counted batch has the same number of garbage collections.
  collectGarbage({ type: 'minor' });
  getPriority();
  batch();
  getPriority();
  dumps += 2;
  if (!existsSync(pathOfDump(dumps)))
    throw new Error(
      `instructions cannot be counted, because callgrind finds no symbols in ${process.execPath}. Use a build of Node that is not stripped, such as the one from nodejs.org`,
    );
  if (existsSync(pathOfDump(dumps + 1)))
    throw new Error(
      'the benchmark calls os.getPriority, which --instructions reserves to mark where counting begins and ends. Remove that call, or leave out --instructions',
    );
  const file = openSync(pathOfDump(dumps), 'r');
  const length = readSync(file, head);
  closeSync(file);
  const from = head.subarray(0, length).indexOf('\nsummary: ');
  const [, total] = /^\nsummary: (\d+)/.exec(head.toString('latin1', from, from + 40)) ?? [];
  if (total === undefined)
    throw new Error(
      "callgrind's output file has no summary line with the instruction count. Run again, or leave out --instructions to measure times",
    );
  return Number(total);
}

/** valgrind reads vgdb's command only while this process executes code, so the wait keeps the event loop busy. */
async function switchOnCallgrind(): Promise<void> {
  const args = [
    `--pid=${process.pid}`,
    `--vgdb-prefix=${join(job.folder, VGDB_PREFIX)}`,
    '--max-invoke-ms=0',
    'instrumentation',
    'on',
  ];
  const { child, ended } = startProgram(['vgdb', ...args], { stdio: 'ignore' });
  while (child.exitCode === null && child.signalCode === null) await new Promise((resolve) => setImmediate(resolve));
  const end = await ended;
  if (end.code !== 0)
    throw new Error(
      `vgdb, a part of valgrind, failed: ${describeEnd(end)}. Reinstall valgrind, or leave out --instructions to measure times`,
    );
}

async function count(benchmark: ReadyBenchmark): Promise<CountAnswer> {
  if (benchmark.kind === 'async') return { is: 'asynchronous' };
  // Collect now, or the garbage from loading would be collected while instructions are counted.
  collectGarbage();
  await switchOnCallgrind();
  const { extraShare = 0 } = job;
  const { perCall, isSteady } = countUntilSteady((calls) => {
    // Only whole calls can be made, so round up and scale the count back to the wanted number.
    const wanted = calls * (1 + extraShare);
    const made = Math.ceil(wanted);
    return (instructionsOf(batchOf(benchmark, made)) * wanted) / made;
  });
  if (countAwaited() > 0) return { is: 'asynchronous' };
  return { is: 'counted', perOperation: perCall / benchmark.operationsPerCall, isSteady };
}

async function answer(): Promise<CountAnswer> {
  primeLoops();
  const loaded = await loadBenchmark({ project: job.project, file: job.file, forbidden: job.checkout }, job.name);
  if (loaded === undefined)
    throw new Error(
      `${job.file} did not define the benchmark '${job.name}' when it was loaded again: define the same benchmarks on every load`,
    );
  try {
    return await count(loaded.benchmark);
  } finally {
    await loaded.close();
  }
}

const result = await answer().catch((error: unknown): CountAnswer => ({ is: 'failed', error: errorMessage(error) }));
writeFileSync(join(job.folder, ANSWER_FILE), JSON.stringify(result));
exit(0);

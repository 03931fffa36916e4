// Counts the instructions of a synchronous benchmark, in a fresh process under valgrind's callgrind.

import { readFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../../runtime/clock.ts';
import { ExpectedError } from '../../../../runtime/exit-code.ts';
import { sourcePath } from '../../../../runtime/package-files.ts';
import { describeEnd, runProgram } from '../../../../runtime/program.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import { raisedTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { shareWithTree, startInTree } from '../../../../runtime/tree-programs.ts';
import { NODE_FLAGS } from '../load.ts';
import {
  ANSWER_FILE,
  type CountAnswer,
  type CountedBenchmark,
  type CountJob,
  DUMP_FILE,
  MARKER,
  VGDB_PREFIX,
} from './protocol.ts';

export class MissingValgrindError extends ExpectedError {
  override readonly name = 'MissingValgrindError';
}

/** Returns a version such as '3.19.0', or undefined if valgrind or its callgrind does not run. */
export async function valgrindVersion(): Promise<string | undefined> {
  const printed = await runProgram(['valgrind', '--tool=callgrind', '--version']).catch(() => undefined);
  return printed?.trim().replace(/^valgrind-/, '');
}

/** Resolves with the version. @throws MissingValgrindError */
export async function requireValgrind(): Promise<string> {
  const version = await valgrindVersion();
  if (version !== undefined) return version;
  throw new MissingValgrindError(
    "--instructions needs valgrind on the PATH, and it is not there: install it, as with 'apt-get install valgrind'. It runs on Linux",
  );
}

/** Memory to allow for a process under callgrind. */
const BYTES_OF_A_PROCESS = 2 ** 30;

/** Returns how many processes may count instructions in parallel. They do not affect each other's counts. */
export function countingLanes(): number {
  return Math.max(1, Math.min(availableParallelism(), Math.floor(process.availableMemory() / BYTES_OF_A_PROCESS)));
}

export interface CountOptions {
  /** A number above 0 that seeds `Math.random` and the hashes of strings and objects. */
  readonly seed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Time limit for one count. Programs run about fifty times slower under callgrind. */
const COUNT_LIMIT_MS = 900_000;

/**
 * Counts one benchmark. The process has exited when the promise settles.
 * @throws the signal's reason
 */
export async function countInstructions(
  benchmark: CountedBenchmark,
  { seed, clock, signal }: CountOptions,
): Promise<CountAnswer> {
  signal.throwIfAborted();
  await using cleanup = new AsyncDisposableStack();
  const folder = makeTemporaryFolder('count');
  cleanup.defer(() => discardFolder(folder));
  const command = ['valgrind', ...valgrindArgs({ ...benchmark, folder }, seed)];
  await shareWithTree(benchmark.project, [folder]);
  const valgrind = startInTree(command, {
    cwd: benchmark.project,
    signal,
  });
  const limitMs = raisedTimeoutMs(COUNT_LIMIT_MS);
  let isLate = false;
  cleanup.defer(
    clock.schedule(limitMs, () => {
      isLate = true;
      valgrind.kill();
    }),
  );
  const end = await valgrind.ended;
  signal.throwIfAborted();
  const answer = await readFile(join(folder, ANSWER_FILE), 'utf8').catch(() => undefined);
  if (answer !== undefined) return JSON.parse(answer) as CountAnswer;
  const ending = end.startError === undefined ? `ended (${describeEnd(end)})` : describeEnd(end);
  const how = isLate ? `did not end within ${limitMs} ms (--step-timeout raises the limit)` : ending;
  const stderr = valgrind.stderrTail();
  return { is: 'failed', error: `the process under valgrind ${how}${stderr && `: ${stderr}`}` };
}

function valgrindArgs(job: CountJob, seed: number): string[] {
  return [
    '--tool=callgrind',
    '--quiet',
    // Ignore .valgrindrc and VALGRIND_OPTS, which could change the content of a dump.
    '--command-line-only=yes',
    '--instr-atstart=no',
    `--vgdb-prefix=${join(job.folder, VGDB_PREFIX)}`,
    // V8 generates code at run time, so valgrind must check for self-modifying code.
    '--smc-check=all-non-file',
    '--separate-threads=yes',
    `--dump-before=${MARKER}`,
    `--callgrind-out-file=${join(job.folder, DUMP_FILE).replaceAll('%', '%%')}`,
    process.execPath,
    ...NODE_FLAGS,
    // Make V8 compile and collect garbage on the main thread, at points that do not depend on the clock.
    '--predictable',
    '--predictable-gc-schedule',
    `--hash-seed=${seed}`,
    `--random-seed=${seed}`,
    '--expose-gc',
    sourcePath('harness/benchmarks/micro/instructions/program.ts'),
    JSON.stringify(job),
  ];
}

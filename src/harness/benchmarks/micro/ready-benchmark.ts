// Prepares a benchmark for measuring: validates it, runs its set-up and detects whether it is asynchronous.

import { systemClock } from '../../../runtime/clock.ts';
import { describeEnd, startProgram } from '../../../runtime/program.ts';
import type { Benchmark, Counts, ProcessBenchmark } from './benchmark.ts';
import { isThenable } from './thenable.ts';

export interface SelfTimed {
  /**
   * Calls the operation `calls` times, and returns the measured milliseconds. A benchmark has this if it has
   * hooks around each call, or reports its own time. `operation` is then never called directly.
   */
  readonly timeCalls?: (calls: number) => Promise<number>;
}

export interface ReadyBenchmark extends SelfTimed {
  /** The declared kind, or that of the first call. Later calls of a 'sync' operation may still return promises. */
  readonly kind: 'sync' | 'async';
  readonly operation: () => unknown;
  readonly operationsPerCall: number;
  readonly count: (() => Counts | Promise<Counts>) | undefined;
  /** Whether the benchmark runs a command, so that child processes do the measured work. */
  readonly isProcess: boolean;
  readonly firstCallMs: number;
}

const OUTPUT_TAIL_LENGTH = 2_000;

/** Whether the benchmark has an operation to take samples of. */
export function isTimed({ kind }: Benchmark): boolean {
  return kind !== 'count' && kind !== 'sized';
}

/**
 * Sets the benchmark up, and calls its operation once to see whether it returns a promise.
 * @throws what the operation throws; TypeError if it is declared synchronous but returns a promise;
 * RangeError for a bad `operationsPerCall`
 */
export async function getReady(benchmark: Benchmark & SelfTimed): Promise<ReadyBenchmark> {
  const { count } = benchmark;
  if (benchmark.kind === 'count' || benchmark.kind === 'sized')
    throw new TypeError(`a benchmark of the kind '${benchmark.kind}' has no operation to time`);
  if (benchmark.kind === 'process') {
    const operation = () => runCommand(benchmark);
    const startMs = systemClock.now();
    await refuseRunner(benchmark);
    return { kind: 'async', operation, operationsPerCall: 1, count, isProcess: true, firstCallMs: systemClock.now() - startMs };
  }
  const { operation, operationsPerCall = 1, setUp } = benchmark;
  if ('sizes' in benchmark && typeof operation !== 'function')
    throw new TypeError("a benchmark with sizes needs kind: 'sized', and a function start(size)");
  if (typeof operation !== 'function') throw new TypeError(`a benchmark's operation must be a function, not ${typeof operation}`);
  if (!Number.isInteger(operationsPerCall) || operationsPerCall < 1)
    throw new RangeError(`operationsPerCall must be an integer >= 1, not ${operationsPerCall}`);
  await setUp?.();
  const { timeCalls } = benchmark;
  if (timeCalls !== undefined) {
    const firstCallMs = await timeCalls(1);
    return { kind: 'async', operation, operationsPerCall, count, isProcess: false, firstCallMs, timeCalls };
  }
  const startMs = systemClock.now();
  const result = operation();
  const isPromise = isThenable(result);
  if (benchmark.kind === 'sync' && isPromise) {
    // Handle a rejection here, or it would be unhandled and end the process.
    await Promise.resolve(result).catch(() => undefined);
    throw new TypeError(
      "the benchmark is declared 'sync', but it returned a promise: only starting the work would be measured. Give it kind: 'async'",
    );
  }
  await result;
  const kind = benchmark.kind ?? (isPromise ? 'async' : 'sync');
  return { kind, operation, operationsPerCall, count, isProcess: false, firstCallMs: systemClock.now() - startMs };
}

/** Runs the command once. @throws Error if it fails, or is itself a benchmark runner */
async function refuseRunner(benchmark: ProcessBenchmark): Promise<void> {
  // Import lazily: the gate starts a process for every round, and this module would double its start-up time.
  const { whyNotTimed } = await import('../formats/figures.ts');
  const command = benchmark.command.join(' ');
  let why = whyNotTimed(command);
  let end = '';
  if (why === undefined)
    await runCommand(benchmark, (text) => {
      why ??= whyNotTimed(command, end + text);
      end = (end + text).slice(-OUTPUT_TAIL_LENGTH);
    });
  if (why !== undefined) throw new Error(why);
}

/** Resolves with exit code 0. @throws Error with the command and the end of its standard error */
async function runCommand({ command, environment }: ProcessBenchmark, onOutput?: (text: string) => void): Promise<number> {
  const program = startProgram(command, {
    stdio: ['ignore', onOutput ? 'pipe' : 'ignore', 'pipe'],
    env: { ...process.env, ...environment },
  });
  if (onOutput) program.child.stdout?.setEncoding('utf8').on('data', onOutput);
  const end = await program.ended;
  if (end.code === 0) return end.code;
  if (end.startError !== undefined)
    throw new Error(
      `'${command.join(' ')}' cannot be started: ${end.startError.message}. Install the program, or correct the benchmark's command`,
    );
  throw new Error(`'${command.join(' ')}' ended with ${describeEnd(end)}: ${program.stderrTail()}`);
}

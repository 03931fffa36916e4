// A run as a function, for tests and scripts. It happens in a process of its own. So it can enter
// namespaces, and the caller's event loop, fake timers and module cache do not touch it.

// These declarations and zod's name types of Node, which a user's tsconfig.json may not load.
/// <reference types="node" preserve="true" />

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { open, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serialize } from 'node:v8';
import { known } from '../runtime/assert.ts';
import { didYouMean } from '../runtime/did-you-mean.ts';
import type { Duration } from '../runtime/duration.ts';
import { entryPoint } from '../runtime/entry-point.ts';
import { EXIT } from '../runtime/exit-code.ts';
import { makeTemporaryFolder } from '../runtime/temporary-folder.ts';
import { readRun } from '../harness/result/files.ts';
import type { Run, ScenarioResult } from '../harness/result/schema.ts';
import type { Scenario, System } from '../harness/scenario/scenario.ts';
import type { Order } from './run-order.ts';

export type { Run, ScenarioResult };

export interface RunOptions {
  /** Ends the load as Ctrl-C does. What was measured until then is the result. */
  readonly signal?: AbortSignal | undefined;
  /** Repeats the arrivals, keys and faults of the run that had it. Default: a fresh one. */
  readonly seed?: number | undefined;
  /** How long every load lasts. Default: the scenario's. */
  readonly duration?: Duration | undefined;
  /** Length of the warm-up. Default: the scenario's. */
  readonly warmup?: Duration | undefined;
  /** Replaces the scenario's system, such as `external({ httpEndpoints })`. It has no functions. */
  readonly system?: System | undefined;
  /** Added to the environment, where the scenario's file and its programs find them. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Where to create the result's folder. Default 'results'. */
  readonly results?: string | undefined;
}

export interface RunResult {
  /** Whether `exitCode` is 0. */
  readonly passed: boolean;
  /** As of the command: 95 an answer was wrong, 96 invalid, 99 thresholds, 105 aborted. */
  readonly exitCode: number;
  /** Why it did not pass, the most serious first. */
  readonly reasons: readonly string[];
  /** Counts, times, thresholds and findings. A flow's checks are in `ownMetrics`, not in `checks`. */
  readonly scenario: ScenarioResult;
  /** All of run.json. */
  readonly run: Run;
  /** Path of the folder with run.json and report.html. */
  readonly folder: string;
  /** What the command would have printed, up to its last MiB. Good as an assertion's message. */
  readonly output: string;
}

/** The run did not take place, as when its scenario is invalid. The message says why. */
export class RunError extends Error {
  override readonly name = 'RunError';
  /** As of the command: 104 for an invalid scenario. */
  readonly exitCode: number;

  constructor(message: string, exitCode: number) {
    super(message);
    this.exitCode = exitCode;
  }
}

const MAX_OUTPUT_BYTES = 2 ** 20;

const OPTIONS = Object.keys({
  signal: true,
  seed: true,
  duration: true,
  warmup: true,
  system: true,
  env: true,
  results: true,
} satisfies Record<keyof RunOptions, true>);

/**
 * Runs a scenario as `windtunnel run` does, and prints nothing. When the promise settles, all that
 * the run started has ended. A run that does not pass resolves too.
 * @param scenario its file, or the scenario itself if it has no functions
 * @throws RunError if nothing was run; the signal's reason if it was aborted before that
 * @example
 * ```ts
 * import { run } from '@windtunnel/harness/run';
 * const result = await run('./shop.scenario.ts', { duration: '5s', env: { SHOP: 'http://127.0.0.1:3000' } });
 * if (!result.passed) throw new Error(result.output);
 * console.log(result.scenario.totals.okPerSecond);
 * ```
 */
export async function run(scenario: Scenario<string, string> | string | URL, options: RunOptions = {}): Promise<RunResult> {
  refuseUnknown(options);
  const { signal, env, results = 'results', seed, duration, warmup, system } = options;
  signal?.throwIfAborted();
  const given = scenario instanceof URL ? fileURLToPath(scenario) : scenario;
  const work = makeTemporaryFolder('run');
  try {
    const order: Order = {
      scenario: given,
      seed,
      duration,
      warmup,
      system,
      results: resolve(results),
      copy: join(work, 'copy.json'),
    };
    await writeFile(join(work, 'order'), serialized(order), { mode: 0o600 });
    const { exitCode, output } = await carryOut(work, env, signal);
    const whole = existsSync(order.copy) ? await readRun(order.copy) : undefined;
    if (whole === undefined || whole.scenarios.length === 0) {
      signal?.throwIfAborted();
      throw new RunError(output.replaceAll(/^windtunnel: /gm, '').trim() || 'the process of the run was killed', exitCode);
    }
    const folder = join(order.results, whole.id);
    const first = known(whole.scenarios[0], 'a scenario');
    return {
      passed: exitCode === EXIT.passed,
      exitCode,
      reasons: whole.exit.reasons,
      scenario: first,
      run: whole,
      folder,
      output,
    };
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

function refuseUnknown(options: RunOptions): void {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown === undefined) return;
  const advice = unknown.startsWith('report')
    ? "; make reports from the result's folder: windtunnel report FOLDER --reporter junit"
    : didYouMean(unknown, OPTIONS) || `; it has ${OPTIONS.join(', ')}`;
  throw new RunError(`run() has no option '${unknown}'${advice}`, EXIT.configuration);
}

function serialized(order: Order): Buffer {
  const path = pathOfCode(order.scenario, 'scenario') ?? pathOfCode(order.system, 'system');
  if (path === undefined) return serialize(order);
  throw new RunError(
    `${path} is not plain data, and other processes and threads need it: save the scenario as a file, and give run() its path`,
    EXIT.configuration,
  );
}

/** Finds a function, or an object that a copy would lose, such as a form. */
function pathOfCode(value: unknown, path: string): string | undefined {
  if (typeof value === 'function') return path;
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return undefined;
  const tag = Object.prototype.toString.call(value);
  if (!/^\[object (Object|Array|ArrayBuffer|Date)\]$/.test(tag)) return path;
  return Object.entries(value).reduce<string | undefined>(
    (found, [key, each]) => found ?? pathOfCode(each, `${path}.${key}`),
    undefined,
  );
}

/** Output goes to a file, because programs that inherit a pipe would keep it open. */
async function carryOut(
  work: string,
  env: RunOptions['env'],
  signal: AbortSignal | undefined,
): Promise<Pick<RunResult, 'exitCode' | 'output'>> {
  const file = await open(join(work, 'output'), 'a+');
  const program = fileURLToPath(entryPoint(new URL('./run-program.ts', import.meta.url), import.meta.url));
  const child = spawn(process.execPath, [program, join(work, 'order')], {
    env: { ...process.env, NO_COLOR: '1', GITHUB_STEP_SUMMARY: '', ...env },
    stdio: ['pipe', file.fd, file.fd],
  });
  // The end of its input interrupts it. That also happens if this process dies.
  const stop = (): void => void child.stdin?.destroy();
  signal?.addEventListener('abort', stop);
  if (signal?.aborted === true) stop();
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    const { size } = await file.stat();
    const length = Math.min(size, MAX_OUTPUT_BYTES);
    const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
    return { exitCode: code ?? EXIT.error, output: buffer.toString() };
  } finally {
    signal?.removeEventListener('abort', stop);
    stop();
    await file.close();
  }
}

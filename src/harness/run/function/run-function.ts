// Runs a scenario from a test or script. The run happens in a child process, so that it can enter
// namespaces, and so that the caller's event loop, fake timers and module cache do not affect it.

// These declarations and those of zod refer to Node's types, which a user's tsconfig.json may not load.
/// <reference types="node" preserve="true" />

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { known } from '../../../runtime/assert.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import type { Duration } from '../../../runtime/duration.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { readRun } from '../../result/storage/files.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { CHILD_PROGRAM, RESULT_COPY, type RunOrder } from '../child-order.ts';
import { startChildRun } from '../child-run.ts';
import type { Scenario, System } from '../../scenario/scenario.ts';

export type { Run, ScenarioResult };

export interface RunOptions {
  /** Ends the load as Ctrl-C does. The result covers the time until then. */
  readonly signal?: AbortSignal | undefined;
  /** Seed of an earlier run, to repeat its arrivals, keys and faults. Default: a random seed. */
  readonly seed?: number | undefined;
  /** How long every load lasts. Default: the scenario's. */
  readonly duration?: Duration | undefined;
  /** Length of the warm-up. Default: the scenario's. */
  readonly warmup?: Duration | undefined;
  /** Replaces the scenario's system, such as `external({ httpEndpoints })`. The system must not contain functions. */
  readonly system?: System | undefined;
  /** Environment variables to add, for the scenario's file and the programs that it starts. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Where to create the result's folder. Default 'results'. */
  readonly results?: string | undefined;
}

export interface RunResult {
  /** Whether `exitCode` is 0. */
  readonly passed: boolean;
  /** The exit code of `windtunnel run`: 95 a response was wrong, 96 invalid, 99 thresholds, 105 aborted. */
  readonly exitCode: number;
  /** The reasons why the run did not pass, the most serious first. */
  readonly reasons: readonly string[];
  /** Counts, times, thresholds and findings. A flow's checks are in `ownMetrics`, not in `checks`. */
  readonly scenario: ScenarioResult;
  /** The whole content of run.json. */
  readonly run: Run;
  /** Path of the folder with run.json and report.html. */
  readonly folder: string;
  /** The last MiB of the text that `windtunnel run` would have printed. Useful as an assertion's message. */
  readonly output: string;
}

/** The run could not start, for example because the scenario is invalid. The message says why. */
export class RunError extends Error {
  override readonly name = 'RunError';
  /** The exit code of `windtunnel run`: 104 for an invalid scenario. */
  readonly exitCode: number;

  constructor(message: string, exitCode: number) {
    super(message);
    this.exitCode = exitCode;
  }
}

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
  const order: RunOrder = {
    kind: 'run',
    scenario: scenario instanceof URL ? fileURLToPath(scenario) : scenario,
    seed,
    duration,
    warmup,
    system,
    results: resolve(results),
  };
  refuseCode(order);
  const child = await startChildRun({
    command: [process.execPath, CHILD_PROGRAM],
    order,
    readResult: readCopy,
    env: { NO_COLOR: '1', GITHUB_STEP_SUMMARY: '', ...env },
    stdout: 'capture',
    stderr: 'capture',
    signal,
  }).outcome;
  const { output } = child;
  const exitCode = child.end.code ?? EXIT.error;
  if (child.problem !== undefined) {
    signal?.throwIfAborted();
    // The warnings that the child has printed may explain its error.
    const warnings = output.replaceAll(/^windtunnel: /gm, '');
    throw new RunError(`${warnings}${child.problem}`.trim(), exitCode);
  }
  return {
    passed: exitCode === EXIT.passed,
    exitCode,
    reasons: child.result.exit.reasons,
    scenario: known(child.result.scenarios[0], 'a scenario'),
    run: child.result,
    folder: join(order.results, child.result.id),
    output,
  };
}

/** Reads the child's copy of run.json. Returns undefined if the child did not get as far as running the scenario. */
async function readCopy(temporaryFolder: string): Promise<Run | undefined> {
  const file = join(temporaryFolder, RESULT_COPY);
  const copy = existsSync(file) ? await readRun(file) : undefined;
  return copy?.scenarios.length === 0 ? undefined : copy;
}

function refuseUnknown(options: RunOptions): void {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown === undefined) return;
  const advice = unknown.startsWith('report')
    ? "; make reports from the result's folder: npx --no-install windtunnel report FOLDER --reporter junit"
    : didYouMean(unknown, OPTIONS) || `; it has ${OPTIONS.join(', ')}`;
  throw new RunError(`run() has no option '${unknown}'${advice}`, EXIT.configuration);
}

function refuseCode(order: RunOrder): void {
  const path = pathOfCode(order.scenario, 'scenario') ?? pathOfCode(order.system, 'system');
  if (path === undefined) return;
  throw new RunError(
    `${path} is not plain data, so it cannot be sent to other processes and threads: save the scenario as a file, and give run() its path`,
    EXIT.configuration,
  );
}

/** Returns the path of the first value that cannot be sent to a child process, such as a function or a FormData. */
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

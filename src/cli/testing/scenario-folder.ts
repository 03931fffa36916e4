// A folder with a scenario for each test. The scenario's name appears in the command lines of all
// its cluster's processes, so that the folder can make sure that none outlives the test.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import { readRun } from '../../harness/result/storage/files.ts';
import type { Run } from '../../harness/result/schema.ts';
import { processesNaming } from '../../harness/systems/testing/processes.ts';
import { ALLOW_OUTAGES } from './outages.ts';
import { type Running, start } from './windtunnel.ts';

const PATIENCE = { timeout: 60_000, interval: 50 };

export interface ScenarioFolder {
  /** A new path for each test. */
  readonly path: string;
  readonly scenario: string;
  /** Writes a short scenario with registers and elements on the reference cluster. Returns its path. */
  write(options: ScenarioText): string;
  /**
   * Writes another scenario and returns its path. @param text options without name and description
   */
  writeOwn(text: string): string;
  /** Like `start`, but ends the process before the test ends. */
  start(...options: Parameters<typeof start>): Running;
  /** Reads the only result in the folder. */
  resultOf(results: string): Promise<Run>;
}

interface ScenarioText {
  /** Duration of every load. Default '4s'. */
  readonly duration?: string;
  /** Default '500ms'. */
  readonly warmup?: string;
  /** Default 3. */
  readonly nodes?: number;
  /** Time limit of an operation, also after the load has ended. Default '10s'. */
  readonly timeout?: string;
  /** Further options of the scenario, as text. */
  readonly more?: string;
}

/**
 * A load that leaves CPU time to other tests, which a closed loop does not.
 * @param users few keep the history easy to check; arrivals that find none are dropped
 */
export function light(duration: string, workload: object, users = 4): object {
  return { executor: 'constant-arrival-rate', rate: 40, duration, preAllocatedVUs: 4, maxVUs: users, workload };
}

/** A time limit that no operation reaches on an overloaded machine. It also lets a generator be 15 s late. */
export const LONG_TIMEOUT = '10m';

/**
 * Options of a scenario, as text, that allow failures and dropped arrivals. Clients that reach no node fail
 * at once, whatever their timeout, and an overloaded machine may need any time to recover.
 */
export const ALLOW_COST_OF_FAULTS = `recovery: '1h',
  thresholds: ${JSON.stringify(ALLOW_OUTAGES)},`;

/** Waits until a run that is under way has saved a result that meets the condition, and returns that result. */
export function waitUntilSaved(results: string, isReached: (run: Run) => boolean): Promise<Run> {
  return vi.waitFor(
    async () => {
      const run = await readRun(join(results, readdirSync(results)[0] ?? 'no result'));
      expect(isReached(run), 'the saved result meets the condition').toBe(true);
      return run;
    },
    { timeout: 100_000, interval: 200 },
  );
}

/** Whether an operation of the first scenario has succeeded. */
export function isUnderLoad({ scenarios }: Run): boolean {
  return (scenarios[0]?.totals.ok ?? 0) > 0;
}

/** Call once per file. It sets up and cleans up around each test. */
export function scenarioFolder(prefix: string): ScenarioFolder {
  const running: Running[] = [];
  let path: string;
  let scenario: string;
  beforeEach(() => {
    path = mkdtempSync(join(tmpdir(), `windtunnel-${prefix}-`));
    scenario = `s${path
      .slice(-6)
      .toLowerCase()
      .replaceAll(/[^a-z0-9]/g, '0')}`;
  });
  afterEach(async () => {
    for (const { child, ended } of running.splice(0)) {
      child.kill('SIGKILL');
      await ended;
    }
    // The cluster's name, which begins with the scenario's, is in the command line of every node.
    await vi.waitFor(() => expect(processesNaming(`${scenario}-`)).toEqual([]), PATIENCE);
    rmSync(path, { recursive: true, force: true });
  });
  const writeOwn = (text: string): string => {
    const file = join(path, `${scenario}.ts`);
    writeFileSync(file, `export default { name: '${scenario}', description: 'a short one', ${text} };`);
    return file;
  };
  return {
    get path() {
      return path;
    },
    get scenario() {
      return scenario;
    },
    write: ({ duration = '4s', warmup = '500ms', nodes, timeout = '10s', more = '' }) =>
      writeOwn(
        `warmup: '${warmup}', warmupLimit: '1s', recovery: '1s', operationTimeout: '${timeout}',
          ${nodes === undefined ? '' : `system: { kind: 'reference', nodes: ${nodes} },`}
          loads: {
            registers: { executor: 'constant-arrival-rate', rate: 60, duration: '${duration}', preAllocatedVUs: 10, maxVUs: 600, gracefulStop: '${timeout}', workload: { kind: 'registers', keys: 3 } },
            elements: ${JSON.stringify({ ...light(duration, { kind: 'set' }, 600), gracefulStop: timeout })},
          },
          ${more}`,
      ),
    writeOwn,
    start(args, options) {
      // Whatever a killed run leaves is removed with the folder.
      const run = start(args, { ...options, env: { TMPDIR: path, ...options?.env } });
      running.push(run);
      return run;
    },
    async resultOf(results) {
      const [only = '', ...more] = readdirSync(results);
      expect(more).toEqual([]);
      return readRun(join(results, only));
    },
  };
}

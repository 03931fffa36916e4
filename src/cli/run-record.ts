// Collects a run's results, and writes run.json and its page after each part.

import { rmdir } from 'node:fs/promises';
import type { Clock } from '../runtime/clock.ts';
import { errorMessage } from '../runtime/error-message.ts';
import { writePage } from '../harness/page/write-page.ts';
import { exitOf } from '../harness/report/exit.ts';
import { captureEnvironment } from '../harness/result/environment.ts';
import { createResultFolder, resultId, writeRun } from '../harness/result/files.ts';
import {
  type Microbenchmark,
  type ObserverCost,
  type Run,
  SCHEMA_VERSION,
  type ScenarioResult,
} from '../harness/result/schema.ts';
import { commandWithoutSecrets } from '../harness/result/secrets.ts';

export interface SavedRun {
  readonly run: Run;
  readonly path: string;
  /** Path of the page. Undefined if it could not be made. */
  readonly page: string | undefined;
}

type Known = Pick<Run, 'id' | 'startedAt' | 'command' | 'profile' | 'environment'>;

export class RunRecord {
  readonly folder: string;
  readonly #known: Known;
  readonly #clock: Clock;
  yardstick: Run['yardstick'];
  microbenchmarks: readonly Microbenchmark[] = [];
  readonly scenarios: ScenarioResult[] = [];
  observerCost: ObserverCost | undefined;

  private constructor(folder: string, known: Known, clock: Clock) {
    this.folder = folder;
    this.#known = known;
    this.#clock = clock;
  }

  /** Makes the result's folder in `results`. */
  static async create(results: string, profile: string | undefined, clock: Clock): Promise<RunRecord> {
    const startedWallMs = clock.wallTime();
    const environment = await captureEnvironment(clock);
    const { id, folder } = await createResultFolder(results, resultId(startedWallMs, environment.git));
    const known = {
      id,
      startedAt: new Date(startedWallMs).toISOString(),
      command: commandWithoutSecrets(process.argv.slice(2)),
      ...(profile !== undefined && { profile }),
      environment,
    };
    return new RunRecord(folder, known, clock);
  }

  /** @param underWay unfinished scenarios */
  soFar(status: Run['status'], underWay: readonly ScenarioResult[] = []): Run {
    const { yardstick, scenarios, observerCost } = this;
    const microbenchmarks = [...this.microbenchmarks];
    return {
      schema: 'windtunnel-run',
      schemaVersion: SCHEMA_VERSION,
      status,
      ...this.#known,
      finishedAt: new Date(this.#clock.wallTime()).toISOString(),
      yardstick,
      microbenchmarks,
      scenarios: [...scenarios, ...underWay],
      ...(observerCost && { observerCost }),
      exit: exitOf({ status, microbenchmarks, scenarios, observerCost }),
    };
  }

  async save(status: Run['status']): Promise<SavedRun> {
    const run = this.soFar(status);
    return { run, path: await writeRun(this.folder, run), page: await pageOf(run, this.folder) };
  }

  /** Removes the folder if nothing has been saved. */
  async abandon(): Promise<void> {
    await rmdir(this.folder).catch(() => {});
  }
}

/** Writes the page. A failure is only reported, because the results do not depend on it. */
async function pageOf(run: Run, folder: string): Promise<string | undefined> {
  try {
    return await writePage(run, folder);
  } catch (error) {
    process.stderr.write(`windtunnel: no page: ${errorMessage(error)}\n`);
    return undefined;
  }
}

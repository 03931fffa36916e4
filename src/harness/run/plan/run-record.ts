// Collects a run's results. Writes run.json periodically, and run.json and the HTML page at the end.

import { renameSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm, rmdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { secretsOfEnvironment } from '../../../runtime/hidden-values.ts';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import type { Warn } from '../../../telemetry/otel-variables.ts';
import { answerRun, exitOf } from '../../report/text/verdict/exit.ts';
import { html } from '../../report/formats/html.ts';
import { captureEnvironment } from '../../result/environment.ts';
import { checkRun, createResultFolder, resultId, RUN_FILE, writeRun } from '../../result/storage/files.ts';
import { layOut } from '../../result/storage/layout.ts';
import { type Microbenchmark, type ObserverCost, type Run, SCHEMA_VERSION, type ScenarioResult } from '../../result/schema.ts';
import { runWithoutSecrets } from '../../result/storage/secrets.ts';
import { decide } from '../../verdict/decide.ts';
import { attemptWrite } from '../display/attempt-write.ts';
import { makeReport } from '../display/make-report.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { planQuestions } from '../../verdict/planned-questions.ts';
import { RESULT_FOLDER_VARIABLE } from '../run-file.ts';

/** Tells which of the result's files were written successfully. */
export interface Saved {
  readonly hasResult: boolean;
  readonly hasPage: boolean;
}

const SAVE_EVERY_MS = 2_000;
/** Share of this thread's time that saving an unfinished run should take. */
const SAVING_SHARE = 0.01;
/**
 * If saving is slow, saves become rarer. The time between two saves then grows to at most this share of the run's time so far,
 * which limits what a killed run loses.
 */
const LOSABLE_SHARE = 0.1;

type Known = Pick<Run, 'id' | 'startedAt' | 'command' | 'profile' | 'environment'>;

interface RecordOptions {
  readonly results: string;
  readonly scenarios: readonly ValidScenario[];
  readonly profile?: string | undefined;
  readonly command?: readonly string[];
}

export class RunRecord {
  readonly folder: string;
  readonly #known: Known;
  readonly #clock: Clock;
  /** The scenarios whose questions the run must answer. */
  planned: readonly ValidScenario[];
  yardstick: Run['yardstick'];
  microbenchmarks: readonly Microbenchmark[] = [];
  readonly scenarios: ScenarioResult[] = [];
  observerCost: ObserverCost | undefined;
  /** Returns the partial result of the current scenario. Undefined before its load has begun. */
  underWay: (() => ScenarioResult) | undefined;
  #dueMs = -Infinity;

  private constructor(folder: string, known: Known, planned: readonly ValidScenario[], clock: Clock) {
    this.folder = folder;
    this.#known = known;
    this.planned = planned;
    this.#clock = clock;
  }

  /** Makes the result's folder in `results`. */
  static async create({ results, scenarios, profile, command = [] }: RecordOptions, clock: Clock): Promise<RunRecord> {
    rememberSecrets(secretsOfEnvironment(process.env));
    const startedWallMs = clock.wallTime();
    const environment = await captureEnvironment(clock);
    const name = resultId(startedWallMs, environment.git);
    const isFinal = process.env[RESULT_FOLDER_VARIABLE] === results;
    const { id, folder } = isFinal ? { id: name, folder: results } : await createResultFolder(results, name);
    const known = {
      id,
      startedAt: new Date(startedWallMs).toISOString(),
      command: [...command],
      ...(profile !== undefined && { profile }),
      environment,
    };
    return new RunRecord(folder, known, scenarios, clock);
  }

  get id(): string {
    return this.#known.id;
  }

  /** Path of run.json. */
  get path(): string {
    return join(this.folder, RUN_FILE);
  }

  /** Path of the HTML report. */
  get page(): string {
    return join(this.folder, html.defaultFile);
  }

  /** Whether nothing has been measured yet. */
  get isEmpty(): boolean {
    return this.scenarios.length + this.microbenchmarks.length === 0 && this.observerCost === undefined;
  }

  /**
   * Returns the run with all results so far.
   * @param underWay partial results of unfinished scenarios
   */
  soFar(status: Run['status'], underWay: readonly ScenarioResult[] = []): Run {
    const { yardstick, observerCost } = this;
    const scenarios = this.scenarios.map((scenario) => ({ ...scenario, reasons: decide(scenario) }));
    const microbenchmarks = [...this.microbenchmarks];
    const judged = { status, microbenchmarks, scenarios, observerCost };
    const planned = this.planned.flatMap(planQuestions);
    return runWithoutSecrets({
      schema: 'windtunnel-run',
      schemaVersion: SCHEMA_VERSION,
      status,
      ...this.#known,
      finishedAt: new Date(this.#clock.wallTime()).toISOString(),
      yardstick,
      microbenchmarks,
      scenarios: [...scenarios, ...underWay],
      ...(observerCost && { observerCost }),
      questions: answerRun(judged, planned),
      exit: exitOf(judged, planned),
    });
  }

  /** Calls `saveUnfinished` if the next save is due. Saves are rare enough not to affect the measurement. */
  saveIfDue(): void {
    if (this.#clock.now() >= this.#dueMs) this.saveUnfinished();
  }

  /**
   * Replaces run.json with the run so far, so that the results survive if this process is killed. Synchronous, so that the write
   * ends before the next benchmark or signal handler runs. On failure, the previous file is kept.
   */
  saveUnfinished(): void {
    const startMs = this.#clock.now();
    const temporary = `${this.path}.tmp-${process.pid}`;
    try {
      const run = { ...this.soFar('interrupted', this.underWay && [this.underWay()]), unfinished: true };
      const { data, error } = checkRun(run);
      if (error !== undefined) throw error;
      writeFileSync(temporary, layOut(data, ['configuration']));
      renameSync(temporary, this.path);
    } catch {
      // Ignore the error: if it persists, the final `save` reports it.
      void rm(temporary, { force: true }).catch(() => {});
    }
    const endMs = this.#clock.now();
    const ageMs = this.#clock.wallTime() - Date.parse(this.#known.startedAt);
    this.#dueMs = endMs + Math.max(SAVE_EVERY_MS, Math.min((endMs - startMs) / SAVING_SHARE, ageMs * LOSABLE_SHARE));
  }

  /**
   * Writes run.json and the page, and warns of what could not be written. If the
   * folder has no room, the result goes to the temporary folder.
   */
  async save(run: Run, warn: Warn): Promise<Saved> {
    const hasResult = await attemptWrite(`${this.path} was not written`, () => writeRun(this.folder, run), warn);
    if (!hasResult) await attemptWrite('a copy of the result could not be saved either', () => saveElsewhere(run, warn), warn);
    const writePage = () => makeReport({ reporter: html }, run, { resultPath: this.path });
    return { hasResult, hasPage: hasResult && (await attemptWrite('no page', writePage, warn)) };
  }

  /** Removes the folder if nothing has been saved. */
  async abandon(): Promise<void> {
    await rmdir(this.folder).catch(() => {});
  }
}

async function saveElsewhere(run: Run, warn: Warn): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'windtunnel-result-'));
  const path = await writeRun(folder, run).catch(async (error: unknown) => {
    await rmdir(folder);
    throw error;
  });
  warn(`the result is in ${path}`);
}

// Plays each try of a search as an ordinary run of a scenario, so that its thresholds, checkers and findings are the usual ones.

import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatRate } from '../../../runtime/numbers.ts';
import { fitToFileLimit } from '../../load/generators/file-limit.ts';
import { othersShareOf } from '../../observe/findings/usage.ts';
import { findMachineLimit, MachineMeter, measureOthersShare } from '../../observe/resources/machine-meter.ts';
import type { RateTry } from '../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { isChecked, keepsData, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import { KeptSystem } from '../kept-system.ts';
import { withNotes } from '../pass-failures.ts';
import { HiddenSettingError } from '../profilers/profiler-guard.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { runScenario } from '../run.ts';
import { failedResult } from '../scenario-result.ts';
import { IterationTimer } from './iteration-timer.ts';
import { endsSearch, judgeTry } from './judge-try.ts';
import { findLimitingResource } from './limiting-resource.ts';
import type { MaxRateOptions } from './options.ts';
import type { PlayedTry, TriedSystem, TryOrder } from './tried-system.ts';
import { shareRate, toTryScenario } from './try-scenario.ts';

export interface SearchOptions extends RunScenarioOptions {
  readonly maxRate: MaxRateOptions;
  /** Gets the scenario of each try before it runs, with a few words for the progress line. */
  readonly onTry?: ((scenario: ValidScenario, label: string) => void) | undefined;
  /** Gets each try that has been judged. */
  readonly onTried?: ((tried: RateTry) => void) | undefined;
}

export interface ScenarioTry extends PlayedTry {
  readonly result: ScenarioResult;
  /** Where the try's files are until the search ends. */
  readonly folder: string;
  /** The output of a k6 script's `handleSummary`. */
  readonly printed: readonly Parameters<NonNullable<RunScenarioOptions['print']>>[];
}

export class ScenarioTries implements TriedSystem<ScenarioTry>, AsyncDisposable {
  readonly isFresh: boolean;
  readonly restart: (() => Promise<void>) | undefined;
  readonly #scenario: ValidScenario;
  readonly #options: SearchOptions;
  readonly #kept: KeptSystem | undefined;
  readonly #folders: string[] = [];
  #idleSinceMs = -Infinity;

  constructor(scenario: ValidScenario, options: SearchOptions) {
    const { isLaunched } = factsOf(scenario.system);
    this.#scenario = scenario;
    this.#options = options;
    this.isFresh = isLaunched && needsFreshSystem(scenario, options);
    const kept = isLaunched && !this.isFresh ? new KeptSystem(join(options.folder, `${scenario.name}.logs`)) : undefined;
    this.#kept = kept;
    this.restart = kept && (() => kept.stop());
  }

  async play(order: TryOrder): Promise<ScenarioTry> {
    const { clock, signal, maxRate, onTry, print } = this.#options;
    const notes: string[] = [];
    const resized = toTryScenario(this.#scenario, order, maxRate.generators);
    const scenario = this.#options.agents === undefined ? fitToFileLimit(resized, (note) => notes.push(note)) : resized;
    onTry?.(scenario, describeOrder(order));

    const timer = new IterationTimer();
    const meter = new MachineMeter();
    const printed: ScenarioTry['printed'][number][] = [];
    let othersShare = 0;
    const measured = await this.#run(scenario, {
      listener: timer,
      beforeLoad: async () => {
        const restMs = this.#idleSinceMs + order.restMs - clock.now();
        if (restMs > 0) {
          this.#options.onStep('letting the system rest', 'starting');
          await sleep(clock, restMs, signal).catch(() => {});
        }
        othersShare = await measureOthersShare(clock, signal);
      },
      onProgress: (progress) => {
        meter.sample(progress.elapsedMs);
        this.#idleSinceMs = clock.now();
        this.#options.onProgress(progress);
      },
      ...(print && { print: (...line) => void printed.push(line) }),
    });
    const result = withNotes(measured, notes);

    const isConfirmation = order.purpose === 'confirmation';
    let tried = judgeTry(result, { ...order, isConfirmation, loads: shareRate(this.#scenario) });
    if (!tried.held) {
      const during = { fromMs: scenario.warmupMs, toMs: scenario.totalDurationMs };
      // The CPU time of members is known, so other programs can be measured during the try itself.
      if (result.machineUse !== undefined && result.memberResources !== undefined) othersShare = othersShareOf(result, during);
      const machine = findMachineLimit(meter.sharesDuring(during), othersShare);
      tried = { ...tried, resource: findLimitingResource(tried, result, scenario, machine) };
    }
    const isLast = endsSearch(result, tried);
    const folder = await this.#setFilesAside();
    const unanswered = result.totals.info;
    return { tried, result, folder, printed, endsSearch: isLast, iterationMs: timer.iterationMs, unanswered };
  }

  /** Puts the files of this try where its result names them, and prints its script's summary. */
  async report({ folder, printed }: ScenarioTry): Promise<void> {
    await rename(folder, this.#ownFolder).catch(ignoreMissing);
    for (const line of printed) this.#options.print?.(...line);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#kept?.stop();
    for (const folder of this.#folders) await discardFolder(folder);
  }

  get #ownFolder(): string {
    return join(this.#options.folder, this.#scenario.name);
  }

  /** Rejects only for the first try. A later error becomes a result, so that the search keeps what it has found. */
  async #run(scenario: ValidScenario, own: Partial<RunScenarioOptions>): Promise<ScenarioResult> {
    const { traces, seed, clock, signal } = this.#options;
    const keptSystem = this.#kept;
    const startedWallMs = clock.wallTime();
    try {
      return await runScenario(scenario, {
        ...this.#options,
        ...own,
        keptSystem,
        traces: traces && { ...traces, receiveFromMembers: keptSystem?.receivers },
        // Tries that share a system must not draw the same "unique" names.
        drawStream: `try ${this.#folders.length + 1}`,
        keepsHeldThresholds: true,
        singleOperations: undefined,
      });
    } catch (error) {
      if (this.#folders.length === 0 || error instanceof HiddenSettingError) throw error;
      const failed = failedResult(scenario, seed, startedWallMs, errorMessage(error));
      return signal.aborted ? { ...failed, status: 'interrupted', statusReason: 'interrupted by the user' } : failed;
    }
  }

  async #setFilesAside(): Promise<string> {
    const folder = `${this.#ownFolder}.try-${this.#folders.length + 1}`;
    this.#folders.push(folder);
    await rename(this.#ownFolder, folder).catch(ignoreMissing);
    return folder;
  }
}

/** Hooks and checkers may rely on the data of a new system. Profilers and links that read calls serve one load. */
function needsFreshSystem({ hooks, loads, readCalls, system }: ValidScenario, { profiles }: RunScenarioOptions): boolean {
  if (hooks !== undefined || profiles === true || readCalls !== false || factsOf(system).store !== undefined) return true;
  return Object.values(loads).some(({ workload }) => isChecked(workload) || keepsData(workload));
}

function describeOrder({ purpose, rate }: TryOrder): string {
  if (purpose === 'probe') return 'waiting for recovery';
  return `${purpose === 'try' ? 'trying' : 'confirming'} ${formatRate(rate)}/s`;
}

/** A try that failed to start may have no folder. */
function ignoreMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}

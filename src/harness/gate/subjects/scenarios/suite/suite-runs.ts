// Runs the tests of one commit against the system of one commit, each time on a fresh system.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type PlayedSuite, playSuite } from '../../../../run/suite/play-suite.ts';
import { playForPlans } from '../../../../run/suite/play-for-plans.ts';
import { addPlans } from '../../../../result/plans/statement-plan.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { findSuiteTimeout } from '../../../../survey/suite/suite-timeouts.ts';
import { SUITE_FILES, SUITE_LOG } from '../../../../systems/suite/test-suite.ts';
import { compareTrackedFiles } from '../../../trees/tracked-files.ts';
import { ExperimentError } from '../../../../compare/rounds/experiment.ts';
import { describeBreak, mayUseSqlite, withUnseenSqlite } from '../counts/sqlite-counts.ts';
import { type LoadContext, makeSurroundings } from '../loads/count-load.ts';
import { SideLauncher } from '../side-launcher.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { attempt } from '../../../../../runtime/attempt.ts';
import { formatDuration } from '../../../../../runtime/duration.ts';
import { factsOf } from '../../../../systems/registry.ts';
import { coversPath, selectTestFiles, type TestFiles } from './test-files.ts';

export interface SuiteRun extends PlayedSuite {
  readonly side: Side;
  /** The files that it took from the other commit. */
  readonly replacedFiles: ReadonlyMap<string, string | undefined>;
  /** The path of the command's output, beside gate.json. */
  readonly log: string;
}

/** Two steps take the default wait from 2 s to 125 ms. Below that, hardly any request would be alone. */
const MAX_SHORTER_WAITS = 2;

export class SuiteRuns {
  /** The runs without profilers. */
  readonly all: SuiteRun[] = [];
  /** Whether the user has set --tests-wait. */
  readonly hasOwnWait: boolean;
  /** Replaces the default of --tests-wait in further runs. */
  maxWaitMs: number | undefined;
  /** Whether further runs get the agents that count SQLite's statements. */
  countsSqlite = false;
  /** Says why `maxWaitMs` is below the default. */
  shorterWaitNote: string | undefined;
  #shorterWaits = 0;
  readonly #scenario: ValidScenario;
  readonly #context: LoadContext;
  readonly #launcher: SideLauncher;

  constructor(scenario: ValidScenario, context: LoadContext) {
    this.#scenario = scenario;
    this.#context = context;
    this.hasOwnWait = factsOf(scenario.system).testSettings?.maxWaitMs !== undefined;
    this.#launcher = new SideLauncher(scenario.name, context);
    this.#launcher.routeTable.keepMentioned(
      [...context.thresholds, ...context.acceptances, ...context.gaps].map(({ benchmark }) => benchmark),
    );
  }

  /**
   * Returns the files in which the tests of the two commits differ.
   * @param ofHead has shown which files start a server
   */
  async findTestFiles({ end }: SuiteRun): Promise<TestFiles & { readonly unmatched: readonly string[] }> {
    const { trees, signal, virtualMachine } = this.#context;
    const { all, changed } = virtualMachine
      ? { all: [], changed: virtualMachine.changedFiles ?? [] }
      : await compareTrackedFiles(trees.base.folder, trees.head.folder, signal);
    const { command = '', files: listed = [] } = factsOf(this.#scenario.system).testSettings ?? {};
    const readIn = (side: Side, path: string) => attempt(() => readFileSync(join(trees[side].folder, path), 'utf8'));
    const readText = (path: string): string => readIn('head', path) ?? readIn('base', path) ?? '';
    return {
      ...selectTestFiles(changed, { listed, command, serverFiles: end.serverFiles, readText }),
      unmatched: listed.filter((entry) => !all.some((path) => coversPath(entry, path))),
    };
  }

  /**
   * @param moved the files that this run takes from the other commit
   * @param purpose a repeat reads no plans, because that adds to the CPU time that it must confirm
   * @throws ExperimentError that names the side; the signal's reason
   */
  play(side: Side, moved: readonly string[] = [], purpose: 'first' | 'repeat' | 'profiles' = 'first'): Promise<SuiteRun> {
    const isProfiled = purpose === 'profiles';
    const wantedPlans = purpose === 'first' ? 'all' : 'none';
    const { trees, signal, sides } = this.#context;
    const { name } = this.#scenario;
    const other = side === 'base' ? trees.head : trees.base;
    const replacedFiles = new Map(moved.map((path) => [path, [join(other.folder, path)].find(existsSync)]));
    return this.#launcher.withSide(side, makeSurroundings(this.#context, `tests ${this.all.length}`), async (options) => {
      const playWith = (maxWaitMs: number | undefined): Promise<PlayedSuite> =>
        playSuite(
          { ...this.#scenario, system: sides[side].system },
          { ...options, replacedFiles, maxWaitMs, isSurveyed: isProfiled, wantedPlans, countsSqlite: this.countsSqlite },
        );
      const played = isProfiled ? await playWith(this.maxWaitMs) : await this.#avoidTimeouts(playWith);
      signal.throwIfAborted();
      const kept = join(name, `${this.all.length + 1}-${side}`);
      const run = { ...played, side, replacedFiles, log: join(kept, SUITE_LOG) };
      if (isProfiled) return run;
      this.#keepFiles(join(options.folder, name), kept);
      this.all.push(run);
      return run;
    });
  }

  /** Adds to a run the plans for which it came too late. Rejects like `play`. */
  async addLatePlans({ side, replacedFiles, links }: SuiteRun): Promise<void> {
    // A query may also have asked for a table that did not exist yet.
    const failed = new Set(links.byName().flatMap(({ name, calls, errors }) => (errors === calls ? name : [])));
    const late = [...links.plans.values()].filter(({ reading }) => reading.kind === 'unread' && reading.isLate === true);
    const names = [...new Set(late.map(({ name }) => name))].filter((name) => !failed.has(name));
    if (names.length === 0) return;
    const { sides, onNote } = this.#context;
    onNote?.('The tests remove their tables or their database, so they run again until the query plans can be read.');
    const plans = await this.#launcher.withSide(side, makeSurroundings(this.#context, 'plans'), (options) =>
      playForPlans({ ...this.#scenario, system: sides[side].system }, names, { ...options, replacedFiles }),
    );
    addPlans(links.plans, plans.values());
  }

  /** Resolves with a further run of HEAD if that has SQLite's statements, and otherwise with the first. @throws the signal's reason */
  async addSqlite(plain: SuiteRun): Promise<SuiteRun> {
    const { clock, onNote } = this.#context;
    if (!(await mayUseSqlite(plain.reading, this.#context, clock))) return plain;
    onNote?.('The tests run again, with agents that see the queries inside a process.');
    const giveUp = (reason: string | undefined): SuiteRun => {
      this.countsSqlite = false;
      return { ...plain, reading: withUnseenSqlite(plain.reading, reason) };
    };
    this.countsSqlite = true;
    try {
      const counted = await this.play('head');
      const [failure] = counted.problems.filter(({ kind }) => !plain.problems.some((each) => each.kind === kind));
      if (failure === undefined && counted.deaths.length <= plain.deaths.length)
        return counted.reading.sqlite?.isCounted === true ? counted : giveUp(counted.reading.sqlite?.whyUnseen);
      // The commit is not blamed for what the agents may have caused.
      this.all.splice(-1, 1, { ...counted, deaths: [] });
      return giveUp(describeBreak(`see ${counted.log} beside gate.json`));
    } catch (error) {
      if (!(error instanceof ExperimentError)) throw error;
      return giveUp(describeBreak(error.message));
    }
  }

  /** Repeats tests that have run into their own timeouts, with shorter waits for a turn. Later runs keep a wait that has helped. */
  async #avoidTimeouts(playWith: (maxWaitMs: number | undefined) => Promise<PlayedSuite>): Promise<PlayedSuite> {
    const { signal, onNote } = this.#context;
    let played = await playWith(this.maxWaitMs);
    const isWaitChosen = this.hasOwnWait || (this.maxWaitMs !== undefined && this.shorterWaitNote === undefined);
    if (isWaitChosen) return played;
    while (this.#shorterWaits < MAX_SHORTER_WAITS && played.deaths.length === 0 && !signal.aborted) {
      const { evidence, shorterWaitMs } = findSuiteTimeout(played.end, played.waits) ?? {};
      if (shorterWaitMs === undefined) break;
      this.#shorterWaits++;
      const wait = formatDuration(shorterWaitMs);
      onNote?.(`The tests have run into a timeout, so they run again, and a request waits at most ${wait} for its turn.`);
      played = await playWith(shorterWaitMs);
      if (played.end.failure !== undefined) continue;
      this.maxWaitMs = shorterWaitMs;
      this.shorterWaitNote = `The test command failed ${evidence}. It passed when requests waited at most ${wait} for their turns, which can leave counts as ranges. For exact counts, raise that timeout, or use fewer test workers.`;
    }
    return played;
  }

  /** Keeps the logs of every run, and the reports of the first, which has HEAD's own tests. */
  #keepFiles(folder: string, target: string): void {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const path = relative(folder, join(entry.parentPath, entry.name));
      if (entry.isFile() && (this.all.length === 0 || !path.startsWith(SUITE_FILES)))
        this.#context.profiles.set(join(target, path), readFileSync(join(folder, path)));
    }
  }
}

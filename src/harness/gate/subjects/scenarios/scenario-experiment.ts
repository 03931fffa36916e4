// Adapts a scenario to the gate's `Experiment` interface. Both sides use the same harness and seed, so they see the same arrivals,
// keys and faults.
//
// All rounds on the same systems share the luck of their processes, such as what the JIT compiler did. So the rounds that confirm
// a slowdown get new systems, unless luck cannot explain it.

import { known } from '../../../../runtime/assert.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { growthOf } from '../../../compare/figures/grown-parts.ts';
import { routeKey } from '../../../observe/calls/call.ts';
import type { GatedScenario } from '../../../result/documents/gate.ts';
import { type Acceptance, type GateRow, findRatio, type GrowthRow, isMeasured } from '../../../result/documents/rows.ts';
import type { Growth } from '../../../result/documents/growth.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { executorOf } from '../../../workloads/executors/registry.ts';
import { accept, type AcceptedGap } from '../../lists/accepted.ts';
import { matchesThreshold, type Threshold } from '../../lists/thresholds.ts';
import {
  DisturbedError,
  type Experiment,
  ExperimentError,
  type Metric,
  type Pair,
  type RoundKind,
  type Surroundings,
  ViolationError,
} from '../../../compare/rounds/experiment.ts';
import { type Side, SIDES } from '../benchmarks/paired-round.ts';
import { listReplicas } from '../../../observe/costs/cluster.ts';
import { BrokenLimits } from './broken-limits.ts';
import type { ComparedCosts } from './costs/cost-answers.ts';
import { gateCosts } from './costs/gate-costs.ts';
import { startGrowingSides } from './joint-growth.ts';
import { costFigures, describeCallCounters } from './figures/cost-figures.ts';
import { alwaysFails, type CountedRoute, isMuchSlower, pairRoutes, type PassReadings } from './counts/counted-routes.ts';
import { judgeCounts, type JudgedCounts } from './counts/judge-counts.ts';
import { findCpuSuspects, judgeCpuSuspects, planConfirmation } from './counts/judge-cpu.ts';
import { completeCounts, listUnreached } from './counts/late-routes.ts';
import { SpanCounts } from './counts/span-counts.ts';
import { planCounting } from './counts/count-plan.ts';
import { COUNTING_AGAIN, countWithAgents, mayUseSqlite, type SqliteContext } from './counts/sqlite-counts.ts';
import type { SurveyReading } from '../../../survey/survey.ts';
import { FULL_PASS, type PassPlan, playProfiledPass, withProgress } from './counts/play-pass.ts';
import { type Figure, MIN_SERVICE_RATIO, type SideRound } from './figures/figure.ts';
import { failureShares, inTurns, overallFigures, requestTimes } from './figures/request-figures.ts';
import { allowDuration, allowDurationOverall } from './figures/min-duration.ts';
import { checkSide, judgeTrial, type LoadTrial, MissedThresholdError } from './round-verdict.ts';
import { compareRouteCpu, type ProfiledRoute, recordRouteCpu } from './route-cpu.ts';
import type { RunningSide } from './running-side.ts';
import { ScenarioMetrics } from './scenario-metrics.ts';
import { makeDefaultTraces, SideLauncher, type SideLauncherOptions } from './side-launcher.ts';
import { answerDeaths, answerOmitted } from './scenario-questions.ts';
import { SideSessions } from './side-sessions.ts';
import { listUncompared, thresholdFigures } from './figures/threshold-figures.ts';
import { findRestartReason, shortened, turnLengthMs, toCountable, withConstantLoads } from './turn-plan.ts';
import { findNewViolation } from './violations.ts';
import { listNames } from '../../../report/text/comparison/change.ts';
import { makeLabeller } from '../../../report/text/gate/gate-changes.ts';
import { askRoute } from '../../lists/listed-ids.ts';
import type { GrowthOptions } from '../../../run/growth-pass.ts';
import { areProfilesOff } from '../../../run/steps/with-profiler.ts';
import { cannotPass, compareGrowth, type JudgedGrowth, warnOfEmptyRoutes } from './counts/judge-growth.ts';
import { playCountingPass } from './counts/shared-server.ts';
import { askAbout } from '../../../verdict/gate-questions.ts';

export interface ScenarioExperimentOptions extends SideLauncherOptions, SqliteContext {
  /** The load of BASE, if it is not that of HEAD. Such sides must get no rounds. */
  readonly baseScenario?: ValidScenario | undefined;
  /** The entries of thresholds.json. */
  readonly thresholds?: readonly Threshold[];
  /** The entries of accepted.json that apply. */
  readonly acceptances?: readonly Acceptance[];
  readonly gaps?: readonly AcceptedGap[];
  /** The share that --min-change gives. */
  readonly minChange?: number | undefined;
  /** The duration that --min-change gives. */
  readonly minChangeMs?: number | undefined;
  /** Whether no rounds follow the counts. */
  readonly countsOnly?: boolean | undefined;
  readonly growth?: GrowthOptions | undefined;
  /** Default: `turnLengthMs`. */
  readonly turnMs?: number | undefined;
  /** Whether every round starts fresh systems, even if the scenario allows turns. */
  readonly restart?: boolean | undefined;
}

/** Length of that round for a scenario that is gated in turns. */
const TRACED_MS = 5_000;

/** Disposing stops the systems that still run. */
export class ScenarioExperiment implements Experiment, AsyncDisposable {
  readonly kind = 'scenario';
  readonly id: string;
  /** Sentences for the result. */
  readonly notes = new Set<string>();
  /** Whether timed rounds follow the counts. */
  hasRounds: boolean;
  /** Whether the counts have HEAD's queries, or why not. */
  queries: Pick<SurveyReading, 'hasStatements' | 'sqlite'> = {};
  readonly #scenario: ValidScenario;
  /** The scenario with the loads of its turns. */
  readonly #constant: ValidScenario;
  readonly #options: ScenarioExperimentOptions;
  readonly #launcher: SideLauncher;
  readonly #sessions: SideSessions;
  readonly #scenarios: Readonly<Record<Side, ValidScenario>>;
  readonly #turnMs: number;
  readonly #spans = new SpanCounts();
  /** Single requests can be compared even if the sides have different loads. */
  #comparesCpu: boolean;
  #metrics: ScenarioMetrics;
  #counts: JudgedCounts | undefined;
  /** The single requests of the systems without agents, whose times count. */
  #plainCounts: JudgedCounts | undefined;
  #costs: ComparedCosts | undefined;
  readonly #limits: BrokenLimits;
  #dataGrowth: JudgedGrowth | undefined;
  /** The single requests of a later pass than the counts. */
  #latestRoutes: readonly ProfiledRoute[] | undefined;
  /** Why the systems could not be started or counted. */
  #failure: ExperimentError | undefined;
  #latestKind: RoundKind = 'first';
  #toConfirm: readonly Metric[] = [];
  /** Whether the systems of the first rounds have been replaced. */
  #hasRestarted = false;
  #slicedRounds = 0;

  constructor(scenario: ValidScenario, options: ScenarioExperimentOptions) {
    const { sides, restart, turnMs } = options;
    this.id = scenario.name;
    this.hasRounds = options.countsOnly !== true;
    this.#comparesCpu = this.hasRounds;
    this.#scenario = scenario;
    this.#options = options;
    this.#limits = new BrokenLimits(this.id);
    this.#launcher = new SideLauncher(this.id, options);
    const entries = [options.thresholds, options.acceptances, options.gaps].flatMap((list = []) =>
      list.map(({ benchmark }) => benchmark),
    );
    this.#launcher.routeTable.keepMentioned(entries);
    this.#constant = withConstantLoads(scenario).scenario;
    this.#turnMs = turnMs ?? turnLengthMs(this.#constant);
    this.#scenarios = { base: options.baseScenario ?? scenario, head: scenario };
    const findReason = (side: Side) => findRestartReason(this.#scenarios[side], [sides.base, sides.head]);
    this.#sessions = new SideSessions({
      launcher: this.#launcher,
      scenarios: this.#scenarios,
      turnMs: this.#turnMs,
      restartedBecause: restart === true ? '--restart was given' : (findReason('head') ?? findReason('base')),
      onConflict: () => {
        this.#metrics = this.#createMetrics();
        this.#noteRestarts();
      },
    });
    this.#metrics = this.#createMetrics();
    if (restart !== true) this.#noteRestarts();
  }

  get metrics(): readonly Metric[] {
    return this.#metrics.metrics;
  }

  /** The answers that belong to no metric. */
  get answers(): Question[] {
    const answers = [
      ...(this.#counts?.questions ?? []),
      ...(this.#costs?.answers ?? []),
      ...this.deaths,
      ...(this.#dataGrowth ? [this.#dataGrowth.question] : []),
    ];
    if (this.#options.countsOnly === true)
      return [...answers, ...listUnreached(this.#scenario, [...answers, ...(this.#counts?.losses ?? []).map(askAbout)])];
    if (!this.hasRounds) return answers;
    const broken = new Set(this.#limits.subjects.map(({ id }) => id));
    const uncompared = listUncompared(this.#scenario, this.#hasTurns).filter(({ name }) => !broken.has(name));
    return [...answers, ...answerOmitted(this.id, this.#metrics.omitted), ...uncompared];
  }

  get deaths(): Question[] {
    return answerDeaths(this.id, this.#launcher.deaths);
  }

  get isClearlyWorse(): boolean {
    const { acceptances = [], minChange = 0 } = this.#options;
    const changes = [this.#counts?.changes, this.#dataGrowth?.changes, this.#costs?.subjects, this.#limits.subjects];
    const counts = changes.flatMap((each: readonly GateRow[] = []) => each).filter(isMeasured);
    if (counts.some((row) => accept(row, acceptances).verdict === 'slower' && (findRatio(row) ?? 1) >= 1 + minChange))
      return true;
    // If the slowdown may be accepted, the other figures decide the gate.
    return acceptances.length === 0 && this.#metrics.hasClearSlowdown(Math.log1p(minChange));
  }

  get summary(): GatedScenario {
    const { omitted } = this.#metrics;
    const measures = [...new Set([...this.#metrics.measures, ...(this.#spans.isEmpty ? [] : ['calls' as const])])];
    const { restartedBecause } = this.#sessions;
    const routes = this.#counts?.questions.filter(({ topic, answer }) => topic === 'route' && answer === 'held');
    const hasTurns = restartedBecause === undefined && this.hasRounds;
    const notes = [
      ...(hasTurns ? withConstantLoads(this.#scenario).notes : []),
      ...(this.#counts?.notes ?? []),
      ...this.notes,
      ...this.#launcher.violations.notes,
    ];
    const countedCosts = this.#costs?.subjects.filter(({ type }) => type === 'cost').length ?? 0;
    const counted = {
      name: this.id,
      ...(this.#dataGrowth && { dataGrowth: this.#dataGrowth.measured }),
      ...(routes && { countedRoutes: routes.length }),
      ...(countedCosts > 0 && { countedCosts }),
      ...(notes.length > 0 && { notes }),
    };
    if (!this.hasRounds) return { ...counted, countsOnly: true, measures };
    const routeCpu = recordRouteCpu(this.#latestRoutes ?? this.#plainCounts?.routes ?? []);
    return {
      ...counted,
      ...(routeCpu.length > 0 && { routeCpu }),
      ...(restartedBecause === undefined ? { turnMs: this.#turnMs } : { restartedBecause }),
      ...(this.#slicedRounds > 0 && { slicedRounds: this.#slicedRounds }),
      measures,
      ...(omitted > 0 && { omitted }),
    };
  }

  /**
   * Starts both systems, and compares their single requests. Systems that take turns may keep running.
   * @returns undefined if the scenario has nothing to count
   * @throws ExperimentError; the signal's reason
   */
  async count(given: Surroundings): Promise<JudgedCounts | undefined> {
    if (SIDES.some((side) => toCountable(this.#scenarios[side]) === undefined)) return undefined;
    const surroundings = withProgress(given, `${this.id}, counting single requests`, this.#options.onStep);
    try {
      await this.#sessions.start(surroundings);
      this.#options.onStep?.(`${this.id}, warming up`);
      const plan = planCounting(this.#judgeCounts, this.hasRounds);
      const readings = await playCountingPass(this.#sessions, this.#launcher, this.#scenario, plan, surroundings);
      this.#plainCounts = this.#judgeCounts(readings);
      const counted = await this.#addSqlite(readings, surroundings);
      this.#counts = counted === readings ? this.#plainCounts : this.#judgeCounts(counted);
      this.queries = counted.head;
      if (this.#options.growth === undefined) for (const note of warnOfEmptyRoutes(readings.head)) this.notes.add(note);
      this.#expectRoutes(this.#counts.routes, readings);
      for (const { load, operation } of this.#plainCounts.routes.filter(isMuchSlower))
        this.#metrics.suspect(`${load}: ${operation} p50`);
      return this.#counts;
    } catch (error) {
      if (error instanceof ExperimentError) this.#failure = error;
      throw error;
    }
  }

  /** Counts a cluster's costs on fresh systems. Undefined for another system, and if the sides do not run the same load. */
  async compareCosts(surroundings: Surroundings): Promise<ComparedCosts | undefined> {
    const { sides, thresholds = [], minChangeMs, onStep, baseScenario } = this.#options;
    if (listReplicas(this.#scenario).length === 0 || this.#failure !== undefined || baseScenario !== undefined) return undefined;
    if (!this.hasRounds) await this.#sessions.stop();
    const options = { launcher: this.#launcher, sides, thresholds, minChangeMs, onStep, isLastWord: !this.hasRounds };
    this.#costs = await gateCosts(this.#scenario, options, surroundings);
    for (const note of this.#costs?.notes ?? []) this.notes.add(note);
    return this.#costs;
  }

  /** Returns the thresholds that BASE has kept and HEAD has broken in every round. */
  judgeLimits(): GateRow[] {
    return this.#limits.subjects;
  }

  /** Measures both sides with more data, if that was asked for. Each gets a fresh system. Resolves with the figures that changed. */
  async compareDataGrowth(surroundings: Surroundings): Promise<readonly GrowthRow[]> {
    const { growth, thresholds = [] } = this.#options;
    if (growth === undefined || this.#failure !== undefined) return [];
    if (!this.hasRounds) await this.#sessions.stop();
    const grow = (side: Side, plan: GrowthOptions) => this.#launcher.grow(side, this.#scenarios[side], plan, surroundings);
    await using started = this.#hasTurns ? await startGrowingSides(grow, growth) : undefined;
    this.#dataGrowth = await compareGrowth(this.id, growth, thresholds, started?.grow ?? grow, (head) =>
      this.#launcher.explainGrowth(this.#scenario, growth, head, surroundings),
    );
    for (const note of this.#dataGrowth.notes) this.notes.add(note);
    if (this.hasRounds && cannotPass(this.#dataGrowth, this.#options)) {
      this.hasRounds = false;
      this.#comparesCpu = false;
      this.notes.add('The timed load was skipped, because the growth test already keeps the gate from passing.');
    }
    return this.#dataGrowth.changes;
  }

  /** Counts the timed routes that were too rare for the first counts. Resolves with `counted`, in which their rows are replaced. */
  async countRest(counted: readonly GateRow[], budgetMs: number, surroundings: Surroundings): Promise<readonly GateRow[]> {
    if (this.#counts === undefined) return counted;
    const timed = this.#metrics.listTimedRoutes(Object.keys(toCountable(this.#scenario)?.loads ?? {}));
    const shown = withProgress(surroundings, `${this.id}, counting rare routes`, this.#options.onStep);
    const play = (plan: PassPlan): Promise<PassReadings> =>
      this.queries.sqlite?.isCounted ? this.#sessions.playPassWithAgents(plan, shown) : this.#sessions.playPass(plan, shown);
    const counting = { scenario: this.id, play: this.#sessions.running && play, judge: this.#judgeCounts, budgetMs };
    const { changes, questions } = await completeCounts({ ...this.#counts, changes: counted }, timed, counting, shown);
    this.#counts = { ...this.#counts, questions };
    return changes;
  }

  /** Returns the counts that have changed by the spans of all rounds. */
  judgeSpans(): GateRow[] {
    return this.#spans.judge(this.id, this.#options.thresholds ?? []);
  }

  /** Returns the routes whose CPU time has risen although `judged` does not show it. New systems confirm each rise. */
  async judgeRouteCpu(judged: readonly GateRow[], given: Surroundings): Promise<GateRow[]> {
    const { thresholds = [], minChangeMs = 0, onStep } = this.#options;
    const isLarge = ({ base, head }: Pair): boolean => head - base >= minChangeMs;
    const { routes = [], roughRoutes } = this.#plainCounts ?? {};
    const suspects = findCpuSuspects(this.id, routes, judged, thresholds, roughRoutes).filter(({ record }) => isLarge(record));
    if (!this.#comparesCpu || suspects.length === 0 || given.signal.aborted) return [];
    const surroundings = withProgress(
      given,
      `${this.id}, confirming the CPU time of ${plural(suspects.length, 'route')}`,
      onStep,
    );
    try {
      if (!this.#hasRestarted) await this.#sessions.stop();
      await this.#sessions.warmUp(surroundings);
      this.#latestRoutes = pairRoutes(await this.#sessions.playPass(planConfirmation(suspects), surroundings));
    } catch (error) {
      if (error instanceof ExperimentError) this.notes.add(`An error ended the comparison of CPU times: ${error.message}`);
      else if (!surroundings.signal.aborted) throw error;
    }
    return judgeCpuSuspects(suspects, this.#latestRoutes ?? []).filter(isLarge);
  }

  /** Whether a side has failed to start, or has lost a member. */
  isBroken(side: Side): boolean {
    return this.#launcher.failedSides.has(side) || this.#launcher.deaths.some((death) => death.side === side);
  }

  /** Takes over the answers that other loads have added to those of `count`. */
  replaceCounts(merged: Pick<JudgedCounts, 'changes' | 'losses' | 'questions'>): void {
    this.#counts &&= { ...this.#counts, ...merged };
  }

  /** Plays a round that no metric sees, to learn where the load fails. */
  tryRound(surroundings: Surroundings): Promise<LoadTrial> {
    return judgeTrial(this.#sessions.playRound(surroundings), this.#acceptedFailures);
  }

  /**
   * Returns single requests of both sides. If those of `count` do not suffice, running systems get new ones, because they are warm
   * now and have the load's data.
   */
  async sampleRoutes(
    suffice: (routes: readonly CountedRoute[]) => boolean,
    surroundings: Surroundings,
  ): Promise<readonly CountedRoute[]> {
    // Only the systems with agents have timed SQLite's statements.
    if (this.queries.sqlite?.isCounted === true) return this.#counts?.routes ?? [];
    const routes = this.#latestRoutes ?? this.#counts?.routes ?? [];
    const hasCalls = routes.some(({ head }) => head.requests.some(({ calls }) => calls.length > 0));
    if (this.#sessions.running === undefined || !hasCalls || suffice(routes)) return routes;
    return pairRoutes(await this.#sessions.playPass({ first: FULL_PASS }, surroundings));
  }

  /**
   * Profiles single requests of both sides on fresh systems, after stopping those that have decided. Without turns, it does so only
   * if a route's CPU time has grown. Rejects like `play`.
   */
  async profileRoutes(isSlower: (route: CountedRoute) => boolean, surroundings: Surroundings): Promise<readonly CountedRoute[]> {
    const hadTurns = this.#hasTurns && this.hasRounds;
    if (this.#plainCounts === undefined) return [];
    const earlier = this.#latestRoutes ?? this.#plainCounts.routes;
    const gains = compareRouteCpu(earlier).filter(({ record }) => record.grew);
    if (!hadTurns && gains.length === 0) return [];
    if (areProfilesOff(this.#options)) return earlier;
    const smallest = (gains.findLast(({ route }) => isSlower(route)) ?? gains[0])?.record;
    await this[Symbol.asyncDispose]();
    const start = async (side: Side, cleanup: AsyncDisposableStack): Promise<RunningSide> => {
      const started = await this.startProfiled(side, surroundings, cleanup);
      // The slowdown may show only with the load's data.
      if (hadTurns) await started.play();
      return started;
    };
    const { readings, notes } = await playProfiledPass(
      start,
      smallest === undefined ? Infinity : smallest.head - smallest.base,
      surroundings,
    );
    for (const note of notes) this.notes.add(note);
    this.#latestRoutes = pairRoutes(readings).map((route) => ({
      ...route,
      unprofiled: earlier.find((each) => routeKey(each) === routeKey(route)),
    }));
    return this.#latestRoutes;
  }

  /** Starts a further system with profilers, which runs until `cleanup` is disposed. */
  startProfiled(side: Side, surroundings: Surroundings, cleanup: AsyncDisposableStack): Promise<RunningSide> {
    return this.#sessions.startSide(side, surroundings, cleanup, 'explains');
  }

  expectRerun(metrics: readonly Metric[]): void {
    this.#toConfirm = metrics;
  }

  async play(which: RoundKind, surroundings: Surroundings): Promise<readonly (Pair | undefined)[]> {
    if (this.#failure !== undefined) throw this.#failure;
    if (which === 'rerun' && this.#latestKind === 'first') await this.#prepareRerun();
    if (which !== this.#latestKind) this.#metrics.beginSession();
    this.#latestKind = which;
    const rounds = new Map<Side, SideRound>();
    const doubts: string[] = [];
    let missed: MissedThresholdError | undefined;
    const check = (side: Side, { result }: SideRound): void => {
      try {
        const doubt = checkSide(side, result, this.#acceptedFailures);
        if (doubt !== undefined) doubts.push(doubt);
      } catch (error) {
        // The other side must still run, to show whether it keeps the threshold.
        if (!(error instanceof MissedThresholdError)) throw error;
        missed ??= error;
      }
    };
    const { violations } = this.#launcher;
    let unchecked: SideRound | undefined;
    for await (const [side, round] of this.#sessions.playRound(surroundings)) {
      surroundings.signal.throwIfAborted();
      if (rounds.size === 0) this.#slicedRounds += Number(this.#sessions.isSliced);
      rounds.set(side, round);
      violations.add(side, round.result);
      const violation = findNewViolation(violations.found.head, violations.found.base);
      if (violation !== undefined && rounds.has('base')) throw new ViolationError(violation);
      // Only BASE's round can show whether the change is the cause.
      if (violation !== undefined) unchecked = round;
      else check(side, round);
    }
    if (unchecked !== undefined) check('head', unchecked);
    if (!this.#hasTurns && doubts.length === 0)
      this.#limits.add(known(rounds.get('base'), 'BASE has run').result, known(rounds.get('head'), 'HEAD has run').result);
    if (missed !== undefined) throw missed;
    const [base = [], head = []] = SIDES.map((side) => this.#figuresOf(side, rounds.get(side) as SideRound, doubts.length === 0));
    if (doubts.length === 0) for (const [side, { routes }] of rounds) this.#spans.add(side, routes);
    const pairs = this.#metrics.pair(base, head, doubts.at(-1));
    // The heaps of two processes can differ widely by chance, so the first processes cannot confirm their own difference.
    const hasFirstProcesses = which === 'rerun' && this.#hasTurns && !this.#hasRestarted;
    return pairs.map((pair, at) => (hasFirstProcesses && this.metrics[at]?.measure === 'resident' ? undefined : pair));
  }

  /**
   * Runs one more round in which the load is traced too, to find the parts of a request that grew. Rejects like `play`.
   */
  async growth(surroundings: Surroundings): Promise<Growth[]> {
    // Turns have shown whether the service sends spans. Without any, the round would only repeat that it got slower.
    if (this.#hasTurns && this.#spans.isEmpty) return [];
    const traces = makeDefaultTraces();
    const base = await this.#launcher.runWhole('base', this.#toExplained('base'), surroundings, { traces });
    surroundings.signal.throwIfAborted();
    const head = await this.#launcher.runWhole('head', this.#toExplained('head'), surroundings, { traces });
    return growthOf(base.result, head.result, MIN_SERVICE_RATIO);
  }

  /** Runs one side once more, with CPU profiles. Their files are below `folder`. Rejects like `play`. */
  async profile(side: Side, folder: string, surroundings: Surroundings): Promise<ScenarioResult> {
    return (await this.#launcher.runWhole(side, this.#toExplained(side), surroundings, { profiles: true, folder })).result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sessions.stop();
  }

  /** The routes that fail in both commits, and that the team has accepted as gaps. */
  get #acceptedFailures(): CountedRoute[] {
    const failing = this.#counts?.routes.filter(({ base, head }) => alwaysFails(base) && alwaysFails(head)) ?? [];
    return failing.filter((route) => this.#options.gaps?.some((gap) => matchesThreshold(askRoute(this.id, route), gap)));
  }

  get #hasTurns(): boolean {
    return this.#sessions.restartedBecause === undefined;
  }

  /** The scenario of a run that explains a slowdown. */
  #toExplained(side: Side): ValidScenario {
    const scenario = this.#scenarios[side];
    return this.#hasTurns ? shortened(withConstantLoads(scenario).scenario, TRACED_MS) : scenario;
  }

  async #addSqlite(plain: PassReadings, surroundings: Surroundings): Promise<PassReadings> {
    if (!(await mayUseSqlite(plain.head, this.#options, surroundings.clock))) return plain;
    this.#options.onStep?.(`${this.id}, ${COUNTING_AGAIN}`);
    return countWithAgents(plain, () => this.#sessions.playPassWithAgents(planCounting(this.#judgeCounts, false), surroundings));
  }

  readonly #judgeCounts = (readings: PassReadings): JudgedCounts =>
    judgeCounts(this.id, readings, this.#options.thresholds ?? []);

  #expectRoutes(routes: readonly CountedRoute[], { head }: PassReadings): void {
    for (const route of head.warmUp) {
      const load = this.#constant.loads[route.load];
      const isRepeated = routes.some((each) => each.load === route.load && each.name === route.name);
      if (load !== undefined && !isRepeated) this.#metrics.expectOnce(route, executorOf(load).demand(load).users);
    }
    this.#metrics.expect(routes);
  }

  #noteRestarts(): void {
    if (!this.#hasTurns && this.hasRounds)
      this.#options.onNote?.(
        `${this.id} runs whole and on fresh systems in every round, because ${this.#sessions.restartedBecause}.`,
      );
  }

  #createMetrics(): ScenarioMetrics {
    const overall = overallFigures(this.#scenario).map((each) =>
      this.#hasTurns ? inTurns(each, this.#constant, this.#turnMs) : each,
    );
    const named = thresholdFigures(this.#scenario, this.#hasTurns);
    return new ScenarioMetrics(this.id, [...overall, ...named], this.#options.thresholds ?? []);
  }

  #figuresOf(side: Side, round: SideRound, isTimed: boolean): Figure[] {
    const { result } = round;
    if (!isTimed) return failureShares(result);
    const overall = overallFigures(this.#scenario, result, round.timeShare);
    const missing = overall.find(({ value }) => value === undefined || value <= 0);
    if (missing !== undefined) throw new DisturbedError(`${side.toUpperCase()} has no ${this.id} ${missing.name}`);
    const named = thresholdFigures(this.#scenario, this.#hasTurns, round);
    const { minChangeMs = 0 } = this.#options;
    if (side === 'head') for (const note of describeCallCounters(result)) this.notes.add(note);
    const others = [...named, ...requestTimes(result), ...failureShares(result), ...costFigures(round, this.#counts?.routes)];
    const played = this.#hasTurns ? this.#constant : this.#scenario;
    return [
      ...overall.map((each) => allowDurationOverall(each, minChangeMs, played, round)),
      ...others.map((each) => allowDuration(each, minChangeMs)),
    ];
  }

  async #prepareRerun(): Promise<void> {
    if (!this.#hasTurns || this.isClearlyWorse) return;
    const rows = this.#toConfirm.map(({ label }) => ({ ...label, kind: 'scenario' as const }));
    const names = listNames(rows.map(makeLabeller(rows)));
    this.#options.onNote?.(`Restarting BASE and HEAD to confirm on fresh systems that ${names} got worse.`);
    await this.#sessions.stop();
    this.#hasRestarted = true;
  }
}

// Counts the costs of a cluster in both commits. A look runs a short scenario on a fresh system of each side. A part of the account
// gets further looks while one of its figures has risen without being certain or was cut off, or while the sides cannot be compared.

import { awaitAll } from '../../../../../runtime/wait.ts';
import { pairCosts } from '../../../../compare/figures/cost-rows.ts';
import { costLimit } from '../../../../compare/figures/cost-rule.ts';
import { ExperimentError, type Surroundings } from '../../../../compare/rounds/experiment.ts';
import { listLimitedCounters, nameCounter } from '../../../../observe/costs/own-counters.ts';
import type { CostAccount } from '../../../../result/parts/costs.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { factsOf, systemKind } from '../../../../systems/registry.ts';
import { type Side, SIDES } from '../../benchmarks/paired-round.ts';
import type { ScenarioSide } from '../scenario-sides.ts';
import type { SideLauncher } from '../side-launcher.ts';
import { answerCosts, type ComparedCosts, type CostEvidence, findViolation, type SideRun } from './cost-answers.ts';
import { type CostPart, type LookOrder, planCostParts } from './cost-parts.ts';
import { findDecidingRecoveryMs, MAX_SEARCH_MS, planLongerRecovery, withoutReplaced } from './cut-off-times.ts';
import { type CostRules, hasRisen, judgeCosts, type JudgedCost, keepWorst } from './judge-costs.ts';
import { MAX_RARE_LOOKS, withRareRise } from './rare-rises.ts';
import { withSteadyRise } from './steady-rises.ts';

/** No look begins that would end later, unless the gate would otherwise pass over a rise or a gap. */
const TIME_LIMIT_MS = 85_000;
const MAX_LOOKS = 4;
const CHECK_TIME_LIMIT_MS = 2_000;

export interface CostGateOptions extends Omit<CostRules, 'scenario' | 'namedCounters'> {
  readonly launcher: Pick<SideLauncher, 'runWhole'>;
  readonly sides: Readonly<Record<Side, ScenarioSide>>;
  /** Whether no timed rounds follow. */
  readonly isLastWord: boolean;
  readonly onStep?: ((step: string) => void) | undefined;
}

interface Look extends LookOrder {
  readonly part: CostPart;
}

interface PlayedLook {
  readonly part: CostPart;
  readonly tookMs: number;
  /** The shortest recovery of its faults. */
  readonly recoveryMs: number;
  readonly runs: readonly SideRun[];
}

/**
 * Resolves with undefined if the members turn out to be stateless replicas. The counts of routes judge those.
 * @throws the signal's reason
 */
export function gateCosts(
  scenario: ValidScenario,
  options: CostGateOptions,
  surroundings: Surroundings,
): Promise<ComparedCosts | undefined> {
  return new CostGate(scenario, options, surroundings).run();
}

class CostGate {
  readonly #scenario: ValidScenario;
  readonly #options: CostGateOptions;
  readonly #surroundings: Surroundings;
  readonly #rules: CostRules;
  readonly #played: PlayedLook[] = [];
  #runsAtOnce: boolean;

  constructor(scenario: ValidScenario, options: CostGateOptions, surroundings: Surroundings) {
    this.#scenario = scenario;
    this.#options = options;
    this.#surroundings = surroundings;
    this.#rules = { ...options, scenario: scenario.name, namedCounters: listNamedCounters(scenario) };
    this.#runsAtOnce = Object.values(options.sides).every(
      ({ system, systemFolder }) => systemKind(system).sharedBetweenRuns?.(system, systemFolder) === undefined,
    );
  }

  async run(): Promise<ComparedCosts | undefined> {
    const { clock, random } = this.#surroundings;
    const endMs = clock.now() + TIME_LIMIT_MS;
    const { calm, disturbed, ...faults } = planCostParts(this.#scenario, random.seed, this.#runsAtOnce);
    const parts = disturbed === undefined ? [calm] : [calm, disturbed];
    await this.#play({ part: calm, purpose: 'first', open: [] });
    if (this.#evidence.runs.every(({ result }) => result?.costs?.isCluster === false)) return undefined;
    for (let look = this.#chooseLook(parts, endMs); look !== undefined; look = this.#chooseLook(parts, endMs))
      await this.#play(look);
    return answerCosts(this.#evidence, { ...faults, scenario: this.#scenario.name, isLastWord: this.#options.isLastWord });
  }

  get #evidence(): CostEvidence {
    const runs = this.#played.flatMap((each) => each.runs);
    const looks = this.#played.map((each) => listAccounts(each, this.#played));
    const paired = pairCosts(
      looks.flatMap(({ base }) => base),
      looks.flatMap(({ head }) => head),
    );
    const rowsOfLooks = looks.map(({ base, head }) => pairCosts(base, head).rows);
    // A single system of each side may have had bad luck, such as a follower that never caught up.
    const requireSecondLook = (each: JudgedCost): JudgedCost => {
      const played = this.#played.filter(({ part }) => part.isAbout(each.row)).length;
      return each.trend === 'certain' && played < 2 ? { ...each, trend: 'likely' } : each;
    };
    const judged = judgeCosts(paired.rows, this.#rules).map(requireSecondLook);
    // A gate that has failed takes no further looks for a small or rare rise.
    if (judged.some(({ decides, trend }) => decides && trend === 'certain')) return { runs, paired, judged: keepWorst(judged) };
    const withSteady = judged.map((each) => withSteadyRise(each, rowsOfLooks, this.#rules));
    return { runs, paired, judged: keepWorst(withSteady.map((each) => withRareRise(each, rowsOfLooks, this.#rules))) };
  }

  #chooseLook(parts: readonly CostPart[], endMs: number): Look | undefined {
    const evidence = this.#evidence;
    if (findViolation(evidence.runs) !== undefined) return this.#retryBase(evidence);
    const unplayed = parts.find((part) => !this.#played.some((each) => each.part === part));
    if (unplayed !== undefined) return { part: unplayed, purpose: 'first', open: [], maxRecoveryMs: MAX_SEARCH_MS };
    const { unlike, onlyInBase, onlyInHead } = evidence.paired;
    const risen = evidence.judged.filter((each) => each.decides && hasRisen(each));
    const hasFailed = risen.some(({ trend }) => trend === 'certain');
    for (const part of parts) {
      const looks = this.#played.filter((each) => each.part === part);
      const doubts = risen.filter(({ row, trend }) => part.isAbout(row) && trend !== 'certain');
      const unpaired = [...unlike, ...onlyInBase, ...onlyInHead].filter(part.isAbout);
      const cutOff = evidence.judged.filter(({ row, isCutOff }) => isCutOff && !hasFailed && part.isAbout(row));
      const open = [...[...doubts, ...cutOff].map(({ row }) => row), ...unpaired].flatMap(({ fault }) => fault ?? []);
      const recoveryMs = looks.at(-1)?.recoveryMs ?? 0;
      // A rise that is likely needs no longer recovery to be confirmed.
      const longer =
        doubts.some(({ trend }) => trend === 'likely') && looks.length === 1 ? undefined : planLongerRecovery(cutOff, recoveryMs);
      if (longer !== undefined)
        return { part, purpose: longer.isSearch ? 'search' : 'confirmation', open, recoveryMs: longer.recoveryMs };
      const need = findNeed({
        looks: looks.filter((each) => each.recoveryMs === recoveryMs).length,
        doubts,
        hasFailed,
        isUnpaired: unpaired.length > 0,
        isLost: onlyInBase.some(part.isAbout),
        hasUnlikeFault: unlike.some((each) => part.isAbout(each) && each.kind === 'fault'),
      });
      const fits = looks.every(({ tookMs }) => this.#surroundings.clock.now() + tookMs <= endMs);
      if (need === 'urgent' || (need === 'if there is time' && fits))
        return { part, purpose: 'confirmation', open, recoveryMs, maxRecoveryMs: findDecidingRecoveryMs(evidence.judged) };
    }
    return undefined;
  }

  /** Whether a fault loses data often depends on its instant, so BASE gets further faults before the change is blamed. */
  #retryBase({ judged }: CostEvidence): Look | undefined {
    const latest = this.#played.at(-1);
    if (latest === undefined || !latest.part.isAbout({ kind: 'fault' })) return undefined;
    const { part, recoveryMs } = latest;
    const looks = this.#played.filter((each) => each.part === part).length;
    return looks < MAX_LOOKS
      ? { part, purpose: 'confirmation', open: [], recoveryMs, maxRecoveryMs: findDecidingRecoveryMs(judged) }
      : undefined;
  }

  async #play({ part, ...order }: Look): Promise<void> {
    const { clock, random, signal } = this.#surroundings;
    const startMs = clock.now();
    const earlier = this.#played.filter((each) => each.part === part).length;
    const { scenario, singleOperations, earlyRecovery } = part.plan(order);
    const surroundings = { ...this.#surroundings, random: random.fork(`look ${this.#played.length}`) };
    const options = {
      singleOperations,
      earlyRecovery,
      isForCosts: true,
      traces: undefined,
      checkTimeLimitMs: CHECK_TIME_LIMIT_MS,
    };
    const runSide = async (side: Side): Promise<SideRun> => {
      const systemId = `${scenario.name}-${side}-${surroundings.random.seed}`;
      try {
        return {
          side,
          result: (await this.#options.launcher.runWhole(side, scenario, surroundings, { ...options, systemId })).result,
        };
      } catch (error) {
        if (!(error instanceof ExperimentError)) throw error;
        return { side, problem: error.message };
      }
    };
    this.#options.onStep?.(`${scenario.name}, ${part.step}${earlier > 0 ? ' on fresh systems' : ''}`);
    const together = this.#runsAtOnce ? await awaitAll(SIDES.map(runSide)) : [];
    // The programs may need a port or a file for themselves. A side that is broken instead fails alone too.
    if (together.filter(({ result }) => result === undefined).length === 1) this.#runsAtOnce = false;
    const runs = together.filter(({ result }) => result !== undefined || this.#runsAtOnce);
    for (const side of earlier % 2 === 0 ? SIDES : SIDES.toReversed()) {
      if (!signal.aborted && !runs.some((each) => each.side === side)) runs.push(await runSide(side));
    }
    signal.throwIfAborted();
    this.#played.push({ part, runs, recoveryMs: earlyRecovery?.minMs ?? 0, tookMs: clock.now() - startMs });
  }
}

/** Returns the accounts of a look, without the figures that a look with a longer recovery has replaced. */
function listAccounts(look: PlayedLook, all: readonly PlayedLook[]): Record<Side, CostAccount[]> {
  const longer = all.filter(({ part, recoveryMs }) => part === look.part && recoveryMs > look.recoveryMs);
  const accountsOf = (side: Side, { runs }: PlayedLook): CostAccount[] =>
    runs.flatMap((run) => (run.side === side ? (run.result?.costs?.accounts ?? []) : []));
  const listSide = (side: Side): CostAccount[] => {
    const replacing = longer.flatMap((each) => accountsOf(side, each));
    return accountsOf(side, look).map((account) => withoutReplaced(account, replacing));
  };
  return { base: listSide('base'), head: listSide('head') };
}

interface PartState {
  /** The looks with the latest length of the recovery. */
  readonly looks: number;
  /** The figures that have risen without being certain. */
  readonly doubts: readonly JudgedCost[];
  /** Whether an account could not be compared, and whether only BASE has one. */
  readonly isUnpaired: boolean;
  readonly isLost: boolean;
  /** Whether the commits' requests took different ways at a fault. The few samples of a long fault often do by chance. */
  readonly hasUnlikeFault: boolean;
  /** Whether any figure of the gate is certain. */
  readonly hasFailed: boolean;
}

function findNeed({
  looks,
  doubts,
  isUnpaired,
  isLost,
  hasUnlikeFault,
  hasFailed,
}: PartState): 'urgent' | 'if there is time' | 'none' {
  const isLikely = doubts.some(({ trend }) => trend === 'likely');
  const isRareOpen = doubts.some(({ trend, rare }) => trend === 'likely' && rare !== undefined);
  if (looks >= (isRareOpen ? MAX_RARE_LOOKS : MAX_LOOKS)) return 'none';
  // A further look can only add a cause to the verdict.
  if (hasFailed) return isLikely && looks === 1 ? 'if there is time' : 'none';
  if (isLikely || hasUnlikeFault || doubts.some(isFarAbove)) return 'urgent';
  if (looks === 1 && (doubts.length > 0 || isLost)) return 'urgent';
  return doubts.length > 0 || isUnpaired ? 'if there is time' : 'none';
}

/** Whether the value exceeds the limit twice over. Scattered samples must not let such a rise pass for want of time. */
function isFarAbove({ row, limit, rare }: JudgedCost): boolean {
  return rare?.isFarAbove ?? row.head.value > costLimit(row, limit);
}

/** Returns the counters that a threshold limits, and those that the kind of system knows to be costs. */
function listNamedCounters(scenario: ValidScenario): Set<string> {
  const { counterRatios = [] } = factsOf(scenario.system);
  const ofCosts = counterRatios.filter(({ unit, better }) => unit === 'count' && better === 'lower');
  return new Set([...listLimitedCounters(scenario), ...ofCosts.map(({ total }) => total)].map(nameCounter));
}

// Counts the costs of a cluster in both commits. A look runs a short scenario on a fresh system of each side. A part of the account
// gets further looks while one of its figures has risen without being certain, or while the sides cannot be compared.

import { awaitAll } from '../../../../../runtime/wait.ts';
import { pairCosts } from '../../../../compare/figures/cost-rows.ts';
import { ExperimentError, type Surroundings } from '../../../../compare/rounds/experiment.ts';
import { listReplicas } from '../../../../observe/costs/cluster.ts';
import { aimOf, classifyFault } from '../../../../observe/costs/fault-names.ts';
import { listLimitedCounters, nameCounter } from '../../../../observe/costs/own-counters.ts';
import type { CostAccount } from '../../../../result/parts/costs.ts';
import type { SingleOperationPlan } from '../../../../run/run-options.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { factsOf, systemKind } from '../../../../systems/registry.ts';
import { type Side, SIDES } from '../../benchmarks/paired-round.ts';
import type { ScenarioSide } from '../scenario-sides.ts';
import type { SideLauncher } from '../side-launcher.ts';
import { findUnevenLoad } from '../turn-plan.ts';
import { answerCosts, type ComparedCosts, type CostEvidence, type SideRun } from './cost-answers.ts';
import { planCalmRun, planFaultRun, planFaults } from './cost-plan.ts';
import { type CostRules, hasRisen, judgeCosts, type JudgedCost } from './judge-costs.ts';

/** No look begins that would end later, unless the gate would otherwise pass over a rise or a gap. */
const TIME_LIMIT_MS = 85_000;
const MAX_LOOKS = 4;
/** The times of one look, if the sides run at once. Two such looks fit into the limit, with the starts of three processes. */
const TIMES = { loadMs: 4_000, singlesMs: 8_000, faultsMs: 22_000 };
const SINGLES = { rounds: 4, idleMs: 700, batchesMs: 800, timeoutMs: 5_000, mayPrecedeTeardown: true };
const CHECK_TIME_LIMIT_MS = 2_000;

export interface CostGateOptions extends Omit<CostRules, 'scenario' | 'namedCounters'> {
  readonly launcher: Pick<SideLauncher, 'runWhole'>;
  readonly sides: Readonly<Record<Side, ScenarioSide>>;
  /** Whether no timed rounds follow. */
  readonly isLastWord: boolean;
  readonly onStep?: ((step: string) => void) | undefined;
}

interface Part {
  readonly step: string;
  readonly isAbout: (account: Pick<CostAccount, 'kind'>) => boolean;
  /** @param open the faults that need more samples. Undefined in the first look */
  readonly plan: (open?: readonly CostAccount['fault'][]) => { scenario: ValidScenario; singleOperations?: SingleOperationPlan };
  looks: number;
  lastMs: number;
}

/** @throws the signal's reason */
export function gateCosts(scenario: ValidScenario, options: CostGateOptions, surroundings: Surroundings): Promise<ComparedCosts> {
  return new CostGate(scenario, options, surroundings).run();
}

class CostGate {
  readonly #scenario: ValidScenario;
  readonly #options: CostGateOptions;
  readonly #surroundings: Surroundings;
  readonly #rules: CostRules;
  readonly #runs: SideRun[] = [];
  #runsAtOnce: boolean;
  #looks = 0;

  constructor(scenario: ValidScenario, options: CostGateOptions, surroundings: Surroundings) {
    this.#scenario = scenario;
    this.#options = options;
    this.#surroundings = surroundings;
    const ratios = (factsOf(scenario.system).counterRatios ?? []).filter(
      ({ unit, better }) => unit === 'count' && better === 'lower',
    );
    const named = [...listLimitedCounters(scenario), ...ratios.map(({ total }) => total)];
    this.#rules = { ...options, scenario: scenario.name, namedCounters: new Set(named.map(nameCounter)) };
    this.#runsAtOnce = Object.values(options.sides).every(
      ({ system, systemFolder }) => systemKind(system).sharedBetweenRuns?.(system, systemFolder) === undefined,
    );
  }

  async run(): Promise<ComparedCosts> {
    const { clock, random } = this.#surroundings;
    const endMs = clock.now() + TIME_LIMIT_MS;
    const share = this.#runsAtOnce ? 1 : 0.5;
    const scenario = this.#scenario;
    const faults = planFaults(scenario, random.seed, share * TIMES.faultsMs);
    const whyNoFaults = findUnevenLoad(scenario);
    const withRoles = listReplicas(scenario).flatMap(({ id, hasRoles }) => (hasRoles ? id : []));
    const calm: Part = {
      step: 'counting the costs of operations',
      isAbout: ({ kind }) => kind !== 'fault',
      plan: () => ({
        scenario: planCalmRun(scenario, TIMES.loadMs),
        singleOperations: { ...SINGLES, limitMs: share * TIMES.singlesMs },
      }),
      looks: 0,
      lastMs: 0,
    };
    const disturbed: Part = {
      step: 'repeating the faults',
      isAbout: ({ kind }) => kind === 'fault',
      plan: (open) => {
        const classes = open?.flatMap((each) => (each ? classifyFault(each, withRoles) : []));
        const isOpen = faults.groups.map((group) =>
          group.faults.some((each) => classes?.includes(classifyFault(aimOf(each), withRoles))),
        );
        // A fault that cannot be repeated may depend on those before it.
        const groups = faults.groups.filter(
          (group, at) => isOpen[at] === true || (!group.isRepeatable && isOpen.includes(true, at)),
        );
        return { scenario: planFaultRun(scenario, groups.length > 0 ? { ...faults, groups } : faults) };
      },
      looks: 0,
      lastMs: 0,
    };
    const parts = faults.groups.length > 0 && whyNoFaults === undefined ? [calm, disturbed] : [calm];
    for (const part of parts) await this.#look(part);
    for (let next = this.#chooseNext(parts, endMs); next !== undefined; next = this.#chooseNext(parts, endMs))
      await this.#look(next.part, next.open);
    const skipped = whyNoFaults === undefined ? faults.leftOut : faults.groups.flatMap((group) => group.faults);
    const played = parts.includes(disturbed) ? faults.groups.flatMap((group) => group.faults) : [];
    const looksOf = (account: Pick<CostAccount, 'kind'>): number => parts.find((part) => part.isAbout(account))?.looks ?? 0;
    const evidence = this.#evidence;
    // A single system of each side may have had bad luck, such as a follower that never caught up.
    const judged = evidence.judged.map((each): JudgedCost =>
      each.trend === 'certain' && looksOf(each.row) < 2 ? { ...each, trend: 'likely' } : each,
    );
    return answerCosts(
      { ...evidence, judged },
      {
        scenario: scenario.name,
        isLastWord: this.#options.isLastWord,
        played: played.map(aimOf),
        skipped: skipped.map(aimOf),
        whySkipped: whyNoFaults ?? 'the scenario has too many faults to repeat them all',
      },
    );
  }

  get #evidence(): CostEvidence {
    const accountsOf = (side: Side): CostAccount[] =>
      this.#runs.flatMap((run) => (run.side === side ? (run.result?.costs?.accounts ?? []) : []));
    const paired = pairCosts(accountsOf('base'), accountsOf('head'));
    return { runs: this.#runs, paired, judged: judgeCosts(paired.rows, this.#rules) };
  }

  #chooseNext(parts: readonly Part[], endMs: number): { part: Part; open: CostAccount['fault'][] } | undefined {
    const { paired, judged, runs } = this.#evidence;
    if (runs.some(({ result }) => result?.checks.some(({ verdict }) => verdict === 'violated'))) return undefined;
    const leftMs = endMs - this.#surroundings.clock.now();
    const risen = judged.filter((each) => each.decides && hasRisen(each));
    const isConfirmed = (each: JudgedCost): boolean =>
      each.trend === 'certain' && parts.some((part) => part.isAbout(each.row) && part.looks > 1);
    const hasFailed = risen.some(isConfirmed);
    for (const part of parts.filter(({ looks }) => looks < MAX_LOOKS)) {
      const doubts = risen.filter((each) => part.isAbout(each.row) && !isConfirmed(each));
      const unpaired = [...paired.unlike, ...paired.onlyInBase, ...paired.onlyInHead].filter(part.isAbout);
      const isLikely = doubts.some(({ trend }) => trend !== 'possible');
      // Once the gate has failed, a look is worth its time only if it may add a likely cause.
      const isWanted = hasFailed ? isLikely && part.looks === 1 : doubts.length + unpaired.length > 0;
      const isUnchecked = part.looks === 1 && (doubts.length > 0 || paired.onlyInBase.some(part.isAbout));
      const mayRunOver = !hasFailed && (isLikely || isUnchecked);
      if (isWanted && (part.lastMs <= leftMs || mayRunOver))
        return { part, open: [...doubts.map(({ row }) => row.fault), ...unpaired.map(({ fault }) => fault)] };
    }
    return undefined;
  }

  async #look(part: Part, open?: readonly CostAccount['fault'][]): Promise<void> {
    const { clock, random, signal } = this.#surroundings;
    const startMs = clock.now();
    const { scenario, singleOperations } = part.plan(open);
    const surroundings = { ...this.#surroundings, random: random.fork(`look ${this.#looks++}`) };
    const runSide = async (side: Side): Promise<SideRun> => {
      const systemId = `${scenario.name}-${side}-${surroundings.random.seed}`;
      const more = {
        singleOperations,
        isForCosts: true,
        systemId,
        traces: undefined,
        checkTimeLimitMs: CHECK_TIME_LIMIT_MS,
      };
      try {
        return { side, result: (await this.#options.launcher.runWhole(side, scenario, surroundings, more)).result };
      } catch (error) {
        if (!(error instanceof ExperimentError)) throw error;
        return { side, problem: error.message };
      }
    };
    this.#options.onStep?.(`${scenario.name}, ${part.step}${part.looks > 0 ? ' on fresh systems' : ''}`);
    const together = this.#runsAtOnce ? await awaitAll(SIDES.map(runSide)) : [];
    // The programs may need a port or a file for themselves. A side that is broken instead fails alone too.
    if (together.filter(({ result }) => result === undefined).length === 1) this.#runsAtOnce = false;
    for (const side of part.looks % 2 === 0 ? SIDES : SIDES.toReversed()) {
      const run = together.find((each) => each.side === side && (each.result !== undefined || this.#runsAtOnce));
      signal.throwIfAborted();
      this.#runs.push(run ?? (await runSide(side)));
    }
    signal.throwIfAborted();
    part.looks++;
    part.lastMs = clock.now() - startMs;
  }
}

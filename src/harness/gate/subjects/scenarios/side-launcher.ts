// Starts the system of one side of a scenario, in a folder of its own.

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { createCleanup, discardFolder } from '../../../../runtime/clean-up.ts';
import { resourceFrom } from '../../../../telemetry/resource.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import { type Death, findDeaths } from '../../../faults/members/member-failures.ts';
import type { DataGrowth } from '../../../result/parts/data-growth.ts';
import { type ExplainedGrowth, explainGrowth, type GrowthOptions, measureGrowth } from '../../../run/growth-pass.ts';
import type { TraceOptions } from '../../../run/run-options.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf } from '../../../systems/registry.ts';
import type { SystemEvent } from '../../../systems/running-system.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import { blaming } from './both-sides.ts';
import { CallCounter } from './figures/call-counter.ts';
import type { SideRound } from './figures/figure.ts';
import { type RunningSide, startSide } from './running-side.ts';
import { runWhereNeeded, type SideOptions } from './scenario-process.ts';
import type { ScenarioSide } from './scenario-sides.ts';
import { Violations } from './violations.ts';
import { RouteTable } from '../../../result/routes/route-table.ts';

export interface SideLauncherOptions extends Pick<SideOptions, 'virtualMachine'> {
  readonly sides: Readonly<Record<Side, ScenarioSide>>;
  readonly folder: string;
  /** Gets the files for the folder of gate.json. */
  readonly profiles?: Map<string, string | Uint8Array>;
  /** Shared by all loads that a scenario tries, so that their routes get the same names. */
  readonly learnedRoutes?: RouteTable['learned'];
  readonly headEnvironment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
  readonly onStep?: (step: string) => void;
  readonly run?: typeof runWhereNeeded;
  readonly start?: typeof startSide;
}

/** Returns the tracing of a run without flags: every request is recorded, and none is exported. */
export function makeDefaultTraces(): TraceOptions {
  return { destination: undefined, sample: 0, resource: resourceFrom(process.env, 'windtunnel') };
}

const AGENTS = { explains: { isSurveyed: true }, counts: { countsSqlite: true } };

interface WatchedSystem {
  readonly side: Side;
  events: readonly SystemEvent[];
}

export class SideLauncher {
  readonly #name: string;
  readonly #options: SideLauncherOptions;
  readonly routeTable: RouteTable;
  readonly violations: Violations;
  /** The sides whose latest `start` has failed. */
  readonly failedSides = new Set<Side>();
  /** Whether each further system gets random numbers of its own, because the systems may share a server. */
  drawsApart = false;
  #launches = 0;
  #watched: WatchedSystem[] = [];

  constructor(scenarioName: string, options: SideLauncherOptions) {
    this.routeTable = new RouteTable(options.learnedRoutes);
    this.violations = new Violations(scenarioName, options.profiles);
    this.#name = scenarioName;
    this.#options = options;
  }

  /** The members that ended by themselves in a system of `start` or `grow`, unless that system had profilers. */
  get deaths(): (Death & { readonly side: Side })[] {
    return this.#watched.flatMap(({ side, events }) => findDeaths(events).map((death) => ({ ...death, side })));
  }

  /** Disregards the systems so far, because they have disturbed each other. */
  forgetDeaths(): void {
    this.#watched = [];
  }

  /**
   * Starts a system that runs until `cleanup` is disposed.
   * @param purpose a system that decides on times gets no agents, because they may change the service
   * @throws ExperimentError that names the side; the signal's reason
   */
  async start(
    side: Side,
    scenario: ValidScenario,
    surroundings: Surroundings,
    cleanup: AsyncDisposableStack,
    purpose: 'decides' | keyof typeof AGENTS = 'decides',
  ): Promise<RunningSide> {
    const { start = startSide, sides } = this.#options;
    const options = { ...this.#optionsFor(side, surroundings, cleanup), ...this.#identify(side, surroundings) };
    const watched: WatchedSystem = { side, events: [] };
    const more = purpose === 'decides' ? recordEvents(watched) : AGENTS[purpose];
    options.onStep('starting');
    if (purpose !== 'counts') this.failedSides.add(side);
    const running = await blaming(
      side,
      surroundings,
      start({ ...scenario, system: sides[side].system }, { ...options, ...more }),
    );
    this.failedSides.delete(side);
    this.#watched.push(watched);
    return cleanup.use(running);
  }

  /** Runs the growth experiment on a fresh system. */
  async grow(side: Side, scenario: ValidScenario, plan: GrowthOptions, surroundings: Surroundings): Promise<DataGrowth> {
    await using cleanup = createCleanup();
    const options = { ...this.#optionsFor(side, surroundings, cleanup), ...this.#identify(side, surroundings) };
    const watched: WatchedSystem = { side, events: [] };
    const own = { ...scenario, system: this.#options.sides[side].system };
    const measured = await measureGrowth(own, plan, { ...options, ...recordEvents(watched) });
    // The growth test does not blame a member that has ended for want of an outside server.
    if (measured.failures !== undefined) this.#watched.push(watched);
    return measured;
  }

  /** Names the functions whose CPU time grows in HEAD. */
  async explainGrowth(
    scenario: ValidScenario,
    plan: GrowthOptions,
    measured: DataGrowth,
    surroundings: Surroundings,
  ): Promise<ExplainedGrowth> {
    await using cleanup = createCleanup();
    const options = { ...this.#optionsFor('head', surroundings, cleanup), ...this.#identify('head', surroundings) };
    return await explainGrowth({ ...scenario, system: this.#options.sides.head.system }, plan, options, measured);
  }

  /** Lets `work` start and stop a system of one side. Rejects like `start`. */
  async withSide<Result>(
    side: Side,
    surroundings: Surroundings,
    work: (options: SideOptions) => Promise<Result>,
  ): Promise<Result> {
    await using cleanup = createCleanup();
    return await blaming(
      side,
      surroundings,
      work({ ...this.#optionsFor(side, surroundings, cleanup), ...this.#identify(side, surroundings) }),
    );
  }

  /** Runs a scenario once, on a fresh system of one side. */
  async runWhole(
    side: Side,
    scenario: ValidScenario,
    surroundings: Surroundings,
    more: Partial<SideOptions> = {},
  ): Promise<SideRound> {
    const { run = runWhereNeeded } = this.#options;
    const { system } = this.#options.sides[side];
    await using cleanup = createCleanup();
    const counter = cleanup.use(new CallCounter());
    const memberTracing =
      factsOf(system).comesFrom === 'folder' && more.traces === undefined ? await counter.listen() : undefined;
    const options = { ...this.#optionsFor(side, surroundings, cleanup), ...more, memberTracing };
    const result = await blaming(side, surroundings, run({ ...scenario, system, backgroundWork: { drainTimeout: 0 } }, options));
    await this.violations.keep(side, result, options.folder);
    return { result, routes: counter.take() };
  }

  #optionsFor(side: Side, { clock, signal, random }: Surroundings, cleanup: AsyncDisposableStack): SideOptions {
    const { sides, headEnvironment } = this.#options;
    const { system: _, ...where } = sides[side];
    const folder = mkdtempSync(join(this.#options.folder, `${this.#name}-${side}-`));
    cleanup.defer(() => discardFolder(folder));
    return {
      folder,
      seed: random.seed,
      ...(this.drawsApart && { drawStream: `system ${++this.#launches}` }),
      clock,
      signal,
      onStep: () => {},
      onNote: this.#options.onNote,
      routeTable: this.routeTable,
      virtualMachine: this.#options.virtualMachine,
      onProgress: () => {},
      ...where,
      // The reference cluster traces only the requests that bring a trace.
      ...(where.program !== undefined && { traces: makeDefaultTraces() }),
      ...(side === 'head' && headEnvironment && { environment: headEnvironment }),
    };
  }

  #identify(side: Side, { random }: Surroundings): { readonly systemId: string; readonly onStep: (step: string) => void } {
    return {
      systemId: `${this.#name}-${side}-${random.seed}`,
      onStep: (step) => this.#options.onStep?.(`${this.#name} in ${side.toUpperCase()}: ${step}`),
    };
  }
}

function recordEvents(watched: WatchedSystem): Pick<SideOptions, 'onStart'> {
  return { onStart: ({ system }) => void (watched.events = system.events) };
}

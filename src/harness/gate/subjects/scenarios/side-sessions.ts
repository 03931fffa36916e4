// Keeps the systems of both sides of a scenario, and plays passes and rounds on them.
//
// Where the scenario allows it, both systems start once, and a round gives each a short turn of load. The order stays the same, so
// that both rest equally long between their turns. New systems get the opposite order.
//
// A busy machine changes its speed from second to second. If operations are short, both turns are therefore cut into slices that
// alternate, so that both sides see nearly the same machine.
//
// Without turns, a round runs the whole scenario on a fresh system of each side. The order then alternates (ABBA), so that drift in the
// machine's speed favours neither side.

import { known } from '../../../../runtime/assert.ts';
import { cleanUp, createCleanup } from '../../../../runtime/clean-up.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { ExperimentError, type Surroundings } from '../../../compare/rounds/experiment.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { type Side, SIDES } from '../benchmarks/paired-round.ts';
import { blaming } from './both-sides.ts';
import type { PassReadings } from './counts/counted-routes.ts';
import { type PassPlan, playPassApart, playPassTogether } from './counts/play-pass.ts';
import type { SideRound } from './figures/figure.ts';
import { playTogether, warmUp } from './joint-turns.ts';
import type { RunningSide } from './running-side.ts';
import type { SideLauncher } from './side-launcher.ts';
import { shortened, toCountable, withConstantLoads } from './turn-plan.ts';

export interface SessionOptions {
  readonly launcher: SideLauncher;
  /** The load of each side. */
  readonly scenarios: Readonly<Record<Side, ValidScenario>>;
  readonly turnMs: number;
  readonly restartedBecause: string | undefined;
  /** See `SideLauncher.start`. Default: the systems decide. */
  readonly purpose?: 'counts';
  /** Called if the first start shows that the systems cannot run at once. */
  readonly onConflict: () => void;
}

/** The systems of both sides while they keep running. */
interface Session {
  /** The sides in the order of their turns. */
  readonly sides: ReadonlyMap<Side, RunningSide>;
  readonly cleanup: AsyncDisposableStack;
  /** Undefined until the systems have been warmed up. */
  isSliced?: boolean;
}

/** Methods start the systems that they need. They throw ExperimentError, or the signal's reason. */
export class SideSessions {
  /** Why every round starts fresh systems. Undefined if the systems take turns. */
  restartedBecause: string | undefined;
  readonly #options: SessionOptions;
  #session: Session | undefined;
  #starts = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.restartedBecause = options.restartedBecause;
  }

  get running(): ReadonlyMap<Side, RunningSide> | undefined {
    return this.#session?.sides;
  }

  get isSliced(): boolean {
    return this.#session?.isSliced === true;
  }

  /** Does nothing if the systems run, or take no turns. */
  async start(surroundings: Surroundings): Promise<void> {
    if (this.restartedBecause === undefined) this.#session ??= await this.#startBoth(surroundings);
  }

  async warmUp(surroundings: Surroundings): Promise<void> {
    await this.start(surroundings);
    const { scenarios, turnMs } = this.#options;
    if (this.#session !== undefined)
      this.#session.isSliced ??= await warmUp(
        this.#session.sides,
        withConstantLoads(scenarios.head).scenario,
        turnMs,
        surroundings,
      );
  }

  /** Stops the systems if plans need that: a connection is free for our questions only when the application has no more work. */
  async playPass(plan: PassPlan, surroundings: Surroundings): Promise<PassReadings> {
    await this.start(surroundings);
    const { running } = this;
    if (running === undefined)
      return playPassApart((side, cleanup) => this.startSide(side, surroundings, cleanup), surroundings, plan);
    const readings = await playPassTogether(running, plan, surroundings);
    if ([...running.values()].some((side) => side.hasWaitingPlans?.())) await this.stop();
    return readings;
  }

  /** Yields each side's result as early as the caller may stop. */
  async *playRound(surroundings: Surroundings): AsyncGenerator<[Side, SideRound]> {
    const { launcher, scenarios, turnMs } = this.#options;
    await this.warmUp(surroundings);
    const { running } = this;
    if (running === undefined) {
      for (const side of this.#nextOrder()) yield [side, await launcher.runWhole(side, scenarios[side], surroundings)];
    } else if (this.isSliced) {
      yield* await playTogether(running, surroundings, 2 * turnMs);
    } else {
      // Both sides get their turn even if the first is disturbed, so that they keep drawing the same operations.
      const rounds = new Map<Side, SideRound>();
      for (const [side, each] of running) rounds.set(side, await blaming(side, surroundings, each.play()));
      yield* rounds;
    }
  }

  /** Starts one system that belongs to the caller. See `SideLauncher.start`. */
  startSide(side: Side, surroundings: Surroundings, cleanup: AsyncDisposableStack, purpose?: 'explains'): Promise<RunningSide> {
    const { launcher, scenarios, turnMs } = this.#options;
    const scenario =
      this.restartedBecause === undefined
        ? shortened(withConstantLoads(scenarios[side]).scenario, turnMs)
        : known(toCountable(scenarios[side]), 'without turns, a system starts only for single requests');
    return launcher.start(side, scenario, surroundings, cleanup, purpose ?? this.#options.purpose);
  }

  /** Plays a pass on further systems, whose agents count SQLite's statements. */
  async playPassWithAgents(plan: PassPlan, surroundings: Surroundings): Promise<PassReadings> {
    const { restartedBecause } = this;
    const sessions = new SideSessions({ ...this.#options, restartedBecause, purpose: 'counts', onConflict: () => {} });
    try {
      return await sessions.playPass(plan, { ...surroundings, random: surroundings.random.fork('agents') });
    } finally {
      await sessions.stop();
    }
  }

  async stop(): Promise<void> {
    const session = this.#session;
    this.#session = undefined;
    await cleanUp(() => session?.cleanup.disposeAsync());
  }

  #nextOrder(): readonly Side[] {
    return this.#starts++ % 2 === 0 ? SIDES : SIDES.toReversed();
  }

  /** Resolves with undefined if one system does not start beside the other. */
  async #startBoth(surroundings: Surroundings): Promise<Session | undefined> {
    const isFirst = this.#starts === 0;
    const order = this.#nextOrder();
    const cleanups = { base: createCleanup(), head: createCleanup() };
    await using cleanup = createCleanup();
    cleanup.defer(async () => void (await awaitAll(order.map((side) => cleanups[side].disposeAsync()))));
    const started = new Map<Side, RunningSide>();
    const start = async (side: Side): Promise<void> =>
      void started.set(side, await this.startSide(side, surroundings, cleanups[side]));
    await Promise.allSettled(order.map(start));
    // Two builds or starts at once may exhaust a small machine, so a side that has failed gets a start of its own.
    for (const side of order.filter((each) => !started.has(each))) {
      surroundings.signal.throwIfAborted();
      try {
        await start(side);
      } catch (error) {
        if (!isFirst || started.size === 0 || !(error instanceof ExperimentError)) throw error;
        // The programs may need a port or a file for themselves. If this side is broken instead, it fails alone too.
        this.restartedBecause = `both could not run at once (${error.message.split(/\n|\. /, 1)[0]})`;
        if (this.#options.purpose === undefined) this.#options.launcher.forgetDeaths();
        this.#options.onConflict();
        return undefined;
      }
    }
    return {
      sides: new Map(order.map((side) => [side, known(started.get(side), 'both have started')])),
      cleanup: cleanup.move(),
    };
  }
}

// The stages of a hunt: search, shrink, repeat. This file only decides what to run. `play` carries out each run, which is called
// a try.

import type { Clock } from '../../../runtime/clock.ts';
import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { type Finding, type Hunt, HUNT_VERSION, type HuntFailure, type HuntTry } from '../../result/documents/hunt.ts';
import { withoutIdle } from './choices.ts';
import { drawPlan } from './draw.ts';
import type { Outcome } from './outcome.ts';
import type { SearchSpace, Plan } from './plan.ts';
import { Shrinker, type Sighting } from './shrink.ts';
import { describeFault, describeLoadSizes } from './describe-plan.ts';
import { answerHunt, findOpenTry, planHunt } from './questions.ts';
import type { PlannedQuestion, Question } from '../../result/parts/questions.ts';

/** The facts about a try (one run of the hunt) that are known before it runs. */
export type Announced = Pick<HuntTry, 'number' | 'stage' | 'seed' | 'durationMs' | 'loads' | 'planned'>;

export interface HuntOptions extends Pick<Hunt, 'scenario' | 'seed' | 'notDrawn'> {
  readonly space: SearchSpace;
  /** The kinds of faults that the user has named. Default: none. */
  readonly kinds?: readonly string[] | undefined;
  /** The questions that were left open before the search began. Default: none. */
  readonly openQuestions?: readonly Question[] | undefined;
  /** Time after which the search begins no further try. */
  readonly budgetMs: number;
  /** Time after which shrinking begins no further try, counted from the start of shrinking. */
  readonly shrinkMs: number;
  /** How many valid runs of the smallest failing case are made to measure its failure rate. */
  readonly repeats: number;
  readonly clock: Clock;
  /** When aborted, no further try begins. */
  readonly signal: AbortSignal;
  play(plan: Plan, announced: Announced): Promise<Outcome>;
  /** Called and awaited after each try. `smallest` is the smallest failing plan so far, the one that `hunt.failure` describes. */
  onTry(hunt: Hunt, smallest: Plan | undefined): Promise<void> | void;
}

export interface Hunted {
  readonly hunt: Hunt;
  readonly smallest: Plan | undefined;
}

/** The search ends if the load could not start in this many tries in a row. */
const MAX_BROKEN = 3;
const MAX_DRAWS = 50;
/** Chosen: the faults of an undecided try are played again at most this often. With fewer, chance leaves more hunts undecided. */
const MAX_REPLAYS = 2;

/** Searches for a failing plan, shrinks it, and repeats it. @throws ConfigurationError if no valid scenario can be drawn */
export async function hunt(options: HuntOptions): Promise<Hunted> {
  const hunter = new Hunter(options);
  return hunter.run();
}

class Hunter {
  readonly #options: HuntOptions;
  readonly #startMs: number;
  readonly #planned: readonly PlannedQuestion[];
  readonly #tries: HuntTry[] = [];
  #broken = 0;
  #failure: HuntFailure | undefined;
  #smallest: Plan | undefined;

  constructor(options: HuntOptions) {
    this.#options = options;
    this.#planned = planHunt(options.kinds);
    this.#startMs = options.clock.now();
  }

  async run(): Promise<Hunted> {
    const found = await this.#search();
    if (found !== undefined) {
      const smallest = await this.#shrink(found.plan, found.finding, found.failure);
      await this.#repeat(smallest, found.failure);
    }
    const isBroken = found === undefined && this.#broken >= Math.min(MAX_BROKEN, this.#tries.length);
    const status = this.#options.signal.aborted ? 'interrupted' : isBroken ? 'broken' : 'complete';
    return { hunt: this.#soFar(status), smallest: this.#smallest };
  }

  async #search(): Promise<{ plan: Plan; finding: Finding; failure: HuntFailure } | undefined> {
    const { clock, budgetMs, signal } = this.#options;
    const hasTime = (): boolean => this.#tries.length === 0 || clock.now() - this.#startMs < budgetMs;
    let replay: Plan | undefined;
    while (!signal.aborted && this.#broken < MAX_BROKEN && (replay !== undefined || hasTime())) {
      const plan = replay ?? this.#draw();
      const { findings, number } = await this.#play(plan, 'search');
      const [finding] = findings;
      if (finding !== undefined) {
        const repeats = { failed: 0, runs: 0, invalid: 0 };
        this.#failure = { kind: finding.kind, first: number, smallest: number, shrinking: 'cut-short', repeats };
        this.#smallest = plan;
      }
      await this.#report();
      if (finding && this.#failure) return { plan, finding, failure: this.#failure };
      replay = this.#planReplay(plan);
    }
    return undefined;
  }

  /**
   * Returns the plan that may decide what the last try has left open. Once a try stays undecided, the hunt cannot pass any more,
   * and spends its time on new faults.
   */
  #planReplay(plan: Plan): Plan | undefined {
    const { space } = this.#options;
    const own = this.#tries.filter(({ seed }) => seed === plan.seed);
    if (findOpenTry(this.#tries)?.seed !== plan.seed || own.length > MAX_REPLAYS) return undefined;
    const longer = { ...plan, durationMs: 2 * plan.durationMs };
    return own.at(-1)?.undecided === 'recovery' && space.problem(longer) === undefined ? longer : plan;
  }

  #draw(): Plan {
    const { space, seed } = this.#options;
    const lively = { ...space, choices: withoutIdle(space.choices, this.#tries) };
    for (let attempt = 0; ; attempt++) {
      const plan = drawPlan(lively, seed, this.#tries.length + 1, attempt);
      const problem = space.problem(plan);
      if (problem === undefined) return plan;
      if (attempt === MAX_DRAWS) throw new ConfigurationError(`the hunt cannot vary this scenario: ${problem}`);
    }
  }

  async #shrink(plan: Plan, { atMs }: Finding, failure: HuntFailure): Promise<Plan> {
    const { space, clock, shrinkMs, signal } = this.#options;
    const untilMs = clock.now() + shrinkMs;
    const shrinker = new Shrinker(space, plan, atMs);
    for (let step = shrinker.next(); step !== undefined; step = shrinker.next()) {
      if (signal.aborted || clock.now() >= untilMs) return shrinker.smallest;
      const played = await this.#play(step.plan, 'shrink');
      if (shrinker.saw(step, sightingOf(played, failure.kind))) {
        failure.smallest = played.number;
        this.#smallest = step.plan;
      }
      await this.#report();
    }
    failure.shrinking = 'complete';
    return shrinker.smallest;
  }

  /** Measures how often the smallest case fails. Earlier runs do not count, because they were selected for failing. */
  async #repeat(plan: Plan, failure: HuntFailure): Promise<void> {
    const { repeats: wanted, signal } = this.#options;
    const { repeats } = failure;
    while (!signal.aborted && repeats.runs < wanted && repeats.invalid < wanted) {
      const played = await this.#play(plan, 'repeat');
      const { outcome } = sightingOf(played, failure.kind);
      if (outcome !== 'invalid') repeats.runs++;
      else if (!signal.aborted) repeats.invalid++;
      if (outcome === 'same') {
        repeats.failed++;
        failure.smallest = played.number;
      }
      await this.#report();
    }
  }

  async #play(plan: Plan, stage: HuntTry['stage']): Promise<HuntTry> {
    const announced = {
      number: this.#tries.length + 1,
      stage,
      seed: plan.seed,
      durationMs: plan.durationMs,
      loads: describeLoadSizes(plan, this.#options.space),
      planned: plan.faults.map((each) => ({
        kind: each.fault.kind,
        words: describeFault(each),
        atMs: each.atMs,
        durationMs: each.durationMs,
      })),
    };
    const { isBroken, missed = [], ...outcome } = await this.#options.play(plan, announced);
    this.#broken = isBroken ? this.#broken + 1 : 0;
    const played: HuntTry = {
      ...announced,
      planned: withMissed(announced.planned, missed),
      outcome: outcome.findings.length > 0 ? 'failed' : outcome.doubts.length > 0 ? 'invalid' : 'passed',
      ...outcome,
      // An interrupted try is invalid because of the interruption, so report only that reason.
      ...(this.#options.signal.aborted &&
        outcome.doubts.length > 0 && { doubts: ['the hunt was interrupted during this try'], wasInterrupted: true }),
    };
    this.#tries.push(played);
    return played;
  }

  async #report(): Promise<void> {
    await this.#options.onTry(this.#soFar('running'), this.#smallest);
  }

  #soFar(status: Hunt['status']): Hunt {
    const { scenario, seed, notDrawn, clock, space } = this.#options;
    const lively = withoutIdle(
      space.choices,
      this.#tries.filter(({ stage }) => stage === 'search'),
    );
    const idle = space.choices.filter(({ kind }) => !lively.some((choice) => choice.kind === kind));
    const soFar: Hunt = {
      schema: 'windtunnel-hunt',
      schemaVersion: HUNT_VERSION,
      scenario,
      seed,
      status,
      elapsedMs: clock.now() - this.#startMs,
      notDrawn: [...notDrawn, ...idle.map(({ kind }) => ({ kind, reason: 'dropped: it never had an observable effect' }))],
      tries: [...this.#tries],
      ...(this.#failure && { failure: structuredClone(this.#failure) }),
    };
    return { ...soFar, questions: [...answerHunt(soFar, this.#planned), ...(this.#options.openQuestions ?? [])] };
  }
}

/** Marks the planned faults that did not happen. A fault begins when it is due or soon after, so the nearest one is meant. */
function withMissed(planned: HuntTry['planned'], missed: NonNullable<Outcome['missed']>): HuntTry['planned'] {
  const marked = planned.map((fault) => ({ ...fault }));
  for (const { kind, atMs, why } of missed) {
    const candidates = marked.filter((fault) => fault.kind === kind && fault.missed === undefined);
    const [nearest] = candidates.toSorted((a, b) => Math.abs(a.atMs - atMs) - Math.abs(b.atMs - atMs));
    if (nearest !== undefined) nearest.missed = why;
  }
  return marked;
}

/** Tells whether a try showed the failure of this kind. A try that failed in another way counts as 'absent'. */
function sightingOf({ findings, outcome }: HuntTry, kind: string): Sighting {
  const same = findings.find((finding) => finding.kind === kind);
  return same ? { outcome: 'same', atMs: same.atMs } : { outcome: outcome === 'invalid' ? 'invalid' : 'absent' };
}

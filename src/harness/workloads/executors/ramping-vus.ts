import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import type { Cancel } from '../../../runtime/clock.ts';
import { duration, integer } from '../../options/options.ts';
import { MAX_VIRTUAL_USERS } from './arrival-rate.ts';
import { ClosedLoop } from './closed-loop.ts';
import type { Executor, ExecutorContext, User } from './executor.ts';
import { defineExecutor, type LoadData } from './executor-kind.ts';
import { DUE_TOLERANCE_MS } from './pacer.ts';
import { partOf, type Share } from './share.ts';
import { highestOf, type Ramp, rampOf, rampProblems, stages, type ValidStage, withRampOf } from './stages.ts';

export interface RampingUsers extends Ramp {
  readonly startVUs: number;
  readonly gracefulRampDownMs: number;
}

export const rampingVus = defineExecutor({
  kind: 'ramping-vus',
  summary: 'closed loop: the number of virtual users ramps up or down as `stages` defines',
  options: deferred(() => ({
    /** Number of virtual users at the beginning. Default 1. */
    startVUs: integer(0, MAX_VIRTUAL_USERS).default(1),
    /** One or more stages, whose targets are whole numbers of users. */
    stages: stages(integer(0, MAX_VIRTUAL_USERS), 20),
    /**
     * Time that a user has to finish its operation when the number of users falls. Default '30s'.
     * @remarks After the load's end, `gracefulStop` applies.
     */
    gracefulRampDown: duration({ zero: 'allowed' }).default(30_000),
  })),
  isRamp: true,
  data: ({ stages: all, startVUs, gracefulRampDown: gracefulRampDownMs }): RampingUsers => ({
    startVUs,
    ...rampOf(all),
    gracefulRampDownMs,
  }),
  problems: (path, load) => rampProblems(path, 'startVUs', load.startVUs, load),
  demand: (load) => ({ users: Math.max(1, highestOf(load.startVUs, load)) }),
  withUsers(load, users) {
    const scaled = (count: number) => Math.ceil((count * users) / highestOf(load.startVUs, load));
    return {
      ...load,
      startVUs: scaled(load.startVUs),
      stages: load.stages.map((stage) => ({ ...stage, target: scaled(stage.target) })),
    };
  },
  // Every generator gets the whole load here. `stepsOfShare` later divides each change in the number of users among the
  // generators.
  part: (load) => load,
  lasting: withRampOf,
  start: (load, context) => new RampingVus(load, context),
});

export interface UserStep {
  /** Milliseconds from the start of the load. */
  readonly atMs: number;
  /** Number of users from then on. */
  readonly vus: number;
}

/** Yields the changes in the number of users, as k6 does: there are v users when the ramp reaches v, rising or falling. */
export function* userSteps(startVUs: number, stages: readonly ValidStage[]): Generator<UserStep, void> {
  yield { atMs: 0, vus: startVUs };
  let [startMs, from] = [0, startVUs];
  for (const { target, durationMs } of stages) {
    const change = Math.abs(target - from);
    const direction = Math.sign(target - from);
    if (durationMs === 0 && change > 0) yield { atMs: startMs, vus: target };
    else
      for (let step = 1; step <= change; step++)
        yield { atMs: startMs + (durationMs * step) / change, vus: from + direction * step };
    startMs += durationMs;
    from = target;
  }
}

/** Yields the changes in the number of users that belong to one generator. */
export function* stepsOfShare(steps: Iterable<UserStep>, share: Share): Generator<UserStep, void> {
  let last: number | undefined;
  for (const { atMs, vus } of steps) {
    const mine = partOf(vus, share);
    if (mine !== last) yield { atMs, vus: mine };
    last = mine;
  }
}

/**
 * Runs a ramp of users. The user that was added last is removed first. That user may finish its operation within
 * `gracefulRampDown`, and is then parked (idle until the ramp rises again). Invariant: a user is either parked, or has an
 * operation, or waits inside the loop to begin one.
 */
class RampingVus implements Executor {
  readonly #load: RampingUsers & LoadData;
  readonly #context: ExecutorContext;
  readonly #loop: ClosedLoop;
  readonly #steps: Iterator<UserStep, void>;
  readonly #users: User[] = [];
  readonly #parked = new Set<User>();
  /** For each user index, the function that cancels the timer at the end of that user's graceful ramp-down. */
  readonly #rampDowns = new Map<number, Cancel>();
  #vus = 0;

  constructor(load: RampingUsers & LoadData, context: ExecutorContext) {
    this.#load = load;
    this.#context = context;
    this.#steps = stepsOfShare(userSteps(load.startVUs, load.stages), context.share);
    this.#loop = new ClosedLoop(load.startTimeMs + load.durationMs, context, (user) => this.#mayBegin(user));
  }

  start(): void {
    this.#loop.start(this.#load.startTimeMs, () => this.#follow(this.#steps.next()));
  }

  stop(): void {
    this.#loop.stop();
  }

  freed(user: User): void {
    this.#loop.freed(user);
  }

  /** Applies all changes in the number of users that are due, and waits for the next one. */
  #follow(first: IteratorResult<UserStep, void>): void {
    const dueMs = this.#context.elapsedMs() + DUE_TOLERANCE_MS;
    let step = first;
    for (; step.done !== true && this.#load.startTimeMs + step.value.atMs <= dueMs; step = this.#steps.next())
      this.#setVus(step.value.vus);
    if (step.done === true) return;
    const next = step;
    this.#loop.at(this.#load.startTimeMs + step.value.atMs, () => this.#follow(next));
  }

  #setVus(vus: number): void {
    const before = this.#vus;
    this.#vus = vus;
    for (let index = before; index < vus; index++) this.#bring(index);
    for (let index = vus; index < before; index++) this.#dismiss(index);
  }

  #bring(index: number): void {
    this.#cancelRampDown(index);
    const user = this.#users[index];
    if (user === undefined) {
      const newcomer = this.#context.users.allocate();
      this.#users.push(newcomer);
      this.#loop.begin(newcomer, this.#context.elapsedMs());
    } else if (this.#parked.delete(user)) this.#loop.begin(user, this.#context.elapsedMs());
  }

  #dismiss(index: number): void {
    const user = known(this.#users[index], 'a user that goes has come');
    // A user without an operation needs no ramp-down. The user is waiting to begin an operation, and `#mayBegin` will make the
    // user idle instead.
    if (user.operation === undefined) return;
    const endMs = this.#context.elapsedMs() + this.#load.gracefulRampDownMs;
    this.#rampDowns.set(
      index,
      this.#loop.at(endMs, () => this.#cutOff(user)),
    );
  }

  #cutOff(user: User): void {
    this.#rampDowns.delete(user.index);
    // The user is between operations, so there is nothing to cut off.
    if (user.operation === undefined) return;
    const successor = this.#context.users.replace(user);
    this.#users[user.index] = successor;
    this.#parked.add(successor);
  }

  #mayBegin(user: User): boolean {
    if (user.index < this.#vus) return true;
    this.#cancelRampDown(user.index);
    this.#parked.add(user);
    return false;
  }

  #cancelRampDown(index: number): void {
    this.#rampDowns.get(index)?.();
    this.#rampDowns.delete(index);
  }
}

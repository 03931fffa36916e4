// Plays rounds of single requests step by step, so that the survey decides when each request goes out. The first user of each load
// sends them, so that it keeps its cookies and its state, and so that the numbers of its iterations continue.

import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { isChecked } from '../../scenario/valid-scenario.ts';
import type { Measures } from '../../workloads/measures.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';
import type { ConnectOptions, Drivers } from './connect.ts';
import { type EndedRequest, planRound, SingleRequests } from './single-requests.ts';

/** An iteration is cut off if it neither ends nor asks for its next request in this time. Its requests so far still count. */
const MAX_STEP_MS = 60_000;
/** The think time of a flow is cut to this. */
const SHORT_PAUSE_MS = 10;

export interface StepOrder {
  /** The reading of the clock to which the times of requests are relative. */
  readonly originMs: number;
  /** Whether flows pause as long as they say. */
  readonly keepsThinkTime: boolean;
}

/** Everything that has ended since the previous step. */
export interface SingleStep {
  readonly requests: readonly EndedRequest[];
  /** The iterations that failed or were cut off. A failed request may be the reason. */
  readonly failures: readonly Pick<EndedRequest, 'load' | 'operation' | 'code' | 'message'>[];
  /** If false, a request waits for the next step. */
  readonly isRoundOver: boolean;
}

export interface RoundPlayers {
  readonly drivers: Drivers;
  /** The number of operations that each load has started in this generator. Each round raises it. */
  readonly started: Map<string, number>;
  readonly generators: number;
  readonly random: Random;
}

export class SingleRounds {
  readonly #clock: Clock;
  readonly #single: SingleRequests;
  readonly #requests: EndedRequest[] = [];
  readonly #failures: SingleStep['failures'][number][] = [];
  #keepsThinkTime = true;
  #step: PromiseWithResolvers<SingleStep> | undefined;
  /** Lets the waiting request go. */
  #release: (() => void) | undefined;
  #turns = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#single = new SingleRequests({ clock, onRequest: (each) => this.#requests.push(each), pace: () => this.#awaitStep() });
  }

  /** Whether a round is under way. */
  get isActive(): boolean {
    return this.#single.isActive;
  }

  /** Returns the options with which the drivers must be connected. `measures` gets nothing of a round. */
  intercept(measures: Measures): Pick<ConnectOptions, 'measures' | 'awaitTurn' | 'limitThinkTime'> {
    const { record, awaitTurn } = this.#single;
    const isActive = (): boolean => this.isActive;
    return {
      awaitTurn,
      limitThinkTime: (ms) => (this.isActive && !this.#keepsThinkTime ? Math.min(ms, SHORT_PAUSE_MS) : ms),
      measures: {
        get points() {
          return isActive() ? [] : (measures.points ?? []);
        },
        request: (load, name, startMs, endMs, answer, tags) =>
          isActive() ? record(load, name, startMs, endMs, answer) : measures.request(load, name, startMs, endMs, answer, tags),
        sample: (load, kind, name, value, tags) => (isActive() ? undefined : measures.sample(load, kind, name, value, tags)),
      },
    };
  }

  /**
   * Lets the waiting request go, or begins a round, in which each load or each choice of a mix runs once. Resolves when the next
   * request waits, or the round is over. Checked loads are left out, because their histories must have every operation.
   */
  step({ originMs, keepsThinkTime }: StepOrder, players: RoundPlayers): Promise<SingleStep> {
    const [step, release] = [Promise.withResolvers<SingleStep>(), this.#release];
    [this.#step, this.#release, this.#keepsThinkTime] = [step, undefined, keepsThinkTime];
    if (release !== undefined) release();
    else this.#play(originMs, players).catch((error: unknown) => this.#step?.reject(error));
    return step.promise;
  }

  async #play(originMs: number, { drivers, started, generators, random }: RoundPlayers): Promise<void> {
    this.#single.begin(originMs);
    try {
      for (const [name, load] of Object.entries(drivers.loads ?? {})) {
        if (isChecked(load.workload)) continue;
        const before = started.get(name) ?? 0;
        const operations = planRound(name, load, random.fork(`single ${before}`), before * generators, generators);
        started.set(name, before + operations.length);
        for (const operation of operations) {
          const answer = await this.#single.run(operation, () => this.#invoke(operation, drivers));
          if (answer.outcome !== 'ok')
            this.#failures.push({ load: name, operation: operation.operation, code: answer.code, message: answer.message });
        }
      }
    } finally {
      this.#single.end();
    }
    // A request that its flow did not await may still wait for its turn.
    while (this.#release !== undefined) await this.#awaitStep();
    this.#report(true);
  }

  async #invoke(operation: PlannedOperation, drivers: Drivers): Promise<Answer> {
    const cutOff = new AbortController();
    const running = drivers.invoke(operation, cutOff.signal);
    for (let turns = -1; turns !== this.#turns;) {
      turns = this.#turns;
      const answer = await withTimeout(this.#clock, MAX_STEP_MS, running, () => undefined);
      if (answer !== undefined) return answer;
    }
    drivers.byLoad?.get(operation.load)?.cutOff?.(operation);
    cutOff.abort(new Error('the iteration was cut off'));
    return { outcome: 'info', code: 'cut-off' };
  }

  #awaitStep(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const earlier = this.#release;
    this.#release = () => {
      this.#turns++;
      earlier?.();
      resolve();
    };
    this.#report(false);
    return promise;
  }

  #report(isRoundOver: boolean): void {
    this.#step?.resolve({ requests: this.#requests.splice(0), failures: this.#failures.splice(0), isRoundOver });
    this.#step = undefined;
  }
}

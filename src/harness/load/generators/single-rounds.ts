// Plays rounds of single requests step by step, so that the survey decides when each request goes out. The first user of each load
// sends them, so that it keeps its cookies and its state, and so that the numbers of its iterations continue.

import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { abortable, withTimeout } from '../../../runtime/wait.ts';
import { isChecked } from '../../scenario/valid-scenario.ts';
import type { IterationAddress } from '../../workloads/action.ts';
import type { Measures } from '../../workloads/measures.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';
import type { ConnectOptions, Drivers } from './connect.ts';
import { type EndedRequest, planRound, SingleRequests } from './single-requests.ts';
import { SurveyResponses } from '../../workloads/http/survey-responses.ts';
import type { DecoyTarget } from '../../workloads/http/decoys.ts';
import { DEADLINE_EXCEEDED } from '../../workloads/http/answer.ts';

/** A longer iteration is cut off. The survey's pauses count only for a load that has been cut off before, as an endless one is. */
const MAX_ITERATION_MS = 60_000;
/** The think time of a flow is cut to this. */
const SHORT_PAUSE_MS = 10;
const CUT_OFF: Answer = { outcome: 'info', code: 'cut-off' };

export interface StepOrder {
  /** The reading of the clock to which the times of requests are relative. */
  readonly originMs: number;
  /** Whether flows pause as long as they say. */
  readonly keepsThinkTime: boolean;
  /** The route whose requests go to a made-up path. */
  readonly decoy?: DecoyTarget | undefined;
  /** An earlier iteration, which the round plays again in place of new ones. */
  readonly replay?: IterationAddress | undefined;
}

/** Everything that has ended since the previous step. */
export interface SingleStep {
  readonly requests: readonly EndedRequest[];
  /** The iterations that failed or were cut off. A failed request may be the reason. */
  readonly failures: readonly Pick<EndedRequest, 'load' | 'operation' | 'code' | 'message'>[];
  readonly hasCutThinkTime: boolean;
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
  readonly responses: SurveyResponses = new SurveyResponses();
  readonly #clock: Clock;
  readonly #single: SingleRequests;
  readonly #requests: EndedRequest[] = [];
  readonly #failures: SingleStep['failures'][number][] = [];
  #keepsThinkTime = true;
  #step: PromiseWithResolvers<SingleStep> | undefined;
  /** Lets the waiting request go. */
  #release: (() => void) | undefined;
  #hasCutThinkTime = false;
  /** The iteration that is being played. */
  #address: IterationAddress | undefined;
  #hasFailedRequest = false;
  readonly #cutLoads = new Set<string>();
  /** Ends the current round. */
  #cancel = new AbortController();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#single = new SingleRequests({ clock, onRequest: (each) => this.#record(each), pace: () => this.#awaitStep() });
  }

  /** Whether a round is under way. */
  get isActive(): boolean {
    return this.#single.isActive;
  }

  get wasCancelled(): boolean {
    return this.#cancel.signal.aborted;
  }

  /** Returns the options with which the drivers must be connected. `measures` gets nothing of a round. */
  intercept(measures: Measures): Pick<ConnectOptions, 'measures' | 'awaitTurn' | 'limitThinkTime' | 'surveyResponses'> {
    const { record, awaitTurn } = this.#single;
    const isActive = (): boolean => this.isActive;
    return {
      awaitTurn,
      surveyResponses: () => (this.isActive ? this.responses : undefined),
      limitThinkTime: (ms) => {
        if (!this.isActive || this.#keepsThinkTime || ms <= SHORT_PAUSE_MS) return ms;
        this.#hasCutThinkTime = true;
        return this.responses.replaysReads ? 0 : SHORT_PAUSE_MS;
      },
      measures: {
        get points() {
          return isActive() ? [] : (measures.points ?? []);
        },
        request: (load, name, startMs, endMs, answer, tags, route, sentBy) =>
          isActive()
            ? record(load, name, startMs, endMs, answer, tags, route)
            : measures.request(load, name, startMs, endMs, answer, tags, route, sentBy),
        sample: (load, kind, name, value, tags) => (isActive() ? undefined : measures.sample(load, kind, name, value, tags)),
      },
    };
  }

  /**
   * Lets the waiting request go, or begins a round, in which each load or each choice of a mix runs once. Resolves when the next
   * request waits, or the round is over. Checked loads are left out, because their histories must have every operation.
   */
  step({ originMs, keepsThinkTime, decoy, replay }: StepOrder, players: RoundPlayers): Promise<SingleStep> {
    this.responses.decoys.target = decoy;
    const [step, release] = [Promise.withResolvers<SingleStep>(), this.#release];
    [this.#step, this.#release, this.#keepsThinkTime] = [step, undefined, keepsThinkTime];
    if (release !== undefined) release();
    else this.#play(originMs, players, replay).catch((error: unknown) => this.#step?.reject(error));
    return step.promise;
  }

  /** Ends the round at once. A step that is under way resolves. */
  cancel(): void {
    this.#single.end();
    this.#cancel.abort(new Error('the survey was interrupted'));
    this.#release?.();
    this.#release = undefined;
  }

  async #play(originMs: number, players: RoundPlayers, replay: IterationAddress | undefined): Promise<void> {
    const { signal } = (this.#cancel = new AbortController());
    this.#hasCutThinkTime = false;
    this.responses.beginRound();
    this.#single.begin(originMs);
    try {
      for (const operation of replay === undefined ? planNewIterations(players) : planReplay(replay, players)) {
        if (signal.aborted) break;
        this.#address = readAddress(operation);
        const restoreUser = replay?.isNewUser === true ? players.drivers.byLoad?.get(operation.load)?.renewUser?.(0) : undefined;
        this.#hasFailedRequest = false;
        const answer = await this.#single.run(operation, () => this.#invoke(operation, players.drivers, signal));
        // A new login may have ended the earlier session, so the user goes back to that only if the new one has failed.
        if (answer.outcome !== 'ok' || this.#hasFailedRequest) restoreUser?.();
        if (answer.outcome !== 'ok')
          this.#failures.push({
            load: operation.load,
            operation: operation.operation,
            code: answer.code,
            message: answer.message,
          });
      }
    } finally {
      this.#single.end();
    }
    // A request that its flow did not await may still wait for its turn.
    while (this.#release !== undefined) await this.#awaitStep();
    this.#report(true);
  }

  async #invoke(operation: PlannedOperation, drivers: Drivers, cancel: AbortSignal): Promise<Answer> {
    if (cancel.aborted) return CUT_OFF;
    const cutOff = new AbortController();
    const running = abortable(drivers.invoke(operation, cutOff.signal), cancel).catch((error: unknown) => {
      if (!cancel.aborted) throw error;
    });
    const [startMs, pacedBeforeMs] = [this.#clock.now(), this.#single.pacedMs];
    for (let leftMs = MAX_ITERATION_MS; leftMs >= 1 && !cancel.aborted;) {
      const answer = await withTimeout(this.#clock, leftMs, running, () => undefined);
      if (answer !== undefined) return answer;
      const pacedMs = this.#cutLoads.has(operation.load) ? 0 : this.#single.pacedMs - pacedBeforeMs;
      leftMs = startMs + MAX_ITERATION_MS + pacedMs - this.#clock.now();
    }
    this.#cutLoads.add(operation.load);
    drivers.byLoad?.get(operation.load)?.cutOff?.(operation);
    cutOff.abort(new Error('the iteration was cut off'));
    return CUT_OFF;
  }

  #record(request: EndedRequest): void {
    this.responses.decoys.endRequest(request);
    const { isEmptyList, wasSent, outside } = this.responses.endRequest(
      request.outcome === 'ok',
      request.code === DEADLINE_EXCEEDED,
    );
    const address = this.#address;
    this.#hasFailedRequest ||= request.outcome !== 'ok';
    if (wasSent)
      this.#requests.push({
        ...request,
        ...(address && { address }),
        ...(isEmptyList && { isEmptyList }),
        ...(outside && { outside }),
      });
  }

  #awaitStep(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const earlier = this.#release;
    this.#release = () => {
      earlier?.();
      resolve();
    };
    this.#report(false);
    return promise;
  }

  #report(isRoundOver: boolean): void {
    this.#step?.resolve({
      requests: this.#requests.splice(0),
      failures: this.#failures.splice(0),
      hasCutThinkTime: this.#hasCutThinkTime,
      isRoundOver,
    });
    this.#step = undefined;
  }
}

function* planNewIterations({ drivers, started, generators, random }: RoundPlayers): Generator<PlannedOperation> {
  for (const [name, load] of Object.entries(drivers.loads ?? {})) {
    if (isChecked(load.workload)) continue;
    const before = started.get(name) ?? 0;
    const operations = planRound(name, load, random.fork(`single ${before}`), before * generators, generators);
    started.set(name, before + operations.length);
    yield* operations;
  }
}

/** Plans nothing for a load whose rows of data may be used only once. */
function planReplay(address: IterationAddress, { drivers, generators, random }: RoundPlayers): PlannedOperation[] {
  const load = drivers.loads?.[address.load];
  if (load === undefined || load.rows !== undefined || isChecked(load.workload)) return [];
  const planned = planRound(address.load, load, random, 0, generators).find(({ operation }) => operation === address.operation);
  return planned === undefined ? [] : [{ ...planned, ...address }];
}

/** Returns undefined for a workload whose operations have no numbers. */
function readAddress(planned: PlannedOperation): IterationAddress | undefined {
  const { load, operation, iteration } = planned as PlannedOperation & Partial<IterationAddress>;
  return iteration === undefined ? undefined : { load, operation, iteration };
}

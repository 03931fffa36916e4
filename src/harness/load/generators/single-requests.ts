// Lets the requests of a load go out one at a time, each after a pause, so that the calls on the links belong to one of them.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';
import { WHOLE } from '../../workloads/executors/share.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';
import { workloadKind } from '../../workloads/registry.ts';
import type { Ended } from '../statistics/ended.ts';
import { planOf } from '../users/plan.ts';

/** Longer than the time in which a call still belongs to the request before it. */
const PAUSE_MS = 50;
/** A flow's request waits this long for the one before it, which may be a stream that ends only after it. */
const MAX_WAIT_MS = 2_000;

/** A request that has ended. Its times are relative to the start of the scenario. */
export type EndedRequest = Pick<Ended, 'load' | 'operation' | 'outcome' | 'sentMs' | 'atMs' | 'exchange' | 'pausedMs'>;

export class SingleRequests {
  readonly #onRequest: (request: EndedRequest) => void;
  readonly #clock: Clock;
  /** The reading of the clock to which times are relative. Undefined outside the pass, as in `setup`. */
  #originMs: number | undefined;
  #queue: Promise<void> = Promise.resolve();
  #inFlight: PromiseWithResolvers<void> | undefined;
  #requests = 0;
  #turns = 0;

  constructor(onRequest: (request: EndedRequest) => void, clock: Clock) {
    this.#onRequest = onRequest;
    this.#clock = clock;
  }

  begin(originMs: number): void {
    this.#originMs = originMs;
  }

  end(): void {
    this.#originMs = undefined;
  }

  /** Resolves when the next request of a flow may be sent. */
  readonly awaitTurn = (): Promise<void> =>
    (this.#queue = this.#queue.then(async () => {
      if (this.#originMs === undefined) return;
      if (this.#inFlight !== undefined) await withTimeout(this.#clock, MAX_WAIT_MS, this.#inFlight.promise, () => {});
      await sleep(this.#clock, PAUSE_MS);
      this.#turns++;
      this.#inFlight = Promise.withResolvers();
    }));

  /** Records a request that has ended. The times are readings of the clock. */
  readonly record = (load: string, operation: string, startMs: number, endMs: number, { outcome, exchange }: Answer): void => {
    const originMs = this.#originMs;
    if (originMs === undefined) return;
    this.#requests++;
    this.#onRequest({ load, operation, outcome, exchange, sentMs: startMs - originMs, atMs: endMs - originMs });
    this.#inFlight?.resolve();
  };

  /** Runs an operation. It counts as a request itself, unless it has reported requests. The pauses count as think time. */
  async run({ load, operation }: PlannedOperation, invoke: () => Promise<Answer>): Promise<Answer> {
    await sleep(this.#clock, PAUSE_MS);
    const [startMs, before, turnsBefore] = [this.#clock.now(), this.#requests, this.#turns];
    const answer = await invoke();
    if (this.#requests === before) this.record(load, operation, startMs, this.#clock.now(), answer);
    return { ...answer, pausedMs: (answer.pausedMs ?? 0) + PAUSE_MS * (1 + this.#turns - turnsBefore) };
  }
}

/** Returns a function that plans a load's operations of the next round: one, or one for each choice of a mix. */
export function planRounds(
  name: string,
  { workload, rows = Infinity }: ValidLoad,
  random: Random,
  firstIteration: number,
  generators = 1,
): () => PlannedOperation[] {
  const unique = { index: 0, of: 1, above: firstIteration };
  const plan = planOf(name, workload, random.fork(name), unique, WHOLE, (at) => (firstIteration + at * generators) % rows);
  const choices = workloadKind(workload.kind).choices?.(workload);
  return () => choices?.map((operation) => ({ ...plan.next(), operation })) ?? [plan.next()];
}

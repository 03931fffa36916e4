// Sends the operations of a load in turn, one kind at a time, so that the work of the members belongs to that kind. No history and
// no statistic gets them.

import type { Clock } from '../../../runtime/clock.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { operationNames, type ValidLoad } from '../../scenario/valid-scenario.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import { WHOLE } from '../../workloads/executors/share.ts';
import { type Answer, isRefusal, type PlannedOperation } from '../../workloads/operation.ts';
import { Abandoned } from '../../workloads/stray-errors.ts';
import { type OperationPlan, planOf } from '../users/plan.ts';
import type { RoundPlayers } from './single-rounds.ts';

/** Written values begin here, above those of any load and within 32 bits. */
const FIRST_VALUE = 2 ** 30;
/** A kind that so many draws do not yield is too rare to matter. */
const MAX_DRAWS = 200;
/** A batch whose first operations all fail ends after so many. */
const MAX_FIRST_FAILURES = 3;
/** The think time of a flow is cut to this. */
const SHORT_PAUSE_MS = 1;

export interface OperationKind {
  readonly load: string;
  readonly name: string;
  /** False if the plan's operations depend on each other, as those of a lock do. They are then sent as planned. */
  readonly isApart: boolean;
}

export interface BatchOrder {
  readonly kind: OperationKind;
  readonly maxOperations: number;
  /** No operation begins after this time. */
  readonly durationMs: number;
  /** An operation that takes longer is cut off. */
  readonly timeoutMs: number;
  /** Users take turns, because each may keep to one member. */
  readonly users: number;
}

export interface PlayedBatch {
  /** The times of the operations that succeeded. */
  readonly timesMs: readonly number[];
  /** The error codes of the others. */
  readonly codes: readonly string[];
}

export class SingleOperations {
  readonly #clock: Clock;
  readonly #plans = new Map<string, OperationPlan>();
  #isActive = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  limitThinkTime(ms: number): number {
    return this.#isActive ? Math.min(ms, SHORT_PAUSE_MS) : ms;
  }

  /** Leaves out the loads that use up rows of data. */
  listKinds(players: RoundPlayers): OperationKind[] {
    const loads = Object.entries(players.drivers.loads ?? {}).filter(([, { rows }]) => rows === undefined);
    return loads.flatMap(([load, options]): OperationKind[] => {
      const plan = makePlan(load, options, players);
      const drawn = new Set(Array.from({ length: MAX_DRAWS }, () => plan.next().operation));
      const names = operationNames(options.workload);
      if (drawn.size > 1) return [...drawn].toSorted().map((name) => ({ load, name, isApart: true }));
      return [...drawn].map((name) => ({ load, name: names.length > 1 ? 'operation' : name, isApart: false }));
    });
  }

  async play(order: BatchOrder, players: RoundPlayers, signal: AbortSignal): Promise<PlayedBatch> {
    const { kind, maxOperations, durationMs, timeoutMs } = order;
    const load = players.drivers.loads?.[kind.load];
    if (load === undefined) return { timesMs: [], codes: [] };
    const plan = this.#plans.getOrInsertComputed(kind.load, () => makePlan(kind.load, load, players));
    const users = kind.isApart || operationNames(load.workload).length <= 1 ? countUsers(load, order.users) : 1;
    const endMs = this.#clock.now() + durationMs;
    const timesMs: number[] = [];
    const codes: string[] = [];
    this.#isActive = true;
    // Each user gets as many turns as the others, so that every batch meets the members in the same proportion.
    for (let sent = 0; !signal.aborted; sent++) {
      if (sent % users === 0 && (sent >= maxOperations || this.#clock.now() >= endMs)) break;
      const operation = draw(plan, kind, sent % users);
      if (operation === undefined) break;
      const startMs = this.#clock.now();
      const answer = await this.#invoke(operation, players, timeoutMs, signal);
      plan.learn(operation, answer);
      if (answer.outcome === 'ok' || isRefusal(answer.outcome, answer.code)) {
        timesMs.push(this.#clock.now() - startMs - (answer.pausedMs ?? 0));
        continue;
      }
      codes.push(answer.code);
      if (this.#clock.now() >= endMs || (timesMs.length === 0 && codes.length >= MAX_FIRST_FAILURES)) break;
    }
    this.#isActive = false;
    return { timesMs, codes };
  }

  async #invoke(operation: PlannedOperation, { drivers }: RoundPlayers, timeoutMs: number, signal: AbortSignal): Promise<Answer> {
    const cutOff = new AbortController();
    const running = drivers
      .invoke(operation, AbortSignal.any([signal, cutOff.signal]))
      .catch((): Answer => ({ outcome: 'info', code: 'rejected' }));
    const answer = await withTimeout(this.#clock, timeoutMs, running, () => undefined);
    if (answer !== undefined) return answer;
    drivers.byLoad?.get(operation.load)?.cutOff?.(operation);
    cutOff.abort(new Abandoned('the single operation was cut off'));
    return { outcome: 'info', code: 'cut-off' };
  }
}

function countUsers(load: ValidLoad, wanted: number): number {
  return Math.max(1, Math.min(wanted, executorOf(load).demand(load).users));
}

/** The numbers of iterations continue after those of the load. */
function makePlan(name: string, { workload }: ValidLoad, { started, generators, random, drivers }: RoundPlayers): OperationPlan {
  const loads = Object.keys(drivers.loads ?? {});
  const unique = { index: loads.indexOf(name), of: loads.length, above: FIRST_VALUE };
  const first = (started.get(name) ?? 0) * generators;
  return planOf(name, workload, random.fork(`single operations/${name}`), unique, WHOLE, (at) => first + at * generators);
}

function draw(plan: OperationPlan, { name, isApart }: OperationKind, user: number): PlannedOperation | undefined {
  for (let draws = 0; draws < MAX_DRAWS * MAX_DRAWS; draws++) {
    const operation = plan.next(user);
    if (!isApart || operation.operation === name) return operation;
  }
  return undefined;
}

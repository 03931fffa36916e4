// Checks whether a history is linearizable. Each key is checked separately (Herlihy and Wing 1990, theorem 1). The keys take
// turns, so that a key with a long search cannot use up the time and hide a violation on another key.

import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { sum } from '../../../runtime/sum.ts';
import { type FateCounts, type MemberValues, NO_MEMBERS } from '../missing-writes.ts';
import { anomalyOf } from './anomaly.ts';
import type { Explanation } from './explanation.ts';
import { explainViolation } from './explanation.ts';
import { type Conflict, type Deciding, ILLEGAL, type Model } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { OperationStore } from './operation-store.ts';
import { Search } from './search.ts';
import { layOut } from './timeline.ts';
import { findZoneConflict } from './zones.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, type Conclusion, type Gap, noEvidence } from '../conclude.ts';

export interface LinearizabilityProgress {
  readonly partitionsDone: number;
  readonly partitions: number;
  readonly operationsDone: number;
  readonly operations: number;
  readonly steps: number;
}

export interface LinearizabilityOptions {
  readonly model: Model;
  /** Milliseconds, > 0. Default: no limit. */
  readonly timeLimitMs?: number;
  /** Limit on search steps, at least 1. Acts the same on every machine. Default: no limit. */
  readonly maxSteps?: number;
  /** Memory for remembered configurations, in bytes, above 0. Default: 512 MiB. */
  readonly maxCacheBytes?: number;
  /** The data that each member held after the load, to tell a lost write from a stale final read. Default: unknown. */
  readonly memberValues?: MemberValues;
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
  /** Called after about every 10 ms of work, and once at the end. */
  readonly onProgress?: (progress: LinearizabilityProgress) => void;
}

interface Examined {
  readonly checker: 'linearizability';
  readonly model: string;
  /** Number of independent objects (keys). */
  readonly partitions: number;
  readonly operations: number;
  readonly steps: number;
  /** The same as `missing.lost`. Only the checker for lists sets it. */
  readonly lost?: number;
  /** Acknowledged writes that reads lack, by their fate. The checker for registers counts only the write of its violation. */
  readonly missing?: Partial<FateCounts>;
}

interface Disorder {
  readonly explanation: Explanation;
  /** Name of the violation, such as 'a stale read on key "7": ...'. Absent if the violation has no common name. */
  readonly reason?: string;
}

export type LinearizabilityResult = Examined & Conclusion<Disorder>;

/** Number of search steps that one key gets before the next key has its turn. These steps take a few milliseconds. */
const TURN_STEPS = 20_000;
/** Steps after which the event loop gets a turn. */
const YIELD_AFTER_STEPS = 40_000;

/**
 * Checks operations, in the order of their invocation. Returns `unknown` if there is nothing to
 * check or a limit was reached, and never `valid` without evidence.
 * @throws RangeError for a bad option; HistoryStructureError for an operation that the model does
 * not know; the signal's reason when aborted
 */
export async function checkLinearizability(
  operations: readonly Operation[] | OperationStore,
  options: LinearizabilityOptions,
): Promise<LinearizabilityResult> {
  return new Check(operations, options).run();
}

interface Partition {
  readonly key: string | undefined;
  readonly operations: number;
  /**
   * The key's operations: those that happened (`required`), and those that may have (`optional`). Both lists are filled only
   * while the key is being checked.
   */
  required: Operation[];
  optional: Operation[];
  deciding: Deciding | undefined;
  search: Search | undefined;
  conflict: Conflict | undefined;
}

class Check {
  readonly #model: Model;
  readonly #memberValues: MemberValues;
  readonly #store: OperationStore;
  readonly #partitions: readonly Partition[];
  readonly #clock: Clock;
  readonly #timeLimitMs: number;
  readonly #deadline: number;
  readonly #maxCacheBytes: number;
  readonly #maxSteps: number;
  readonly #signal: AbortSignal | undefined;
  readonly #onProgress: ((progress: LinearizabilityProgress) => void) | undefined;
  /** Keys whose search was abandoned because it needs too much memory. */
  readonly #abandoned: Partition[] = [];
  #hasSucceeded = false;
  /** Whether any operation could have revealed a violation. A history of only writes cannot. */
  #isTested = false;
  #cacheBytes = 0;
  #steps = 0;
  #stepsAtYield = 0;
  #partitionsDone = 0;
  #operationsDone = 0;

  constructor(operations: readonly Operation[] | OperationStore, options: LinearizabilityOptions) {
    this.#model = options.model;
    this.#memberValues = options.memberValues ?? NO_MEMBERS;
    this.#store = operations instanceof OperationStore ? operations : storeOf(operations);
    this.#partitions = [...this.#store.keys].map((key) => ({
      key,
      operations: this.#store.countOf(key),
      required: [],
      optional: [],
      deciding: undefined,
      search: undefined,
      conflict: undefined,
    }));
    this.#clock = options.clock ?? systemClock;
    this.#timeLimitMs = positive(options.timeLimitMs ?? Number.POSITIVE_INFINITY, 'timeLimitMs');
    this.#deadline = this.#clock.now() + this.#timeLimitMs;
    this.#maxCacheBytes = positive(options.maxCacheBytes ?? 512 * 1024 * 1024, 'maxCacheBytes');
    this.#maxSteps = positive(options.maxSteps ?? Number.POSITIVE_INFINITY, 'maxSteps');
    this.#signal = options.signal;
    this.#onProgress = options.onProgress;
  }

  async run(): Promise<LinearizabilityResult> {
    if (this.#store.size === 0) return this.#conclude([noEvidence('the history has no operations', REMEDIES.moreOperations)]);
    const result = await this.#takeTurns();
    this.#report();
    return result;
  }

  async #takeTurns(): Promise<LinearizabilityResult> {
    let waiting: readonly Partition[] = this.#partitions;
    while (waiting.length > 0) {
      const next: Partition[] = [];
      for (const [at, partition] of waiting.entries()) {
        const outcome = this.#turn(partition);
        if (outcome === 'violated') return this.#violated(partition);
        if (outcome === 'running') next.push(partition);
        await this.#yieldNowAndThen();
        if (this.#steps >= this.#maxSteps && (at + 1 < waiting.length || next.length > 0)) {
          return this.#giveUp(`no verdict within ${this.#maxSteps} steps`, REMEDIES.smallerHistory);
        }
        if (this.#clock.now() >= this.#deadline && (at + 1 < waiting.length || next.length > 0)) {
          const left = this.#partitions.length - this.#partitionsDone;
          const limit = formatDuration(this.#timeLimitMs);
          return this.#giveUp(
            `the checker reached no verdict within ${limit} for ${left} of ${this.#partitions.length} keys. ${REMEDIES.moreTime}`,
          );
        }
      }
      waiting = next;
    }
    const [first] = this.#abandoned;
    if (!this.#isTested) {
      if (this.#hasSucceeded) return this.#conclude([noEvidence('no successful operation read anything', REMEDIES.moreReads)]);
      return this.#conclude([noEvidence('no operation succeeded', REMEDIES.moreOperations)]);
    }
    if (first === undefined) return this.#conclude([]);
    const limit = `${Math.round(this.#maxCacheBytes / 1024 / 1024)} MiB`;
    const others = this.#abandoned.length === 1 ? '' : ` and ${this.#abandoned.length - 1} more`;
    return this.#giveUp(
      `key ${first.key ?? '(only one)'}${others}: the checker has more possible orders to try than fit in ${limit}. ${REMEDIES.smallerHistory}`,
    );
  }

  #turn(partition: Partition): 'violated' | 'running' | 'done' {
    if (partition.search === undefined && partition.deciding === undefined) {
      this.#fill(partition);
      // Preparing the timeline takes time too, so it counts as steps.
      this.#steps += partition.operations;
      if (partition.optional.length === 0 && isPossibleInTurn(this.#model, partition.required)) return this.#finish(partition);
      partition.deciding = this.#model.decide?.(partition.required, partition.optional);
    }
    if (partition.deciding !== undefined) {
      const decision = this.#goOnDeciding(partition.deciding);
      if (decision === 'running') return 'running';
      partition.deciding = undefined;
      if (decision === 'found') return this.#finish(partition);
      if (decision !== 'gave up') {
        partition.conflict = decision;
        return 'violated';
      }
    }
    if (partition.search === undefined) {
      const timeline = layOut(this.#model, partition.required, partition.optional);
      partition.conflict = findZoneConflict(timeline);
      if (partition.conflict !== undefined) return 'violated';
      partition.search = new Search(timeline);
    }
    const { search } = partition;
    const before = { steps: search.steps, bytes: search.cacheBytes };
    const status = search.run(this.#turnSteps());
    this.#steps += search.steps - before.steps;
    this.#cacheBytes += search.cacheBytes - before.bytes;
    if (status === 'violated') return 'violated';
    const outOfMemory = this.#cacheBytes > this.#maxCacheBytes;
    if (status === 'running' && !outOfMemory) return 'running';
    if (status === 'running') this.#abandoned.push(partition);
    // The key's search cache is freed now, so it no longer counts towards the memory limit.
    this.#cacheBytes -= search.cacheBytes;
    return this.#finish(partition);
  }

  #turnSteps(): number {
    return Math.min(TURN_STEPS, this.#maxSteps - this.#steps);
  }

  #goOnDeciding(deciding: Deciding): 'running' | 'found' | 'gave up' | Conflict {
    for (const until = this.#steps + this.#turnSteps(); this.#steps < until;) {
      const next = deciding.next();
      if (next.done === true) return next.value;
      this.#steps += next.value;
    }
    return 'running';
  }

  #finish(partition: Partition): 'done' {
    partition.search = undefined;
    partition.required = [];
    partition.optional = [];
    this.#partitionsDone++;
    this.#operationsDone += partition.operations;
    return 'done';
  }

  #fill(partition: Partition): void {
    for (const operation of this.#store.operationsOf(partition.key)) {
      const role = this.#model.role(operation);
      if (operation.outcome === 'ok') this.#hasSucceeded = true;
      if (role === 'required' && this.#model.isBlind?.(operation) !== true) this.#isTested = true;
      if (role === 'required') partition.required.push(operation);
      else if (role === 'optional') partition.optional.push(operation);
    }
  }

  async #violated(partition: Partition): Promise<LinearizabilityResult> {
    const explanation = await explainViolation({
      model: this.#model,
      key: partition.key,
      required: partition.required,
      optional: partition.optional,
      stuck: partition.search?.stuckAt,
      conflict: partition.conflict,
      yieldToEventLoop: () => yieldToEventLoop(this.#signal),
    });
    const anomaly = anomalyOf([...partition.required, ...partition.optional], explanation, this.#model, this.#memberValues);
    return { ...this.#examined(), verdict: 'violated', explanation, ...anomaly };
  }

  #giveUp(reason: string, remedy?: string): LinearizabilityResult {
    const unexamined = this.#store.size - this.#operationsDone + sum(this.#abandoned, ({ operations }) => operations);
    return this.#conclude([{ unexamined, reason, ...(remedy !== undefined && { remedy }) }]);
  }

  #conclude(gaps: readonly Gap[]): LinearizabilityResult {
    return { ...this.#examined(), ...conclude(undefined, gaps) };
  }

  #examined(): Examined {
    return {
      checker: 'linearizability',
      model: this.#model.name,
      partitions: this.#partitions.length,
      operations: this.#store.size,
      steps: this.#steps,
    };
  }

  async #yieldNowAndThen(): Promise<void> {
    if (this.#steps - this.#stepsAtYield < YIELD_AFTER_STEPS) return;
    this.#stepsAtYield = this.#steps;
    this.#report();
    await yieldToEventLoop(this.#signal);
  }

  #report(): void {
    this.#onProgress?.({
      partitionsDone: this.#partitionsDone,
      partitions: this.#partitions.length,
      operationsDone: this.#operationsDone,
      operations: this.#store.size,
      steps: this.#steps,
    });
  }
}

/** Whether the operations ran one after the other, and the model allows them in that order. Such a key needs no search. */
function isPossibleInTurn(model: Model, operations: readonly Operation[]): boolean {
  const isOverlap = ({ calledAt }: Operation, at: number) => at > 0 && (operations[at - 1] as Operation).returnedAt > calledAt;
  if (operations.some(isOverlap)) return false;
  const machine = model.compile(operations);
  let state = machine.initial;
  for (let at = 0; at < operations.length && state !== ILLEGAL; at++) state = machine.step(state, at);
  return state !== ILLEGAL;
}

function storeOf(operations: readonly Operation[]): OperationStore {
  const store = new OperationStore();
  for (const operation of operations) store.add(operation);
  return store;
}

function positive(value: number, name: string): number {
  if (!(value > 0)) throw new RangeError(`${name} must be > 0, not ${value}`);
  return value;
}

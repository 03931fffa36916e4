// Reads what the system holds before the load, so that this data is not taken for the result of a bug. A load that would
// destroy the data is refused.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { Random } from '../../../runtime/random.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { elementsRead } from '../../history/replica-reads.ts';
import { elementsOf } from '../../history/value.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Call } from '../../workloads/action.ts';
import { BEFORE_LOAD, FOREIGN_MESSAGE, USE_OWN_QUEUE } from '../../workloads/checked/queue-guard.ts';
import type { Driver, Invoke } from '../../workloads/driver.ts';
import { type ValidWorkload, workloadKind } from '../../workloads/registry.ts';
import type { HistorySink } from './history-sink.ts';

export interface InitialReadContext {
  readonly scenario: Pick<ValidScenario, 'loads'>;
  readonly invoke: Invoke;
  readonly drivers: ReadonlyMap<string, Pick<Driver, 'notes'>> | undefined;
  /** Whether the run has started the system. */
  readonly isLaunched: boolean;
  readonly history: Pick<HistorySink, 'initial'>;
  readonly clock: Clock;
}

export interface InitialData {
  /** The highest value that the system holds. The load writes only higher values, so that each value stays unique. */
  readonly highestValue: number;
  /** Notes on data that could not be read. */
  readonly notes: readonly string[];
  /** Why the load must not begin. */
  readonly refusal?: string;
}

/** The read of a load's data has failed, or has found data that the load would destroy. */
interface Obstacle {
  readonly kind: 'unread' | 'refused';
  readonly reason: string;
}

type ReadResult = { readonly value: unknown } | { readonly problem: string; readonly code?: string };

const OVERWRITES =
  "a register already has a value, which the load would overwrite in a system that the run did not start. Nothing was written. Let the client use each key as it gets it, because the run's id at its start keeps it apart from your data";
/** Time limit for reading the data of one load. */
const TIMEOUT_MS = 30_000;
const MAX_TRIES = 3;
const AGAIN_AFTER_MS = 200;
/** No run writes this many values, so higher values cannot collide with those of the load. */
const MAX_VALUE = 1_000_000_000;
/** A log is not read, because a reader may be slow to start. Its offsets show which records are older than the load. */
const MODELS: ReadonlySet<string> = new Set(['register-map', 'counter', 'set', 'append', 'list-append', 'bank', 'queue']);

/** Reads the objects of each load that has a user's client, and records those that are not empty. */
export async function readInitialData({ scenario, ...context }: InitialReadContext): Promise<InitialData> {
  const reads = new InitialReads(context);
  const notes: string[] = [];
  for (const [load, { workload }] of Object.entries(scenario.loads)) {
    const kind = workloadKind(workload.kind);
    const header = kind.checked?.history(workload);
    // The built-in clients create their own tables and keys, which are empty.
    if (header === undefined || !MODELS.has(header.model) || !kind.hasFunctions(workload)) continue;
    const obstacle = await (header.model === 'queue' ? reads.checkQueue(load) : reads.readLoad(load, workload, header));
    if (obstacle?.kind === 'refused') return { highestValue: 0, notes, refusal: `loads.${load}: ${obstacle.reason}` };
    if (obstacle !== undefined)
      notes.push(`the data of loads.${load} could not be read before the load, so it is taken to be empty: ${obstacle.reason}`);
  }
  return { highestValue: reads.highestValue, notes };
}

class InitialReads {
  readonly #context: Omit<InitialReadContext, 'scenario'>;
  readonly #signal = new AbortController().signal;
  /** The objects that were read. Loads of one kind share their objects. */
  readonly #done = new Set<string>();
  highestValue = 0;

  constructor(context: Omit<InitialReadContext, 'scenario'>) {
    this.#context = context;
  }

  /** A queue must be empty, because its load would consume the messages. */
  async checkQueue(load: string): Promise<Obstacle | undefined> {
    const { clock, drivers, isLaunched } = this.#context;
    const deadlineMs = clock.now() + TIMEOUT_MS;
    const call = { kind: 'call', workload: 'queue', load } as const;
    const size = await this.#read({ ...call, operation: 'size' }, deadlineMs);
    if ('value' in size && typeof size.value === 'number' && size.value > 0) {
      const reason = `the queue holds ${plural(size.value, 'message')} that the run did not send. None was taken. ${USE_OWN_QUEUE}`;
      return { kind: 'refused', reason };
    }
    const taken = 'problem' in size ? size : await this.#read({ ...call, operation: 'dequeue', value: BEFORE_LOAD }, deadlineMs);
    if ('value' in taken) return undefined;
    const notes = drivers?.get(load)?.notes?.() ?? [];
    if (taken.code === FOREIGN_MESSAGE) return { kind: 'refused', reason: notes.join('\n') };
    if (isLaunched) return { kind: 'unread', reason: taken.problem };
    const reason = `the queue may hold messages that the run did not send, because it could not be read before the load: ${taken.problem}. A dequeue that fails may have taken one. ${USE_OWN_QUEUE}`;
    return { kind: 'refused', reason: [reason, ...notes].join('\n') };
  }

  async readLoad(load: string, workload: ValidWorkload, header: HistoryHeader): Promise<Obstacle | undefined> {
    const deadlineMs = this.#context.clock.now() + TIMEOUT_MS;
    // A load goes on to new lists as it runs, so read further lists for as long as some of them have elements.
    for (let firstKey = 0, hasData = true; hasData;) {
      const reads = plannedReads(workload, firstKey);
      firstKey += reads.length;
      hasData = false;
      for (const read of reads) {
        const object = `${read.workload} ${read.key}`;
        if (this.#done.has(object)) continue;
        const result = await this.#read({ ...read, load }, deadlineMs);
        if ('problem' in result) return { kind: 'unread', reason: result.problem };
        this.#done.add(object);
        if (isAsAssumed(header, result.value)) continue;
        // Many clients return 0 for a missing key. All other values under a key with the run's id are somebody else's.
        if (header.model === 'register-map' && !this.#context.isLaunched && result.value !== 0)
          return { kind: 'refused', reason: OVERWRITES };
        hasData = true;
        await this.#record(read, header, result.value);
      }
    }
    return undefined;
  }

  async #read(read: Call & { readonly load: string }, deadlineMs: number): Promise<ReadResult> {
    const { clock, invoke, isLaunched } = this.#context;
    for (let tries = 1; clock.now() < deadlineMs; tries++) {
      const answer = await invoke(read, this.#signal, deadlineMs - clock.now());
      if (answer.outcome === 'ok') return { value: answer.value };
      // Only a dequeue has an unknown outcome here. A client may throw at each message that it cannot parse.
      const mayDestroy = answer.outcome === 'info' && !isLaunched;
      if (tries === MAX_TRIES || mayDestroy || answer.code === FOREIGN_MESSAGE)
        return { problem: answer.message ?? answer.code, code: answer.code };
      await sleep(clock, AGAIN_AFTER_MS);
    }
    return { problem: `it took longer than ${formatDuration(TIMEOUT_MS)}` };
  }

  async #record(read: Call, { model }: HistoryHeader, result: unknown): Promise<void> {
    const values = model === 'counter' || model === 'bank' ? [] : (elementsRead(model, result) ?? [result]);
    for (const value of values)
      if (typeof value === 'number' && value < MAX_VALUE) this.highestValue = Math.max(this.highestValue, Math.ceil(value));
    await this.#context.history.initial(read, result);
  }
}

/** Returns the reads of the objects with which a load begins. These are the final reads of a plan that has done nothing. */
function plannedReads(workload: ValidWorkload, firstKey: number): Call[] {
  const same = (at: number): number => at;
  const context = { random: new Random(0), freshValue: () => 0, numberInLoad: same, iterationInLoad: same };
  const plan = workloadKind(workload.kind).plan(workload, { ...context, ownKey: (at) => firstKey + at });
  return (plan.finalReads?.() ?? []) as Call[];
}

/** Whether a read shows what the checker assumes anyway. */
function isAsAssumed({ model, initial = null }: HistoryHeader, result: unknown): boolean {
  if (model !== 'bank') return elementsRead(model, result)?.length === 0 || (result ?? initial) === initial;
  const { accounts, balance } = (initial ?? {}) as Partial<Record<'accounts' | 'balance', number>>;
  const balances = elementsOf(result) ?? [];
  // Accounts that are missing or have no proper balance are left for the checker to report.
  const isBank = balances.length === accounts && balances.every((each) => Number.isSafeInteger(each) && (each as number) >= 0);
  return !isBank || balances.every((each) => each === balance);
}

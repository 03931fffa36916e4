// Reads what the system holds before the load, so that this data is not taken for the result of a bug.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { Random } from '../../../runtime/random.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { elementsRead } from '../../history/replica-reads.ts';
import { elementsOf } from '../../history/value.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Call } from '../../workloads/action.ts';
import type { Invoke } from '../../workloads/driver.ts';
import { type ValidWorkload, workloadKind } from '../../workloads/registry.ts';
import type { HistorySink } from './history-sink.ts';

export interface InitialReadContext {
  readonly scenario: Pick<ValidScenario, 'loads'>;
  readonly invoke: Invoke;
  readonly history: Pick<HistorySink, 'initial'>;
  readonly clock: Clock;
}

export interface InitialData {
  /** The highest value that the system holds. The load writes only higher values, so that each value stays unique. */
  readonly highestValue: number;
  /** Notes on data that could not be read. */
  readonly notes: readonly string[];
}

/** Time limit for reading the data of one load. */
const TIMEOUT_MS = 30_000;
const MAX_TRIES = 3;
const AGAIN_AFTER_MS = 200;
/** No run writes this many values, so higher values cannot collide with those of the load. */
const MAX_VALUE = 1_000_000_000;
/** A log is not read, because a reader may be slow to start. Its offsets show which records are older than the load. */
const MODELS: ReadonlySet<string> = new Set(['register-map', 'counter', 'set', 'append', 'list-append', 'bank', 'queue']);

/** Reads the objects of each load that has a user's client, and records those that are not empty. Empties queues. */
export async function readInitialData({ scenario, ...context }: InitialReadContext): Promise<InitialData> {
  const reads = new InitialReads(context);
  const notes: string[] = [];
  for (const [load, { workload }] of Object.entries(scenario.loads)) {
    const kind = workloadKind(workload.kind);
    const header = kind.checked?.history(workload);
    // The built-in clients create their own tables and keys, which are empty.
    if (header === undefined || !MODELS.has(header.model) || !kind.hasFunctions(workload)) continue;
    const problem = await reads.readLoad(load, workload, header);
    if (problem !== undefined)
      notes.push(`the data of loads.${load} could not be read before the load, so it is taken to be empty: ${problem}`);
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

  /** Resolves with a description of the problem, if a read could not be done. */
  async readLoad(load: string, workload: ValidWorkload, header: HistoryHeader): Promise<string | undefined> {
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
        if ('problem' in result) return result.problem;
        const isEmpty = isAsAssumed(header, result.value);
        if (isEmpty || header.model !== 'queue') this.#done.add(object);
        if (isEmpty) continue;
        hasData = true;
        await this.#record(read, header, result.value);
      }
    }
    return undefined;
  }

  async #read(read: Call & { readonly load: string }, deadlineMs: number): Promise<{ value: unknown } | { problem: string }> {
    const { clock, invoke } = this.#context;
    for (let tries = 1; clock.now() < deadlineMs; tries++) {
      const answer = await invoke(read, this.#signal, deadlineMs - clock.now());
      if (answer.outcome === 'ok') return { value: answer.value };
      if (tries === MAX_TRIES) return { problem: answer.message ?? answer.code };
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

// Runs the final reads after the load. First it reads from every member until the members agree. Then it reads once more through
// an ordinary client, and waits until that read shows every acknowledged write.

import { known } from '../../../runtime/assert.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import type { HistoryModel } from '../../history/event.ts';
import { consistencyNamed } from '../../history/promises.ts';
import { contentOf, elementsRead } from '../../history/replica-reads.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Call } from '../../workloads/action.ts';
import { showsAll } from '../../workloads/checked/awaited-writes.ts';
import { CONVERGE_WITHIN_MS, type FinalReadOptions } from '../../workloads/checked/promise-options.ts';
import { FOREIGN_MESSAGE } from '../../workloads/checked/queue-guard.ts';
import type { Driver, Invoke, KnownMember, MemberReader } from '../../workloads/driver.ts';
import type { Answer, PlannedOperation } from '../../workloads/operation.ts';
import { isRead, workloadKind } from '../../workloads/registry.ts';
import type { HistorySink } from './history-sink.ts';

type FinalRead = Call & PlannedOperation;
type Failure = Exclude<Answer, { readonly outcome: 'ok' }>;

export interface FinalReadContext {
  readonly scenario: Pick<ValidScenario, 'loads' | 'operationTimeoutMs'>;
  readonly invoke: Invoke;
  readonly drivers: ReadonlyMap<string, Driver> | undefined;
  readonly members: readonly KnownMember[];
  /** How long the final reads wait for the system to respond again after the faults. */
  readonly timeoutMs: number;
  readonly history: Pick<HistorySink, 'final' | 'ofMember'>;
  readonly clock: Clock;
  readonly elapsedMs: () => number;
}

const AGAIN_AFTER_MS = 200;
/** Limit on the total time for draining a queue that never becomes empty, as a multiple of the timeout. */
const MAX_DRAIN_TIMEOUTS = 10;
/** Number of logs for which one reader waits in vain. After so many losses, waiting for further logs would only cost time. */
const MAX_VAIN_WAITS = 5;
/** Matches the errors of a healthy member that redirects reads to another member. */
const REDIRECTS = /\bHTTP_(30\d|421)\b|\bMOVED\b/;
/** Matches the errors of a member that says that it does not lead, such as 'not the leader' or 'NotWritablePrimary'. */
const DOES_NOT_LEAD = /not[ _-]?((the|a|current|currently|writable|raft|cluster)[ _-]?)*(leader|primary|master)/i;
/** Matches the errors of a member that is no healthy follower either. */
const IS_UNWELL = /or[ _-]?(secondary|slave|replica)|recover|corrupt|starting|loading/i;

/**
 * Runs the final reads, and appends them to the history. Resolves with a description of the problem, if a read could not be done.
 */
export async function readBack(reads: readonly PlannedOperation[], context: FinalReadContext): Promise<string | undefined> {
  const calls = reads.filter((read) => read.kind === 'call');
  for (const [load, own] of Map.groupBy(calls, (read) => read.load)) {
    const problem = await new FinalReads(load, context).run(own);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Counts the logs that one reader has read without getting all awaited records. */
interface Waits {
  inVain: number;
}

/** The responses of one member to the final reads. */
interface Replica {
  readonly reader: MemberReader;
  readonly answers: Map<FinalRead, { readonly value: unknown; readonly content: string }>;
  /** The read that failed in the member's last round, and why. */
  failed?: { readonly read: FinalRead; readonly why: string; readonly declines: boolean } | undefined;
  limitMs: number;
  readonly waits: Waits;
}

class FinalReads {
  readonly #context: FinalReadContext;
  readonly #clock: Clock;
  readonly #options: FinalReadOptions;
  readonly #model: HistoryModel;
  readonly #readers: readonly MemberReader[];
  readonly #signal = new AbortController().signal;
  readonly #convergeWithinMs: number;
  readonly #waits: Waits = { inVain: 0 };
  /** Time until which the ordinary reads wait for acknowledged writes. It counts from the first read that succeeds. */
  #visibleByMs: number | undefined;

  constructor(load: string, context: FinalReadContext) {
    const { workload } = known(context.scenario.loads[load], `there is a load ${load}`);
    this.#context = context;
    this.#clock = context.clock;
    this.#options = workload as FinalReadOptions;
    this.#convergeWithinMs = this.#options.convergeWithin ?? CONVERGE_WITHIN_MS;
    this.#model = workloadKind(workload.kind).checked?.history(workload).model ?? 'own';
    // Members are not compared for a user's own model, because it is unknown when two results of that model are equivalent.
    const asksMembers = this.#model !== 'own' && this.#options.compareMembers !== false;
    this.#readers = (asksMembers ? context.drivers?.get(load)?.members?.(context.members) : undefined) ?? [];
  }

  async run(all: readonly FinalRead[]): Promise<string | undefined> {
    const reads = all.filter((read) => isRead(read));
    if (reads.length > 0) await this.#converge(reads);
    for (const read of all) {
      const code = await (isRead(read) ? this.#read(read) : this.#drain(read));
      if (code !== undefined) return `the final ${read.operation} of ${read.workload} failed: ${code}`;
    }
    return undefined;
  }

  /** Polls the members until they agree or their time is up, and records their last responses. */
  async #converge(reads: readonly FinalRead[]): Promise<void> {
    const { timeoutMs, scenario } = this.#context;
    const startMs = this.#clock.now();
    const limitMs = Math.min(scenario.operationTimeoutMs, timeoutMs);
    let replicas = this.#readers.map((reader): Replica => ({ reader, answers: new Map(), limitMs, waits: { inVain: 0 } }));
    let open = reads;
    let untilMs = startMs;
    const heard = new Set<Replica>();
    while (replicas.length > 0) {
      const roundMs = this.#clock.now();
      await Promise.all(replicas.map((replica) => this.#ask(replica, open)));
      replicas = replicas.filter(({ reader }) => reader.wasReached());
      const answering = replicas.filter(({ failed }) => failed === undefined);
      // If several members respond, followers serve reads too. "Not the leader" is then no reason to leave a member out.
      if (answering.length > 1)
        for (const replica of replicas) replica.failed &&= { ...replica.failed, declines: REDIRECTS.test(replica.failed.why) };
      // Restart the deadline when a member responds for the first time, so that a member that comes back late has the whole time
      // to catch up.
      if (answering.some((replica) => !heard.has(replica))) untilMs = roundMs + this.#convergeWithinMs;
      for (const replica of answering) heard.add(replica);
      const isAwaited = replicas.some(({ failed }) => failed?.declines === false);
      const differing = open.filter((read) => new Set(answering.map(({ answers }) => answers.get(read)?.content)).size > 1);
      // Give up only after a round that began after the deadline, because only such a round shows that the members still differed
      // at the deadline.
      const mayConverge = differing.length > 0 && roundMs < untilMs;
      if (!mayConverge && !(isAwaited && this.#clock.now() < startMs + timeoutMs)) break;
      if (!isAwaited) open = differing;
      await sleep(this.#clock, AGAIN_AFTER_MS);
    }
    await this.#record(replicas);
    // With no members to compare, wait for the whole `convergeWithin`, and assume that the system has converged.
    const isBlind = this.#hidesLateWrites() || (heard.size < 2 && this.#options.convergeWithin !== undefined);
    const leftMs = startMs + this.#convergeWithinMs - this.#clock.now();
    if (isBlind && leftMs > 0) await sleep(this.#clock, leftMs);
  }

  /** Whether writes may show late, and a read does not say which of them it lacks, as that of a bank or a register does not. */
  #hidesLateWrites(): boolean {
    const { consistency = 'linearizable' } = this.#options;
    return (this.#model === 'bank' || this.#model === 'register-map') && consistencyNamed(consistency) !== 'strict-serializable';
  }

  async #ask(replica: Replica, reads: readonly FinalRead[]): Promise<void> {
    replica.failed = undefined;
    // Drop earlier responses, so that they are not compared with later responses of other members.
    for (const read of reads) replica.answers.delete(read);
    for (const read of reads) {
      const answer = await this.#readOnce(replica.reader.invoke, read, replica.limitMs, replica.waits);
      if (answer.outcome !== 'ok') {
        const why = whyOf(answer);
        replica.failed = { read, why, declines: REDIRECTS.test(why) || (DOES_NOT_LEAD.test(why) && !IS_UNWELL.test(why)) };
        // Double the timeout, because a large response may need more time than an operation of the load.
        replica.limitMs = Math.min(2 * replica.limitMs, this.#context.timeoutMs);
        return;
      }
      if (!replica.reader.wasReached()) return;
      // A reader of a log that got nothing may never have started, so it does not show what the member holds.
      if (this.#model === 'log' && read.awaited !== undefined && elementsRead('log', answer.value)?.length === 0) {
        replica.failed = { read, why: 'its reader got no record', declines: false };
        return;
      }
      replica.answers.set(read, { value: answer.value, content: contentOf(this.#model, answer.value) });
    }
  }

  async #record(replicas: readonly Replica[]): Promise<void> {
    const { history, elapsedMs } = this.#context;
    for (const { reader, answers, failed } of replicas) {
      if (failed === undefined)
        for (const [read, { value }] of answers) await history.ofMember(reader.name, read, elapsedMs(), { outcome: 'ok', value });
      else
        await history.ofMember(reader.name, failed.read, elapsedMs(), {
          outcome: failed.declines ? 'fail' : 'info',
          code: failed.why,
        });
    }
  }

  /** Runs a final read, with retries while the system may still be recovering. Resolves with the error code if all fail. */
  async #read(read: FinalRead): Promise<string | undefined> {
    const deadlineMs = this.#clock.now() + this.#context.timeoutMs;
    for (;;) {
      const answer = await this.#call((_, _signal, limitMs = 0) => this.#readUntilVisible(read, limitMs), read, deadlineMs);
      if (answer.outcome === 'ok') return undefined;
      if (this.#clock.now() + AGAIN_AFTER_MS >= deadlineMs) return answer.code;
      await sleep(this.#clock, AGAIN_AFTER_MS);
    }
  }

  /**
   * Repeats a read until it shows the awaited writes, or `convergeWithin` is over. The history has all repetitions as one read,
   * with the last result.
   */
  async #readUntilVisible(read: FinalRead, limitMs: number): Promise<Answer> {
    for (;;) {
      const startMs = this.#clock.now();
      const answer = await this.#readOnce(this.#context.invoke, read, limitMs, this.#waits);
      if (answer.outcome !== 'ok' || this.#model === 'log') return answer;
      this.#visibleByMs ??= startMs + this.#convergeWithinMs;
      if (startMs >= this.#visibleByMs || this.#showsAll(read, answer.value)) return answer;
      await sleep(this.#clock, AGAIN_AFTER_MS);
    }
  }

  /** Calls a client once. The reader of a log waits for the awaited records itself, because a new reader may be slow to start. */
  async #readOnce(invoke: Invoke<FinalRead>, read: FinalRead, limitMs: number, waits: Waits): Promise<Answer> {
    if (this.#model !== 'log') return invoke(read, this.#signal, limitMs);
    const patienceMs = waits.inVain < MAX_VAIN_WAITS ? this.#convergeWithinMs : 0;
    // The reader may wait twice: for its first record, and for those that are missing at the end.
    const answer = await invoke({ ...read, patienceMs }, this.#signal, limitMs + 2 * patienceMs);
    if (answer.outcome === 'ok' && !this.#showsAll(read, answer.value)) waits.inVain++;
    return answer;
  }

  #showsAll({ awaited }: FinalRead, result: unknown): boolean {
    return awaited === undefined || showsAll(this.#model, result, awaited);
  }

  /**
   * Takes all elements from a queue, through each member and through the normal client, until no new element has come for
   * `convergeWithin`.
   */
  async #drain(take: FinalRead): Promise<string | undefined> {
    const { invoke, timeoutMs, scenario } = this.#context;
    const { consistency, convergeWithin } = this.#options;
    const mayComeLate = consistency === 'at-least-once' || consistency === 'exactly-once';
    const quietMs = convergeWithin ?? (mayComeLate ? CONVERGE_WITHIN_MS : 0);
    const readers = [...this.#readers];
    const taken = new Set<string>();
    let newestMs = this.#clock.now();
    const lastMs = newestMs + quietMs + MAX_DRAIN_TIMEOUTS * timeoutMs;
    const deadlineMs = () => Math.min(newestMs + quietMs + timeoutMs, lastMs);
    /** Takes elements until the queue is empty. Resolves with undefined then, or with an error code. */
    const empty = async (through: Invoke<FinalRead>, limitMs: number): Promise<string | undefined> => {
      while (this.#clock.now() < deadlineMs()) {
        const answer = await this.#call(through, take, Math.min(deadlineMs(), this.#clock.now() + limitMs));
        if (answer.outcome !== 'ok') return answer.code;
        if ((answer.value ?? null) === null) return undefined;
        if (taken.size < taken.add(JSON.stringify(answer.value)).size) newestMs = this.#clock.now();
      }
      return 'it never became empty';
    };
    for (;;) {
      const roundMs = this.#clock.now();
      for (const reader of readers.splice(0))
        if ((await empty(reader.invoke, scenario.operationTimeoutMs)) === undefined && reader.wasReached()) readers.push(reader);
      const code = await empty(invoke, timeoutMs);
      if (code === undefined && (quietMs === 0 || roundMs >= newestMs + quietMs)) return undefined;
      if (code === FOREIGN_MESSAGE) return code;
      if (code !== undefined && this.#clock.now() + AGAIN_AFTER_MS >= deadlineMs()) return code;
      await sleep(this.#clock, AGAIN_AFTER_MS);
    }
  }

  #call(invoke: Invoke<FinalRead>, read: FinalRead, deadlineMs: number): Promise<Answer> {
    const { history, elapsedMs } = this.#context;
    return history.final(read, elapsedMs, () => invoke(read, this.#signal, Math.max(1, deadlineMs - this.#clock.now())));
  }
}

function whyOf({ code, message }: Failure): string {
  return hideSecrets(message === undefined || message === '' ? code : `${code}: ${message}`);
}

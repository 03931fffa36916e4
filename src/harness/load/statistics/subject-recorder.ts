// Counts the successes and failures of every named operation, step, request and check, which this file calls subjects. A new
// counting period begins whenever a fault starts or ends.

import { CHECK_FAILED } from '../../result/evidence.ts';
import { identify, type Period, type Subject, type SubjectId } from '../../result/parts/subjects.ts';
import type { PhaseTracker } from '../../scenario/phases.ts';
import type { AnyWorkloadKind } from '../../workloads/workload-kind.ts';
import type { Ended } from './ended.ts';
import { MAX_CODES } from './failure-counts.ts';
import { type Judged, NameLimit } from './name-limit.ts';
import type { Listener } from './recorder.ts';
import type { Sample } from './sample-recorder.ts';

/** The facts about a load's workload that the recorder needs. */
export interface LoadSubjects {
  /** Whether the load's operations are whole flows. An operation that is itself a network request does not count as a flow. */
  readonly isFlow: boolean;
  readonly connections?: AnyWorkloadKind['connections'];
  /** How long a sound system may refuse every operation. Default 0. */
  readonly refusesForMs?: number | undefined;
}

type Attempt = Pick<Ended, 'outcome' | 'code' | 'atMs'>;

export class SubjectRecorder implements Listener {
  readonly #tracker: Pick<PhaseTracker, 'periodOf'>;
  readonly #loads: Readonly<Record<string, LoadSubjects>>;
  readonly #codes: NameLimit;
  /**
   * The counts by load and name. There are three maps, because an operation, a step or request, and a check may all have the same
   * name.
   */
  readonly #operations = new Map<string, Map<string, Subject>>();
  readonly #parts = new Map<string, Map<string, Subject>>();
  readonly #checks = new Map<string, Map<string, Subject>>();
  /** The time of the first of each period's refusals in a row. */
  readonly #refusedSinceMs = new Map<Period, number>();

  constructor(tracker: Pick<PhaseTracker, 'periodOf'>, loads: Readonly<Record<string, LoadSubjects>>, judged: Judged) {
    this.#tracker = tracker;
    this.#loads = loads;
    this.#codes = new NameLimit(MAX_CODES, judged.code);
  }

  ended(event: Ended): void {
    const { load, operation, exchange, code, scheduledMs, pausedMs = 0 } = event;
    const { isFlow = false, connections } = this.#loads[load] ?? {};
    const subject = findOrAdd(this.#operations, load, operation, isFlow ? 'iteration' : 'operation');
    // An operation with network measurements is a plain request. A `mix` workload may have such operations beside its flows.
    if (exchange !== undefined) subject.kind = 'operation';
    const startMs = scheduledMs - pausedMs;
    const isLost = connections !== undefined && code === connections.lostCode;
    const period = this.#count(subject, isLost ? this.#loseConnection(event, connections.step, startMs) : startMs, event);
    if (event.outcome === 'ok') this.#countRefusal(subject, period, event);
  }

  /** Counts a success that has a code as refused. Any other success ends the refusals in a row. */
  #countRefusal(subject: Subject, period: Period, { code, atMs }: Attempt): void {
    if (code === undefined) {
      if (period.refused !== undefined) Object.assign(period.refused, { inARow: 0, forMs: 0 });
      return;
    }
    const refused = (period.refused ??= { code, count: 0, inARow: 0, forMs: 0 });
    if (refused.inARow++ === 0) this.#refusedSinceMs.set(period, atMs);
    refused.count++;
    refused.forMs = Math.max(refused.forMs, atMs - (this.#refusedSinceMs.get(period) ?? atMs));
    const { refusesForMs = 0 } = this.#loads[subject.load] ?? {};
    if (refusesForMs > 0) subject.refusesForMs = refusesForMs;
  }

  stepEnded(step: Ended): void {
    const { load, operation, exchange, scheduledMs } = step;
    const isConnection = this.#loads[load]?.connections?.step === operation;
    const kind = isConnection ? 'connection' : exchange === undefined ? 'step' : 'request';
    this.#count(findOrAdd(this.#parts, load, operation, kind), scheduledMs, step);
  }

  sampled({ load, kind, name, value, atMs }: Sample): void {
    if (kind !== 'check') return;
    const attempt = { outcome: value === 0 ? 'fail' : 'ok', code: CHECK_FAILED, atMs } as const;
    this.#count(findOrAdd(this.#checks, load, name, 'check'), atMs, attempt);
  }

  uncaught({ load, name, atMs }: Pick<Sample, 'load' | 'name' | 'atMs'>, isRequest: boolean): void {
    const period = this.#periodOf(findOrAdd(this.#parts, load, name, isRequest ? 'request' : 'step'), atMs, atMs);
    period.uncaught = (period.uncaught ?? 0) + 1;
  }

  dropped(): void {
    // A dropped arrival was never sent, so it is neither a success nor a failure of any operation.
  }

  subjects(): Subject[] {
    const all = [this.#operations, this.#parts, this.#checks].flatMap((byLoad) => [...byLoad.values()]);
    return all
      .flatMap((byName) => [...byName.values()])
      .map((subject) => ({
        ...identify(subject),
        longestMs: subject.longestMs,
        ...(subject.refusesForMs !== undefined && { refusesForMs: subject.refusesForMs }),
        periods: structuredClone(subject.periods)
          .filter(({ succeeded, failures }) => succeeded + failures.length > 0)
          .sort((a, b) => a.startMs - b.startMs),
      }));
  }

  /**
   * Handles a connection that the server has closed: the step that opened the oldest connection now counts as failed. Returns the
   * time at which the failed operation counts as begun. That time may be the start of a fault, because an idle user notices only
   * later that the fault has closed its connection.
   */
  #loseConnection(event: Ended, step: string, startMs: number): number {
    const connections = this.#parts.get(event.load)?.get(step);
    const opened = connections?.periods.find(({ succeeded }) => succeeded > 0);
    if (connections === undefined || opened === undefined) return startMs;
    opened.succeeded--;
    const { phase, startMs: periodMs } = this.#tracker.periodOf(opened.startMs, event.atMs);
    const sinceMs = phase === 'fault' ? periodMs : startMs;
    this.#count(connections, sinceMs, event);
    return sinceMs;
  }

  #count(subject: Subject, startMs: number, { outcome, code = 'unknown', atMs }: Attempt): Period {
    const period = this.#periodOf(subject, startMs, atMs);
    if (outcome === 'ok') {
      period.succeeded++;
      period.lastSuccessMs = Math.max(period.lastSuccessMs ?? 0, atMs);
      subject.longestMs = Math.max(subject.longestMs, atMs - startMs);
      return period;
    }
    period.lastFailureMs = Math.max(period.lastFailureMs ?? 0, atMs);
    const limited = this.#codes.of(subject.load, code);
    const same = period.failures.find((failure) => failure.code === limited && failure.outcome === outcome);
    if (same === undefined) period.failures.push({ code: limited, outcome, count: 1 });
    else same.count++;
    return period;
  }

  #periodOf({ periods }: Subject, beganMs: number, endedMs: number): Period {
    const { phase, startMs } = this.#tracker.periodOf(beganMs, endedMs);
    let period = periods.findLast((each) => each.startMs === startMs && each.phase === phase);
    if (period === undefined) periods.push((period = { phase, startMs, succeeded: 0, failures: [] }));
    return period;
  }
}

function findOrAdd(all: Map<string, Map<string, Subject>>, load: string, name: string, kind: SubjectId['kind']): Subject {
  let byName = all.get(load);
  if (byName === undefined) all.set(load, (byName = new Map<string, Subject>()));
  let subject = byName.get(name);
  if (subject === undefined) byName.set(name, (subject = { kind, load, name, longestMs: 0, periods: [] }));
  return subject;
}

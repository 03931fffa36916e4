// Counts the successes and failures of every named operation, step, request and check, which this file calls subjects. A new
// counting period begins whenever a fault starts or ends.

import { CHECK_FAILED } from '../../../result/evidence.ts';
import {
  addFailure,
  identify,
  type LoadSilences,
  type Period,
  type Subject,
  type SubjectId,
} from '../../../result/parts/subjects.ts';
import type { PhaseTracker } from '../../../scenario/phases.ts';
import type { AnyWorkloadKind } from '../../../workloads/workload-kind.ts';
import type { Ended } from '../ended.ts';
import { MAX_CODES } from './failure-counts.ts';
import { type Judged, NameLimit } from '../name-limit.ts';
import type { Listener } from '../recorder.ts';
import type { Sample } from '../requests/sample-recorder.ts';
import { SilenceTracker } from './silences.ts';

/** The facts about a load's workload that the recorder needs. */
export interface LoadSubjects {
  /** Whether the load's operations are whole flows. An operation that is itself a network request does not count as a flow. */
  readonly isFlow: boolean;
  readonly connections?: AnyWorkloadKind['connections'];
  /** How long a sound system may refuse every operation. Default 0. */
  readonly refusesForMs?: number | undefined;
}

type Tracked = Subject & { readonly tracker: SilenceTracker };

type Attempt = Pick<Ended, 'outcome' | 'code' | 'atMs'>;

export class SubjectRecorder implements Listener {
  readonly #tracker: Pick<PhaseTracker, 'periodOf'>;
  readonly #loads: Readonly<Record<string, LoadSubjects>>;
  readonly #codes: NameLimit;
  /**
   * The counts by load and name. There are three maps, because an operation, a step or request, and a check may all have the same
   * name.
   */
  readonly #operations = new Map<string, Map<string, Tracked>>();
  readonly #parts = new Map<string, Map<string, Tracked>>();
  readonly #checks = new Map<string, Map<string, Tracked>>();
  /** The time of the first of each period's refusals in a row. */
  readonly #refusedSinceMs = new Map<Period, number>();
  /** The silences of all operations of each load together. */
  readonly #loadSilences = new Map<string, SilenceTracker>();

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
    let ofLoad = this.#loadSilences.get(load);
    if (ofLoad === undefined) this.#loadSilences.set(load, (ofLoad = new SilenceTracker()));
    const period = this.#count(subject, isLost ? this.#loseConnection(event, connections.step, startMs) : startMs, event, ofLoad);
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

  uncaught({ load, name, atMs, value }: Pick<Sample, 'load' | 'name' | 'atMs' | 'value'>, isRequest: boolean): void {
    const period = this.#periodOf(findOrAdd(this.#parts, load, name, isRequest ? 'request' : 'step'), atMs, atMs);
    const uncaught = (period.uncaught ?? 0) + value;
    if (uncaught > 0) period.uncaught = uncaught;
    else delete period.uncaught;
  }

  subjects(): Subject[] {
    const all = [this.#operations, this.#parts, this.#checks].flatMap((byLoad) => [...byLoad.values()]);
    return all
      .flatMap((byName) => [...byName.values()])
      .map((subject) => ({
        ...identify(subject),
        longestMs: subject.longestMs,
        ...(subject.refusesForMs !== undefined && { refusesForMs: subject.refusesForMs }),
        ...withSilences(subject.tracker.result()),
        periods: structuredClone(subject.periods)
          .filter(({ succeeded, failures }) => succeeded + failures.length > 0)
          .sort((a, b) => a.startMs - b.startMs),
      }));
  }

  silences(): LoadSilences[] {
    return [...this.#loadSilences].flatMap(([load, tracker]) => {
      const silences = tracker.result();
      return silences === undefined ? [] : [{ load, ...silences }];
    });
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

  #count(subject: Tracked, startMs: number, { outcome, code = 'unknown', atMs }: Attempt, ofLoad?: SilenceTracker): Period {
    const period = this.#periodOf(subject, startMs, atMs);
    if (outcome === 'ok') {
      period.succeeded++;
      period.lastSuccessMs = Math.max(period.lastSuccessMs ?? 0, atMs);
      subject.longestMs = Math.max(subject.longestMs, atMs - startMs);
      subject.tracker.succeeded(startMs, atMs);
      ofLoad?.succeeded(startMs, atMs);
      return period;
    }
    period.lastFailureMs = Math.max(period.lastFailureMs ?? 0, atMs);
    const failure = { code: this.#codes.of(subject.load, code), outcome };
    addFailure(period.failures, failure);
    subject.tracker.failed(startMs, atMs, period.phase, failure);
    ofLoad?.failed(startMs, atMs, period.phase, failure);
    return period;
  }

  #periodOf({ periods }: Subject, beganMs: number, endedMs: number): Period {
    const { phase, startMs } = this.#tracker.periodOf(beganMs, endedMs);
    let period = periods.findLast((each) => each.startMs === startMs && each.phase === phase);
    if (period === undefined) periods.push((period = { phase, startMs, succeeded: 0, failures: [] }));
    return period;
  }
}

function withSilences(silences: Subject['silences']): Pick<Subject, 'silences'> {
  return silences === undefined ? {} : { silences };
}

function findOrAdd(all: Map<string, Map<string, Tracked>>, load: string, name: string, kind: SubjectId['kind']): Tracked {
  let byName = all.get(load);
  if (byName === undefined) all.set(load, (byName = new Map<string, Tracked>()));
  let subject = byName.get(name);
  if (subject === undefined)
    byName.set(name, (subject = { kind, load, name, longestMs: 0, periods: [], tracker: new SilenceTracker() }));
  return subject;
}

// Queries on all spans of a run, or on all calls that its links have read, which show what each service did at any time.

import {
  extentOf,
  firstAfter,
  gapsOf,
  holesOf,
  largestOf,
  lengthOf,
  overlapMs,
  type Interval,
} from '../../../runtime/intervals.ts';
import type { PartKind } from '../../result/parts/path-details.ts';
import type { Call } from '../calls/call.ts';
import type { Execution, ExecutionLog } from './span-log.ts';

/** Selects spans (executions) from the span log. An omitted field matches every span. */
export interface Which {
  readonly service: string;
  readonly process?: string | undefined;
  readonly kind?: PartKind | undefined;
  readonly name?: string | undefined;
}

/** The time that one request spent in a service, or in one span of that service. */
export interface Visit extends Interval {
  /** The spans of the same request and process that ran during the visit. */
  readonly inner: readonly Execution[];
  /** The parts of the visit that no inner span covers. */
  readonly holes: readonly Interval[];
}

export class Activity {
  readonly #log: ExecutionLog;
  readonly #originMs: number;
  readonly #executions = new Map<string, Execution[]>();
  readonly #byName = new Map<string, Map<string, Execution[]>>();
  readonly #instants = new Map<string, Float64Array>();
  #calls: Call[] | undefined;

  /** @param originMs wall time of the start of the scenario */
  constructor(log: ExecutionLog, originMs: number) {
    this.#log = log;
    this.#originMs = originMs;
  }

  /** Names of the services that sent spans. */
  get services(): string[] {
    return this.#log.services;
  }

  /** All calls that links have read, also those of timers and workers. The calls of a service are sorted by start. */
  get calls(): readonly Call[] {
    return (this.#calls ??= this.services.flatMap((service) => this.executions({ service }).flatMap(({ call }) => call ?? [])));
  }

  /** Whether the log still has all spans of this interval. */
  covers({ fromMs }: Interval): boolean {
    return fromMs >= this.#log.wholeSinceMs - this.#originMs;
  }

  executions({ service, process, kind, name }: Which): Execution[] {
    const all = this.#executions.getOrInsertComputed(service, () => this.#log.executionsOf(service, this.#originMs));
    // Each route asks for each of its statements, so a search of all calls would take minutes in a large application.
    const byName = this.#byName.getOrInsertComputed(service, () => Map.groupBy(all, ({ work }) => work.name));
    return (name === undefined ? all : (byName.get(name) ?? [])).filter(
      ({ work }) => (process ?? work.process) === work.process && (kind ?? work.kind) === work.kind,
    );
  }

  /**
   * Returns a visit for each span that matches the filter. The filter's `kind` defaults to 'own', which selects server spans. The
   * name of a server span is its route.
   */
  visits({ service, process, kind = 'own', name }: Which): Visit[] {
    const byTrace = Map.groupBy(this.executions({ service, process }), ({ trace }) => trace);
    return this.executions({ service, process, kind, name }).map((outer) => {
      const inner = (byTrace.get(outer.trace) ?? []).filter(
        (each) =>
          each.work.kind !== 'own' &&
          each.work.process === outer.work.process &&
          overlapMs(each, outer) > 0 &&
          (kind === 'own' || lengthOf(each) < lengthOf(outer)),
      );
      return { fromMs: outer.fromMs, toMs: outer.toMs, inner, holes: holesOf(outer, inner) };
    });
  }

  /**
   * Returns an interval for each request, from its first statement to its last. That is about how long the request held a
   * connection.
   */
  databaseUses(which: Which): Interval[] {
    const statements = this.executions({ ...which, kind: 'statement', name: undefined });
    return [...Map.groupBy(statements, ({ trace }) => trace).values()].map(extentOf);
  }

  /** The longest time within `during` in which no span of the process began or ended. 0 if unknown. */
  silenceMs({ service, process }: Which, during: Interval): number {
    const key = `${service}\n${process}`;
    const instants =
      this.#instants.get(key) ??
      Float64Array.from(this.executions({ service, process }).flatMap(({ fromMs, toMs }) => [fromMs, toMs])).sort();
    this.#instants.set(key, instants);
    if (instants.length === 0 || !this.covers(during)) return 0;
    const inside = instants.subarray(firstAfter(instants, during.fromMs), firstAfter(instants, during.toMs));
    return largestOf(gapsOf([during.fromMs, ...inside, during.toMs]));
  }
}

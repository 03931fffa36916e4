// Records the steps and requests of flows. They are parts of operations, so no total includes them.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Failure, Phase } from '../../../result/schema.ts';
import { phaseOfOperation } from '../../../scenario/phases.ts';
import type { Step } from '../../../workloads/operation.ts';
import type { Ended, Measured } from '../ended.ts';
import { FailureCounts } from '../failures/failure-counts.ts';
import { type Judged, MAX_OPERATIONS, NameLimit } from '../name-limit.ts';
import type { CreateTally } from '../rates.ts';

/**
 * Converts a step to an Ended.
 * @param step with `startMs` from the start of the scenario
 */
export function endedStep(load: string, { name, startMs, durationMs, outcome, code, message }: Step): Ended {
  const times = { scheduledMs: startMs, sentMs: startMs, atMs: startMs + durationMs };
  return { load, operation: name, isRead: false, outcome, code, message, ...times };
}

type Cell = { -readonly [K in keyof Measured]: Measured[K] };

export class FlowRecorder {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #cells: Cell[] = [];
  /** The same cells by name. A name has only a few, and searching them is faster than building a key. */
  readonly #byName = new Map<string, Cell[]>();
  readonly #createTally: CreateTally;
  readonly #names: NameLimit;
  readonly #failures: FailureCounts;
  /** Whether each name belongs to a request or to a step, by load and name. */
  readonly #areRequests = new Map<string, Map<string, boolean>>();

  constructor(phaseAt: (ms: number) => Phase, judged: Judged, createTally: CreateTally) {
    this.#createTally = createTally;
    this.#phaseAt = phaseAt;
    this.#names = new NameLimit(MAX_OPERATIONS, judged.operation);
    this.#failures = new FailureCounts(judged.code);
  }

  /**
   * Records a step or a request. `step.operation` is its name, and only a request has an exchange. Returns the name under which
   * it was counted.
   */
  ended(step: Ended): string {
    const operation = this.nameOf(step.load, step.operation, step.exchange !== undefined);
    this.record(step, operation);
    return operation;
  }

  /** Records under a name that has been limited already. */
  record(step: Ended, operation: string): void {
    const { load, outcome, scheduledMs, sentMs, atMs, exchange } = step;
    const isRequest = exchange !== undefined;
    const phase = phaseOfOperation(this.#phaseAt, scheduledMs, atMs);
    if (outcome !== 'ok') this.#failures.add({ ...step, operation }, phase);
    let cell = this.#byName
      .get(operation)
      ?.find((each) => each.phase === phase && each.outcome === outcome && each.load === load);
    if (cell === undefined) {
      const times = { responseTime: new LatencyHistogram(), serviceTime: new LatencyHistogram() };
      cell = {
        load,
        operation,
        outcome,
        phase,
        count: 0,
        ends: this.#createTally(load),
        isRequest,
        firstByte: undefined,
        ...times,
      };
      this.#cells.push(cell);
      this.#byName.set(operation, [...(this.#byName.get(operation) ?? []), cell]);
    }
    cell.count++;
    cell.isRequest ||= isRequest;
    cell.ends.add(atMs);
    cell.responseTime.record((atMs - scheduledMs) * 1_000);
    cell.serviceTime.record((atMs - sentMs) * 1_000);
    if (exchange?.firstByteMs !== undefined) (cell.firstByte ??= new LatencyHistogram()).record(exchange.firstByteMs * 1_000);
  }

  /**
   * Returns the name under which a step or request is counted. If a step and a request have the same name, the one that is seen
   * second gets the suffix ' (step)' or ' (request)'.
   */
  nameOf(load: string, given: string, isRequest: boolean): string {
    const name = this.#names.of(load, given);
    let kinds = this.#areRequests.get(load);
    if (kinds === undefined) this.#areRequests.set(load, (kinds = new Map<string, boolean>()));
    const first = kinds.get(name);
    if (first === undefined) kinds.set(name, isRequest);
    return (first ?? isRequest) === isRequest ? name : `${name} (${isRequest ? 'request' : 'step'})`;
  }

  failures(): readonly Failure[] {
    return this.#failures.all;
  }

  /** Step measurements in order of appearance. The objects are updated in place: do not change them. */
  measured(): Measured[] {
    return [...this.#cells];
  }
}

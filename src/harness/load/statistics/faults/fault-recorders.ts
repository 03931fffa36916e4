// Records the load once more for chosen faults, in the phases that the run would have if they were its only faults. Thresholds
// with the tag `fault` judge these records, and the report has a row for each fault.

import type { Phase } from '../../../result/schema.ts';
import { type PhaseInterval, phaseOfOperation, PhaseTracker } from '../../../scenario/phases.ts';
import type { Dropped, Ended } from '../ended.ts';
import type { Measurements } from '../figures/operation-figures.ts';
import type { LoadTimes } from '../load-times.ts';
import type { Judged } from '../name-limit.ts';
import { type CreateTally, Tally } from '../rates.ts';
import { FlowRecorder } from '../requests/flow-recorder.ts';
import { type Sample, SampleRecorder } from '../requests/sample-recorder.ts';
import type { TagFilters } from '../tags/tag-filters.ts';
import { TaggedRecorder } from '../tags/tagged-recorder.ts';
import { type FaultName, isFaultCalled } from './fault-spans.ts';

/** With more faults than this, those of one name or kind share a row, so that the table fits a screen. */
const MAX_OWN_ROWS = 8;

interface RecordingSettings {
  readonly recoveryMs: number;
  readonly judged: Judged;
  readonly times: LoadTimes | undefined;
  readonly filters: TagFilters | undefined;
}

export class FaultRecording {
  /** The faults that have begun. */
  readonly faults: FaultName[] = [];
  /** When the first of them began. */
  startMs = Infinity;
  readonly #tracker: PhaseTracker;
  readonly #phaseAt = (ms: number): Phase => this.#tracker.phaseAt(ms);
  readonly #operations: FlowRecorder;
  readonly #steps: FlowRecorder;
  readonly #samples: SampleRecorder;
  readonly #tagged: TaggedRecorder | undefined;
  readonly #dropped = new Map<string, Dropped>();

  constructor({ recoveryMs, judged, times, filters }: RecordingSettings) {
    const createTally: CreateTally = (load) => new Tally(this.#phaseAt, times?.spanOf(load));
    this.#tracker = new PhaseTracker({ warmupMs: 0, recoveryMs });
    this.#operations = new FlowRecorder(this.#phaseAt, judged, createTally);
    this.#steps = new FlowRecorder(this.#phaseAt, judged, createTally);
    this.#samples = new SampleRecorder(judged, createTally);
    this.#tagged = filters?.size ? new TaggedRecorder(filters, this.#phaseAt, judged, createTally) : undefined;
  }

  faultBegan(fault: FaultName, atMs: number): void {
    this.faults.push(fault);
    this.startMs = Math.min(this.startMs, atMs);
    this.#tracker.faultStarted(atMs);
  }

  faultEnded(fault: FaultName, atMs: number): void {
    if (this.faults.includes(fault)) this.#tracker.faultEnded(atMs);
  }

  /** Returns the phases of [0, untilMs). Only `fault` and `recovery` have measurements. */
  phases(untilMs = Infinity): PhaseInterval[] {
    return this.#tracker.windows(untilMs);
  }

  ended(operation: Ended): void {
    if (this.#isAffected(operation)) this.#operations.record(operation, operation.operation);
  }

  stepEnded(step: Ended): void {
    if (!this.#isAffected(step)) return;
    this.#steps.record(step, step.operation);
    this.#tagged?.stepEnded(step);
  }

  sampled(sample: Sample): void {
    const phase = this.#phaseAt(sample.atMs);
    if (!isAffectedPhase(phase)) return;
    this.#samples.add(sample, phase);
    this.#tagged?.sampled(sample, phase);
  }

  dropped(load: string, atMs: number): void {
    const phase = this.#phaseAt(atMs);
    const key = `${phase} ${load}`;
    if (isAffectedPhase(phase)) this.#dropped.set(key, { load, phase, count: (this.#dropped.get(key)?.count ?? 0) + 1 });
  }

  /** Returns the part of the run's measurements that these faults have affected. */
  select(all: Measurements): Measurements {
    const tagged = this.#tagged;
    return {
      measured: () => this.#operations.measured(),
      failures: () => this.#operations.failures(),
      steps: () => this.#steps.measured(),
      stepFailures: () => this.#steps.failures(),
      droppedByPhase: () => [...this.#dropped.values()],
      samples: this.#samples,
      tagged: tagged && all.tagged && { seen: all.tagged.seen, select: (part, filter) => tagged.select(part, filter) },
      whole: all,
      ...(all.lag && { lag: all.lag }),
    };
  }

  #isAffected({ scheduledMs, atMs }: Ended): boolean {
    return isAffectedPhase(phaseOfOperation(this.#phaseAt, scheduledMs, atMs));
  }
}

function isAffectedPhase(phase: Phase): boolean {
  return phase === 'fault' || phase === 'recovery';
}

export class FaultRecorders {
  readonly #settings: RecordingSettings;
  readonly #bySelector = new Map<string, FaultRecording>();
  readonly #rows = new Map<FaultName | string, FaultRecording>();
  #plannedFaults = 0;
  /** The records that have a fault so far. Pass them every event of the load. */
  readonly active = new Set<FaultRecording>();

  constructor(settings: RecordingSettings) {
    this.#settings = settings;
  }

  /**
   * Call this before the first fault.
   * @param selectors the values of the thresholds' tag `fault`
   */
  plan(selectors: readonly string[], plannedFaults: number): void {
    this.#plannedFaults = plannedFaults;
    for (const selector of selectors) this.#bySelector.set(selector, new FaultRecording(this.#settings));
  }

  began(fault: FaultName, atMs: number): void {
    const records = [...this.#bySelector].filter(([selector]) => isFaultCalled(fault, selector)).map(([, record]) => record);
    if (this.#plannedFaults > 1) records.push(this.#findOrAddRow(fault));
    for (const record of records) {
      record.faultBegan(fault, atMs);
      this.active.add(record);
    }
  }

  ended(fault: FaultName, atMs: number): void {
    for (const record of this.active) record.faultEnded(fault, atMs);
  }

  /** Returns the record of the faults of a kind or name. Undefined unless `plan` got that selector. */
  find(selector: string): FaultRecording | undefined {
    return this.#bySelector.get(selector);
  }

  /** The records for the rows of the report, in the order of their first faults. */
  get rows(): FaultRecording[] {
    return [...this.#rows.values()];
  }

  #findOrAddRow(fault: FaultName): FaultRecording {
    const key = this.#plannedFaults > MAX_OWN_ROWS ? (fault.name ?? fault.kind) : fault;
    const row = this.#rows.get(key) ?? new FaultRecording({ ...this.#settings, filters: undefined });
    this.#rows.set(key, row);
    return row;
  }
}

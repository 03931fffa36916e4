// Collects what the runs so far have shown about the operations of the healthy system.

import type { Call, Details, MemberExit, TrafficReading } from '../../result/documents/details.ts';
import type { LedgerResult } from '../../result/parts/ledger.ts';
import type { Tally } from '../../result/parts/subjects.ts';
import type { Member } from '../../systems/running-system.ts';
import { findJobs } from './jobs.ts';
import { countCalls, type OperationId } from './operations.ts';
import type { Dependency } from './row-plan.ts';
import { type Row, stopsOneMember } from './rows.ts';
import type { Survey } from './survey.ts';

/** A healthy run of all loads together. It shows what happens late in a row even without the failure. */
export interface ControlRun {
  readonly durationMs: number;
  readonly traffic: readonly TrafficReading[];
  readonly ledger?: LedgerResult | undefined;
}

export class Knowledge {
  /** The time at which each job ends, by member. */
  readonly jobs = new Map<string, number>();
  control: ControlRun | undefined;
  /** Whether the system lasts under the heavy load for as long as the longest row. Undefined until that was tried. */
  endures: boolean | undefined;
  readonly #members: readonly Member[];
  readonly #survey: Survey;
  readonly #calm = new Map<string, Call[]>();
  /** Evidence that an operation ignored a delay, by operation and dependency. */
  readonly #ignored = new Map<string, string>();
  /** Operations and dependencies whose use showed only during a failure. */
  readonly #used = new Set<string>();
  readonly #runs = new WeakSet<Details>();

  constructor(survey: Survey, members: readonly Member[]) {
    this.#members = members;
    this.#survey = survey;
    for (const { name, calls } of [...survey.operations, ...survey.assertions]) this.addCalm(name, calls);
  }

  /** Notes the jobs among members that ended before any fault. */
  addExits(exits: readonly MemberExit[] | undefined): void {
    for (const [member, atMs] of findJobs(exits, this.#survey, this.#members))
      this.jobs.set(member, Math.max(atMs, this.jobs.get(member) ?? atMs));
  }

  /** Whether this member is a job, or all members of this service are. */
  isJob(name: string): boolean {
    const own = this.#members.filter(({ id, service }) => id === name || service === name);
    return own.length > 0 && own.every(({ id }) => this.jobs.has(id));
  }

  /** Returns false if the run was added before. */
  addRun(details: Details): boolean {
    const isNew = !this.#runs.has(details);
    this.#runs.add(details);
    return isNew;
  }

  addCalm(operation: string, calls: readonly Call[]): void {
    this.#calm.set(operation, [...(this.#calm.get(operation) ?? []), ...calls]);
  }

  /** Counts an operation's calls in the survey and before the faults of all runs. */
  calm(operation: string): Tally {
    return countCalls(this.#calm.get(operation) ?? []);
  }

  addUnused(operation: string, dependency: Dependency, evidence: string): void {
    this.#ignored.set(keyOf(operation, dependency), evidence);
  }

  addUsed(operation: string, dependency: Dependency): void {
    this.#used.add(keyOf(operation, dependency));
  }

  /** Returns the evidence that an operation does not use what fails in a row. Undefined if it does, or if that is not known. */
  whyUnused({ name, load }: OperationId, row: Row): string | undefined {
    const { dependencies, fronts } = this.#survey;
    if (row.failure.actsOn === 'system') return undefined;
    if (stopsOneMember(row.failure) || (row.failure.actsOn === 'dependency' && fronts.includes(row.to))) return undefined;
    // A service that is down fails for all its callers.
    const failed = row.failure.actsOn === 'dependency' ? dependencies.filter(({ to }) => to === row.to) : [row];
    const reasons = failed.map((dependency) => {
      if (this.#used.has(keyOf(name, dependency))) return undefined;
      const use = this.#survey.useBy(load, dependency);
      if (use === undefined) return this.#ignored.get(keyOf(name, dependency));
      return use.isUsed ? undefined : use.evidence;
    });
    return reasons.includes(undefined) ? undefined : reasons.join('; ');
  }
}

function keyOf(operation: string, { from, to }: Dependency): string {
  return JSON.stringify([operation, from, to]);
}

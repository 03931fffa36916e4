// Offers the calls that links have read in the form of the span log.

import { lengthOf } from '../../../runtime/intervals.ts';
import type { Call } from '../calls/call.ts';
import type { Execution, ExecutionLog, Work } from './span-log.ts';

export class LinkLog implements ExecutionLog {
  /** Samples have only calls of the times for which the log is complete. */
  readonly wholeSinceMs = -Infinity;
  readonly #byService: ReadonlyMap<string, readonly Call[]>;

  constructor(calls: readonly Call[]) {
    this.#byService = Map.groupBy(
      calls.toSorted((a, b) => a.fromMs - b.fromMs),
      ({ from }) => from,
    );
  }

  get services(): string[] {
    return [...this.#byService.keys()];
  }

  /** The times of calls are already relative to the start of the scenario. */
  executionsOf(service: string): Execution[] {
    const works = new Map<string, Work>();
    return (this.#byService.get(service) ?? []).map((call, trace) => {
      const { member: process, kind, name, fromMs, toMs, error } = call;
      const key = `${process}\n${name}`;
      const work = works.getOrInsert(key, { service, process, kind, name, fastestMs: Infinity });
      if (error === undefined) work.fastestMs = Math.min(work.fastestMs, lengthOf(call));
      return { work, fromMs, toMs, trace, hasFailed: error !== undefined, call };
    });
  }
}

// Reads the calls of each process apart. A server opens its pool before it listens, so only a later report can tell whether a
// connection is the application's, or one with which the tests seed the database.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { sum } from '../../../runtime/sum.ts';
import type { CallReport, CallSource, ReportOrder } from '../call-report.ts';
import { PlanCollector } from '../plans/plan-collector.ts';
import { CallObserver, type ConnectionTap } from '../recorder/tap/call-observer.ts';
import { createCallSource, mergeReports } from '../recorder/tap/call-source.ts';

interface ProcessReader {
  readonly observer: CallObserver;
  readonly source: CallSource;
  readonly isApplication: () => boolean;
  readonly firstConnection: number;
  open: number;
}

const CONNECTIONS_PER_PROCESS = 2 ** 24;

export class ProcessCalls implements CallSource {
  /** The statements of processes that are not the application. */
  otherStatements = 0;
  readonly #member: string;
  readonly #clock: Clock;
  readonly #readers = new Map<number | 'application', ProcessReader>();
  readonly #isTesting: (pid: number, atMs: number) => boolean;
  readonly #plans = new PlanCollector();
  #created = 0;

  /**
   * @param member the name of the application
   * @param isTesting whether a process of the application was running tests at a time
   */
  constructor(member: string, clock: Clock, isTesting: (pid: number, atMs: number) => boolean) {
    this.#isTesting = isTesting;
    this.#member = member;
    this.#clock = clock;
  }

  /** @param pid undefined for a process that only serves */
  tap(to: string, pid: number | undefined, isApplication: () => boolean): ConnectionTap {
    const reader = pid === undefined ? this.#findReader('application', () => true) : this.#findReader(pid, isApplication);
    const tap = known(reader.observer.tap({ from: this.#member, to }), 'the application is the only service');
    const isServing = (): boolean => pid === undefined || (isApplication() && !this.#isTesting(pid, this.#clock.wallTime()));
    reader.open++;
    return {
      add: (sender, bytes) => tap.add(sender, bytes),
      // The plans of the tests' own statements are of no interest.
      plans: { ...tap.plans, isWanted: isServing },
      close() {
        tap.close();
        reader.open--;
      },
    };
  }

  async take(order: ReportOrder = {}): Promise<CallReport> {
    const planning = this.#plans.take(order);
    const reports = [...this.#readers].map(async ([key, { source, isApplication, firstConnection, open }]) => {
      if (open === 0 && key !== 'application') this.#readers.delete(key);
      const report = await source.take(order);
      if (isApplication()) return [renumber(key === 'application' ? report : this.#withoutTests(report, key), firstConnection)];
      this.otherStatements += sum(report.totals, ({ kind, role, calls }) =>
        kind === 'statement' && role !== 'control' ? calls : 0,
      );
      return [];
    });
    // This process does more than carry the calls, so its CPU time says nothing about them.
    return { ...mergeReports((await Promise.all(reports)).flat()), ...planning, busyShare: 0 };
  }

  #withoutTests(report: CallReport, pid: number): CallReport {
    const { served = [], ofTests = [] } = Object.groupBy(report.calls, ({ startMs }) =>
      this.#isTesting(pid, startMs) ? 'ofTests' : 'served',
    );
    this.otherStatements += ofTests.filter(({ kind, role }) => kind === 'statement' && role !== 'control').length;
    return {
      ...report,
      calls: served,
      connections: report.connections.filter(({ openedMs }) => !this.#isTesting(pid, openedMs)),
      // A step has the time at which its millisecond began.
      unreadTraffic:
        report.unreadTraffic?.filter(({ atMs }) => !this.#isTesting(pid, atMs) || !this.#isTesting(pid, atMs + 1)) ?? [],
    };
  }

  #findReader(key: number | 'application', isApplication: () => boolean): ProcessReader {
    let reader = this.#readers.get(key);
    if (reader !== undefined) return reader;
    const observer = new CallObserver({ services: { [this.#member]: this.#member } }, this.#clock, this.#plans);
    const source = createCallSource(this.#clock, [(order) => Promise.resolve(observer.take(order))]);
    reader = { observer, source, isApplication, firstConnection: CONNECTIONS_PER_PROCESS * this.#created++, open: 0 };
    this.#readers.set(key, reader);
    return reader;
  }
}

function renumber(report: CallReport, first: number): CallReport {
  return {
    ...report,
    calls: report.calls.map((each) => ({ ...each, connection: first + each.connection })),
    connections: report.connections.map((each) => ({ ...each, connection: first + each.connection })),
  };
}

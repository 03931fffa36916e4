// Reads the calls of each process apart. A server opens its pool before it listens, so only a later report can tell whether a
// connection is the application's, or one with which the tests seed the database.

import type { Clock } from '../../../runtime/clock.ts';
import { sum } from '../../../runtime/sum.ts';
import type { CallReport, CallSource } from '../call-report.ts';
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
  #created = 0;

  /** @param member the name of the application */
  constructor(member: string, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  tap(to: string, pid: number, isApplication: () => boolean): ConnectionTap {
    const reader = isApplication() ? this.#findReader('application', () => true) : this.#findReader(pid, isApplication);
    const tap = reader.observer.tap({ from: this.#member, to });
    reader.open++;
    return {
      add: (sender, bytes) => tap?.add(sender, bytes),
      close() {
        tap?.close();
        reader.open--;
      },
    };
  }

  async take(): Promise<CallReport> {
    const reports = [...this.#readers].map(async ([key, { source, isApplication, firstConnection, open }]) => {
      if (open === 0 && key !== 'application') this.#readers.delete(key);
      const report = await source.take();
      if (isApplication()) return [renumber(report, firstConnection)];
      this.otherStatements += sum(report.totals, ({ kind, role, calls }) =>
        kind === 'statement' && role !== 'control' ? calls : 0,
      );
      return [];
    });
    // This process does more than carry the calls, so its CPU time says nothing about them.
    return { ...mergeReports((await Promise.all(reports)).flat()), busyShare: 0 };
  }

  #findReader(key: number | 'application', isApplication: () => boolean): ProcessReader {
    let reader = this.#readers.get(key);
    if (reader !== undefined) return reader;
    const observer = new CallObserver({ services: { [this.#member]: this.#member } }, this.#clock);
    const source = createCallSource(this.#clock, [() => Promise.resolve(observer.take())]);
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

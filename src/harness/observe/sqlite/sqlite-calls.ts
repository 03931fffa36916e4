// Turns the logs of a system's agents into the report that a link to a database would give.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type CallReport, type CallSource, type LinkGap, type ReportOrder, SQLITE } from '../../links/call-report.ts';
import { SqlLabels } from '../../links/protocols/sql-labels.ts';
import { Transaction } from '../../links/protocols/transaction.ts';
import { type CallLabel, createPendingCall, type PendingCall } from '../../links/protocols/wire-protocol.ts';
import { CallTally, type TalliedConnection } from '../../links/recorder/tap/call-tally.ts';
import { unpackReport } from '../../links/recorder/tap/packed-report.ts';
import type { StatementFilter } from '../../systems/members/member-profiling.ts';
import { SqlitePlans } from './sqlite-plans.ts';
import { COUNTED_DRIVERS } from './sqlite-use.ts';
import { type LoggedStatement, StatementLog, type StatementText } from './statement-log.ts';
import { maskQuotedValues } from './quoted-values.ts';

const LOG_NAME = /^(\d+)-(\d+)-[\d-]+\.\w+\.sql$/;
/** Leaves each process room for the numbers of its connections, which in Python are addresses. */
const CONNECTIONS_PER_PROCESS = 2 ** 32;
/** With DEBUG, Django lets SQLite quote the values of each query for its log. Counting that would double its queries. */
const QUOTING_FOR_LOG = /^SELECT QUOTE\(\?\)(?:, QUOTE\(\?\))*$/;

interface LoggingProcess {
  readonly member: string;
  readonly pid: number;
  readonly parent: number;
  readonly log: StatementLog;
  readonly tallied: TalliedConnection;
  /** The open transaction of each connection. */
  readonly transactions: Map<number, { readonly number: number; readonly fates: Transaction }>;
  isApplication: boolean;
}

export class SqliteCalls implements CallSource {
  readonly #clock: Clock;
  readonly #folders = new Map<string, string>();
  readonly #filters = new Map<string, StatementFilter>();
  readonly #processes = new Map<string, LoggingProcess>();
  readonly #tally = new CallTally();
  readonly #plans = new SqlitePlans();
  readonly #labels = new SqlLabels(SQLITE);
  readonly #labelOf = new WeakMap<StatementText, CallLabel>();
  readonly #counted = new Set<string>();
  #transactions = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The members of which a statement has been reported. */
  get countedMembers(): ReadonlySet<string> {
    return this.#counted;
  }

  get gaps(): LinkGap[] {
    const reasons = new Set<string>();
    for (const { member, log, isApplication } of this.#processes.values()) {
      if (!isApplication) continue;
      if (log.problem !== undefined) reasons.add(`the log of the SQLite statements of ${member} ${log.problem}`);
      // A library may load a driver that it never uses.
      if (log.otherDriver !== undefined && !this.#counted.has(member))
        reasons.add(`${member} uses SQLite through the driver ${log.otherDriver}, and ${COUNTED_DRIVERS}`);
    }
    return [...reasons].map((reason) => ({ service: SQLITE, reason }));
  }

  /** @param folder gets the logs of the member's agents */
  watch(member: string, folder: string): void {
    this.#folders.set(member, folder);
  }

  filter(member: string, filter: StatementFilter): void {
    this.#filters.set(member, filter);
  }

  /** Never rejects. */
  take({ plans: order }: ReportOrder = {}): Promise<CallReport> {
    const nowMs = this.#clock.wallTime();
    for (const [member, folder] of this.#folders) this.#findProcesses(member, folder);
    for (const process of this.#processes.values()) {
      const filter = this.#filters.get(process.member);
      process.isApplication ||= filter?.isServing(process, nowMs) !== false;
      for (const statement of process.log.take(nowMs).sort((a, b) => a.startMs - b.startMs)) {
        if (QUOTING_FOR_LOG.test(statement.text.sql)) continue;
        const call = this.#toCall(statement, process);
        if (filter?.isServing(process, call.startMs) !== false) this.#count(call, statement, process);
        else if (call.label.role === undefined) filter.onOtherStatement();
      }
    }
    const report = unpackReport({ ...this.#tally.take(), nowMs, busyShare: 0 }, 0);
    // A process that has only loaded a driver, and one of the tests, have no link.
    const edges = report.edges.filter(({ from }) => this.#counted.has(from)).map((edge) => ({ ...edge, connectionsOpened: 0 }));
    return Promise.resolve({ ...report, edges, plans: this.#plans.take(order) });
  }

  #findProcesses(member: string, folder: string): void {
    for (const name of attempt(() => readdirSync(folder)) ?? []) {
      const path = join(folder, name);
      const [, pid, parent] = LOG_NAME.exec(name) ?? [];
      if (pid === undefined || this.#processes.has(path)) continue;
      // SQLite has no pool whose open connections would mean something.
      const tallied = this.#tally.open({ from: member, to: SQLITE }, 0);
      this.#tally.close(tallied);
      const log = new StatementLog(path);
      const ids = { pid: Number(pid), parent: Number(parent) };
      this.#processes.set(path, { member, ...ids, log, tallied, transactions: new Map(), isApplication: false });
    }
  }

  #count(call: PendingCall, { text, connection, startMs, ms }: LoggedStatement, { member, tallied }: LoggingProcess): void {
    this.#counted.add(member);
    this.#plans.add(call.label.name, text);
    const number = tallied.number * CONNECTIONS_PER_PROCESS + (connection % CONNECTIONS_PER_PROCESS);
    this.#tally.addCall({ ...tallied, number }, call, startMs + ms);
  }

  #toCall(statement: LoggedStatement, { transactions }: LoggingProcess): PendingCall {
    const { text, connection, startMs, error, rows, affectedRows, isInTransaction } = statement;
    const call: PendingCall = { ...createPendingCall(this.#findLabel(text), 0, startMs), error, rows, affectedRows };
    if (isInTransaction && !transactions.has(connection))
      transactions.set(connection, { number: ++this.#transactions, fates: new Transaction() });
    const transaction = transactions.get(connection);
    call.transaction = transaction?.number;
    transaction?.fates.follow(call, isInTransaction);
    if (!isInTransaction) transactions.delete(connection);
    return call;
  }

  #findLabel(text: StatementText): CallLabel {
    return this.#labelOf.getOrInsertComputed(text, () => this.#labels.statement(maskQuotedValues(text), false));
  }
}

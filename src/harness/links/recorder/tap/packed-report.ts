// The form in which a report leaves the links' process. Single calls are rows of numbers, because writing thousands of objects as
// JSON would hold up the traffic for milliseconds.

import { type CallReport, type CallTotals, FATES, type ObservedCall } from '../../call-report.ts';
import type { PendingCall } from '../../protocols/wire-protocol.ts';
import { type PackedUnreadTraffic, unpackUnreadTraffic } from './unread-tally.ts';

/** Limit for the single calls in one report of one process. */
export const MAX_SINGLE_CALLS = 5_000;

const COLUMN = {
  totals: 0,
  startMs: 1,
  endMs: 2,
  queuedMs: 3,
  rows: 4,
  requestBytes: 5,
  responseBytes: 6,
  connection: 7,
  transaction: 8,
  error: 9,
  trace: 10,
  affectedRows: 11,
  savepoint: 12,
  fate: 13,
  ownFate: 14,
  preparedId: 15,
};
const COLUMNS = Object.keys(COLUMN).length;
const ABSENT = -1;

export interface PackedReport extends Omit<CallReport, 'calls' | 'unreadTraffic'> {
  readonly unreadTraffic: readonly PackedUnreadTraffic[];
  /** The time of the report. All its times are on the wall clock of the links' process. */
  readonly nowMs: number;
  /** `rows` is a Float64Array in base64. Its errors, traces and ids are positions in `texts`. */
  readonly calls: { readonly rows: string; readonly texts: readonly string[] };
}

export class CallPacker {
  readonly #rows = new Float64Array(MAX_SINGLE_CALLS * COLUMNS);
  #length = 0;
  readonly #texts: string[] = [];
  readonly #totals: CallTotals[] = [];

  /** Returns false if there is no room. @param totals those that count the call */
  add(call: PendingCall, endMs: number, totals: CallTotals, connection: number): boolean {
    const [rows, at] = [this.#rows, this.#length];
    if (at === rows.length) return false;
    this.#length += COLUMNS;
    this.#totals.push(totals);
    rows[at + COLUMN.startMs] = call.startMs;
    rows[at + COLUMN.endMs] = endMs;
    rows[at + COLUMN.queuedMs] = call.queuedMs;
    rows[at + COLUMN.rows] = call.rows ?? ABSENT;
    rows[at + COLUMN.affectedRows] = call.affectedRows ?? ABSENT;
    rows[at + COLUMN.requestBytes] = call.requestBytes;
    rows[at + COLUMN.responseBytes] = call.responseBytes;
    rows[at + COLUMN.connection] = connection;
    rows[at + COLUMN.transaction] = call.transaction ?? ABSENT;
    rows[at + COLUMN.savepoint] = call.savepoint ?? ABSENT;
    rows[at + COLUMN.fate] = call.fate === undefined ? FATES.length : FATES.indexOf(call.fate);
    rows[at + COLUMN.ownFate] = call.ownFate === undefined ? FATES.length : FATES.indexOf(call.ownFate);
    rows[at + COLUMN.preparedId] = this.#addText(call.preparedId);
    rows[at + COLUMN.error] = this.#addText(call.error);
    rows[at + COLUMN.trace] = this.#addText(call.label.trace);
    return true;
  }

  /** @param findPosition returns the position of a call's totals in the report */
  take(findPosition: (totals: CallTotals) => number): PackedReport['calls'] {
    for (const [row, totals] of this.#totals.splice(0).entries())
      this.#rows[row * COLUMNS + COLUMN.totals] = findPosition(totals);
    const rows = Buffer.from(this.#rows.buffer, 0, this.#length * Float64Array.BYTES_PER_ELEMENT).toString('base64');
    this.#length = 0;
    return { rows, texts: this.#texts.splice(0) };
  }

  #addText(text: string | undefined): number {
    return text === undefined ? ABSENT : this.#texts.push(text) - 1;
  }
}

/** @param offsetMs is added to all instants */
export function unpackReport(packed: PackedReport, offsetMs: number): CallReport {
  const { totals, edges, plans = [], waitingPlans = [], busyShare, truncatedFromMs } = packed;
  const rows = new Float64Array(new Uint8Array(Buffer.from(packed.calls.rows, 'base64')).buffer);
  const calls = Array.from({ length: rows.length / COLUMNS }, (_, row): ObservedCall => {
    const read = (column: number): number => rows[row * COLUMNS + column] as number;
    const optional = (column: number): number | undefined => (read(column) === ABSENT ? undefined : read(column));
    const text = (column: number): string | undefined => (read(column) === ABSENT ? undefined : packed.calls.texts[read(column)]);
    const { from, to, protocol, kind, name, role } = totals[read(COLUMN.totals)] as CallTotals;
    const [traceId, parentSpanId] = text(COLUMN.trace)?.split('-') ?? [];
    return {
      from,
      to,
      protocol,
      kind,
      name,
      role,
      startMs: read(COLUMN.startMs) + offsetMs,
      endMs: read(COLUMN.endMs) + offsetMs,
      isPipelined: read(COLUMN.queuedMs) > 0 || undefined,
      queuedMs: read(COLUMN.queuedMs) || undefined,
      error: text(COLUMN.error),
      rows: optional(COLUMN.rows),
      affectedRows: optional(COLUMN.affectedRows),
      requestBytes: read(COLUMN.requestBytes),
      responseBytes: read(COLUMN.responseBytes),
      connection: read(COLUMN.connection),
      transaction: optional(COLUMN.transaction),
      savepoint: optional(COLUMN.savepoint),
      fate: FATES[read(COLUMN.fate)],
      ownFate: FATES[read(COLUMN.ownFate)],
      preparedId: text(COLUMN.preparedId),
      traceId,
      parentSpanId,
    };
  });
  const connections = packed.connections.map((each) => ({
    ...each,
    openedMs: each.openedMs + offsetMs,
    readyMs: each.readyMs + offsetMs,
  }));
  return {
    totals,
    edges,
    calls,
    connections,
    plans,
    waitingPlans,
    unreadTraffic: packed.unreadTraffic.flatMap((each) => unpackUnreadTraffic(each, offsetMs)),
    busyShare,
    ...(truncatedFromMs !== undefined && { truncatedFromMs: truncatedFromMs + offsetMs }),
  };
}

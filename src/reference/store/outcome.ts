// Outcomes of commands and queries. Invalid SQL is an outcome, not an error: it is the same on
// every replica.

import { ByteReader, ByteWriter, BytesError } from './bytes.ts';
import type { SqlValue } from './bytes.ts';

export interface ResultSet {
  /** Empty if the statement returns no rows. */
  readonly columns: readonly string[];
  readonly rows: readonly (readonly SqlValue[])[];
  /**
   * Rows that the statement changed, without its triggers. 0 for reads and changes of the schema.
   */
  readonly rowsAffected: number;
}

/** Why a statement failed. The order is part of the binary encoding: append only. */
export const OUTCOME_CODES = [
  /** Invalid SQL, or SQL that failed while running. */
  'sql-error',
  /** The statement reaches outside of its database or command: ATTACH, PRAGMA, BEGIN, windtunnel's own tables. */
  'forbidden-sql',
  /** The statement could give different results on different replicas. */
  'not-deterministic',
  /** Violates UNIQUE, NOT NULL, CHECK or FOREIGN KEY, or a trigger called RAISE. */
  'constraint',
  /** The rows exceed the limit of one answer. A write was undone. */
  'result-too-large',
  /** The cluster has evicted the client's session, so it is unknown whether an earlier attempt was applied. */
  'session-expired',
  /** The client has already acknowledged the response to this write. The write is not applied again. */
  'already-answered',
  /** The write's sequence number is too far ahead of the session's oldest pending write. The write is not applied. */
  'session-window',
] as const;

export type OutcomeCode = (typeof OUTCOME_CODES)[number];

export type StatementOutcome =
  /** One result per statement. */
  | { readonly ok: true; readonly results: readonly ResultSet[] }
  /** This attempt applied nothing. With 'session-expired' or 'already-answered', an earlier attempt may have been applied. */
  | { readonly ok: false; readonly code: OutcomeCode; readonly message: string };

export function writeOutcome(writer: ByteWriter, outcome: StatementOutcome): void {
  if (!outcome.ok) {
    writer.byte(1 + OUTCOME_CODES.indexOf(outcome.code));
    writer.text(outcome.message);
    return;
  }
  writer.byte(0);
  writer.varint(outcome.results.length);
  for (const { columns, rows, rowsAffected } of outcome.results) {
    writer.varint(rowsAffected);
    writer.varint(columns.length);
    for (const column of columns) writer.text(column);
    writer.varint(rows.length);
    for (const row of rows) for (const value of row) writer.value(value);
  }
}

/** Reads what `writeOutcome` wrote. Throws BytesError. */
export function readOutcome(reader: ByteReader): StatementOutcome {
  const kind = reader.byte();
  if (kind !== 0) {
    const code = OUTCOME_CODES[kind - 1];
    if (code === undefined) throw new BytesError(`an encoded outcome has the unknown kind ${kind}`);
    return { ok: false, code, message: reader.text() };
  }
  const results = reader.list(() => {
    const rowsAffected = reader.varint();
    const columns = reader.list(() => reader.text());
    const rows = reader.list(() => columns.map(() => reader.value()));
    if (rows.length > 0 && columns.length === 0)
      throw new BytesError(`an encoded query result is invalid: it has ${rows.length} rows, but no columns`);
    return { columns, rows, rowsAffected };
  });
  return { ok: true, results };
}

export function encodeOutcomes(outcomes: readonly StatementOutcome[]): Uint8Array {
  const writer = new ByteWriter(64 + outcomes.length * 16);
  writer.varint(outcomes.length);
  for (const outcome of outcomes) writeOutcome(writer, outcome);
  return writer.finish();
}

/** Throws BytesError for anything that `encodeOutcomes` does not write. */
export function decodeOutcomes(bytes: Uint8Array): StatementOutcome[] {
  const reader = new ByteReader(bytes);
  const outcomes = reader.list(() => readOutcome(reader));
  reader.end();
  return outcomes;
}

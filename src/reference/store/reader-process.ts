// A process that runs reads, one at a time, on requests over file descriptor 3 (see
// reader-protocol.ts).
//
// It is not a thread, because a thread inside SQLite cannot be stopped: node:sqlite has no
// interrupt, and Worker.terminate() waits until sqlite3_step returns. Blocking reads of a pipe make
// its round trip as short as a thread's.

import { readSync, writeSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { isMainThread, Worker, workerData } from 'node:worker_threads';
import { systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { sourceUrl } from '../../runtime/package-files.ts';
import { ByteReader, ByteWriter } from './bytes.ts';
import { guard, newBudget, SqlConnection } from './connection.ts';
import { writeOutcome } from './outcome.ts';
import type { StatementOutcome } from './outcome.ts';
import type { StatementFacts } from './policy.ts';
import { type Read, READER_ANSWER } from './reader-protocol.ts';
import { SCHEMA_CHANGES, SchemaCheck } from './schema-check.ts';
import { runScript } from './script.ts';

/** Not standard output, because Node makes that non-blocking as soon as a second thread starts. */
const CHANNEL = 3;
const PARENT_CHECK_MS = 250;
/** No read of a request begins after this time. That also bounds the size of its answers. */
const TRIP_MS = 5;
/** Whether to try out writes: run them, then undo them. */
const REHEARSES = process.argv[4] === 'rehearse';

function serve(path: string): void {
  const answer = new ByteWriter(64 << 10);
  const send = () => {
    answer.setUint32(0, answer.length - 4);
    writeAll(answer.view());
  };
  const begin = (kind: number) => {
    answer.reset();
    answer.uint32(0);
    answer.byte(kind);
  };
  try {
    const connection = new SqlConnection(path, { readOnly: !REHEARSES });
    // Detects a file that is not a database, and saves the first read from loading the schema.
    guard(`cannot read the database ${path}`, () => connection.internal('SELECT count(*) FROM sqlite_master').all());
    begin(READER_ANSWER.last);
    send();
    for (let request = readFrame(); request !== undefined; request = readFrame()) {
      const reads = new ByteReader(request);
      const endMs = systemClock.now() + TRIP_MS;
      for (let left = reads.count(); left > 0;) {
        const outcome = (REHEARSES ? rehearse : query)(connection, nextRead(reads));
        left = systemClock.now() < endMs ? left - 1 : 0;
        begin(left > 0 ? READER_ANSWER.more : READER_ANSWER.last);
        writeOutcome(answer, outcome);
        send();
      }
    }
  } catch (error) {
    begin(READER_ANSWER.failure);
    answer.text(errorMessage(error));
    send();
  }
}

function nextRead(request: ByteReader): Read {
  return { sql: request.text(), params: request.list(() => request.value()) };
}

/** The outcome has no rows, because nobody needs them. */
function rehearse(connection: SqlConnection, { sql, params }: Read): StatementOutcome {
  const budget = newBudget();
  connection.internal('BEGIN IMMEDIATE').run();
  try {
    const outcome = runScript(sql, params, (statement, its) => {
      const { result, facts } = connection.run(statement, its, 'write', budget);
      if (SCHEMA_CHANGES.has(statement.keyword)) checkSchema(connection, facts);
      return result;
    });
    return outcome.ok ? { ok: true, results: [] } : outcome;
  } finally {
    // SQLite has already rolled back after some failures.
    if (connection.database.isTransaction) connection.internal('ROLLBACK').run();
    connection.forgetPrepared();
  }
}

/**
 * Does the work that a change of the schema causes on every replica, and that may take any time. Replicas compile its triggers to
 * check them, and SQLite compiles every view whenever a replica lists the tables.
 */
function checkSchema(connection: SqlConnection, facts: StatementFacts): void {
  const check = new SchemaCheck(connection);
  try {
    check.verify(facts, check.reservedNames());
    connection.internal('SELECT count(*) FROM temp.pragma_table_list').get();
  } finally {
    check.close();
  }
}

function query(connection: SqlConnection, { sql, params }: Read): StatementOutcome {
  const budget = newBudget();
  // Several statements must see the same state of the database. One statement always does.
  let began = false;
  try {
    return runScript(sql, params, (statement, its, several) => {
      if (several && !began) {
        connection.internal('BEGIN').run();
        began = true;
      }
      return connection.run(statement, its, 'read', budget).result;
    });
  } finally {
    if (began) connection.internal('COMMIT').run();
  }
}

/** Returns the next request, or undefined if the parent has closed the channel. */
function readFrame(): Uint8Array | undefined {
  const header = readExactly(4);
  return header && readExactly(header.readUInt32LE(0));
}

function readExactly(bytes: number): Buffer | undefined {
  const buffer = Buffer.allocUnsafe(bytes);
  for (let filled = 0; filled < bytes;) {
    const count = uninterrupted(() => readSync(CHANNEL, buffer, filled, bytes - filled, null));
    if (count === 0) return undefined;
    filled += count;
  }
  return buffer;
}

function writeAll(bytes: Uint8Array): void {
  for (let written = 0; written < bytes.byteLength;)
    written += uninterrupted(() => writeSync(CHANNEL, bytes, written, bytes.byteLength - written));
}

/** Repeats a system call that a signal interrupted. */
function uninterrupted(call: () => number): number {
  for (;;) {
    try {
      return call();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINTR') throw error;
    }
  }
}

/**
 * Kills this process when its parent is gone. An idle reader notices the end of the channel. One
 * inside SQLite does not, so this runs in a second thread.
 */
function watchParent(parent: number): void {
  const never = new Int32Array(new SharedArrayBuffer(4));
  while (process.ppid === parent) Atomics.wait(never, 0, 0, PARENT_CHECK_MS);
  process.kill(process.pid, 'SIGKILL');
}

if (isMainThread) {
  // Ctrl-C reaches every process of a terminal, but the node decides when its readers end.
  process.on('SIGINT', () => {});
  // Node writes its compile cache at the exit, but readers are killed.
  flushCompileCache();
  const watcher = new Worker(sourceUrl('reference/store/reader-process.ts'), {
    workerData: Number(process.argv[3]),
    resourceLimits: { maxOldGenerationSizeMb: 16, maxYoungGenerationSizeMb: 4 },
  });
  serve(process.argv[2] ?? '');
  void watcher.terminate();
  process.exit();
} else watchParent(workerData as number);
